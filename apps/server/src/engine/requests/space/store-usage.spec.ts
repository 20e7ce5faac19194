import { appLimitMessage, etcdserverpb as pb } from '@conclave/protocol';
import { expect, it } from 'vitest';
import { quotaBytes, SmallStore } from './testing/small-store.js';

const shared = (name: string | number): string => `shared/${name}`;
const bytesOf = (store: SmallStore, app: string): number => store.usageOf(app)?.bytes ?? 0;

function expectUnknown(store: SmallStore, fraction: number): void {
  const { prefixes } = store.member.engine!.state.usage();
  expect(prefixes.map(({ prefix, bytes }) => [prefix, bytes / quotaBytes])).toEqual([
    ['shared/', expect.closeTo(fraction, 1)],
  ]);
}

it('keeps exact counts for a shared prefix across compactions', async () => {
  const store = await SmallStore.start();
  await store.secure('chat', 'mail');
  for (const round of [1, 2, 3]) {
    await store.put('chat', shared(`chat${round}`), 30_000);
    await store.put('root', shared(`root${round}`), 20_000);
    await store.put('mail', shared('mail'), 10_000);
    await store.compact();
    expect(bytesOf(store, 'chat')).toBeCloseTo(round * 30_000, -3);
    expect(bytesOf(store, 'mail')).toBeCloseTo(10_000, -3);
  }
});

it('charges no app for a shared prefix after a restart, and still stops its flood', async () => {
  const store = await SmallStore.start();
  await store.secure('chat', 'mail');
  await store.fill('chat', shared);
  await store.put('root', 'padding', 12_000);
  await store.restart();
  expectUnknown(store, 0.9);
  expect([bytesOf(store, 'chat'), bytesOf(store, 'mail')]).toEqual([0, 0]);
  expect(await store.put('chat', shared('more'), 10_000)).toContain('the prefix shared/ uses');
  expect(await store.put('mail', '/conclave/scopes/dev/mail/k', 10_000)).toBeUndefined();
  expect(await store.put('mail', shared('letter'), 10_000)).toContain('the prefix shared/ uses');
  expect(store.usageOf('mail')?.isLimited).toBe(false);
  expect(store.member.engine!.state.usage().prefixes).toMatchObject([{ isLimited: true }]);
  expect(await store.put('mail', shared('lock'), 100)).toBeUndefined();
  expect(await store.fill('chat', (at) => shared(`small${at}`), 700)).toContain(appLimitMessage);
  expect(store.usedFraction).toBeLessThan(0.93);
});

it('limits the only app of a flooded prefix after a restart, until the space is freed', async () => {
  const store = await SmallStore.start();
  await store.secure('chat');
  await store.fill('chat', shared);
  await store.put('root', 'padding', 12_000);
  await store.restart();
  expect(await store.put('chat', shared('more'), 10)).toContain(appLimitMessage);
  const all = { key: Buffer.from('shared/'), range_end: Buffer.from('shared0') };
  await store.call('chat', 'KV/DeleteRange', pb.DeleteRangeRequest, all);
  await store.compact();
  expect(await store.put('chat', shared('more'), 10_000)).toBeUndefined();
});

it('does not charge the last writer for the revisions in a snapshot', async () => {
  const store = await SmallStore.start({ retainedEntries: 10 }, 3);
  const { cluster, member } = store;
  await store.secure('mail');
  await store.put('mail', shared('mail'), 10_000);
  await store.call('root', 'Auth/AuthDisable', pb.AuthDisableRequest, {});
  cluster.network.isolate(member.id);
  await cluster.run(3_000);
  const { leader } = cluster;
  const puts = Array.from({ length: 1_500 }, (_, at) => cluster.put(leader, shared(at), 'v'.repeat(200)));
  await cluster.until(() => puts.every(({ isDone }) => isDone));
  await cluster.run(3_000);
  cluster.network.rejoin(member.id);
  await cluster.run(3_000);
  expectUnknown(store, 0.2);
  expect(bytesOf(store, 'mail')).toBeCloseTo(10_000, -3);
});
