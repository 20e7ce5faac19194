import { type Locator } from 'playwright-core';
import { beforeAll, expect, it } from 'vitest';
import { addBilling, type Billing } from './billing.js';
import { type ProductionConsole } from './production-console.js';

export function conflictStories(ui: ProductionConsole): void {
  it('follow a rollback, survive typing, and are resolved one at a time', async () => {
    const { team, name, release, edit } = await addBilling(ui.fixture, 'docs');
    await release({ a: 1, b: 1, c: 1 });
    await release({ a: 2, b: 2, c: 2 });
    await edit({ a: 3, b: 3, c: 3 });
    await team.releaser.rollback(name);
    await ui.openAs('docs-releaser', '/dev/docs/-/release');
    await ui.text('Resolve the conflicts first').waitFor();
    expect(await ui.button(/^Release to/).isDisabled()).toBe(true);
    await ui.role('link', /Resolve 3 conflicts/).click();
    expect(await choice(ui, 'a').innerText()).toMatch(/Draft\s+3\s+Keep mine\s+Release 3\s+1/);
    await choice(ui, 'a').getByText('Keep mine').click();
    await ui.text('Resolve 2 conflicts').waitFor();
    await ui.page.getByRole('link', { name: 'Text', exact: true }).click();
    const editor = ui.role('textbox', 'billing');
    await editor.press('Control+End');
    await ui.page.keyboard.type('d: 4');
    await ui.text('Release 4 changes').waitFor();
    await ui.expectAccessible();
    await choice(ui, 'b').getByText('Take theirs').click();
    await editor.getByText('b: 1').waitFor();
    await ui.text('Resolve 1 conflict').waitFor();
    await ui.fixture.cli('docs-editor', 'config', 'set', 'docs/billing', 'c=3');
    await choice(ui, 'c').waitFor({ state: 'detached' });
    await team.release('dev', 'billing');
    expect((await team.viewer.namespace(name)).current?.content).toBe('a: 3\nb: 1\nc: 3\nd: 4');
  });

  it('arise when a rollback switches an alias back, and are resolved either way', async () => {
    const { team, name, edit } = await addBilling(ui.fixture, 'alias');
    const text = (log: string, alias: string): string =>
      `log: ${log}\nprimary: &primary\n  host: good\n  port: 5432\nstandby: &standby\n  host: bad\n  port: 5432\ndatabase: *${alias}\n`;
    const publish = async (content: string): Promise<void> => {
      await team.editor.saveDraft(name, { content, seen: '0' });
      await team.release('dev', 'billing');
    };
    await publish(text('info', 'primary'));
    await ui.openAs('alias-editor', '/dev/alias/billing');
    for (const [button, released, log, alias] of [
      ['Take theirs', 'info', 'debug', 'primary'],
      ['Keep mine', 'debug', 'warn', 'standby'],
    ] as const) {
      await publish(text(released, 'standby'));
      await edit({ log });
      await team.releaser.rollback(name);
      await expect(team.release('dev', 'billing')).rejects.toThrow('newer release at database.host');
      const conflict = choice(ui, 'database.host');
      expect(await conflict.innerText()).toMatch(/Draft\s+"?bad"?\s+Keep mine\s+Release \d+\s+"?good/);
      await conflict.getByText(button).click();
      await conflict.waitFor({ state: 'detached' });
      await team.release('dev', 'billing');
      expect((await team.viewer.namespace(name)).current?.content).toBe(text(log, alias));
    }
  });
}

export function overwriteStories(ui: ProductionConsole): void {
  let billing: Billing;
  beforeAll(async () => {
    billing = await addBilling(ui.fixture, 'talk');
    await billing.release({ a: 1 });
  });
  const content = async (): Promise<string | undefined> =>
    (await billing.team.viewer.namespace(billing.name)).draft?.content;

  it('are reported in the editor, which restores values and comments', async () => {
    const { team, name } = billing;
    await ui.openAs('talk-editor', '/dev/talk/billing?view=text');
    const editor = ui.role('textbox', 'billing');
    await editor.fill('a: 2 # agreed');
    await ui.text('Release 1 change').waitFor();
    const save = async (text: string): Promise<void> => {
      const seen = (await team.admin.namespace(name)).draft!.revision;
      await team.admin.saveDraft(name, { content: text, seen });
    };
    await save('a: 3\nb: 1\n');
    await ui.text('talk-admin overwrote your edit').waitFor();
    // An invalid draft has no new value to show.
    await save('a: 3\nb: [\n');
    await ui.button('Restore mine').waitFor({ state: 'detached' });
    await save('a: 3\nb: 1\n');
    await ui.button('Restore mine').click();
    await editor.getByText('a: 2').waitFor();
    await ui.button('Restore my text').click();
    await expect.poll(content).toMatch(/^a: 2 # agreed\nb: 1/);
  });

  it('are reported in the table, without showing a secret', async () => {
    const { team, name } = billing;
    await team.editor.secrets.set(name, [{ path: 'pin', value: 'hunter-mine' }]);
    await ui.open('/dev/talk/billing');
    await ui.text('secret added').waitFor();
    await team.admin.editDraft(name, { set: { a: 1, b: 2, pin: 'hunter-theirs' } });
    // The draft does not record who has reverted `a`.
    await ui.text('Another save overwrote 2 of your edits').waitFor();
    expect(await choice(ui, 'pin').innerText()).toMatch(/Your value\s+secret\s[^]*New value\s+secret\s/);
    await choice(ui, 'a').getByText('Keep theirs').click();
    await choice(ui, 'pin').getByText('Restore mine').click();
    await ui.text('overwrote').waitFor({ state: 'detached' });
    expect(await content()).toMatch(/^a: 1/);
    expect(await team.admin.secrets.reveal(name, { path: 'pin', from: 'draft' })).toEqual({
      value: 'hunter-mine',
    });
  });
}

function choice({ page }: ProductionConsole, path: string): Locator {
  return page.getByRole('group', { name: path, exact: true });
}
