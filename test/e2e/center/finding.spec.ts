import { CenterClient, type SearchResult } from '@conclave/center-api';
import { type Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { browserPath, obstacles } from './browser.js';
import { CenterFixture } from './center-fixture.js';
import { usePage } from './use-page.js';

describe.skipIf(browserPath === undefined)('searching in the console', () => {
  const openedPage = usePage();
  let fixture: CenterFixture;
  let page: Page;

  beforeAll(async () => {
    page = openedPage();
    fixture = await CenterFixture.start('conclave');
    await releaseTwice();
  });
  afterAll(() => fixture.end());

  const field = () => page.getByRole('combobox', { name: /^App, namespace/ });
  const hasFocus = (name: string): Promise<void> =>
    expect.poll(() => page.evaluate('document.activeElement.ariaLabel')).toBe(name);

  /** Releases two values of one user, then a removal by another one. */
  async function releaseTwice(): Promise<void> {
    const [ann, li] = ['Ann', 'Li'].map(
      (name) => new CenterClient({ url: fixture.url, author: { kind: 'person', name } }),
    ) as [CenterClient, CenterClient];
    const release = { env: 'dev', documents: [{ app: 'shop', namespace: 'billing' }] };
    const billing = { env: 'dev', app: 'shop', namespace: 'billing' };
    await ann.createEnv({ name: 'dev' });
    await ann.createApp({ name: 'shop' });
    await ann.createNamespace('shop', { name: 'billing' });
    await ann.editDraft(billing, { set: { 'retry.max': 3, 'old.key': 1 } });
    await ann.release(release);
    await li.editDraft(billing, { remove: ['old.key'] });
    await li.release(release);
  }

  it('finds a value while typing, and edits it without the mouse', async () => {
    await page.goto(`${fixture.url}/console/dev`);
    await page.getByText('Recent changes').waitFor();
    await page.keyboard.press('Control+K');
    await page.keyboard.type('retry');
    await page.getByRole('option', { name: /retry\.max/, selected: true }).waitFor();
    expect(await obstacles(page)).toEqual([]);
    await page.keyboard.press('Enter');
    await hasFocus('Edit retry.max');
    expect(page.url()).toMatch(/\/dev\/shop\/billing\?key=retry\.max$/);
    await page.keyboard.press('e');
    // In an input field these characters are no shortcuts.
    await page.keyboard.type('gar?');
    await page.keyboard.press('Escape');
    await hasFocus('Edit retry.max');
  });

  it('finds names without an index, and reads what is missing', async () => {
    const answer: SearchResult = { found: [], isIndexing: false, missing: 'the database is locked' };
    await page.route('**/api/v1/search?*', (route) => route.fulfill({ json: answer }));
    await page.getByRole('button', { name: 'Search' }).click();
    await field().fill('bill');
    await page.getByText(/Could not search keys, values and releases: the database is locked/).waitFor();
    await page.getByRole('option', { name: 'shop / billing' }).click();
    await page.waitForURL(/\/dev\/shop\/billing$/);
  });

  it('learns in two steps who deleted a key', async () => {
    await page.keyboard.press('g');
    await page.keyboard.press('a');
    await page.getByRole('searchbox', { name: 'Changed key' }).fill('old.key');
    await page.getByText(/old\.key 1 deleted/).waitFor();
    expect(page.url()).toMatch(/\/dev\/-\/audit\?changed=old\.key$/);
    expect(await obstacles(page)).toEqual([]);
    await page.getByRole('link', { name: 'shop / billing' }).first().click();
    await page.getByText('old.key · Li').waitFor();
  });

  it('turns single letters off, and has the focus back after a dialog', async () => {
    const name = page.getByRole('button', { name: 'Ann' });
    await name.focus();
    await page.keyboard.press('?');
    await page.getByRole('checkbox', { name: /single-key/ }).uncheck();
    await page.getByRole('button', { name: 'Close' }).click();
    await hasFocus('Ann');
    await page.keyboard.press('?');
    await name.press('Enter');
    await page.getByRole('dialog', { name: 'Enter your name' }).waitFor();
    await page.getByRole('button', { name: 'Save name' }).click();
    await hasFocus('Ann');
    expect(await page.getByRole('dialog').count()).toBe(0);
  });
});
