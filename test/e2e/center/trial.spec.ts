import { type ConfigRef } from '@conclave/client';
import { type Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { browserPath, openPage } from './browser.js';
import { CenterFixture } from './center-fixture.js';
import { Retries } from './retries.js';
import { usePage } from './use-page.js';

/** The time limit is long, because machines that run tests may be slow. */
const patiently = { timeout: 30_000 };

const refs: ConfigRef<Retries>[] = [];
let fixture: CenterFixture;
const running = (): readonly number[] => refs.map(({ value }) => value.max);

beforeAll(async () => {
  fixture = await CenterFixture.start('conclave');
  await fixture.config('set', 'shop/billing', 'retry.max=3', '--create');
  await fixture.config('release', 'shop/billing');
  for (const instanceId of ['pod-1', 'pod-2']) {
    const identity = { app: 'shop', env: 'dev', instanceId, labels: { zone: 'a' } } as const;
    const client = fixture.client({ config: { ...identity, cache: false, environment: {} } });
    refs.push(await client.config.ref(Retries));
  }
  await vi.waitFor(
    async () => expect((await fixture.config('instances')).stdout.toString()).toMatch(/pod-1[^]*pod-2/),
    patiently,
  );
});
afterAll(() => fixture.end());

describe('conclave config try', () => {
  it('runs the draft on one instance until it is interrupted', async () => {
    await fixture.config('set', 'shop/billing', 'retry.max=5');
    const trying = fixture.begin('try', 'shop/billing', '--on', 'pod-1');
    await expect.poll(() => trying.printed(), patiently).toMatch(/pod-1 {2}shop\/billing {2}applied/);
    expect(running()).toEqual([5, 3]);
    expect(await trying.interrupt()).toBe(0);
    await expect.poll(running, patiently).toEqual([3, 3]);
  });

  it('says which instances there are', async () => {
    const refused = await fixture.config('try', 'shop/billing', '--on', 'pod-9');
    expect(refused).toMatchObject({
      code: 2,
      stderr: expect.stringMatching(/choose from shop\/pod-1/) as string,
    });
  });
});

describe.skipIf(browserPath === undefined)('the console, about instances', () => {
  const openedPage = usePage();
  let page: Page;
  beforeAll(() => void (page = openedPage()));

  const isServed = (path: string): Promise<unknown> => page.goto(`${fixture.url}/console${path}`);
  const text = (words: string | RegExp) => page.getByText(words).first();

  async function tryOn(instance: string): Promise<void> {
    await page.getByRole('button', { name: 'Try on one' }).click();
    await page.getByRole('dialog').getByRole('button', { name: instance }).click();
  }

  it('tries a draft on one, takes it back, and releases it to all', async () => {
    await fixture.config('set', 'shop/billing', 'retry.max=5');
    await isServed('/dev/shop/-/release');
    await tryOn('pod-1');
    await text('You started a trial on pod-1').waitFor();
    await page.getByRole('status').getByText('applied').waitFor();
    expect(running()).toEqual([5, 3]);
    await page.getByRole('button', { name: 'Cancel trial' }).click();
    await expect.poll(running, patiently).toEqual([3, 3]);
    await text('You started a trial on pod-1').waitFor({ state: 'detached' });
    await tryOn('pod-2');
    await text('pod-2 accepted this draft').waitFor();
    await page.getByRole('button', { name: 'Release to all 2 instances' }).click();
    await text('2 of 2 applied').waitFor();
    expect(running()).toEqual([5, 5]);
    await isServed('/dev');
    await text(/Trial of shop \/ billing on pod-2 ended: released/).waitFor();
  });

  it('tells who refuses a draft and why, to everybody who looks at the namespace', async () => {
    await fixture.config('set', 'shop/billing', 'retry.max=50');
    await isServed('/dev/shop/-/release');
    await tryOn('pod-1');
    await text(/rejected: Retries: must not be greater than 10/).waitFor();
    const complaints: string[] = [];
    const li = await openPage(page.context().browser()!, 'Li', complaints);
    await li.goto(`${fixture.url}/console/dev/shop/billing`);
    await li.getByText('Ann started a trial on pod-1').waitFor();
    await li.getByRole('button', { name: 'Cancel trial' }).click();
    await li.getByText('Ann started a trial on pod-1').waitFor({ state: 'detached' });
    expect(complaints).toEqual([]);
    expect(running()).toEqual([5, 5]);
  });

  it('shows an instance beside the list, and goes from one to the next', async () => {
    await isServed('/dev/-/instances');
    await page.getByRole('link', { name: 'pod-1' }).click();
    const panel = page.getByRole('complementary', { name: 'pod-1' });
    await panel.getByText('zone=a').waitFor();
    await page.keyboard.press('ArrowDown');
    await page.getByRole('complementary', { name: 'pod-2' }).waitFor();
    expect(page.url()).toMatch(/open=shop(%2F|\/)pod-2/);
    await page.getByRole('button', { name: 'Outdated 0' }).click();
    await text('No instances match the filter.').waitFor();
    await page.goBack();
    await page.getByRole('link', { name: 'pod-1' }).waitFor();
  });
});
