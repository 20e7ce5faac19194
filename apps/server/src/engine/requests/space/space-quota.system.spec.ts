import { appLimitMessage, etcdserverpb as pb } from '@conclave/protocol';
import { describe, expect, it } from 'vitest';
import { damagedFile } from '../../backend/lmdb-error.js';
import { limits, quotaBytes, SmallStore } from './testing/small-store.js';

const hourly = { autoCompaction: { mode: 'periodic', retention: 3_600_000 } } as const;
const scoped = (app: string, rest: string | number): string => `/conclave/scopes/dev/${app}/${rest}`;
const put = (key: string, bytes: number): object => ({
  request: { $case: 'request_put', value: { key: Buffer.from(key), value: Buffer.alloc(bytes) } },
});
const remove = (key: string): object => ({
  request: { $case: 'request_delete_range', value: { key: Buffer.from(key) } },
});

describe('early compaction', () => {
  it.each([
    ['an app', 'blog', hourly.autoCompaction, 0.78],
    ['root without a retention', 'root', { mode: 'periodic', retention: 0, compactsWhenFull: true }, 0.88],
    ['root in revision mode', 'root', { mode: 'revision', retention: 1e6 }, 0.88],
  ] as const)(
    'sustains twice the quota for %s across a restart, and frees no more than needed',
    async (_, app, autoCompaction, least) => {
      const store = await SmallStore.start({ autoCompaction });
      if (app !== 'root') await store.secure(app);
      for (let second = 0; second < 400; second++) {
        expect(await store.put(app, scoped(app, 'feed'), quotaBytes / 200)).toBeUndefined();
        await store.cluster.run(1_000);
        if (second === 300) await store.restart();
        if (second === 155) expect(await store.hasRevision(2n)).toBe(true);
        if (second > 200) expect(store.usedFraction).toBeGreaterThan(least);
      }
      expect(store.member.engine!.state.usage().compactsEarly).toBe(true);
      if (app !== 'root') expect(store.usageOf(app)!.bytes / quotaBytes).toBeCloseTo(store.usedFraction, 1);
    },
  );

  it('keeps two minutes of history although the store is full, and then ends the alarm', async () => {
    const store = await SmallStore.start(hourly);
    expect(await store.fill('root', () => 'k')).toBe('NoSpace');
    await store.cluster.run(112_000);
    expect([await store.hasRevision(2n), store.alarms]).toEqual([true, ['NOSPACE']]);
    await store.cluster.until(() => store.alarms.length === 0);
    expect(await store.put('root', 'k', 10_000)).toBeUndefined();
  });

  it.each([
    ['with a retention of 0', {}, (): string => 'k'],
    ['when only live keys fill the store', hourly, String],
  ])('does not happen %s', async (_, options, keyOf) => {
    const store = await SmallStore.start(options);
    await store.fill('root', keyOf);
    await store.cluster.run(150_000);
    expect([await store.hasRevision(1n), store.alarms]).toEqual([true, ['NOSPACE']]);
  });

  it('is started by a follower that has a smaller quota', async () => {
    const store = await SmallStore.start({ ...hourly, limits: { ...limits, quotaBackendBytes: 0 } }, 3);
    store.member.kill();
    await store.cluster.run(5_000);
    await store.cluster.restart(store.member, { limits });
    expect(await store.fill('root', () => 'k')).toBe('NoSpace');
    await store.cluster.run(135_000);
    expect([store.cluster.leader === store.member, store.alarms]).toEqual([false, []]);
  });
});

it.each(['scanLog', 'getLog'] as const)('estimates survive a damaged page in %s', async (read) => {
  const store = await SmallStore.start(hourly);
  await store.fill('root', () => 'k');
  store.member.engine!.snapshotSource.backend[read] = () => {
    throw damagedFile('memory', 'a page is corrupted');
  };
  await store.secure('blog');
  await store.cluster.run(125_000);
  expect(store.member.failure).toBeUndefined();
});

describe('the NOSPACE alarm', () => {
  const { ACTIVATE, DEACTIVATE } = pb.AlarmRequest_AlarmAction;
  const change = (store: SmallStore, action: number, memberID: bigint): Promise<unknown> =>
    store.call('root', 'Maintenance/Alarm', pb.AlarmRequest, {
      action,
      memberID,
      alarm: pb.AlarmType.NOSPACE,
    });

  it.each([
    ['a compaction, without defragmentation', (store: SmallStore) => store.compact()],
    [
      'a restart with a higher quota',
      (store: SmallStore) => store.restart({ limits: { ...limits, quotaBackendBytes: 2 * quotaBytes } }),
    ],
  ])('clears after %s', async (_, makeRoom) => {
    const store = await SmallStore.start();
    await store.fill('root', () => 'k');
    await store.cluster.run(10_000);
    expect(store.alarms).toEqual(['NOSPACE']);
    await makeRoom(store);
    await store.cluster.until(() => store.alarms.length === 0);
    expect(await store.put('root', 'k', 10_000)).toBeUndefined();
  });

  it('stays while the disk is full', async () => {
    const store = await SmallStore.start();
    store.member.leaveRoom(0);
    expect(await store.fill('root', () => 'k', 2_000)).toBe('NoSpace');
    const { raftIndex } = store.status;
    await store.cluster.run(20_000);
    expect([store.alarms, store.status.raftIndex]).toEqual([['NOSPACE'], raftIndex]);
    store.member.leaveRoom(1e9);
    await store.cluster.until(() => store.alarms.length === 0);
  });

  it("stays when an operator raised it with the member's ID, after the member's own", async () => {
    const store = await SmallStore.start();
    await store.fill('root', () => 'k');
    await store.compact();
    await change(store, DEACTIVATE, 1n);
    await store.cluster.run(500);
    await change(store, ACTIVATE, 1n);
    await store.cluster.run(10_000);
    await store.restart();
    await store.cluster.run(10_000);
    expect(store.alarms).toEqual(['NOSPACE']);
  });
});

describe('app limits', () => {
  async function flooded(...others: readonly string[]): Promise<SmallStore> {
    const store = await SmallStore.start();
    await store.secure('blog', 'pay', ...others);
    expect(await store.fill('blog', (at) => scoped('blog', at))).toMatch(
      /blog in dev uses (89|90)% of the quota/,
    );
    await store.put('root', 'padding', 12_000);
    return store;
  }

  it('keep room for a light app and for root after further floods', async () => {
    const late = ['a', 'b', 'c', 'd', 'e'];
    const store = await flooded(...late);
    for (const app of late)
      expect(await store.fill(app, () => scoped(app, 'k'), 500)).toContain(appLimitMessage);
    expect(await store.put('pay', scoped('pay', 'k'), 2_000)).toBeUndefined();
    expect(await store.put('root', 'release', 45_000)).toBeUndefined();
    expect([store.alarms, store.usageOf('blog')?.isLimited, store.usageOf('pay')?.isLimited]).toEqual([
      [],
      true,
      false,
    ]);
  });

  it('admit a transaction only if each branch frees more than it adds', async () => {
    const store = await flooded();
    const txn = (success: object[], failure: object[] = []): Promise<string | undefined> =>
      store.call('blog', 'KV/Txn', pb.TxnRequest, { success, failure });
    const [old, floor] = [scoped('blog', 0), scoped('blog', 'floor')];
    expect(await txn([put(floor, 10), remove(scoped('blog', 'missing'))])).toContain(appLimitMessage);
    expect(await txn([put(floor, 15_000), remove(old), remove(old)])).toContain(appLimitMessage);
    expect(await txn([remove(old)], [put(floor, 10)])).toContain(appLimitMessage);
    expect(await txn([put(floor, 9_000), remove(old)])).toBeUndefined();
  });

  it('leave a bounded allowance for leases, reports and the end of a run', async () => {
    const store = await flooded();
    const [record, active] = ['record', 'active/1'].map((row) => scoped('blog', `schedules/mail/${row}`));
    const run = (activity: object): Promise<string | undefined> =>
      store.call('blog', 'KV/Txn', pb.TxnRequest, { success: [put(record, 1_500), activity] });
    expect(await run(put(active, 10))).toContain(appLimitMessage);
    expect(await run(remove(active))).toBeUndefined();
    expect(await store.call('blog', 'Lease/LeaseGrant', pb.LeaseGrantRequest, { TTL: 10n })).toBeUndefined();
    expect(await store.put('blog', '/conclave/instances/dev/blog/1', 2_000)).toBeUndefined();
    expect(await store.fill('blog', () => '/conclave/instances/dev/blog/1', 2_000)).toContain(
      appLimitMessage,
    );
    expect(store.usedFraction).toBeLessThan(0.93);
  });

  it('hold against a burst of twice the quota in one turn', async () => {
    const store = await SmallStore.start({}, 3);
    await store.secure('blog');
    await Promise.all(Array.from({ length: 100 }, (_, at) => store.put('blog', scoped('blog', at), 40_000)));
    expect(store.usedFraction).toBeLessThan(0.92);
  });

  it('survive a restart, and end when the app has freed its space', async () => {
    const store = await flooded();
    const { bytes } = store.usageOf('blog')!;
    await store.restart();
    expect(store.usageOf('blog')!.bytes).toBe(bytes);
    expect(await store.put('blog', scoped('blog', 'k'), 10)).toContain(appLimitMessage);
    const all = { key: Buffer.from(scoped('blog', '')), range_end: Buffer.from(scoped('blog', 'z')) };
    await store.call('blog', 'KV/DeleteRange', pb.DeleteRangeRequest, all);
    await store.compact();
    expect(store.usageOf('blog')!.bytes).toBeLessThan(bytes / 100);
    expect(await store.put('blog', scoped('blog', 'k'), 10_000)).toBeUndefined();
  });

  it('still apply to a leak in a shared prefix after a compaction', async () => {
    const store = await SmallStore.start();
    await store.secure('blog', 'pay');
    await store.fill('blog', (at) => `shared/${at}`);
    await store.compact();
    expect(await store.put('blog', 'shared/more', 10_000)).toContain(appLimitMessage);
    expect(await store.put('pay', 'shared/more', 10_000)).toBeUndefined();
  });
});
