import { configClass } from '@conclave/client';
import { beforeAll, expect, it, vi } from 'vitest';
import { useFixture } from '../behavior-fixture.js';

const Retries = configClass<{ max: number }>({
  name: 'Retries',
  namespace: 'billing',
  properties: { max: { path: 'retry.max' } },
  validate: ({ max }) =>
    typeof max === 'number'
      ? { value: { max } }
      : { violations: [`retry.max: must be a number, is ${JSON.stringify(max)}`] },
});

const fixture = useFixture();
const current = async (): Promise<string> =>
  (await fixture.config('get', 'shop/billing', 'retry.max')).stdout.toString().trim();

beforeAll(async () => {
  await fixture.publish({ env: 'dev', app: 'shop', namespace: 'billing' }, 'retry.max=3');
  await fixture.instance({ app: 'shop', instanceId: 'pod-1', build: 'v1.4.0' }).config.ref(Retries);
  await vi.waitFor(async () => expect(await fixture.api.instances('dev')).toHaveLength(1));
});

it('exits with 5 for check and for a release with or without flags, and releases nothing', async () => {
  await fixture.config('set', 'shop/billing', 'retry.max=seven');
  const checked = await fixture.config('check', 'shop/billing');
  expect([checked.code, checked.stdout.toString()]).toEqual([
    5,
    'preflight: rejected\n  rejected  shop, build v1.4.0, 1 instance\n    shop/billing: retry.max: must be a number, is "seven"\n',
  ]);
  const waited = await fixture.config('release', 'shop/billing', '--wait', '100%', '--rollback-on-failure');
  expect([waited.code, waited.stderr]).toEqual([5, expect.stringContaining('--override-check REASON')]);
  expect((await fixture.config('release', 'shop/billing')).code).toBe(5);
  expect(await current()).toBe('3');
});

it('releases with a reason', async () => {
  expect((await fixture.config('release', 'shop/billing', '--override-check', ' ')).code).toBe(2);
  expect((await fixture.config('release', 'shop/billing', '--override-check', 'v2 needs it')).code).toBe(0);
  expect((await fixture.config('rollback', 'shop/billing')).code).toBe(0);
});

it('exits with 3 for a second rollback, and checks a redo like a release', async () => {
  const second = await fixture.config('rollback', 'shop/billing');
  expect([second.code, second.stderr]).toEqual([3, expect.stringContaining('--to 2')]);
  expect((await fixture.config('rollback', 'shop/billing', '--to', '2')).code).toBe(5);
  expect((await fixture.config('rollback', 'shop/billing', '--keep-secrets')).code).toBe(2);
  expect(await current()).toBe('3');
});

it("exits with 5 for another author's change, until it is included", async () => {
  await fixture.config('set', 'shop/billing', 'retry.max=4', '--author', 'bob');
  await fixture.config('set', 'shop/billing', 'banner=sale');
  const mixed = await fixture.config('release', 'shop/billing');
  expect([mixed.code, mixed.stderr]).toEqual([
    5,
    expect.stringMatching(/bob \(shop\/billing: retry\.max\).*--without PATH or --include-others/),
  ]);
  expect((await fixture.config('check', 'shop/billing', '--include-others')).code).toBe(0);
  expect((await fixture.config('release', 'shop/billing', '--include-others')).code).toBe(0);
  expect(await current()).toBe('4');
});
