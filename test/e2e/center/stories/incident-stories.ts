import { type ConfigRef } from '@conclave/client';
import { type Locator } from 'playwright-core';
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import { password } from '../../../production/team.js';
import { intercept } from '../intercept.js';
import { Retries } from '../retries.js';
import { addBilling, type Billing } from './billing.js';
import { type ProductionConsole } from './production-console.js';

/** One incident from start to end: `orders` inherits `retry.max` from `infra`. */
export function incidentStories(ui: ProductionConsole): void {
  let infra: Billing;
  let orders: Billing;
  let pod: ConfigRef<Retries>;
  const topChange = (): Locator =>
    rows()
      .filter({ hasText: /, release \d/ })
      .first();
  const rows = (): Locator => ui.page.locator('.timeline > div');

  beforeAll(async () => {
    infra = await addBilling(ui.fixture, 'infra', 'prod');
    await infra.team.admin.changeNamespace('infra', 'billing', { isPublic: true });
    await infra.release({ 'retry.max': 5 });
    orders = await addBilling(ui.fixture, 'orders', 'prod');
    await orders.team.editor.saveDraft(orders.name, { content: '', extends: ['infra/billing'], seen: '0' });
    for (const banner of ['spring', 'summer']) await orders.release({ banner });
    const options = { config: { instanceId: 'pod-1' }, onWarning: () => undefined };
    const { config } = ui.fixture.instance(await ui.fixture.deploy('prod', 'orders'), options);
    pod = await config.ref(Retries);
    const check = () => pod.value.max > 1 || { healthy: false, reason: 'payments time out' };
    config.addHealthCheck(check);
  });

  it('lets root allow emergency restores', async () => {
    await ui.openAs('root', '/-/environments');
    await ui.region('prod').getByLabel('Allow emergency restores').click();
    await expect.poll(() => ui.fixture.root.approvals.list('prod')).toMatchObject({ allowsEmergency: true });
  });

  it('answers each on-call question within three clicks of the Overview', async () => {
    const { page, dialog } = ui;
    const fromOverview = async (...clicks: [Locator, Locator?]): Promise<void> => {
      await ui.role('link', 'Overview').click();
      for (const target of clicks) await target?.click();
    };
    await ui.openAs('orders-releaser', '/prod');
    await ui.text('No issues.').waitFor();
    await ui.button('Roll back').waitFor();
    await infra.release({ 'retry.max': 1 });

    // What changed? No click, and one for the timeline.
    await expect.poll(() => topChange().innerText()).toMatch(/retry\.max 5 → 1\s+inherited/);
    expect(await ui.button('Roll back').count()).toBe(0);
    const unhealthy = ui
      .region('Needs attention')
      .getByRole('link', { name: '1 unhealthy: payments time out' });
    await unhealthy.waitFor();
    expect(await page.getByText('No issues.').count()).toBe(0);
    await ui.expectAccessible();
    await fromOverview(topChange().getByRole('link', { name: 'orders', exact: true }));
    const viewport = page.viewportSize()!;
    await page.setViewportSize({ width: 390, height: 800 });
    const topOf = async (selector: string) => (await page.locator(selector).first().boundingBox())!.y;
    expect(await topOf('.app-summary .dot.bad')).toBeLessThan(await topOf('.timeline'));
    await page.setViewportSize(viewport);
    await ui.role('heading', 'orders').waitFor();
    await expect
      .poll(async () => (await rows().allInnerTexts()).slice(0, 2))
      .toEqual([
        expect.stringMatching(/1 instance became unhealthy.*payments time out/s),
        expect.stringMatching(/retry\.max 5 → 1.*infra \/ billing, release 2 · infra-releaser/s),
      ]);
    await ui.expectAccessible();

    // The same incident, from another environment, which the console then remembers.
    await ui.open('/dev');
    await ui.role('option', 'PROD · 1 issue').waitFor({ state: 'attached' });
    expect(await page.getByText('No issues.').count()).toBe(0);
    await ui.role('link', 'PROD has 1 issue').click();
    await page.getByRole('link', { name: 'Apps', exact: true }).click();
    await ui.role('heading', 'orders 1 unhealthy').waitFor();
    await ui.open('/production');
    await ui.role('link', 'Open the last used environment').click();
    await page.waitForURL(/\/prod\/?$/);

    // What does the pod run, and why? One click.
    await fromOverview(unhealthy);
    const value = ui.role('complementary').getByRole('row', { name: /retry\.max/ });
    expect(await value.innerText()).toMatch(/retry\.max\s+1\s.*infra ?\/ ?billing/s);

    // How do I get back? Two clicks, and the confirmation.
    await fromOverview(ui.button('Restore to before this'), dialog.getByLabel('Emergency reason'));
    expect(await ui.region('Changes').innerText()).toMatch(/retry\.max.*- 1\s+\+ 5/s);
    await ui.region('New overrides').getByText('retry.max').waitFor();
    await page.keyboard.type('checkout is down');
    await ui.expectAccessible();
    await ui.button('Restore without approval').click();
    await expect.poll(() => pod.value.max).toBe(5);
    await rows()
      .getByText(/Restored to .*Emergency restore/)
      .waitFor();
    expect(await infra.team.viewer.releases(infra.name)).toHaveLength(2);
  });

  it('lists the emergency restore until a second releaser has reviewed it', async () => {
    await ui.role('link', 'Overview').click();
    await ui.button('Review').click();
    expect(await ui.button('Mark as reviewed').getAttribute('title')).toContain('Another releaser');
    await ui.openAs('orders-approver', '/prod');
    await ui.button('Review').click();
    await ui.dialog.getByText('checkout is down').waitFor();
    await ui.dialog.getByText('- 1').waitFor();
    await ui.button('Mark as reviewed').click();
    await ui.text('No issues.').waitFor();
  });

  it('requests one status for the Overview and the selector, and only the progress that it shows', async () => {
    const urls = new Set<string>();
    const note = (request: { url(): string }): void =>
      void urls.add(request.url().replace(/.*\/api\/v1/, ''));
    ui.page.on('request', note);
    onTestFinished(() => void ui.page.off('request', note));
    await ui.page.reload();
    await ui.text('No issues.').waitFor();
    await expect.poll(() => [...urls].find((url) => url.startsWith('/progress'))).toContain('namespaces=');
    expect([...urls].filter((url) => url.startsWith('/status'))).toEqual(['/status']);
  });

  it('does not report "No issues" while a source is loading or has failed', async () => {
    ui.expectErrors(/status of 500/);
    const failure = { status: 500, json: { code: 'defect', message: 'failed' } };
    let fail: (() => void) | undefined;
    await intercept(
      ui.page,
      '*/api/v1/status',
      () => new Promise((resolve) => (fail = () => resolve(failure))),
    );
    await ui.page.reload();
    await topChange().waitFor();
    await expect.poll(() => fail).toBeDefined();
    expect(await ui.region('Needs attention').innerText()).toMatch(/Loading$/);
    fail?.();
    await ui.region('Needs attention').getByText('Could not load the status').waitFor();
    expect(await ui.page.getByText('No issues.').count()).toBe(0);
  });

  it('offers to remove the override, and says when that changes no value', async () => {
    await ui.openAs('orders-releaser', '/prod/orders');
    await ui.text('Removing it changes the value to 1').waitFor();
    await infra.release({ 'retry.max': 5 });
    await ui.text('Removing it changes no value').waitFor();
    await ui.button('Remove…').click();
    await ui.role('heading', 'Release 1 change').waitFor();
    await orders.team.release('prod', 'billing');
    expect(await orders.team.viewer.incidents.overrides(orders.name)).toEqual([]);
  });

  it('restores a selected secret only with approval', async () => {
    const { team, name } = orders;
    // A request for approval has this status.
    ui.expectErrors(/status of 403 .*\/restores/);
    for (const value of ['old', 'new']) {
      await team.editor.secrets.set(name, [{ path: 'apiKey', value }]);
      await team.release('prod', 'billing');
    }
    await ui.open('/prod/orders');
    await ui.button('Restore to before this').first().click();
    await ui.text('There is nothing to release.').waitFor();
    await ui.dialog.getByLabel('apiKey').check();
    await ui.text('An emergency restore is not available').waitFor();
    await ui.button('Request approval').click();
    await ui.text('Includes the older secret apiKey').waitFor();
    await team.approver.approvals.approve({ env: 'prod', id: ui.page.url().split('/').at(-1)! });
    await ui.page.reload();
    await ui.button('Restore now').click();
    await rows()
      .filter({ hasText: /apiKey.*Restored to.*Approved by orders-approver/ })
      .waitFor();
  });

  it('takes a time range from the URL, and shows a team member their access', async () => {
    const second = (await orders.team.viewer.releases(orders.name)).at(-2);
    const [since, until] = [0, 1].map((ms) => new Date(second!.releasedAt + ms).toISOString());
    await ui.open(`/prod/orders?since=${since}&until=${until}`);
    await expect.poll(() => rows().allInnerTexts()).toEqual([expect.stringContaining('spring → summer')]);
    await ui.role('link', 'Access').click();
    await ui.text('releaser:*/orders/*').waitFor();
    await ui.text('No recent login').waitFor();
    await ui.expectAccessible();
  });

  it('pages the timeline, and previews again when a release overtakes a restore', async () => {
    const { team } = orders;
    const name = { ...orders.name, env: 'dev' };
    const content = async (): Promise<string | undefined> =>
      (await team.viewer.namespace(name)).current?.content;
    const release = async (max: number): Promise<void> => {
      await team.editor.editDraft(name, { set: { max } });
      await team.release('dev', 'billing');
    };
    for (const max of [1, 2, 3]) await release(max);
    // Smaller pages save 28 releases.
    await intercept(ui.page, '*/api/*/timeline*', (request) => {
      const url = new URL(request.url);
      url.searchParams.set('limit', '2');
      return { forwardTo: url.href };
    });
    await ui.open('/dev/orders');
    await ui.button('Show more').click();
    await expect.poll(() => rows().count()).toBe(3);
    await ui.button('Restore to before this').last().click();
    await ui.dialog.getByText('- 3').waitFor();
    await release(4);
    await ui.button('Restore values').click();
    await ui.dialog.getByText('- 4').waitFor();
    expect(await content()).toBe('max: 4\n');
    await ui.button('Restore values').click();
    const restored = rows().filter({ hasText: '4 → 1' });
    await restored.waitFor();
    expect(await restored.getByRole('button', { name: 'Roll back' }).count()).toBe(0);
    await restored.getByRole('button', { name: 'Restore to before this' }).click();
    await ui.dialog.getByText('+ 4').waitFor();
    await ui.button('Restore values').click();
    await expect.poll(content).toBe('max: 4\n');
  });

  it('gives a team without apps the Overview', async () => {
    await ui.fixture.root.users.create({
      name: 'founder',
      password,
      roles: ['config:admin:*/startup/*'],
      allowUnknown: true,
    });
    await ui.openAs('founder', '/');
    await ui.role('link', 'New app').click();
    await ui.dialog.getByLabel('Name').fill('startup');
    await ui.button('Create').click();
    await ui.role('link', 'Timeline').click();
    await ui.text('Nothing has happened yet.').waitFor();
  });
}
