import { valuesOf } from '@conclave/config-model';
import { beforeAll, beforeEach, expect, it, onTestFinished } from 'vitest';
import { intercept } from '../intercept.js';
import { addBilling, type Billing } from './billing.js';
import { type ProductionConsole } from './production-console.js';

export function unsavedStories(ui: ProductionConsole): void {
  let billing: Billing;
  beforeAll(async () => {
    billing = await addBilling(ui.fixture, 'memo');
    // The comment makes the responses large enough to be compressed.
    const content = `a: 1\nretry.limit: 3\nfooter: "one\\ntwo"\nmail:\n  host: mx\n  port: 25\n# ${'-'.repeat(9_000)}\n`;
    await billing.team.editor.saveDraft(billing.name, { content, seen: '0' });
    await billing.team.release('dev', 'billing');
    await ui.openAs('memo-editor', '/dev/memo/billing');
  });
  beforeEach(() => ui.expectErrors(/status of 40[49]/));

  const draft = async () => (await billing.team.viewer.namespace(billing.name)).draft!;
  const drafted = async (path: string) => valuesOf(await draft())?.get(path);
  const expectStatus = (text: string) =>
    expect.poll(() => ui.role('status', 'Save status').innerText()).toBe(text);
  const openTab = (name: string) => ui.page.getByRole('link', { name, exact: true }).click();
  const keyField = () => ui.role('combobox', 'Key');
  const field = (name: string) => ui.page.getByRole('textbox', { name, exact: true });

  async function saveAsColleague(change: (content: string) => string): Promise<void> {
    const { content, revision: seen } = await draft();
    await billing.team.admin.saveDraft(billing.name, { content: change(content), seen });
  }

  it('overwrites no value that its user has not seen, and keeps line breaks', async () => {
    const { keyboard } = ui.page;
    await ui.button('Edit a').click();
    await billing.team.admin.editDraft(billing.name, { set: { a: 50 } });
    await ui.text('Release 1 change').waitFor();
    await ui.button('Edit footer').click();
    await keyboard.type('X');
    await keyboard.press('Shift+Enter');
    await keyboard.type('three\n');
    await expectStatus('Saved');
    expect([await drafted('a'), await drafted('footer')]).toEqual([50, 'one\ntwoX\nthree']);

    await ui.button('Edit retry.limit').click();
    await field('retry.limit').fill('111');
    await expectStatus('Not saved');
    await billing.edit({ 'retry.limit': 222 });
    await keyboard.press('Enter');
    const choice = ui.role('group', 'retry.limit');
    await expect.poll(() => choice.innerText()).toMatch(/Your value\s+111[^]*New value\s+222/);
    await ui.button('Save mine').click();
    await expectStatus('Saved');
    expect(await drafted('retry\\.limit')).toBe(111);
  });

  it('takes the next key while one is being saved, and asks before a key replaces others', async () => {
    const { keyboard } = ui.page;
    const slowSave = Promise.withResolvers<void>();
    await intercept(ui.page, '*/draft', ({ url }) => slowSave.promise.then(() => ({ forwardTo: url })));
    await ui.button(/Add key/).click();
    await keyboard.type('timeout ');
    await field('Value').fill('5');
    await keyboard.press('Enter');
    await keyboard.type('a..b');
    slowSave.resolve();
    await ui.button('Edit timeout').waitFor();
    expect(await keyField().inputValue()).toBe('a..b');
    await keyboard.press('Enter');
    await ui.text('The key was not added').waitFor();
    await keyField().fill('mail');
    await field('Value').fill('off');
    await keyboard.press('Enter');
    await ui.text('would replace mail.host, mail.port').waitFor();
    await ui.button('Replace').click();
    await expectStatus('Saved');
    expect([await drafted('timeout'), await drafted('mail')]).toEqual([5, 'off']);
  });

  it('filters with an input method, and returns to the filter with Back', async () => {
    const filter = ui.role('searchbox', 'Filter keys and values');
    const devtools = await ui.page.context().newCDPSession(ui.page);
    onTestFinished(() => devtools.detach());
    await filter.focus();
    for (const text of ['z', 'zh', 'zhang'])
      await devtools.send('Input.imeSetComposition', { text, selectionStart: 1, selectionEnd: 1 });
    await devtools.send('Input.insertText', { text: '张' });
    await ui.text('No keys or values match').waitFor();
    expect(await filter.inputValue()).toBe('张');
    await filter.fill('retry.l');
    await openTab('History');
    await ui.page.waitForURL(/view=history/);
    await ui.page.goBack();
    await ui.button('Edit retry.limit').waitFor();
    expect([await filter.inputValue(), await ui.button('Edit a').count()]).toEqual(['retry.l', 0]);
  });

  it('keeps text that cannot be merged on other pages, and asks before logging out', async () => {
    await openTab('Text');
    await field('billing').press('Control+End');
    let colleague: Promise<void> | undefined;
    await intercept(ui.page, '*/draft', async ({ url }) => {
      await (colleague ??= saveAsColleague((content) => `${content}pause\n`));
      return { forwardTo: url };
    });
    await ui.page.keyboard.insertText('mine: 1\n');
    await openTab('Table');
    await ui.role('status', 'Unsaved edits').getByText('memo / billing in dev, Text tab').waitFor();
    await ui.text('The table shows the current release').waitFor();
    await ui.button('memo-editor').click();
    await ui.button('Log out').click();
    await ui.button('Discard them and log out').waitFor();
    await ui.dialog.getByRole('link', { name: /Text tab/ }).click();
    await ui.text('The other version has a syntax error').waitFor();
    await ui.expectAccessible();
    await expectStatus('Not saved');
    await saveAsColleague((content) => content.replace('pause', 'pause: 1'));
    await expectStatus('Saved');
    expect([await drafted('mine'), await drafted('pause')]).toEqual([1, 1]);
  });

  it('shows its input for copying when the namespace is deleted', async () => {
    await openTab('Table');
    await ui.button('Edit a').click();
    await field('a').fill('typed last');
    await billing.team.admin.lifecycle.delete({ kind: 'namespace', app: 'memo', namespace: 'billing' });
    await ui.region('Unsaved edits').getByText('a: typed last').waitFor();
    await ui.button('Discard my edits').click();
    await ui.region('Unsaved edits').waitFor({ state: 'detached' });
  });
}
