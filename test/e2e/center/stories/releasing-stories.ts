import { type ConfigRef } from '@conclave/client';
import { beforeAll, describe, expect, it, vi } from 'vitest';
import { greenElements } from '../browser.js';
import { intercept } from '../intercept.js';
import { Retries } from '../retries.js';
import { approvalStories } from './approval-stories.js';
import { addBilling, type Billing } from './billing.js';
import { preflightStories } from './preflight-stories.js';
import { outageStories } from './outage-stories.js';
import { type ProductionConsole } from './production-console.js';
import { requestStories } from './request-stories.js';
import { rollbackStories } from './rollback-stories.js';
import { verdictStories } from './verdict-stories.js';

export function releasingStories(ui: ProductionConsole): void {
  /** Starts `pod-1`, `pod-2`, … in these zones. Returns a function that reads their values. */
  async function startPods(
    { team, name: { env, app } }: Billing,
    zones: readonly string[],
    isHealthy?: (value: Retries) => boolean,
  ): Promise<() => number[]> {
    const deployment = await ui.fixture.deploy(env, app);
    const refs: ConfigRef<Retries>[] = [];
    for (const [at, zone] of zones.entries()) {
      const identity = { instanceId: `pod-${at + 1}`, labels: { zone } };
      const { config } = ui.fixture.instance(deployment, { config: identity, onWarning: () => undefined });
      const ref = await config.ref(Retries);
      if (isHealthy !== undefined) config.addHealthCheck(() => isHealthy(ref.value));
      refs.push(ref);
    }
    await vi.waitFor(async () => expect(await team.viewer.instances(env, app)).toHaveLength(zones.length));
    return () => refs.map(({ value }) => value.max);
  }

  describe('a release', () => {
    let billing: Billing;
    beforeAll(async () => {
      billing = await addBilling(ui.fixture, 'store');
      await billing.release({ 'retry.max': 3 });
      await startPods(billing, ['a']);
    });

    it('shows who rejects it and is rolled back, by keyboard alone', async () => {
      const { page } = ui;
      await ui.openAs('store-releaser', '/dev/store/billing');
      await ui.button('Edit retry.max').focus();
      await page.keyboard.press('Enter');
      await page.keyboard.press('Control+A');
      await page.keyboard.type('50');
      await page.keyboard.press('Enter');
      await ui.role('link', 'Release 1 change').press('Enter');
      await ui.field('Reason for overriding preflight').focus();
      await page.keyboard.type('to see the rejection');
      await ui.field('Release comment').press('Enter');
      await ui.text(/rejected.*must not be greater/).waitFor();
      await ui.role('row', /pod-1 rejected.* release 1$/).waitFor();
      await ui.expectAccessible();
      await ui.role('button', 'Roll back').press('Enter');
      await ui.text('1 of 1 applied').waitFor();
    });

    it('waits until every selected draft has loaded', async () => {
      const { team, name, edit } = await addBilling(ui.fixture, 'slow');
      await team.admin.createNamespace('slow', { name: 'late' });
      await team.editor.editDraft({ ...name, namespace: 'late' }, { set: { b: 1 } });
      await edit({ loaded: 1 });
      await intercept(ui.page, '*/namespaces/late', () => 'hang');
      await ui.openAs('slow-releaser', '/dev/slow/-/release');
      await ui.page.getByText('+ 1').waitFor();
      expect(await ui.role('button', 'Release to 0 instances').isDisabled()).toBe(true);
    });

    it('reports instances that it cannot load, before and after, instead of counting none', async () => {
      await (await addBilling(ui.fixture, 'blind')).edit({ loaded: 1 });
      const { page } = ui;
      ui.expectErrors(/status of 500/);
      const json = { code: 'defect', message: 'internal error' };
      const recover = await intercept(page, '*/instances/readers*', () => ({ status: 500, json }));
      await ui.openAs('blind-releaser', '/dev/blind/-/release');
      const failure = ui.role('alert').filter({ hasText: 'load the instances: internal error' });
      expect(await failure.waitFor().then(() => page.getByText('0 instances').count())).toBe(0);
      await ui.role('button', 'Release to all instances').click();
      await ui.role('button', 'Roll back').waitFor();
      await failure.waitFor();
      expect(await page.locator('.panel.empty').count()).toBe(0);
      await Promise.all([page.waitForResponse(/\/instances\/readers/), failure.getByRole('button').click()]);
      await recover();
      await page.reload();
      await page.locator('.panel.empty').waitFor();
    });
  });

  it('shows the instances of a release on the Overview when its first namespace has none', async () => {
    const billing = await addBilling(ui.fixture, 'fleet');
    const { team, name } = billing;
    await team.admin.createNamespace('fleet', { name: 'alerts' });
    await team.editor.editDraft({ ...name, namespace: 'alerts' }, { set: { level: 1 } });
    await billing.edit({ 'retry.max': 3 });
    await team.release('dev', 'alerts', 'billing');
    await startPods(billing, ['a', 'b']);
    await ui.openAs('fleet-releaser', '/dev');
    await expect.poll(() => ui.page.locator('.timeline .rollout').innerText()).toMatch(/2 of 2[^]*billing/);
  });

  describe('preflight', () => preflightStories(ui));

  describe('a verdict', () => verdictStories(ui));

  describe("a rollout's requests", () => requestStories(ui));

  describe('a trial', () => {
    const trialPath = /^\/envs\/dev\/trials\/[^/]+$/;
    let billing: Billing;
    let running: () => number[];
    beforeAll(async () => {
      billing = await addBilling(ui.fixture, 'inbox');
      await billing.release({ 'retry.max': 3 });
      running = await startPods(billing, ['a', 'a']);
    });

    async function tryOn(instance: string): Promise<void> {
      await ui.button(/Try on one/).click();
      await ui.dialog.getByRole('button', { name: instance }).click();
    }

    it('runs a draft on one instance, is canceled, and is released to all', async () => {
      await billing.edit({ 'retry.max': 5 });
      await ui.openAs('inbox-releaser', '/dev/inbox/-/release');
      await ui.chooseWay('Trial');
      await tryOn('pod-1');
      await ui.text('You started a trial on pod-1').waitFor();
      await ui.role('status').getByText('applied').waitFor();
      expect(running()).toEqual([5, 3]);
      await ui.deleteWith(ui.button('Cancel trial'), trialPath);
      await expect.poll(running).toEqual([3, 3]);
      await ui.text('You started a trial on pod-1').waitFor({ state: 'detached' });
      await tryOn('pod-2');
      await ui.text('pod-2 runs this draft. A trial does not check its requests.').waitFor();
      await ui.chooseWay('Direct release');
      await ui.button('Release to all 2 instances').click();
      await ui.text('2 of 2 applied').waitFor();
      expect(running()).toEqual([5, 5]);
      // An applied release can still be wrong, so no page shows it in green.
      const green = [await greenElements(ui.page)];
      for (const [path, text] of [
        ['/dev/inbox/billing', '2 of 2 applied'],
        ['/dev/inbox', '2 up to date'],
        ['/dev/inbox/-/instances', 'pod-2'],
      ] as const) {
        await ui.open(path);
        await ui.text(text).waitFor();
        green.push(await greenElements(ui.page));
      }
      expect(green).toEqual([[], [], [], []]);
      await ui.open('/dev');
      await ui.text(/Trial of inbox \/ billing on pod-2 ended: released/).waitFor();
    });

    it('shows who rejects a draft and why, and another releaser can cancel it', async () => {
      await billing.edit({ 'retry.max': 50 });
      await ui.open('/dev/inbox/-/release');
      await ui.chooseWay('Trial');
      await tryOn('pod-1');
      await ui.text(/rejected: Retries: must not be greater than 10/).waitFor();
      await ui.text('The trial of this draft has failed').waitFor();
      await ui.openAs('inbox-approver', '/dev/inbox/billing');
      const note = ui.page.getByText('inbox-releaser started a trial on pod-1');
      await note.waitFor();
      await ui.deleteWith(ui.role('button', 'Cancel trial'), trialPath);
      await note.waitFor({ state: 'detached' });
      expect(running()).toEqual([5, 5]);
    });

    it('counts for one revision of its draft and for no release, and explains an end that no user has caused', async () => {
      await billing.edit({ 'retry.max': 6 });
      await ui.openAs('inbox-releaser', '/dev/inbox/-/release');
      await ui.chooseWay('Trial');
      await tryOn('pod-1');
      const claim = ui.text('pod-1 runs this draft');
      await claim.waitFor();
      await billing.edit({ 'retry.max': 7 });
      await ui.text('The draft changed after this trial started').waitFor();
      expect(await claim.count()).toBe(0);
      await ui.open('/dev/inbox/billing/released');
      await ui.role('status').getByText('1 of 2 applied').waitFor();
      await ui.role('row', /pod-1 .* unreleased draft trial/).waitFor();
      await ui.open('/dev/inbox/-/release');
      await ui.text('You started a trial on pod-1').waitFor();
      // The lease of a stopped center deletes the same rows.
      await ui.fixture.client().kv.delete('/conclave/config/dev/inbox/billing/gray/', { prefix: true });
      await ui.text(/The trial on pod-1 ended at .*: the config center stopped/).waitFor();
      await ui.open('/dev/inbox');
      await ui.text('Trial of inbox / billing on pod-1 ended: the config center stopped').waitFor();
    });

    it('leaves the instances listed, each with its details next to the list', async () => {
      await ui.openAs('inbox-viewer', '/dev/-/instances');
      await ui.role('link', 'pod-1').click();
      await ui.role('complementary', 'pod-1').getByText('zone=a').waitFor();
      await ui.page.keyboard.press('ArrowDown');
      await ui.role('complementary', 'pod-2').waitFor();
      expect(ui.page.url()).toMatch(/open=inbox(%2F|\/)pod-2/);
      await ui.role('button', 'Outdated 0').click();
      await ui.text('No instances match the filter.').waitFor();
      await ui.page.goBack();
      await ui.role('link', 'pod-1').waitFor();
    });
  });

  it('previews and starts a rollout, shows why it was aborted, and leaves its change out of a release', async () => {
    /** A valid value with which the application does not work. */
    const harmful = 9;
    const billing = await addBilling(ui.fixture, 'radio');
    await billing.release({ 'retry.max': 3 });
    const running = await startPods(billing, ['a', 'a', 'b'], ({ max }) => max !== harmful);
    const documents = [{ app: 'radio', namespace: 'billing' }];
    const rollout = { env: 'dev', documents, plan: { steps: ['1'] } };
    await expect
      .poll(() => billing.team.releaser.rollouts.preview(rollout))
      .toMatchObject({ eligible: 3, unchecked: 0 });
    await billing.edit({ 'retry.max': harmful });
    await ui.openAs('radio-releaser', '/dev/radio/-/release');
    await ui.chooseWay('Gradual rollout');
    // Enter does what the button does, and must not release to all instances.
    await expect.poll(() => ui.button('Roll out gradually').isEnabled()).toBe(true);
    await ui.field('Release comment').press('Enter');
    await expect.poll(() => ui.field('Steps').inputValue()).toBe('1, 100%');
    await ui.field('Labels (optional)').fill('zone=c');
    await ui.text('0 of 3 instances can be selected').waitFor();
    expect(await ui.button('Start rollout').isDisabled()).toBe(true);
    await ui.field('Labels (optional)').fill('zone = b');
    await ui.text('1 of 3 instances can be selected').waitFor();
    expect(await ui.field('Steps').inputValue()).toBe('1');
    await ui.expectAccessible();
    await ui.button('Start rollout').click();
    await ui.text('Aborted: pod-3 failed its health check').waitFor({ timeout: 60_000 });
    await ui.expectAccessible();
    await ui.text('Releases leave these changes out').waitFor();
    await ui.role('link', 'Open the draft of billing').waitFor();
    await ui.region('Changes').getByText(`+ ${harmful}`).waitFor();
    await expect.poll(running).toEqual([3, 3, 3]);
    await ui.role('link', 'Overview').click();
    await ui.role('link', /Rollout of radio \/ billing · Aborted/).waitFor();

    await ui.open('/dev/radio/billing');
    await ui.role('row', /retry\.max.*Aborted rollout/).waitFor();
    await ui.role('link', 'Release 1 change').click();
    await ui.text('Nothing can be released without').waitFor();
    await ui.role('heading', 'Nothing to release').waitFor();
    await ui.text('There is nothing to release without').waitFor();
    await expect.poll(() => ui.button('Release to 3 instances').isDisabled()).toBe(true);
    await billing.edit({ timeout: 20 });
    await ui.region('Changes').getByText('+ 20').waitFor();
    expect(await ui.region('Changes').innerText()).not.toContain('retry.max');
    await ui.chooseWay('Gradual rollout');
    await ui.button('Roll out gradually').click();
    await ui.dialog.getByText(`+ ${harmful}`).waitFor();
    await ui.expectAccessible();
    await ui.button('Cancel').click();
    await ui.chooseWay('Direct release');
    await ui.button(/Release to/).click();
    await ui.text('3 of 3 applied').waitFor();
    expect(running()).toEqual([3, 3, 3]);

    await ui.open('/dev/radio/-/release');
    await ui.field('Include these changes in the release').check();
    await ui.region('Changes').getByText(`+ ${harmful}`).waitFor();
    await ui.button(/Release to/).click();
    await expect.poll(running).toEqual([harmful, harmful, harmful]);
    await ui.open('/dev/-/instances?show=unhealthy');
    await ui.role('row', /pod-1 Unhealthy/).waitFor();
  });

  it('shows the secrets and inherited values of a rollout, and overrides its blocked promotion', async () => {
    const billing = await addBilling(ui.fixture, 'feed');
    const { team, name } = billing;
    const base = { ...name, namespace: 'base' };
    await team.admin.createNamespace('feed', { name: 'base' });
    await team.editor.editDraft(base, { set: { 'retry.max': 3, replicas: [{ host: 'db-1' }] } });
    const secrets = ['replicas.0.password', 'token', 'pin'].map((path) => ({ path, value: 'hunter2' }));
    await team.editor.secrets.set(base, secrets);
    await team.release('dev', 'base');
    await team.editor.saveDraft(name, { content: 'own: 1\n', extends: ['feed/base'], seen: '0' });
    await team.release('dev', 'billing');
    const set = { 'retry.max': 50, 'replicas.0.host': 'db-2', pin: '1234' };
    await team.editor.editDraft(base, { set, remove: ['token'], cleartext: true });
    const effective = ui.region('Change inherited in full by feed / billing');
    await ui.openAs('feed-releaser', '/dev/feed/-/release');
    await effective.waitFor();
    await ui.text('Reaches 1 app.').waitFor();
    expect(await ui.page.getByText('+ db-2').count()).toBe(1);
    await ui.chooseWay('Gradual rollout');
    await ui.button('Roll out gradually').click();
    await ui.button('Start rollout').click();
    await ui.page.waitForURL(/rollouts/);
    await effective.waitFor();
    expect(await ui.region('Changes').innerText()).toMatch(/replicas\.0\.host[^]*- db-1\s+\+ db-2/);
    await ui.text('secret removed').waitFor();
    await ui.text('which every viewer can read').waitFor();
    await ui.expectAccessible();

    // The pause keeps the new instance, which rejects the change, from becoming a canary.
    await ui.button('Pause').click();
    await ui.button('Resume').waitFor();
    await startPods(billing, ['a']);
    ui.expectErrors(/status of 400/);
    await ui.button('Promote to all').click();
    await ui.dialog.getByRole('button', { name: 'Promote to all' }).click();
    await ui.field('Reason for overriding preflight').fill('v2 allows it');
    await ui.button('Promote anyway').click();
    await ui.text('Promoted to all instances early by feed-releaser').waitFor();
    await ui.text('had baked for 0 of 300 s').waitFor();
    expect(await ui.text('Then it is released').count()).toBe(0);
    await ui.open('/dev/feed/base?view=history');
    await effective.waitFor();
  });

  it('names all namespaces of a rollout, and shows what its abort could not return to a draft', async () => {
    const { team, name, edit } = await addBilling(ui.fixture, 'maps');
    const limits = { ...name, namespace: 'limits' };
    await team.admin.createNamespace('maps', { name: 'limits' });
    await edit({ gateway: 'frozen-gateway' });
    await team.editor.editDraft(limits, { set: { max: 1 } });
    const documents = [name, limits].map(({ app, namespace }) => ({ app, namespace }));
    const rollout = await team.releaser.rollouts.start({ env: 'dev', documents, plan: { steps: ['1'] } });
    await team.editor.saveDraft(name, { content: 'hosts: [unclosed\n', seen: '0' });
    await team.releaser.rollouts.abort(rollout);
    await ui.openAs('maps-viewer', '/dev/-/audit?action=rollout-started');
    await ui.role('link', 'Started a rollout of maps / billing, maps / limits').click();
    await ui.page.getByText('the newer draft has a syntax error').waitFor();
    await ui.page.getByText('frozen-gateway').waitFor();
  });

  approvalStories(ui);
  rollbackStories(ui);
  outageStories(ui);
}
