import { CenterClient } from '@conclave/center-api';
import { type Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { browserPath, obstacles } from './browser.js';
import { CenterFixture } from './center-fixture.js';
import { intercept } from './intercept.js';
import { Retries } from './retries.js';
import { backgroundJobStories } from './stories/background-job-stories.js';
import { frozenRolloutStories } from './stories/frozen-rollout-stories.js';
import { lostRollbackStories } from './stories/lost-rollback-stories.js';
import { usePage } from './use-page.js';

describe.skipIf(browserPath === undefined)('the console without authentication', () => {
  const openedPage = usePage((complaint) => /status of (502 .*\/rollbacks|503 .*\/envs)$/.test(complaint));
  let fixture: CenterFixture;
  let page: Page;

  beforeAll(async () => {
    page = openedPage();
    fixture = await CenterFixture.start('conclave');
  });
  afterAll(() => fixture.end());

  const open = (path: string): Promise<unknown> => page.goto(`${fixture.url}/console${path}`);
  const text = (words: string | RegExp) => page.getByText(words).first();

  it('leads from nothing to the first running instance', async () => {
    await open('/');
    await page.getByRole('button', { name: 'Release this value' }).click();
    await text('Waiting for shop').waitFor();
    expect(await obstacles(page)).toEqual([]);
    const config = { app: 'shop', env: 'dev', instanceId: 'pod-1', cache: false, environment: {} } as const;
    const retries = await fixture.client({ config }).config.ref(Retries);
    expect(retries.value.max).toBe(3);
    await text('pod-1 applied the release').waitFor();
  });

  it('creates a connection URL for the first service, whose module then needs no options', async () => {
    await page.getByRole('button', { name: 'Create connection URL' }).click();
    await page.getByRole('button', { name: 'Create token' }).click();
    expect(await text(/^CONCLAVE_URL=/).innerText()).toContain(
      `'conclave://${new URL(fixture.url).host}?env=dev&app=shop&scope=app&token=shop@dev/`,
    );
    expect(await obstacles(page)).toEqual([]);
    await page.getByRole('button', { name: 'Done' }).click();
    expect(await page.locator('pre').nth(1).innerText()).toContain('ConclaveModule.forRoot(),');
  });

  it('turns single letters off, and has the focus back after a dialog', async () => {
    const hasFocus = (label: string): Promise<void> =>
      expect.poll(() => page.evaluate('document.activeElement.ariaLabel')).toBe(label);
    await open('/dev');
    await text('Recent changes').waitFor();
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

  it('does not let pages of other addresses write', async () => {
    const other = await page.context().newPage();
    onTestFinished(() => other.close());
    await other.goto(`${fixture.url.replace('127.0.0.1', 'localhost')}/console/`);
    const answer = await other.evaluate(
      (url) =>
        fetch(`${url}/api/v1/apps`, {
          method: 'POST',
          headers: { 'content-type': 'application/json', 'conclave-author': 'person Eve' },
          body: '{"name":"eve"}',
        }).then(
          () => 'sent',
          () => 'refused',
        ),
      fixture.url,
    );
    expect(answer).toBe('refused');
    expect((await (await fetch(`${fixture.url}/api/v1/apps`)).json()) as unknown[]).toHaveLength(1);
  });

  describe('with faked responses', () => {
    const center = (): CenterClient =>
      new CenterClient({ url: fixture.url, author: { kind: 'person', name: 'Li' } });
    const ui = { page: openedPage, center, open };
    beforeAll(async () => void (await center().createEnv({ name: 'prod' })));

    it('says in the header that the serving member is out of service', async () => {
      const message = 'member b is out of service (full): its disk is full; nothing was changed';
      await intercept(page, '*/api/v1/envs', () => ({ status: 503, json: { code: 'unavailable', message } }));
      await open('/-/cluster');
      await page.getByRole('banner').getByText('Member out of service').waitFor();
    });

    describe('background jobs', () => backgroundJobStories(ui));
    describe('an aborted rollout with frozen content', () => frozenRolloutStories(ui));
    describe('a rollback whose response is lost', () => lostRollbackStories(ui));
  });
});
