import { memoryFencingGate } from '@conclave/client';
import { beforeAll, describe, expect, it } from 'vitest';
import { password } from '../../../production/team.js';
import { intercept } from '../intercept.js';
import { startReceiver } from '../webhook-receiver.js';
import { addBilling, type Billing } from './billing.js';
import { incidentStories } from './incident-stories.js';
import { jobStories } from './job-stories.js';
import { type ProductionConsole } from './production-console.js';

export function administrationStories(ui: ProductionConsole): void {
  const submitButton = () => ui.dialog.locator('[type=submit]');

  async function submit(): Promise<void> {
    await submitButton().click();
    await ui.dialog.waitFor({ state: 'detached' });
  }

  describe('users and roles', () => {
    let billing: Billing;
    beforeAll(async () => {
      billing = await addBilling(ui.fixture, 'cart', 'prod');
      for (const max of [1, 2]) await billing.release({ max });
    });

    it('lets root add a user, change their roles and password, and read it in the audit log', async () => {
      const { page, dialog } = ui;
      await ui.openAs('root', '/prod/-/audit');
      await page.locator('time').first().waitFor();
      await ui.role('link', 'Settings').click();
      await ui.role('link', 'Users').click();
      await ui.button('Add user').click();
      await dialog.getByLabel('Username').fill('trainee');
      await dialog.getByLabel('Password', { exact: true }).fill('temporary');
      await dialog.getByLabel('App', { exact: true }).fill('cart');
      await ui.expectAccessible();
      await submit();
      const row = ui.role('row').filter({ hasText: 'trainee' });
      await row.getByRole('button', { name: 'Grant role' }).click();
      await dialog.locator('select').selectOption('releaser');
      await dialog.getByLabel('Environment').fill('prod');
      await dialog.getByLabel('App', { exact: true }).fill('cart');
      await submit();
      await ui.remove(ui.button('Revoke releaser prod/cart/* from trainee'), '/users/trainee/roles');
      await row.getByRole('button', { name: 'Reset password' }).click();
      await dialog.getByLabel('New password').fill(password);
      await submit();
      const users = await ui.fixture.root.users.list();
      expect(users).toContainEqual({ name: 'trainee', roles: ['config:viewer:*/cart/*'] });
      expect(await ui.button('Revoke root from root').getAttribute('aria-description')).toContain('requires');
      await ui.expectAccessible();

      await ui.role('link', 'Audit').click();
      await ui.role('link', 'Granted releaser prod/cart/* to trainee').waitFor();
      for (const [action, name] of [
        ['authentication-enabled', 'Enabled authentication'],
        ['administrator-created', 'first administrator, root'],
      ] as const) {
        await ui.open(`/prod/-/audit?action=${action}`);
        await page.getByRole('link', { name }).waitFor();
      }
    });

    it('grants a role for an unknown environment only after a confirmation', async () => {
      const { dialog, fixture } = ui;
      const role = 'config:viewer:later/cart/*';
      ui.expectErrors(/status of 404/);
      await ui.openAs('root', '/-/users');
      await ui.role('row').filter({ hasText: 'trainee' }).getByRole('button', { name: 'Grant role' }).click();
      await dialog.getByLabel('App', { exact: true }).fill('cart');
      for (const env of ['PROD', 'later']) {
        await dialog.getByLabel('Environment').fill(env);
        await ui.button('Allow unknown names').waitFor({ state: 'detached' });
        await submitButton().click();
        await dialog.getByText(`there is no environment '${env}'`).waitFor();
      }
      await ui.button('Allow unknown names').click();
      await dialog.waitFor({ state: 'detached' });
      expect(await fixture.root.users.revokeRole('trainee', role)).toMatchObject({
        roles: ['config:viewer:*/cart/*'],
      });
    });

    it('disables what a viewer cannot use, and gives the reason to the keyboard', async () => {
      const { page } = ui;
      await ui.openAs('trainee', '/prod');
      const rollBack = ui.button('Roll back');
      await rollBack.press('Enter');
      expect(await ui.dialog.count()).toBe(0);
      const shown = await page.evaluate(`getComputedStyle(document.activeElement, '::after').content`);
      expect(shown).toContain('Requires the releaser role for prod/cart/billing');
      expect(await ui.role('link', 'Settings').count()).toBe(0);
      await ui.expectAccessible();
      await rollBack.blur();
      await page.keyboard.type('gu');
      await ui.text('Requires the root role.').waitFor();
      await page.keyboard.press('Control+k');
      await page.keyboard.type('i');
      await ui.dialog
        .getByRole('status')
        .getByText(/result/)
        .waitFor({ state: 'attached' });
      // With a slow center, Enter must not open a result for the first letter.
      await intercept(page, '*/api/v1/search?*', () => 'hang');
      await page.keyboard.type('mport');
      await ui.dialog.getByText('Requires the editor role').waitFor();
      await page.keyboard.press('Enter');
      expect(new URL(page.url()).pathname).toBe('/console/prod');
      await page.keyboard.press('Escape');
    });

    it('applies a new role to the open page, and confirms a rollback in production', async () => {
      const { root } = ui.fixture;
      await root.users.grantRole('trainee', 'config:releaser:prod/cart/*');
      await ui.button('Roll back').click();
      await ui.role('heading', 'Roll back cart/billing in prod?').waitFor();
      expect(await root.releases(billing.name)).toHaveLength(2);
      await ui.dialog.getByRole('button', { name: 'Roll back' }).click();
      await expect.poll(() => root.releases(billing.name)).toHaveLength(3);
    });

    it('helps a user without roles, who can change their password and stays logged in', async () => {
      const { root } = ui.fixture;
      await root.users.create({ name: 'newcomer', password });
      await ui.openAs('newcomer', '/prod');
      await ui.role('heading', 'You have no roles yet').waitFor();
      await ui.button('My account').click();
      await ui.button('Change password').click();
      await ui.dialog.getByLabel('Current password').fill(password);
      await ui.dialog.getByLabel('New password').fill('second password');
      await submitButton().click();
      await ui.dialog.getByText('Password changed.').waitFor();
      await expect
        .poll(async () => (await root.audit({ action: 'password-changed' })).entries)
        .toMatchObject([{ subject: 'newcomer' }]);
      await root.users.grantRole('newcomer', 'config:viewer:*/cart/*');
      await ui.text('Recent changes').waitFor();
      await ui.open('/prod/cart/billing');
      await ui.role('row').filter({ hasText: 'max' }).first().waitFor();
    });

    it('keeps a page open while its user changes their password, and clears it when the role is revoked', async () => {
      const { root } = ui.fixture;
      const row = ui.role('row').filter({ hasText: 'max' }).first();
      ui.expectErrors(/status of 40[13]|WebSocket/);
      await ui.button('newcomer').click();
      await ui.button('Change password').click();
      await ui.dialog.getByLabel('Current password').fill('second password');
      await ui.dialog.getByLabel('New password').fill('third password');
      // The new login waits until the page has been denied a request with the old session.
      const denied = ui.page.waitForResponse((response) => response.status() === 401);
      const stop = await intercept(ui.page, '*/api/v1/session', async ({ url, postData }) => {
        if (postData !== undefined) await denied;
        return { forwardTo: url };
      });
      await submitButton().click();
      await ui.dialog.getByText('Password changed.').waitFor();
      await stop();

      await root.users.grantRole('newcomer', 'config:viewer:*/pay/*');
      await root.users.revokeRole('newcomer', 'config:viewer:*/cart/*');
      await ui.text('needs the role viewer').waitFor();
      expect(await row.count()).toBe(0);
    });

    it('logs out, which ends the session on the server', async () => {
      ui.expectErrors(/status of 401|WebSocket/);
      await ui.openAs('cart-viewer', '/prod');
      const cookies = await ui.page.context().cookies();
      expect(cookies).toMatchObject([{ secure: true, httpOnly: true }]);
      await ui.button('cart-viewer').click();
      await ui.deleteWith(ui.button('Log out'), '/session');
      await ui.role('heading', 'Log in').waitFor();
      await ui.page.context().addCookies(cookies);
      await ui.page.reload();
      await ui.role('heading', 'Log in').waitFor();
    });

    it('removes a user', async () => {
      await ui.openAs('root', '/-/users');
      const row = ui.role('row').filter({ hasText: 'cart-viewer' });
      await ui.remove(row.getByRole('button', { name: 'Remove', exact: true }), '/users/cart-viewer');
      await row.waitFor({ state: 'detached' });
      await expect(billing.team.viewer.apps()).rejects.toMatchObject({ code: 'login-needed' });
    });
  });

  describe('app tokens', () => {
    it('marks a token without its app scope, and advises a new one', async () => {
      const { fixture } = ui;
      const { name } = await fixture.root.createAppToken({ app: 'shop', env: 'dev', rights: [] });
      const words = ['role', 'revoke-permission', name, '--prefix', '/conclave/scopes/dev/shop/'];
      expect(await fixture.cli('root', ...words)).toMatchObject({ code: 0 });
      await ui.openAs('root', `/-/access?open=${name}`);
      await ui.page.getByText('lacks app scope').waitFor();
      await ui.page.getByText('Create a new token, deploy it, and revoke this one.').waitFor();
    });

    it("counts a token's clients on its app's tab, and again before it can be revoked", async () => {
      const { fixture } = ui;
      const deployment = await fixture.deploy('prod', 'cart');
      const row = ui.page.locator('.app-token').filter({ hasText: deployment.token.split(':')[0] });
      await ui.open('/prod/cart/-/access');
      await row.getByText('0 clients').waitFor();
      const client = fixture.instance(deployment, { onWarning: () => undefined });
      await client.locks.mutex('any').acquire();
      await row.getByText('1 client').waitFor();

      const { promise: released, resolve: release } = Promise.withResolvers<void>();
      await intercept(ui.page, '*/api/v1/tokens', ({ url }) => released.then(() => ({ forwardTo: url })));
      await row.getByRole('button', { name: 'Revoke' }).click();
      expect(await submitButton().isDisabled()).toBe(true);
      expect(await ui.dialog.innerText()).not.toContain('client');
      release();
      await ui.dialog.getByText('1 client uses this token').waitFor();
      await client.close();
    });

    it('revokes a token that instances use', async () => {
      const { fixture } = ui;
      const { deployment } = fixture.instances.find(({ id }) => id === 'pay-prod-1')!;
      await ui.open('/-/access');
      const row = ui.role('region', 'App tokens').getByRole('row', { name: /pay prod/ });
      await row.getByRole('button', { name: 'Revoke' }).click();
      await ui.text('2 clients use this token and will lose access immediately.').waitFor();
      await ui.field('Type pay to confirm').fill('pay');
      await ui.deleteWith(submitButton(), `/tokens/${deployment.token.split(':')[0]}`);
      await row.waitFor({ state: 'detached' });
      const { locks } = fixture.instance(deployment, { onWarning: () => undefined });
      await expect(locks.mutex('any').acquire()).rejects.toMatchObject({ code: 'unauthorized' });
    });
  });

  describe('an incident', () => incidentStories(ui));

  it('adds, reports, tests and removes a webhook', async () => {
    const { page, dialog } = ui;
    const [receiver, billing] = await Promise.all([startReceiver(), addBilling(ui.fixture, 'mail')]);
    await ui.openAs('root', '/-/webhooks');
    await ui.button('Add webhook').click();
    await dialog.getByLabel('Name', { exact: true }).fill('ci');
    await dialog.getByLabel('Receiver URL').fill(receiver.url);
    await dialog.getByLabel('Environments').fill('dev');
    await ui.expectAccessible();
    await dialog.getByRole('button', { name: 'Add webhook' }).click();
    await dialog.getByText(/^whsec_/).waitFor();
    await dialog.getByRole('button', { name: 'Done' }).click();

    receiver.status = 204;
    await ui.button('Send test').click();
    await ui.text('Test delivered: HTTP 204').waitFor();
    receiver.status = 503;
    await billing.release({ 'retry.max': 3 });
    await ui.text('Retrying').waitFor();
    await ui.text('2 events are waiting').waitFor();
    await ui.text('Test delivered').waitFor({ state: 'detached' });
    await ui.role('link', 'Overview').click();
    await ui.role('link', 'Webhook ci is failing: HTTP 503').click();
    receiver.status = 200;
    await ui.button('Send test').click();
    await ui.text('Test delivered: HTTP 200').waitFor();
    await ui.text('2 delivered, 0 dropped').waitFor();
    await ui.expectAccessible();
    expect(await page.content()).not.toMatch(/whsec_|private response/);
    await ui.role('button', 'Remove').click();
    await ui.deleteWith(dialog.getByRole('button', { name: 'Remove' }), '/webhooks/ci');
    await ui.text('No webhooks yet.').waitFor();
  });

  it('adds a chat webhook without showing its credentials, and reports a 410', async () => {
    const { page, dialog } = ui;
    const [receiver, billing] = await Promise.all([startReceiver(), addBilling(ui.fixture, 'chat')]);
    receiver.status = 410;
    await ui.openAs('root', '/-/webhooks');
    await ui.button('Add webhook').click();
    await dialog.getByLabel('Kind').selectOption('Feishu');
    await dialog.getByLabel('Name', { exact: true }).fill('ops');
    await dialog.getByLabel('Receiver URL').fill(`${receiver.url}/hunter1`);
    await dialog.getByLabel('Bot signing secret').fill('hunter2');
    await dialog.getByLabel('Authorization header').fill('Bearer hunter3');
    await submit();
    await ui.text('Feishu · Authorization header').waitFor();
    await billing.release({ 'retry.max': 3 });
    await page.getByText('Events are dropped until a test succeeds.').waitFor();
    expect(await page.content()).not.toContain('hunter');
    await ui.role('button', 'Remove').click();
    await ui.deleteWith(dialog.getByRole('button', { name: 'Remove' }), '/webhooks/ops');
  });

  describe('locks', () => {
    it('finds a stuck holder and force releases it, and the gate then rejects its write', async () => {
      const { dialog, fixture } = ui;
      const deployment = await fixture.deploy('dev', 'shop');
      const locksOf = (instanceId: string) =>
        fixture.instance(deployment, { config: { instanceId }, onWarning: () => undefined }).locks;
      const gate = memoryFencingGate();
      const written: string[] = [];
      const stuck = await locksOf('pod-1').mutex('invoice/7').acquire();
      const fence = stuck.fence();
      const write = (text: string, by = fence) =>
        gate.run('invoice', by, () => Promise.resolve(written.push(text)));
      await write('first');
      await locksOf('pod-3').mutex('uncontended').acquire();
      const waiter = locksOf('pod-2').mutex('invoice/7').acquire();

      await ui.openAs('shop-releaser', '/dev');
      await ui.role('link', 'Locks').click();
      await ui.role('link', 'uncontended').waitFor();
      await ui.role('button', 'With waiters').click();
      await ui.role('link', 'uncontended').waitFor({ state: 'detached' });
      await ui.role('link', 'invoice/7').click();
      const panel = ui.role('complementary', 'invoice/7');
      await panel.getByText('/conclave/scopes/dev/shop/locks/invoice%2F7').waitFor();
      await panel.getByRole('link', { name: 'pod-1' }).waitFor();
      await panel.getByRole('listitem').getByRole('link', { name: 'pod-2' }).waitFor();
      await ui.expectAccessible();

      await panel.getByRole('button', { name: 'Force release' }).click();
      const confirm = dialog.getByRole('button', { name: 'Force release' });
      await dialog.getByText('pod-1 may still be running').waitFor();
      await dialog.getByLabel('Type invoice/7 to confirm').fill('invoice/7');
      expect(await confirm.isDisabled()).toBe(true);
      await dialog.getByLabel('Reason').fill('hangs on a dead socket');
      await confirm.click();

      await write('next', (await waiter).fence());
      await expect(write('late')).rejects.toMatchObject({ code: 'fenced-off' });
      expect(written).toEqual(['first', 'next']);
      await panel.locator('dd').getByRole('link', { name: 'pod-2' }).click();
      await ui.role('complementary', 'pod-2').getByRole('link', { name: 'invoice/7' }).waitFor();
      await ui.role('link', 'Overview').click();
      await ui.text(`Force released the lock shop / invoice/7 (token ${stuck.token})`).waitFor();
      await ui.open('/dev/shop');
      await ui.text('hangs on a dead socket').waitFor();
    });

    it('removes a key prefix', async () => {
      const { coordination } = ui.fixture.root;
      await coordination.addKeyPrefix('go/');
      await ui.openAs('root', '/dev/-/locks');
      await ui.button('Key prefixes').click();
      await ui.deleteWith(ui.dialog.getByRole('button', { name: 'Remove' }), '/key-prefixes');
      await ui.text('No prefixes are configured.').waitFor();
      expect((await coordination.keyPrefixes()).configured).toEqual([]);
    });
  });

  describe('scheduled jobs', () => jobStories(ui));

  describe('lifecycle', () => {
    async function confirmDeletion(name: string, path: string): Promise<void> {
      expect(await ui.button('Delete').isDisabled()).toBe(true);
      await ui.field(`Type ${name} to confirm`).fill(name);
      await ui.expectAccessible();
      await ui.deleteWith(ui.button('Delete'), path);
      await ui.text('Purge after').waitFor();
    }

    it('lets a non-root owner clone a namespace, and delete and restore an app', async () => {
      const { root } = ui.fixture;
      const apps = async (): Promise<string[]> => (await root.apps()).map(({ name }) => name);
      const { name, release } = await addBilling(ui.fixture, 'blog', 'prod');
      await release({ rate: 1 });
      await root.users.grantRole('blog-admin', 'config:viewer:*/pay/*');
      await ui.openAs('blog-admin', '/prod/pay/-/config');
      await expect.poll(() => ui.button('Delete app').getAttribute('title')).toContain('*/pay/*');
      expect(await ui.button('Delete app').isDisabled()).toBe(true);

      await ui.open('/prod/blog/billing?view=settings');
      await ui.button('Clone namespace').click();
      await ui.field('Name of the clone').fill('invoices');
      await ui.button('Clone').click();
      await ui.button('Open the clone').click();
      await ui.role('heading', 'invoices').waitFor();

      const others = (await apps()).filter((app) => app !== 'blog');
      await ui.page.getByRole('link', { name: 'Config', exact: true }).click();
      await ui.button('Delete app').click();
      await confirmDeletion('blog', '/apps/blog');
      await ui.expectAccessible();
      expect(await apps()).toEqual(others);
      await ui.button('Restore').click();
      await ui.text('There are no deleted items.').waitFor();
      expect((await root.namespace(name)).current?.content).toBe('rate: 1\n');

      await ui.open('/-/environments');
      await ui.role('region', 'prod').waitFor();
      expect(await ui.button('New environment').isDisabled()).toBe(true);
      await ui.expectAccessible();
    });

    it('deletes a namespace and an environment', async () => {
      const { root, pay } = ui.fixture;
      await pay.admin.createNamespace('pay', { name: 'unused' });
      await root.createEnv({ name: 'staging' });
      await root.users.grantRole('pay-admin', 'config:admin:staging/*/*');
      // A live event can make the open page reload what was deleted, before the console removes it.
      ui.expectErrors(/status of 404 .*\/(namespaces\/unused|envs\/staging\/policy)/);
      await ui.openAs('pay-admin', '/dev/pay/unused?view=settings');
      await ui.button('Delete namespace').click();
      await confirmDeletion('pay/unused', '/apps/pay/namespaces/unused');
      await ui.open('/-/environments');
      const staging = ui.role('region', 'staging');
      await staging.getByRole('button', { name: 'Delete environment' }).click();
      await confirmDeletion('staging', '/envs/staging');
      expect((await root.envs()).map(({ name }) => name)).toEqual(['dev', 'prod']);
      expect((await root.namespaces('dev', 'pay')).map(({ namespace }) => namespace)).toEqual(['main']);
    });
  });

  describe('sharing between two teams', () => {
    const db = { env: 'dev', app: 'bank', namespace: 'db' };
    beforeAll(async () => {
      const [bank, news] = [await ui.fixture.addTeam('bank'), await ui.fixture.addTeam('news')];
      for (const [team, namespace, content, bases] of [
        [bank, 'Logs', 'level: info\nport: 1\n', []],
        [bank, 'db', 'password: only-for-bank\n', []],
        [news, 'main', '# own\nport: 2\n', ['bank/Logs', 'bank/db']],
      ] as const) {
        const { app, admin } = team;
        await admin.createNamespace(app, { name: namespace, isPublic: team === bank, isImported: true });
        await admin.saveDraft(
          { env: 'dev', app, namespace },
          { content, extends: bases, seen: '0', cleartext: true },
        );
        await team.release('dev', namespace);
      }
      await bank.admin.changeNamespace('bank', 'db', { isPublic: false });
    });

    it('shows inherited values and public namespaces, which cannot be edited', async () => {
      await ui.openAs('news-admin', '/dev/news/main');
      await ui.role('row', /level.*bank\/Logs/).waitFor();
      await ui.text('Values from bank/db are inherited but not shown').waitFor();
      await ui.page.getByRole('link', { name: 'Apps', exact: true }).click();
      await ui.role('link', /Logs/).click();
      await ui.text('This public namespace belongs to bank').waitFor();
      expect(await ui.button(/Add key/).isDisabled()).toBe(true);
      await ui.expectAccessible();
    });

    it('lets the owner approve a private link under "Needs attention"', async () => {
      await ui.openAs('bank-admin', '/dev');
      await ui.text('news extends the private namespace bank / db').waitFor();
      await ui.expectAccessible();
      await ui.button(/Approve/).click();
      await ui.button(/Approve/).waitFor({ state: 'detached' });
      await ui.open('/dev/bank/db?view=settings');
      await ui.text('news is approved to extend').waitFor();
    });

    it('offers an approved private base again', async () => {
      await ui.openAs('news-editor', '/dev/news/main?view=settings');
      const base = ui.role('listitem').filter({ hasText: 'bank/db' });
      await base
        .getByRole('button', { name: /bank\/db/ })
        .last()
        .click();
      await ui.role('combobox', 'Extend another namespace').selectOption('bank/db');
      await base.waitFor();
    });

    it('confirms before a namespace becomes public in all environments', async () => {
      await ui.openAs('bank-admin', '/dev/bank/db?view=settings');
      const checkbox = ui.role('checkbox', /^Public/);
      const dialog = ui.role('dialog', 'Make bank / db public in all environments?');
      await checkbox.click();
      await dialog.getByText('from before it was shared').waitFor();
      await dialog.getByRole('button', { name: 'Cancel' }).click();
      await expect(ui.fixture.center('news-admin').namespace(db)).rejects.toMatchObject({
        code: 'forbidden',
      });
      await checkbox.click();
      await dialog.getByRole('button', { name: 'Make public' }).click();
      await ui.page.getByRole('checkbox', { name: /^Public/, checked: true }).click();
      await ui.page.getByRole('checkbox', { name: /^Public/, checked: false }).waitFor();
    });
  });
}
