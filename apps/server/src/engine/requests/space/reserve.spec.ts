import { appLimitMessage, etcdserverpb as pb } from '@conclave/protocol';
import { describe, expect, it } from 'vitest';
import { quotaBytes, SmallStore } from './testing/small-store.js';

const scoped = (name: string | number): string => `/conclave/scopes/dev/blog/${name}`;
const range = (from: string, to = ''): object => ({ key: Buffer.from(from), range_end: Buffer.from(to) });
const lightKey = '/conclave/scopes/dev/pay/k';
const rollbackBytes = 0.015 * quotaBytes;

async function storeWithApp(): Promise<SmallStore> {
  const store = await SmallStore.start();
  await store.secure('blog', 'pay');
  return store;
}

/** Two rollbacks fit into the reserve, and a third does not. */
async function expectReserve(store: SmallStore): Promise<void> {
  const errors: (string | undefined)[] = [];
  for (const key of ['a', 'b', 'c']) {
    errors.push(await store.put('root', key, rollbackBytes));
    await store.flush();
    await store.cluster.run(500);
  }
  expect(errors).toEqual([undefined, undefined, 'NoSpace']);
}

/** The names are the data, so the tombstones are as large as the keys. */
async function overfill(store: SmallStore, deleter = 'blog'): Promise<void> {
  expect(await store.fill('blog', (at) => scoped(at).padEnd(10_000, '-'), 1)).toContain(appLimitMessage);
  const all = range(scoped(''), scoped('z'));
  expect(await store.call(deleter, 'KV/DeleteRange', pb.DeleteRangeRequest, all)).toBeUndefined();
  await store.flush();
  expect(store.usedFraction).toBeGreaterThan(1.2);
}

describe("the light apps' reserve", () => {
  it.each(['blog', 'root'])(
    'stays after a deletion by %s, also across a restart, and is bounded',
    async (deleter) => {
      const store = await storeWithApp();
      await overfill(store, deleter);
      const before = store.usedFraction;
      expect(await store.put('pay', lightKey, 2_000)).toBeUndefined();
      expect(await store.call('pay', 'Lease/LeaseGrant', pb.LeaseGrantRequest, { TTL: 10n })).toBeUndefined();
      await store.restart();
      expect(await store.put('pay', lightKey, 2_000)).toBeUndefined();
      expect(await store.put('blog', scoped('k'), 10)).toContain(appLimitMessage);
      expect(await store.fill('pay', () => lightKey, 2_000)).toContain(appLimitMessage);
      expect(store.usedFraction - before).toBeLessThan(0.02);
    },
  );

  it('is not renewed by a restart', async () => {
    const store = await storeWithApp();
    await store.fill('blog', scoped);
    for (const key of ['a', 'b', 'c']) {
      await store.put('root', key, 40_000);
      await store.flush();
    }
    await store.restart();
    expect(await store.put('pay', lightKey, 10)).toContain(appLimitMessage);
  });
});

describe('the last reserve', () => {
  it("stays after an app's deletion has passed the quota, also across a restart", async () => {
    const store = await storeWithApp();
    await overfill(store);
    await store.restart();
    await expectReserve(store);
  });

  it('is restored by a compaction', async () => {
    const store = await storeWithApp();
    expect(await store.fill('root', () => 'k')).toBe('NoSpace');
    await store.compact();
    await store.cluster.until(() => store.alarms.length === 0);
    await overfill(store);
    await expectReserve(store);
  });

  it('does not extend the quota for root alone', async () => {
    const store = await storeWithApp();
    expect(await store.fill('root', String)).toBe('NoSpace');
    expect(store.usedFraction).toBeLessThan(1.01);
  });

  it('bounds the leases of root', async () => {
    const store = await storeWithApp();
    await overfill(store);
    await store.put('root', 'a', 39_000);
    await store.put('root', 'b', 39_000);
    const grant = (): Promise<string | undefined> =>
      store.call('root', 'Lease/LeaseGrant', pb.LeaseGrantRequest, { TTL: 600n });
    const errors = new Set<string | undefined>();
    for (let count = 0; count < 40; count++) errors.add(await grant());
    expect([...errors]).toEqual([undefined, 'NoSpace']);
  });
});

describe('transactions that free more than they add', () => {
  it('grow the store, so they end at the quota, and a rollback still fits', async () => {
    const store = await storeWithApp();
    await store.fill('blog', scoped);
    const replace = (step: number): Promise<string | undefined> => {
      const put = { key: Buffer.from(scoped(`n${step}`)), value: Buffer.alloc(9_000) };
      const success = [
        { request: { $case: 'request_put', value: put } },
        { request: { $case: 'request_delete_range', value: range(scoped(step)) } },
      ];
      return store.call('blog', 'KV/Txn', pb.TxnRequest, { success });
    };
    let error: string | undefined;
    for (let step = 0; error === undefined; step++) {
      const before = store.usedFraction;
      error = await replace(step);
      await store.flush();
      if (error === undefined) expect(store.usedFraction).toBeGreaterThan(before);
    }
    expect(error).toMatch(/nothing was written; deleted keys take space .* reserved for rollbacks/);
    expect(store.usedFraction).toBeGreaterThan(0.99);
    expect(store.usedFraction).toBeLessThanOrEqual(1);
    expect(await store.put('pay', lightKey, 100)).toBeUndefined();
    const rest = range(scoped(100));
    expect(await store.call('blog', 'KV/DeleteRange', pb.DeleteRangeRequest, rest)).toBeUndefined();
    await expectReserve(store);
  });
});
