import { type SearchResult } from '@conclave/center-api';
import { configClass } from '@conclave/client';
import { strToU8, zipSync } from 'fflate';
import { beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { password, type Team } from '../../../production/team.js';
import { intercept } from '../intercept.js';
import { addBilling, type Billing } from './billing.js';
import { conflictStories, overwriteStories } from './competing-edit-stories.js';
import { explainStories } from './explain-stories.js';
import { pagingStories } from './paging-stories.js';
import { type ProductionConsole } from './production-console.js';
import { unsavedStories } from './unsaved-stories.js';

export function editingStories(ui: ProductionConsole): void {
  describe('a draft', () => {
    let billing: Billing;
    beforeAll(async () => {
      billing = await addBilling(ui.fixture, 'bag');
      await billing.release({ 'retry.max': 3 });
    });

    it('is discarded', async () => {
      await billing.edit({ 'retry.max': 4 });
      await ui.openAs('bag-editor', '/dev/bag/billing');
      await ui.button('Discard draft').click();
      const confirm = ui.dialog.getByRole('button', { name: 'Discard draft' });
      await ui.deleteWith(confirm, '/envs/dev/apps/bag/namespaces/billing/draft');
      await ui.button('Discard draft').first().waitFor({ state: 'detached' });
      expect((await billing.team.viewer.namespace(billing.name)).draft).toBeNull();
    });

    it('merges the edits of two users', async () => {
      await ui.openAs('bag-editor', '/dev/bag/billing?view=text');
      const editor = ui.role('textbox', 'billing');
      await editor.click();
      await ui.page.keyboard.press('Control+End');
      await ui.page.keyboard.type('mine: 2');
      await billing.team.releaser.editDraft(billing.name, { set: { theirs: 1 } });
      await expect.poll(() => editor.innerText()).toMatch(/mine: 2[\s\S]*theirs: 1/);
    });

    it('becomes history, which shows who deleted a value and compares any two releases', async () => {
      await billing.release({ old: 1 });
      await billing.team.admin.editDraft(billing.name, { remove: ['old'] });
      await billing.team.release('dev', 'billing');
      await billing.release({ 'retry.max': 4 });
      await ui.openAs('bag-viewer', '/dev/bag/billing?view=history');
      await ui.role('searchbox', 'Filter by changed key').fill('old');
      const found = ui.role('navigation', 'History').getByRole('link');
      await expect.poll(() => found.count()).toBe(2);
      expect((await found.first().innerText()).match(/bag-releaser/g)).toHaveLength(1);
      await ui.text('old · bag-admin').waitFor();
      await ui.role('combobox', 'Compare with').selectOption('release 1');
      await ui.text('theirs').waitFor();
      await ui.expectAccessible();
    });
  });

  describe('a key', () => explainStories(ui));

  describe('the list of instances', () => pagingStories(ui));
  describe('conflicts', () => conflictStories(ui));
  describe('overwritten edits', () => overwriteStories(ui));
  describe('an editor', () => unsavedStories(ui));

  describe('values from elsewhere', () => {
    let billing: Billing;
    beforeAll(async () => {
      billing = await addBilling(ui.fixture, 'post');
      await billing.release({ 'retry.max': 3 });
      await billing.team.editor.editDraft({ ...billing.name, env: 'prod' }, { set: { 'retry.max': 5 } });
    });

    const drafted = async (ref: string, ...flags: readonly string[]): Promise<string> =>
      (await ui.fixture.cli('root', 'config', 'diff', ref, ...flags)).stdout.toString();
    const choose = (name: string, bytes: Uint8Array): Promise<void> =>
      ui.page.locator('input[type=file]').setInputFiles({ name, mimeType: '', buffer: Buffer.from(bytes) });
    async function draftOneDocument(): Promise<void> {
      await ui.button('Draft 1 document').click();
      await ui.text('1 document is drafted').waitFor();
    }

    it('are pasted in their own notation', async () => {
      await ui.openAs('post-editor', '/dev/post/billing');
      await ui.button(/Paste/).click();
      const text = 'export GREETING="a b"\nPORT=25\nPORT=80 # the newest\nSMTP_PASSWORD=hunter2';
      await ui.page.locator('textarea').fill(text);
      await ui.text('Repeated names keep their last value: PORT').waitFor();
      await ui.role('checkbox', 'SMTP_PASSWORD').check();
      expect(await ui.page.locator('.diff').innerText()).not.toContain('hunter2');
      await ui.button('Add 3 values to draft').click();
      await ui.role('link', 'Release 3 changes').waitFor();
      expect(await drafted('post/billing')).toMatch(/GREETING {2}"a b"[^]*PORT {2}"80"/);
      const secret = { path: 'SMTP_PASSWORD', from: 'draft' };
      expect(await billing.team.admin.secrets.reveal(billing.name, secret)).toEqual({ value: 'hunter2' });
      await billing.team.editor.editDraft(billing.name, { remove: [secret.path] });
    });

    it('are copied from one environment to the draft of another', async () => {
      await ui.open('/dev/post/billing?view=compare');
      await ui.role('checkbox', 'retry.max').check();
      await ui.role('checkbox', 'Overwrite 1 conflicting change').check();
      await ui.button('Promote 1 change to prod draft').click();
      await ui.role('row', /retry\.max.*In prod draft/).waitFor();
      expect(await drafted('post/billing', '--env', 'prod')).toMatch(/retry\.max {2}3/);
    });

    it('are inherited from a base until they are overridden', async () => {
      const { team, name } = billing;
      await team.admin.createNamespace('post', { name: 'defaults' });
      await team.editor.editDraft({ ...name, namespace: 'defaults' }, { set: { timeout: '5s' } });
      await team.release('dev', 'defaults');
      await ui.open('/dev/post/billing?view=settings');
      await ui.role('combobox', 'Extend another namespace').selectOption('post/defaults');
      await ui.button('Remove post/defaults').waitFor();
      expect(await drafted('post/billing')).toMatch(/extends {2}none → post\/defaults/);
      await ui.open('/dev/post/billing');
      await ui.role('row', /timeout.*from post\/defaults/).waitFor();
      await ui.button('Override timeout').click();
      await ui.page.keyboard.type('9s');
      await ui.page.keyboard.press('Enter');
      await ui.role('row', /timeout.*post-editor/).waitFor();
    });

    it('keep their format when the draft cannot be parsed', async () => {
      await billing.team.admin.createNamespace('post', { name: 'broken' });
      await billing.team.editor.editDraft({ ...billing.name, namespace: 'broken' }, { set: { a: 1 } });
      await ui.open('/dev/post/broken?view=text');
      await ui.role('textbox', 'broken').click();
      await ui.page.keyboard.press('Control+End');
      await ui.page.keyboard.type('a: 2');
      await ui.text(/cannot be released|line \d/).waitFor();
      await ui.open('/dev/post/broken?view=settings');
      const format = ui.role('combobox', 'Format');
      await format.selectOption('json');
      await ui
        .role('alert')
        .getByText(/line \d/)
        .waitFor();
      expect(await format.inputValue()).toBe('yaml');
    });

    it('come with the archive of another config center', async () => {
      await ui.fixture.root.users.grantRole('post-admin', 'config:admin:*/OrderService/*', {
        allowUnknown: true,
      });
      const items = [{ key: 'retry.max', value: '4', lineNum: 1 }];
      const file = 'OrderService/DEV/OrderService+default+application';
      await ui.openAs('post-admin', '/dev/-/config');
      await ui.button('Import').click();
      await choose('apollo.zip', zipSync({ [file]: strToU8(JSON.stringify(items)) }));
      await draftOneDocument();
      expect(await drafted('OrderService/application')).toMatch(/retry\.max/);
      await billing.team.admin.createNamespace('post', { name: 'sender' });
      await billing.team.editor.secrets.set({ ...billing.name, namespace: 'sender' }, [
        { path: 'password', value: 'kept' },
      ]);
      await choose('apollo.zip', zipSync({ 'post/sender.yaml': strToU8('from: a@example.com\ntoken: abc') }));
      await ui.button('Replace drafts by other authors').click();
      await ui.button('Encrypt the secrets').click();
      await ui.text('keeps the secrets that the file omits: password').waitFor();
      await draftOneDocument();
      expect(await drafted('post/sender')).toMatch(/a@example\.com/);
      await choose('.env', strToU8('PORT=25\nSMTP_PASSWORD=hunter2\nAPI_TOKEN=abc\nRELAY=mx:$PORT'));
      await ui.role('textbox', 'App').fill('post');
      await ui.role('textbox', 'Variables to encrypt').fill('SMTP_PASSWORD');
      await ui.page.keyboard.press('Enter');
      await ui.button('Keep references as text').click();
      await ui.text('encrypts: SMTP_PASSWORD').waitFor();
      await ui.text('encrypts new secrets: API_TOKEN').waitFor();
      await ui.role('checkbox', 'Also expand $NAME').check();
      await ui.text('do not follow later changes: RELAY').waitFor();
      await draftOneDocument();
      expect(await drafted('post/env')).toMatch(/SMTP_PASSWORD.*secret/);
      expect(await drafted('post/env')).toMatch(/mx:25/);
    });

    it('come from a single file in another encoding, and a bad file is listed with its reason', async () => {
      await ui.open('/dev/-/config?open=import');
      await choose('port.properties', Uint8Array.of(0x61, 0x3d, 0xb6, 0xcb));
      await ui.text('Enter the app that this file belongs to').waitFor();
      await ui.role('textbox', 'App').fill('post');
      await ui.page.keyboard.press('Enter');
      await ui.role('row', /Rejected.*port\.properties.*not UTF-8/).waitFor();
      await ui.role('combobox', 'Encoding').selectOption('GBK');
      await draftOneDocument();
      expect(await drafted('post/port')).toMatch(/端/);
      await choose('unit.properties', Uint8Array.of(0x61, 0x3d, 0xc3, 0xab));
      await ui.role('row', /Rejected.*unit.*both as UTF-8 and as GBK/).waitFor();
      await ui.role('checkbox', 'Force encoding').check();
      await ui.role('row', /unit.*converted from GBK/).waitFor();
      await ui.expectAccessible();
    });
  });

  describe('declared keys', () => {
    const Declared = configClass({
      name: 'Billing',
      namespace: 'billing',
      declare: () => [
        { path: 'retry.max', type: 'number', default: 3 },
        { path: 'retry.delay', type: 'number' },
        { path: 'db.password', type: 'string', secret: true },
      ],
      validate: (value) => ({ value }),
    });
    let billing: Billing;
    beforeAll(async () => {
      billing = await addBilling(ui.fixture, 'fees');
      const { team, name } = billing;
      for (const env of ['dev', 'prod']) {
        const set = { 'retry.max': 3, 'db.password': `hunter-${env}` };
        await team.editor.editDraft({ ...name, env }, { set, cleartext: true });
        await team.release(env, 'billing');
      }
      const client = ui.fixture.instance(await ui.fixture.deploy('dev', 'fees'));
      await client.config.ref(Declared);
      await vi.waitFor(async () => expect(await team.viewer.instances('dev')).toHaveLength(1));
      await client.close();
    });

    async function visit(path: string, text: string): Promise<void> {
      await ui.open(`/dev/fees${path}`);
      await ui.text(text).waitFor();
      expect(await ui.page.content()).not.toContain('hunter');
    }

    it('flag a typo, mask the secret on every page, and complete keys', async () => {
      const { page } = ui;
      await billing.edit({ 'retry.maxx': 7 });
      await ui.openAs('fees-releaser', '/dev');
      await visit('/billing', 'Did you mean retry.max?');
      await ui.text('stored in cleartext: db.password').waitFor();
      await ui.button(/Add key/).click();
      expect(await page.locator('datalist option[value="retry.delay"]').count()).toBe(1);
      await visit('/-/release', 'Did you mean retry.max?');
      await ui.expectAccessible();
      await visit('/billing?view=history', 'retry.max');
      await visit('/billing?view=compare', '••••••••');
      await visit('/billing?view=text', 'Secrets in this text are hidden.');
      await ui.button('Show secrets and edit').click();
      await ui.text('hunter-dev').waitFor();
      await ui.role('textbox', 'billing').click();
      await page.keyboard.press('ControlOrMeta+End');
      await page.keyboard.type('retry.de');
      await ui.role('option', /retry\.delay/).click();
      await page.keyboard.type(': soon');
      await ui.role('status').getByText('retry.delay').waitFor();
      await expect
        .poll(async () => (await billing.team.viewer.namespace(billing.name)).draft?.content)
        .toMatch(/hunter-dev\nretry\.delay: soon/);
    });
  });

  describe('promotion', () => {
    const web = { env: 'prod', app: 'press', namespace: 'web' };
    const compare = '/dev/press/web?view=compare&with=prod';
    let team: Team;
    beforeAll(async () => {
      team = await ui.fixture.addTeam('press');
      for (const name of ['base', 'web']) await team.admin.createNamespace('press', { name });
      for (const [env, namespace, content, bases] of [
        ['dev', 'base', 'timeout: 5s\n', []],
        ['prod', 'base', 'timeout: 5s\n', []],
        ['dev', 'web', 'retries: 5\nhosts: [a, b, c]\n', ['press/base']],
        ['prod', 'web', 'retries: 3 # agreed\nhosts: [a, c]\nreplicas: 9\n', []],
      ] as const) {
        await team.editor.saveDraft({ ...web, env, namespace }, { content, extends: bases, seen: '0' });
        await team.release(env, namespace);
      }
      for (const [name, roles] of [
        ['press-developer', ['config:editor:dev/press/*']],
        ['press-promoter', ['config:viewer:dev/press/*', 'config:editor:prod/press/*']],
      ] as const)
        await ui.fixture.root.users.create({ name, password, roles });
    });

    it('names the role that is missing to view or to edit the target', async () => {
      ui.expectErrors(/status of 403/);
      await ui.openAs('press-developer', compare);
      await ui.text(/cannot view.*config:viewer:prod\/press\/web/).waitFor();
      await ui.openAs('press-viewer', compare);
      await ui.text(/cannot edit.*config:editor:prod\/press\/web/).waitFor();
      expect(await ui.role('checkbox', 'retries').isDisabled()).toBe(true);
    });

    it('promotes values and extends, and asks before it overwrites a draft', async () => {
      await ui.openAs('press-promoter', compare);
      await ui.role('row', /hosts.*\+ "b"/).waitFor();
      await ui.role('checkbox', 'Select all').check();
      await team.editor.editDraft(web, { set: { retries: 4 } });
      const promote = ui.button('Promote 3 changes to prod draft');
      await promote.click();
      await ui.role('alert').getByText('changed after you loaded it').waitFor();
      await ui.role('row', /retries.*Conflicts with prod draft/).waitFor();
      expect(await promote.isDisabled()).toBe(true);
      await ui.expectAccessible();
      await ui.role('checkbox', 'Overwrite 1 conflicting change').check();
      await promote.click();
      await ui.role('row', /Extends.*In prod draft/).waitFor();
      expect(await team.viewer.namespace(web)).toMatchObject({
        current: { release: '1' },
        draft: { content: 'retries: 5 # agreed\nhosts: [a, "b", c]\nreplicas: 9\n', extends: ['press/base'] },
      });
      await ui.open('/prod/press/-/release');
      await ui.page.locator('.plus', { hasText: '+ "b"' }).first().waitFor();
      await ui.text(/Extends · web.*press\/base/).waitFor();
    });
  });

  describe('search and keyboard', () => {
    beforeAll(async () => {
      const { team, name, release } = await addBilling(ui.fixture, 'diary');
      await release({ 'retry.max': 3, 'old.key': 1 });
      await team.admin.editDraft(name, { remove: ['old.key'] });
      await team.release('dev', 'billing');
    });

    const hasFocus = (name: string): Promise<void> =>
      expect.poll(() => ui.page.evaluate('document.activeElement.ariaLabel')).toBe(name);

    it('finds a value while typing, and edits it without the mouse', async () => {
      const { page } = ui;
      await ui.openAs('diary-editor', '/dev');
      await ui.text('Recent changes').waitFor();
      await page.keyboard.press('Control+K');
      await page.keyboard.type('retry');
      await page.getByRole('option', { name: /retry\.max/, selected: true }).waitFor();
      await ui.expectAccessible();
      await page.keyboard.press('Enter');
      await hasFocus('Edit retry.max');
      expect(page.url()).toMatch(/\/dev\/diary\/billing\?key=retry\.max$/);
      await page.keyboard.press('e');
      // In an input field these characters are no shortcuts.
      await page.keyboard.type('gar?');
      await page.keyboard.press('Escape');
      await hasFocus('Edit retry.max');
    });

    it('says that results are cut, shows the rest, and finds inherited and drafted values', async () => {
      const { team, name, edit } = await addBilling(ui.fixture, 'atlas');
      await team.admin.createNamespace('atlas', { name: 'base' });
      const set = Object.fromEntries([...'abcdefghi'].map((key) => [key, 'old-cache']));
      await team.editor.editDraft({ ...name, namespace: 'base' }, { set });
      await team.editor.saveDraft(name, { content: 'a: own\n', extends: ['atlas/base'], seen: '0' });
      await team.release('dev', 'base', 'billing');
      await edit({ next: 'old-cache' });
      await ui.openAs('atlas-viewer', '/dev');
      await ui.button(/Search/).click();
      await ui.dialog.getByRole('combobox').fill('old-cache');
      await ui.dialog.getByText('17 results shown, and there are more').waitFor({ state: 'attached' });
      await ui.role('group', 'Inherited').getByText('atlas / billing, from atlas / base').first().waitFor();
      await ui.role('group', 'Unreleased').getByText('next').waitFor();
      await ui.role('option', 'Show more results').click();
      await ui.dialog.getByText('18 results').waitFor({ state: 'attached' });
      expect(await ui.role('option', 'Show more results').count()).toBe(0);
    });

    /** Opens the search with results for `retry`. Later responses wait until the returned function is called. */
    async function delaySearch(): Promise<() => void> {
      await ui.openAs('diary-editor', '/dev');
      await ui.button(/Search/).click();
      await ui.dialog.getByRole('combobox').fill('retry');
      await ui.page.getByRole('option', { name: /retry\.max/, selected: true }).waitFor();
      let respond!: () => void;
      const allowed = new Promise<void>((resolve) => (respond = resolve));
      const json: SearchResult = {
        found: [
          { kind: 'value', env: 'dev', app: 'diary', namespace: 'billing', path: 'retry.min', text: '1' },
        ],
        isIndexing: false,
      };
      await intercept(ui.page, '*/api/v1/search?*', () => allowed.then(() => ({ json })));
      return respond;
    }

    it.each(['retry.min', 'retry.m'])('opens the first result for %s after an early Enter', async (text) => {
      const respond = await delaySearch();
      await ui.dialog.getByRole('combobox').fill(text);
      await ui.page.keyboard.press('Enter');
      respond();
      await expect.poll(() => ui.page.url()).toMatch(/key=retry\.min$/);
    });

    it('forgets an early Enter when the input changes', async () => {
      const respond = await delaySearch();
      await ui.page.keyboard.type('.mi\nn');
      respond();
      await ui.role('option', /retry\.min/).hover();
      expect(ui.page.url()).toMatch(/\/dev$/);
    });

    it('keeps the scroll position when Escape closes the search', async () => {
      const { page } = ui;
      const viewport = page.viewportSize()!;
      onTestFinished(() => page.setViewportSize(viewport));
      await page.setViewportSize({ width: 1_440, height: 240 });
      await ui.openAs('diary-editor', '/dev');
      await page.getByText('old.key').first().waitFor();
      await page.evaluate('document.activeElement.blur(); scrollTo(0, 0)');
      await page.keyboard.press('Control+K');
      await ui.role('dialog').getByRole('combobox').press('Escape');
      await expect.poll(() => page.evaluate('document.activeElement.tagName')).toBe('MAIN');
      expect(await page.evaluate('scrollY')).toBe(0);
    });

    it('finds names without an index, and reports what is missing', async () => {
      const json: SearchResult = { found: [], isIndexing: false, missing: 'the database is locked' };
      await intercept(ui.page, '*/api/v1/search?*', () => ({ json }));
      await ui.open('/dev');
      await ui.button(/Search/).click();
      await ui.role('combobox', /^App, namespace/).fill('bill');
      await ui.text(/Could not search keys, values and releases: the database is locked/).waitFor();
      await ui.role('option', 'diary / billing').click();
      await ui.page.waitForURL(/\/dev\/diary\/billing$/);
    });

    it('shows in two steps who deleted a key', async () => {
      await ui.page.keyboard.press('g');
      await ui.page.keyboard.press('a');
      await ui.role('searchbox', 'Changed key').fill('old.key');
      await ui.text(/old\.key 1 deleted/).waitFor();
      await ui.page.waitForURL(/\/dev\/-\/audit\?changed=old\.key$/);
      await ui.expectAccessible();
      await ui.role('link', 'diary / billing').first().click();
      await ui.text('old.key · diary-admin').waitFor();
    });
  });

  it('switches to Chinese and to the dark theme', async () => {
    const { page } = ui;
    onTestFinished(() => page.evaluate<void>('localStorage.clear()'));
    await ui.openAs('shop-viewer', '/dev');
    await page.getByText('Recent changes').waitFor();
    await ui.role('button', 'Toggle dark mode').click();
    await ui.role('button', '中文').click();
    await page.getByText('最近变更').first().waitFor();
    await ui.expectAccessible();
    expect(await page.evaluate('document.documentElement.dataset.theme')).toBe('dark');
    ui.expectErrors(/status of 404/);
    await page.goto(page.url().replace(/\/dev.*/, '/prod/-/approvals/abcd'));
    await page.getByText('prod 环境中没有请求 abcd').waitFor();
  });
}
