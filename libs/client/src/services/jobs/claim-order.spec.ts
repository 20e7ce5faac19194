import { jobRows, rolloutRulePrefix } from '@conclave/config-model';
import { CronTime } from 'cron';
import { of } from 'rxjs';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { type Host } from '../../base/host.js';
import { StoreClient } from '../../client.js';
import { type ConfigOptions } from '../../config/model/config-options.js';
import { configClass } from '../../config/model/config-class.js';
import { FakeCenter } from '../../config/testing/fake-center.js';
import { noCluster } from '../../remote/cluster/cluster.js';
import { type JobOptions } from './timed-job.js';

const commitMs = 10;
const everySecond = { schedule: { expression: '* * * * * *', timeZone: 'UTC' } };
let center: FakeCenter;
let runs: { readonly by: string; readonly at: number; readonly lateMs: number }[];
let failsOn: string | undefined;
/** Grants and conditional transactions. Each grant causes a second Raft entry when its lease expires. */
let proposals: { grants: number; txns: number };

beforeEach(() => {
  center = new FakeCenter();
  [runs, failsOn, proposals] = [[], undefined, { grants: 0, txns: 0 }];
  const { store, clock } = center;
  const [grant, txn] = [store.leaseGrant.bind(store), store.txn.bind(store)];
  const commit = () => new Promise<void>((resolve) => clock.setTimer(commitMs, resolve));
  vi.spyOn(store, 'leaseGrant').mockImplementation(async (...given) => {
    proposals.grants += 1;
    await commit();
    return grant(...given);
  });
  vi.spyOn(store, 'txn').mockImplementation(async (request, options) => {
    if (request.compare.length === 0) return txn(request, options);
    proposals.txns += 1;
    await commit();
    return txn(request, options);
  });
});

const pass = (seconds: number) => center.clock.advance(seconds * 1_000);

/** A replica that treats the store as a cluster. */
function replica(number: number, options: Partial<JobOptions> = {}, config?: ConfigOptions, aheadMs = 0) {
  const { clock, store, warnings } = center;
  const name = `pod-${number}`;
  let [isAlive, draws] = [true, 0];
  const runtime = {
    clock: {
      wall: () => clock.wall() + aheadMs,
      monotonic: () => clock.monotonic(),
      setTimer: (ms: number, callback: () => void) => clock.setTimer(ms, () => void (isAlive && callback())),
    },
    random: () => (number * 0.618 + (draws += 1) * 0.414) % 1,
  };
  const host: Host = { identity: name, warn: (warning) => warnings.push(warning), exit: () => undefined };
  const network = { connection$: of(), cluster: noCluster, ready: async () => {}, close: () => undefined };
  const backoff = { baseMs: 100, maxMs: 1_000, jitter: 'full' } as const;
  const client = new StoreClient(store, runtime, backoff, '', network, host, config, { scope: 'global' });
  const job = client.schedules.job(
    'sync',
    ({ dueAt }) => {
      runs.push({ by: name, at: dueAt.getTime(), lateMs: clock.wall() - dueAt.getTime() });
      if (failsOn === name) throw new Error('no database');
    },
    { parser: CronTime, schedule: { expression: '*/5 * * * * *', timeZone: 'UTC' }, ...options },
  );
  return { name, client, job, kill: () => void (isAlive = false) };
}

const fleet = (size: number, options?: Partial<JobOptions>) =>
  Array.from({ length: size }, (_, number) => replica(number, options));

async function states() {
  const { text } = (await center.world.client().kv.get('schedules/sync/record'))!;
  return jobRows.record.decode(text).entries.map(({ state }) => state);
}

describe('the Raft entries of a run', () => {
  it.for([
    [3, {}],
    [30, {}],
    [30, everySecond],
  ] as const)('are four with %d replicas and %j', async ([size, options]) => {
    fleet(size, options);
    await pass(6.6);
    [runs, proposals] = [[], { grants: 0, txns: 0 }];
    await pass(10);
    expect(runs.length).toBeGreaterThan(1);
    expect(proposals).toEqual({ grants: runs.length, txns: 2 * runs.length });
  });

  it('come from few of 30 replicas in the first run', async () => {
    fleet(30);
    await pass(4);
    proposals.txns = 0;
    await pass(3);
    expect(runs).toHaveLength(1);
    expect(proposals.txns).toBeLessThanOrEqual(4);
  });
});

describe('the order of claims', () => {
  it('delays only the first run of a single replica, and only briefly', async () => {
    replica(1);
    await pass(16);
    expect(runs[0]?.lateMs).toBeLessThanOrEqual(150 + 3 * commitMs);
    expect(runs.slice(1).map(({ lateMs }) => lateMs)).toEqual([2 * commitMs, 2 * commitMs]);
  });

  it.for([{}, everySecond, { ...everySecond, ttl: '2s' }] as const)(
    'misses no time when the first replica dies, with %j',
    async (options) => {
      const replicas = fleet(3, options);
      await pass(10.9);
      replicas.find(({ name }) => name === runs.at(-1)?.by)!.kill();
      await pass(10);
      expect(new Set(runs.map(({ at }) => at)).size).toBe('schedule' in options ? 20 : 4);
      expect(await states()).toEqual(runs.map(() => 'succeeded'));
      expect([runs.at(-1)?.lateMs, center.warnings]).toEqual([2 * commitMs, []]);
    },
  );

  it('runs each time once although the clocks differ by more than a run takes', async () => {
    [0, 700, -1_400].forEach((aheadMs, number) => replica(number, everySecond, undefined, aheadMs));
    await pass(10);
    const times = runs.map(({ at }) => at).sort();
    expect(times.slice(-9)).toEqual([8, 7, 6, 5, 4, 3, 2, 1, 0].map((back) => times.at(-1)! - back * 1_000));
    expect(new Set(times).size).toBe(times.length);
  });

  it('does not keep a job on a replica where it fails', async () => {
    fleet(3);
    await pass(6);
    failsOn = runs[0]?.by;
    await pass(30);
    expect((await states()).slice(-2)).toEqual(['succeeded', 'succeeded']);
  });

  it('leaves the claim key for schedules.claim', async () => {
    fleet(3);
    await pass(11);
    expect(await center.world.client().schedules.claim('sync', new Date(runs[1]!.at))).toBe(false);
  });

  it('lets a replica stop during its delay, and leaves the run to another', async () => {
    const replicas = fleet(3);
    await pass(6);
    const [stopping, remaining] = replicas.filter(({ name }) => name !== runs[0]?.by);
    replicas.find(({ name }) => name === runs[0]?.by)!.kill();
    await pass(4.1);
    await stopping!.job.stop();
    await pass(2);
    expect(runs.slice(1).map(({ by }) => by)).toEqual([remaining!.name]);
  });

  it('starts no run of a job that the application deactivates during the delay', async () => {
    const replicas = fleet(2);
    await pass(6);
    replicas.find(({ name }) => name === runs[0]?.by)!.kill();
    await pass(4.1);
    // NestJS deactivates a job through its timer, which this job does not have.
    const standby = replicas.find(({ name }) => name !== runs[0]?.by)!.job;
    vi.spyOn(standby as unknown as { mayClaim: boolean }, 'mayClaim', 'get').mockReturnValue(false);
    await pass(2);
    expect(runs).toHaveLength(1);
  });

  it('puts a canary before the replica that was first', async () => {
    center.publish({ billing: { content: 'max: 1' } });
    const any = configClass<object>({ name: 'Any', namespace: 'billing', validate: (value) => ({ value }) });
    const config = { app: 'shop', environment: {}, cache: false, report: false } as const;
    const replicas = [0, 1, 2].map((at) => replica(at, {}, { ...config, instanceId: `pod-${at}` }));
    await Promise.all(replicas.map(({ client }) => client.config.ref(any)));
    await pass(11);
    const canary = replicas.find(({ name }) => name !== runs.at(-1)?.by)!.name;
    const gray = { rule: `${rolloutRulePrefix}1`, match: { instances: [canary] } };
    center.publish({ billing: { content: 'max: 2', gray } });
    await pass(10);
    expect(runs.slice(2).map(({ by }) => by)).toEqual([canary, canary]);
  });

  it('has no delay on a store in memory', async () => {
    const start = () =>
      center.world.client().schedules.job('sync', () => undefined, { parser: CronTime, ...everySecond });
    start();
    await pass(0.5);
    proposals.grants = 0;
    await pass(0.5);
    expect(proposals.grants).toBe(1);
  });
});
