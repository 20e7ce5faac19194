import { appLimitMessage, etcdserverpb as pb } from '@conclave/protocol';
import { describe, expect, it } from 'vitest';
import { quotaBytes, SmallStore } from './testing/small-store.js';

const scoped = (name: string | number): string => `/conclave/scopes/dev/blog/${name}`;
const range = (from: string, to = ''): object => ({ key: Buffer.from(from), range_end: Buffer.from(to) });
const rollbackBytes = 0.015 * quotaBytes;

async function storeWithApp(): Promise<SmallStore> {
  const store = await SmallStore.start();
  await store.secure('blog');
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

describe('the last reserve', () => {
  /** The names are the data, so the tombstones are as large as the keys. */
  async function overfill(store: SmallStore): Promise<void> {
    expect(await store.fill('blog', (at) => scoped(at).padEnd(10_000, '-'), 1)).toContain(appLimitMessage);
    const all = range(scoped(''), scoped('z'));
    expect(await store.call('blog', 'KV/DeleteRange', pb.DeleteRangeRequest, all)).toBeUndefined();
    await store.flush();
    expect(store.usedFraction).toBeGreaterThan(1.2);
  }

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
    const rest = range(scoped(100));
    expect(await store.call('blog', 'KV/DeleteRange', pb.DeleteRangeRequest, rest)).toBeUndefined();
    await expectReserve(store);
  });
});
