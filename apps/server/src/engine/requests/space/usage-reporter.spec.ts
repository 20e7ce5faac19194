import { etcdserverpb as pb } from '@conclave/protocol';
import { expect, it } from 'vitest';
import { SmallStore } from './testing/small-store.js';
import { type UsageReport } from './usage-reporter.js';

const hourly = { autoCompaction: { mode: 'periodic', retention: 3_600_000 } } as const;
const reportOf = (store: SmallStore): UsageReport => store.member.engine!.state.usage();

it('stops reporting rejected writes and growth as soon as the space is freed', async () => {
  const store = await SmallStore.start();
  await store.secure('blog');
  await store.cluster.run(11_000);
  await store.fill('blog', () => '/conclave/scopes/dev/blog/k');
  await store.cluster.run(10_000);
  expect(store.usageOf('blog')?.isLimited).toBe(true);
  expect(reportOf(store).growthBytesPerSecond).toBeGreaterThan(20_000);
  await store.compact();
  expect(store.usageOf('blog')?.isLimited).toBe(false);
  expect(reportOf(store).growthBytesPerSecond).toBeLessThan(2_000);
});

it('stops reporting early compaction as soon as the space is freed', async () => {
  const store = await SmallStore.start(hourly);
  await store.fill('root', () => 'k');
  await store.cluster.run(130_000);
  expect(reportOf(store)).toMatchObject({ compactsEarly: true, hasRetention: true });
  await store.compact();
  expect(reportOf(store).compactsEarly).toBe(false);
});

it('reports no growth a minute after a burst', async () => {
  const store = await SmallStore.start();
  await store.cluster.run(11_000);
  for (let at = 0; at < 20; at++) await store.put('root', `k${at}`, 40_000);
  await store.call('root', 'Maintenance/Defragment', pb.DefragmentRequest, {});
  await store.cluster.run(61_000);
  expect(reportOf(store).growthBytesPerSecond).toBe(0);
});
