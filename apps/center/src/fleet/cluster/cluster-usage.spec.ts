import { type AppUsage, type ClusterStatus, type StoreUsage } from '@conclave/center-api';
import { expect, it } from 'vitest';
import { clusterStatusOf } from './cluster-status.js';
import { withUsage } from './cluster-usage.js';

const shop: AppUsage = {
  env: 'dev',
  app: '%53hop',
  bytes: 500,
  writesPerSecond: 2,
  bytesPerSecond: 20,
  connections: 1,
  watches: 3,
  isLimited: false,
};

/** The first member leads. */
function reported(databaseBytes: number, ...usages: readonly Partial<StoreUsage>[]): ClusterStatus {
  const members = usages.map((changes, at) => {
    const usage = {
      apps: [shop],
      isComplete: true,
      compactsEarly: false,
      growthBytesPerSecond: 2,
      ...changes,
    };
    const report = { version: '1', commitIndex: 1, appliedIndex: 1, databaseBytes, quotaBytes: 1_000, usage };
    return { id: String(at), name: `m${at}`, clientUrls: [], isLearner: false, isReachable: true, report };
  });
  return clusterStatusOf({ leaderId: '0', members, alarms: [] });
}

function statusOf(...reports: Parameters<typeof reported>): ClusterStatus {
  return withUsage(reported(...reports), () => true, true);
}

it('marks a prefix that any member limits', () => {
  const prefixes = [{ prefix: 'sessions/', bytes: 900, isLimited: true }];
  expect(statusOf(900, {}, { prefixes }).usage).toMatchObject({ prefixes, apps: [{ isLimited: false }] });
});

it('shows the prefixes of unknown writers only to administrators', () => {
  const prefixes = [{ prefix: 'sessions/', bytes: 100 }];
  expect(statusOf(600, { prefixes }).usage).toMatchObject({ prefixes });
  expect(JSON.stringify(withUsage(reported(600, { prefixes }), () => true, false))).not.toContain(
    'sessions/',
  );
});

it('sums the clients of all members, and takes the size from one that has finished counting', () => {
  const { usage } = statusOf(600, { isComplete: false, apps: [{ ...shop, bytes: 1, isLimited: true }] }, {});
  expect(usage).toMatchObject({
    apps: [{ app: 'Shop', bytes: 500, writesPerSecond: 2, connections: 2, watches: 6, isLimited: true }],
    isComplete: true,
    fullInSeconds: 200,
  });
});

it.each([
  [840, ['early-compaction'], undefined],
  [920, ['quota', 'early-compaction'], 40],
])(
  'warns about the quota only if early compaction does not keep up: %i bytes',
  (bytes, kinds, fullInSeconds) => {
    const { problems, usage } = statusOf(bytes, {}, { compactsEarly: true });
    expect([problems.map(({ kind }) => kind), usage?.fullInSeconds]).toEqual([kinds, fullInSeconds]);
  },
);

it('marks the quota problem of a store that has a retention', () => {
  expect(statusOf(890, { hasRetention: true }).problems).toEqual([
    { kind: 'quota', member: 'm0', percent: 89, hasRetention: true },
  ]);
});
