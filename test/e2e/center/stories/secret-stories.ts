import { expect, it } from 'vitest';
import { addBilling } from './billing.js';
import { type ProductionConsole } from './production-console.js';

export function secretStories(ui: ProductionConsole): void {
  it('adds, encrypts, reveals, releases, purges and promotes secrets', async () => {
    const { page, fixture } = ui;
    const click = (name: string | RegExp): Promise<void> => ui.button(name).click();
    const { team, name } = await addBilling(fixture, 'bank');
    await team.editor.editDraft(name, {
      set: { 'api.token': 'was-cleartext', 'retry.max': 3 },
      cleartext: true,
    });
    await team.release('dev', 'billing');
    const options = { config: { appKey: undefined }, onWarning: () => undefined };
    fixture
      .instance(await fixture.deploy('dev', 'bank'), options)
      .config.document$('billing')
      .subscribe();
    await expect.poll(() => team.viewer.instances('dev', 'bank')).toHaveLength(1);
    // The first attempt to release is rejected, because the instance has no key.
    ui.expectErrors(/status of 400/);

    await ui.openAs('bank-admin', '/dev/bank/billing');
    await click('+ Add secret');
    await ui.dialog.getByLabel('Key').fill('db.password');
    await ui.field('New value').fill('hunter2');
    await ui.expectAccessible();
    await click('Encrypt and save');
    await click('Encrypt api.token');
    await click('Encrypt and save');
    await ui.text('so change the credential').waitFor();
    await click('Done');
    expect(await page.content()).not.toMatch(/hunter2|was-cleartext/);
    await click('Reveal db.password');
    await ui.text('hunter2').waitFor();
    await click('Done');
    await expect.poll(() => page.content()).not.toContain('hunter2');

    await ui.open('/dev/bank/-/release');
    await ui.field('Reason for overriding preflight').fill('it has no key');
    await click(/^Release to/);
    await ui.field('Reason for releasing without the key').fill('being replaced');
    await click('Release anyway');
    await page.waitForURL(/released/);

    await ui.open('/dev/bank/billing?view=settings');
    await click('Show app key');
    await ui.text((await team.admin.secrets.revealAppKey(name)).value).waitFor();
    await click('Done');
    await click('Find cleartext releases');
    await ui.text('Releases with cleartext: 1 (at api.token)').waitFor();
    await ui.expectAccessible();
    await click('Purge these releases');
    await ui.text('The releases were purged.').waitFor();

    const lost = `ak-0123456789abcdef:${'A'.repeat(43)}`;
    const deployment = await fixture.deploy('dev', 'bank');
    fixture
      .instance(deployment, { ...options, config: { appKey: lost, instanceId: 'restored' } })
      .config.document$('billing')
      .subscribe();
    await expect.poll(async () => (await team.admin.secrets.appKeys(name)).missing).toHaveLength(1);
    await page.reload();
    await ui.text('but not in the store').waitFor();
    await click('Add app key');
    await ui.field('CONCLAVE_SECRET_KEY').fill(lost);
    await ui.dialog.getByRole('button', { name: 'Add app key' }).click();
    await ui.text('but not in the store').waitFor({ state: 'detached' });

    await ui.open('/dev/bank/billing?view=text');
    await page.locator('.cm-content').fill('db:\n  password: typed\n');
    await ui.text('so they were encrypted: db.password').waitFor();
    await click('Store as cleartext');
    await expect.poll(async () => (await team.viewer.namespace(name)).draft?.content).toContain('typed');

    await ui.open('/dev/bank/billing?view=compare');
    await ui.role('row', /db\.password.* •+ –$/).waitFor();
    await ui.field('db.password').check();
    await click('Promote 1 change to prod draft');
    await ui.role('link', 'Open prod draft').waitFor();
    // Another member decrypts it, which needs the shared keyring.
    const { secrets } = fixture.center('bank-admin', fixture.cluster.urls[1]);
    const promoted = await secrets.reveal({ ...name, env: 'prod' }, { path: 'db.password', from: 'draft' });
    expect(promoted.value).toBe('hunter2');

    await ui.open('/prod/bank/billing?view=compare');
    await ui.role('row', /db\.password.* Change this secret in dev – •+$/).waitFor();

    await ui.open('/dev');
    await ui.text('Revealed db.password in bank/billing').waitFor();
  });

  it('asks how to store a new value that looks like a secret, in the table, a paste and the text', async () => {
    const { page, fixture } = ui;
    const { team, name } = await addBilling(fixture, 'safe');
    const content = async () => (await team.viewer.namespace(name)).draft?.content ?? '';
    async function answer(path: string, button: string): Promise<void> {
      await ui.text(`look like secrets: ${path}`).waitFor();
      expect(await content()).not.toContain(path);
      await ui.button(button).click();
      await expect.poll(content).toContain(path);
    }
    ui.expectErrors(/status of 400/);
    await ui.openAs('safe-editor', '/dev/safe/billing');
    await ui.button(/Add key/).click();
    await page.getByLabel('Key', { exact: true }).fill('tablePassword');
    await page.getByLabel('Value', { exact: true }).fill('hunter1');
    await page.keyboard.press('Enter');
    await answer('tablePassword', 'Encrypt and save');
    await ui.button('Cancel').click();

    await ui.button(/Paste/).click();
    await page.locator('textarea').fill('PAGE_TOKEN=op#en');
    await ui.text(/would cut off a value/).waitFor();
    expect(await ui.button('Add 1 value to draft').isDisabled()).toBe(true);
    await page.locator('textarea').fill('PAGE_TOKEN=open');
    await ui.button('Add 1 value to draft').click();
    await answer('PAGE_TOKEN', 'Save as cleartext');

    await ui.open('/dev/safe/billing?view=text');
    await page.locator('.cm-content').fill(`${await content()}textPassword: hunter2\n`);
    // The text waits for the answer, also after the user has left the editor.
    await ui.role('link', 'Table').click();
    await ui.role('status', 'Unsaved edits').getByRole('link').click();
    await answer('textPassword', 'Encrypt and save');
    expect(await content()).toMatch(/^tablePassword: .?enc:.*\nPAGE_TOKEN: .?open.?\ntextPassword: .?enc:/);
  });
}
