import { CenterClient } from '@conclave/center-api';
import { type Locator, type Page, type Route } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { browserPath, obstacles } from './browser.js';
import { CenterFixture } from './center-fixture.js';
import { Retries } from './retries.js';
import { usePage } from './use-page.js';

const billing = { env: 'dev', app: 'shop', namespace: 'billing' };

describe.skipIf(browserPath === undefined)('the layout of the console', () => {
  const openedPage = usePage();
  let page: Page;
  let fixture: CenterFixture;
  let center: CenterClient;
  beforeAll(async () => {
    page = openedPage();
    fixture = await CenterFixture.start('conclave');
    center = new CenterClient({ url: fixture.url, author: { kind: 'person', name: 'Li' } });
  });
  afterAll(() => fixture.end());

  async function release(value: number): Promise<void> {
    await center.editDraft(billing, { set: { 'retry.max': value } });
    await center.release({ env: 'dev', documents: [{ app: 'shop', namespace: 'billing' }] });
  }

  async function expectOnFirstScreen(element: Locator): Promise<void> {
    const [box, viewport] = [await element.boundingBox(), page.viewportSize()];
    if (box === null || viewport === null) throw new Error('the element is not displayed');
    expect(box.x).toBeGreaterThanOrEqual(0);
    expect(box.x + box.width).toBeLessThanOrEqual(viewport.width);
    expect(box.y + box.height).toBeLessThanOrEqual(viewport.height);
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(viewport.width);
  }

  it('shows the product name, and serves the favicon', async () => {
    await page.setViewportSize({ width: 1_440, height: 900 });
    await page.goto(`${fixture.url}/console/`);
    await page.getByRole('link', { name: 'Conclave' }).waitFor();
    await expect.poll(() => page.title()).toBe('Release your first value · Conclave');
    const icon = await fetch(await page.evaluate<string>(`document.querySelector('link[rel=icon]').href`));
    expect(icon.headers.get('content-type')).toContain('image/svg+xml');
  });

  it('fits the highlighted snippet and its success state into 1440 × 900', async () => {
    await page.getByRole('button', { name: 'Release this value' }).click();
    await page.locator('pre .tok-typeName', { hasText: 'number' }).waitFor();
    const config = { app: 'shop', env: 'dev', instanceId: 'pod-1', cache: false, environment: {} } as const;
    await fixture.client({ config }).config.ref(Retries);
    await expectOnFirstScreen(page.getByText('pod-1 applied the release'));
    await expectOnFirstScreen(page.locator('pre').last());
    expect(await obstacles(page)).toEqual([]);
  });

  it('keeps the snippet open when the list of apps is refreshed', async () => {
    const refreshed = page.waitForResponse('**/api/v1/apps');
    await release(4);
    await (await refreshed).finished();
    await page.getByRole('link', { name: 'Open configuration' }).click();
    await page.getByRole('button', { name: 'Edit retry.max' }).waitFor();
  });

  it('edits and releases a value at 390 px', async () => {
    await page.setViewportSize({ width: 390, height: 844 });
    const value = page.getByRole('button', { name: 'Edit retry.max' });
    await expectOnFirstScreen(value);
    expect((await value.boundingBox())?.width).toBeGreaterThan(300);
    await value.click();
    await page.getByRole('textbox', { name: 'retry.max' }).fill('5');
    await page.keyboard.press('Enter');
    await page.getByRole('link', { name: 'Release 1 change' }).click();
    const confirm = page.getByRole('button', { name: 'Release to 1 instance' });
    await page.locator('.confirm.floating').waitFor();
    await expectOnFirstScreen(confirm);
    await confirm.click();
    await expectOnFirstScreen(page.getByRole('button', { name: 'Roll back' }));
  });

  it('never covers a preflight that has not passed, and shows the type that it rejects', async () => {
    await center.editDraft(billing, { set: { 'retry.max': '5' } });
    await page.goto(`${fixture.url}/console/dev/shop/-/release`);
    const preflight = page.getByRole('region', { name: 'Preflight' });
    await preflight.getByText('Rejected').first().waitFor();
    expect(await page.getByRole('region', { name: 'Changes' }).innerText()).toMatch(/- 5\s+\+ "5"/);
    await page.getByText('Recommended: do not release yet.').waitFor();
    const [panel, form] = [(await preflight.boundingBox())!, (await page.locator('form').boundingBox())!];
    expect(panel.y + panel.height, 'it needs scrolling').toBeGreaterThan(
      page.viewportSize()!.height - form.height,
    );
    expect(form.y).toBeGreaterThanOrEqual(panel.y + panel.height);
  });

  it('rolls back from the overview and from the history at 390 px', async () => {
    const current = async (): Promise<string | undefined> =>
      (await center.namespace(billing)).current?.content;
    await page.getByRole('link', { name: 'Overview' }).click();
    await expectOnFirstScreen(page.locator('.timeline ins', { hasText: '5' }));
    expect(await obstacles(page)).toEqual([]);
    await expectOnFirstScreen(page.getByRole('button', { name: 'Roll back' }));
    await page.getByRole('button', { name: 'Roll back' }).click();
    await expect.poll(current).toContain('max: 4');

    const detail = new Promise<Route>((resolve) => void page.route('**/releases/1', resolve, { times: 1 }));
    await page.goto(`${fixture.url}/console/dev/shop/billing?view=history&release=1`);
    const restore = page.getByRole('button', { name: 'Roll back to this release' });
    const loading = await detail;
    await expectOnFirstScreen(restore);
    await loading.continue();
    await page.getByText('+ 3').waitFor();
    await expectOnFirstScreen(restore);
    await restore.click();
    await page.getByRole('dialog').getByRole('button', { name: 'Roll back' }).click();
    await expect.poll(current).toContain('max: 3');
  });
});
