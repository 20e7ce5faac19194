import { type ConfigRef } from '@conclave/client';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { CenterFixture } from './center-fixture.js';
import { Retries } from './retries.js';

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
