import { CenterClient, type Failure, failureStatus } from '@conclave/center-api';
import { type Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ClusterFixture } from '../cluster/cluster-fixture.js';
import { browserPath } from './browser.js';
import { usePage } from './use-page.js';

/** The browser logs an error for every failed request. */
const isFailure = (text: string): boolean => /50[23] \(|ERR_CONNECTION_REFUSED/.test(text);

describe.skipIf(browserPath === undefined)('editing while most members are unreachable', () => {
  const openedPage = usePage(isFailure);
  let fixture: ClusterFixture;
  let page: Page;
  let center: CenterClient;
  const billing = { env: 'dev', app: 'shop', namespace: 'billing' };
  beforeAll(async () => {
    page = openedPage();
    fixture = await ClusterFixture.start(3);
    const url = fixture.members[0]?.url ?? '';
    center = new CenterClient({ url, author: { kind: 'person', name: 'Li' } });
    await center.createEnv({ name: 'dev' });
    await center.createApp({ name: 'shop' });
    await center.createNamespace('shop', { name: 'billing' });
    await center.editDraft(billing, { set: { 'retry.max': 3 } });
    await center.release({ env: 'dev', documents: [{ app: 'shop', namespace: 'billing' }] });
    await page.goto(`${url}/console/dev/shop/billing`);
    await page.getByRole('button', { name: 'Edit retry.max' }).waitFor();
  });
  afterAll(() => fixture?.end());

  /** Stops two of three members while the function runs, so that the store has no majority. */
  async function away(act: () => Promise<void>): Promise<void> {
    const others = fixture.members.slice(1);
    await Promise.all(others.map((member) => member.stop('SIGKILL')));
    await act();
    await Promise.all(others.map((member) => member.start()));
  }
  const content = async (): Promise<string | undefined> => (await center.namespace(billing)).draft?.content;

  it('keeps an entered value, and saves it when they are back', async () => {
    const value = page.getByRole('button', { name: 'Edit retry.max' });
    await away(async () => {
      await value.click();
      await page.getByRole('textbox', { name: 'retry.max' }).fill('5');
      await page.keyboard.press('Enter');
      await page.getByText('Not saved yet').waitFor();
      expect(await value.innerText()).toBe('5');
    });
    await page.getByText('3 → 5').waitFor();
    await page.getByText('Not saved yet').waitFor({ state: 'detached' });
    expect(await content()).toMatch(/max: 5/);
  });

  it('saves an edit again whose answer was lost', async () => {
    const lost: Failure = { code: 'unknown-outcome', message: 'the answer was lost' };
    const failing = { status: failureStatus[lost.code], json: lost };
    await page.route('**/draft', (route) => route.fulfill(failing), { times: 1 });
    await page.getByRole('button', { name: 'Edit retry.max' }).click();
    await page.getByRole('textbox', { name: 'retry.max' }).fill('6');
    await page.keyboard.press('Enter');
    await page.getByText('3 → 6').waitFor();
    expect(await content()).toMatch(/max: 6/);
  });

  it('keeps entered text, too', async () => {
    await page.getByRole('link', { name: 'Text', exact: true }).click();
    await away(async () => {
      await page.locator('.cm-content').press('Control+End');
      await page.keyboard.insertText('note: typed while away\n');
      await page.getByText('Not saved yet').waitFor();
    });
    await expect.poll(content, { timeout: 30_000 }).toMatch(/note: typed while away/);
    await page.getByText('Not saved yet').waitFor({ state: 'detached' });
  });

  it('shows why the session cannot be read, instead of a blank page', async () => {
    const json: Failure = { code: 'unavailable', message: 'the store is unavailable' };
    await page.route('**/api/v1/session', (route) =>
      route.fulfill({ status: failureStatus.unavailable, json }),
    );
    await page.reload();
    await expect.poll(() => page.locator('.connecting').getByRole('alert').innerText()).toBe(json.message);
  });
});
