import { GrpcError, type MethodStats } from '@conclave/grpc';
import { addressNumber, etcdserverpb, GrpcStatus } from '@conclave/protocol';
import { beforeEach, expect, it } from 'vitest';
import { ManualClock } from '../engine/platform/manual-clock.js';
import { MetricRegistry } from '../metrics/registry.js';
import { MemberMonitor } from './member-monitor.js';

const minute = 60_000;
const hour = 60 * minute;
const put = { kind: 'unary', path: '/etcdserverpb.KV/Put' } as MethodStats;
const lock = { kind: 'unary', path: '/v3lockpb.Lock/Lock' } as MethodStats;

let clock: ManualClock;
let registry: MetricRegistry;
let monitor: MemberMonitor;
beforeEach(() => {
  clock = new ManualClock();
  registry = new MetricRegistry();
  monitor = new MemberMonitor({
    registry,
    clock,
    logger: { warn: () => undefined },
    version: '1',
    backupIntervalMs: hour,
    state: {
      memberId: 1n,
      leader: () => 1n,
      isLearner: () => false,
      outOfServiceCause: () => undefined,
      raisedAlarms: () => [],
      rejectedLogins: () => [],
    },
    members: () => Promise.resolve([1n, 2n].map((ID) => etcdserverpb.Member.fromPartial({ ID }))),
    requestReport: () => Promise.reject(new GrpcError(GrpcStatus.Unavailable, 'no report')),
  });
  monitor.start();
});

const ownReport = async () => (await monitor.observe()).members[0]?.report;
const peer = async () => (await monitor.observe()).members[1];

it('measures rate and latency per interval, without time spent waiting for locks', async () => {
  for (let call = 0; call < 100; call++) monitor.history.observeCall(put, call < 95 ? 1 : 100);
  monitor.history.observeCall(lock, minute);
  clock.advance(20_000);
  const [first, busy, idle] = (await monitor.metrics()).samples;
  expect(first).not.toHaveProperty('requestsPerSecond');
  expect(busy?.requestsPerSecond).toBe(10);
  // A percentile is accurate to its bucket, which spans a factor of √2.
  expect(Math.abs(Math.log2(busy?.latencyP50Ms ?? 0))).toBeLessThan(0.5);
  expect(Math.abs(Math.log2((busy?.latencyP99Ms ?? 0) / 100))).toBeLessThan(0.5);
  expect(idle?.requestsPerSecond).toBe(0);
  expect(idle).not.toHaveProperty('latencyP99Ms');
});

it('collects the connections of the other voters, except unreachable ones', async () => {
  monitor.connections = () => 7;
  const members = [1n, 2n, 3n, 4n].map((ID) =>
    etcdserverpb.Member.fromPartial({ ID, clientURLs: [`https://m${ID}:2379`], isLearner: ID === 4n }),
  );
  const stopping = new MemberMonitor({
    ...monitor['options'],
    members: () => Promise.resolve(members),
    requestReport: (id, request) =>
      id === 3n ? Promise.reject(new Error('down')) : monitor.encodedReport(request),
  });
  expect([...(await stopping.loads())]).toEqual([[addressNumber('m2:2379'), 7]]);
});

it('requests the whole report of another member with the bytes that 0.6.0 expects', async () => {
  const usage = { apps: [], isComplete: true, compactsEarly: false };
  monitor['options'].state.usage = () => usage;
  const requests: number[][] = [];
  const observer = new MemberMonitor({
    ...monitor['options'],
    requestReport: (_, request) => {
      requests.push([...request]);
      return monitor.encodedReport(request);
    },
  });
  expect((await observer.observe()).members[1]?.report?.usage).toEqual(usage);
  expect(requests).toEqual([[1, 1]]);
});

it('retains one hour of samples, and stops its timer', async () => {
  clock.advance(3 * hour);
  const { from, to, samples } = await monitor.metrics();
  expect([samples.length, samples[0]?.at, samples.at(-1)?.at, to - from]).toEqual([361, from, to, hour]);
  monitor.stop();
  expect(clock.pending).toBe(0);
});

it('reports the sync latency of the last five minutes only', async () => {
  const syncs = registry.histogram('etcd_disk_wal_fsync_duration_seconds', '', [0.001, 0.1, 1]);
  for (let sync = 0; sync < 1_000; sync++) syncs.observe(0.0005);
  expect((await ownReport())?.syncP99Ms).toBeLessThan(1);
  clock.advance(6 * minute);
  expect(await ownReport()).not.toHaveProperty('syncP99Ms');
  syncs.observe(0.5);
  clock.advance(4 * minute);
  expect((await ownReport())?.syncP99Ms).toBeGreaterThan(100);
});

it('counts syncs since startup even after the first sample', async () => {
  registry.histogram('etcd_disk_wal_fsync_duration_seconds', '', [0.001, 1]).observe(0.5);
  clock.advance(minute);
  expect((await ownReport())?.syncP99Ms).toBeGreaterThan(100);
});

it('marks backups as overdue after two intervals, also if none ever succeeded', async () => {
  registry.gauge('conclave_backup_enabled', '').set(1);
  clock.advance(2 * hour);
  expect((await ownReport())?.backup).toEqual({ isEnabled: true, isOverdue: false });
  clock.advance(2 * minute);
  expect((await ownReport())?.backup?.isOverdue).toBe(true);
  registry.gauge('conclave_backup_last_success_timestamp_seconds', '').set(clock.wall() / 1_000);
  expect((await ownReport())?.backup).toEqual({
    isEnabled: true,
    lastSuccessAt: clock.wall(),
    isOverdue: false,
  });
});

it('remembers since when a member has been disconnected', async () => {
  const connections = registry.gauge('etcd_network_active_peers', '', { Local: '1', Remote: '2' });
  clock.advance(10_000);
  const since = clock.wall();
  clock.advance(hour);
  expect(await peer()).toMatchObject({ isReachable: false, unreachableSince: since });
  connections.set(2);
  clock.advance(10_000);
  expect(await peer()).not.toHaveProperty('unreachableSince');
});

it('reports jobs to itself and its peers only while a config center runs', async () => {
  expect(await ownReport()).not.toHaveProperty('jobs');
  const jobs = [{ name: 'purge', state: 'ok', lastSuccessAt: 5 }] as const;
  monitor.centerJobs = () => jobs;
  expect((await ownReport())?.jobs).toEqual(jobs);
  const sent = await monitor.encodedReport(Uint8Array.of(1, 1));
  expect(JSON.parse(new TextDecoder().decode(sent))).toMatchObject({ jobs });
});

it('reports the certificate that expires first, once it nears its end', async () => {
  const seconds = (days: number): number => (clock.wall() + days * 24 * hour) / 1_000;
  const samples = [16, 15].map((days) => ({ labels: { flag: `file-${days}` }, value: seconds(days) }));
  registry.collected('gauge', 'conclave_certificate_expiry_timestamp_seconds', 'Expiry.', () => samples);
  const daysLeft = async () => (await monitor.observe()).members[0]!.report?.certificateDaysLeft;
  expect(await daysLeft()).toBeUndefined();
  monitor.stop();
  clock.advance(3 * 24 * hour);
  expect(await daysLeft()).toBe(12);
});
