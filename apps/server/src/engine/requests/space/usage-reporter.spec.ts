import { expect, it } from 'vitest';
import { SmallStore } from './testing/small-store.js';
import { type UsageReport } from './usage-reporter.js';

const hourly = { autoCompaction: { mode: 'periodic', retention: 3_600_000 } } as const;
const reportOf = (store: SmallStore): UsageReport => store.member.engine!.state.usage();

it('stops reporting rejected writes as soon as the space is freed', async () => {
  const store = await SmallStore.start();
  await store.secure('blog');
  await store.cluster.run(11_000);
  await store.fill('blog', () => '/conclave/scopes/dev/blog/k');
  await store.cluster.run(10_000);
  expect(store.usageOf('blog')?.isLimited).toBe(true);
  expect(reportOf(store).growthBytesPerSecond).toBeUndefined();
  await store.compact();
  expect(store.usageOf('blog')?.isLimited).toBe(false);
});

it('stops reporting early compaction as soon as the space is freed', async () => {
  const store = await SmallStore.start(hourly);
  await store.fill('root', () => 'k');
  await store.cluster.run(130_000);
  expect(reportOf(store)).toMatchObject({ compactsEarly: true, hasRetention: true });
  await store.compact();
  expect(reportOf(store).compactsEarly).toBe(false);
});
