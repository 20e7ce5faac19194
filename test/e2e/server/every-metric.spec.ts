import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type ConclaveClient, createClient } from '@conclave/client';
import { grpcTransportOver } from '@conclave/client/internal';
import { GrpcChannel, nodeRuntime } from '@conclave/grpc';
import { etcdserverpb as pb } from '@conclave/protocol';
import { afterAll, expect, it } from 'vitest';
import { Exposition } from '../../../apps/server/src/metrics/exposition.js';
import { MetricRegistry } from '../../../apps/server/src/metrics/registry.js';
import { openLogger } from '../../../apps/server/src/start/open-logger.js';
import { openDiskHome } from '../../../apps/server/src/start/member-home.js';
import { type Server } from '../../../apps/server/src/start/server.js';
import { documentedMetrics } from '../../docs/documented-metrics.js';
import { freePorts, repositoryRoot } from '../../members/member-process.js';
import { startMember } from '../../security/tls-member.js';
import { parseExposition } from './exposition.js';

const folder = mkdtempSync(join(tmpdir(), 'conclave-every-metric-'));
afterAll(() => rmSync(folder, { recursive: true }));

/** The values that each series has had. */
class Observations {
  private readonly values = new Map<string, Map<string, Set<number>>>();
  private readonly expositions = new Map<MetricRegistry, Exposition>();

  async scrape(registry: MetricRegistry): Promise<void> {
    const exposition = this.expositions.get(registry) ?? new Exposition(registry);
    this.expositions.set(registry, exposition);
    for (const [name, { type, samples }] of parseExposition(await exposition.render())) {
      const series = this.values.get(name) ?? new Map<string, Set<number>>();
      this.values.set(name, series);
      for (const sample of samples) {
        const key = sample.name + sample.labels;
        // Counters and histograms begin with zero.
        const seen = series.get(key) ?? new Set(type === 'gauge' ? [] : [0]);
        series.set(key, seen.add(sample.value));
      }
    }
  }

  has(name: string): boolean {
    return this.values.has(name);
  }

  /** The metrics of which no series has ever changed. */
  get still(): string[] {
    return [...this.values]
      .filter(([, series]) => [...series.values()].every((seen) => seen.size < 2))
      .map(([name]) => name);
  }
}

interface Codec<T> {
  encode(message: T): { finish(): Uint8Array };
  fromPartial(fields: object): T;
}

/** A member in this process with its metrics, and a client of it. */
class ObservedMember {
  private constructor(
    readonly server: Server,
    readonly registry: MetricRegistry,
    readonly client: ConclaveClient,
    readonly channel: GrpcChannel,
  ) {}

  static async start(...[options, home]: Parameters<typeof startMember>): Promise<ObservedMember> {
    const registry = new MetricRegistry();
    const server = await startMember(options, home, registry);
    const runtime = { ...nodeRuntime, connect: () => server.connect() };
    const transport = grpcTransportOver(runtime);
    const client = createClient({ endpoints: ['member:1'], transport, requestTimeout: '10s' });
    return new ObservedMember(
      server,
      registry,
      client,
      new GrpcChannel({ target: { host: 'member' } }, runtime),
    );
  }

  async ask<T>(method: string, codec: Codec<T>, fields: object = {}): Promise<void> {
    await this.channel.unary(`/etcdserverpb.${method}`, codec.encode(codec.fromPartial(fields)).finish());
  }

  async stop(): Promise<void> {
    await this.client.close();
    await this.channel.close();
    await this.server.stop();
  }
}

/** Metrics that the members below do not move, and the tests that do. */
const elsewhere: Readonly<Record<string, readonly string[]>> = {
  'apps/server/src/engine/engine-metrics.spec.ts': [
    ...['conclave_server_apply_backlog_entries', 'conclave_server_integrity', 'etcd_server_is_learner'],
    ...['etcd_debugging_mvcc_pending_events_total', 'etcd_debugging_mvcc_slow_watcher_total'],
    ...['etcd_server_slow_apply_total', 'etcd_server_slow_read_indexes_total', 'etcd_disk_defrag_inflight'],
  ],
  'apps/server/src/metrics/admission-metrics.spec.ts': [
    ...['conclave_client_memory_bytes', 'conclave_client_memory_max_bytes', 'conclave_connections_undecided'],
    ...['conclave_clients_ended_for_memory_total', 'conclave_connections_closed_early_total'],
    ...['conclave_grpc_connections_resting', 'conclave_grpc_idle_connections_ended_total'],
  ],
  'apps/server/src/engine/requests/kv/range-turns.spec.ts': [
    ...['conclave_server_ranges_refused_total', 'conclave_server_ranges_waiting_bytes'],
  ],
  'apps/server/src/metrics/metrics.spec.ts': [
    ...['conclave_peer_port_open', 'etcd_cluster_version', 'etcd_debugging_server_alarms', 'etcd_server_id'],
  ],
  'test/robustness/storage-faults/damaged-backups.spec.ts': [
    'conclave_server_data_damaged',
    'conclave_server_data_damage_total',
    'conclave_server_data_scans_total',
  ],
  'test/robustness/storage-faults/stalled-disk.spec.ts': ['conclave_server_out_of_service'],
  'test/robustness/clocks/one-wrong-clock.spec.ts': ['conclave_server_clock_offset_seconds'],
  'apps/server/src/peer/snapshot-transfer.system.spec.ts': [
    ...['etcd_network_snapshot_receive_success', 'etcd_network_snapshot_send_failures'],
    ...['etcd_network_snapshot_send_success', 'etcd_snap_db_fsync_duration_seconds'],
    ...['etcd_snap_db_save_total_duration_seconds', 'etcd_network_peer_received_failures_total'],
  ],
  'apps/server/src/peer/grpc-peer-transport.system.spec.ts': [
    ...['etcd_network_peer_sent_failures_total', 'etcd_server_heartbeat_send_failures_total'],
  ],
  'apps/server/src/http-api/http-api.system.spec.ts': [
    ...['etcd_server_health_failures', 'etcd_server_health_success'],
    ...['etcd_server_healthcheck', 'etcd_server_healthchecks_total'],
  ],
  // test/e2e/docker/center-alerts.full.spec.ts fires the rules that use these.
  'docker/prometheus/alerts.yaml': [
    'conclave_center_needed',
    'conclave_center_restarts_total',
    'conclave_center_up',
    'conclave_center_start_time_seconds',
    'conclave_center_requests_total',
    'conclave_center_job_failing',
    'conclave_center_collector_up',
    'conclave_center_rollouts',
    'conclave_center_rollouts_recently_failed',
    'conclave_center_webhooks',
    'conclave_center_keyring_needed_keys',
    'conclave_center_keyring_missing_keys',
    'conclave_center_instances',
  ],
  'apps/center/src/application/metrics/state-samples.spec.ts': ['conclave_center_instance_outcomes'],
  'apps/center/src/fleet/scheduled-jobs/scheduled-jobs.system.spec.ts': ['conclave_center_scheduled_jobs'],
  'test/security/certificate-renewal.spec.ts': ['conclave_certificate_expiry_timestamp_seconds'],
  'test/e2e/server/scheduled-backups.spec.ts': [
    ...['conclave_backup_enabled', 'conclave_backup_failures_total'],
    ...['conclave_backup_last_success_timestamp_seconds'],
  ],
  'test/e2e/server/metrics.spec.ts': [
    ...['etcd_server_quota_backend_bytes', 'etcd_disk_backend_snapshot_duration_seconds'],
  ],
};
/** Figures that stay the same as long as a process runs. */
const constant = ['etcd_server_version', 'process_max_fds', 'process_start_time_seconds'];

const plain = {
  ...{ listenClientUrls: 'http://127.0.0.1:0' },
  advertiseClientUrls: 'http://127.0.0.1:0',
  metrics: 'extensive',
};

/** A member alone does everything that clients can ask for. */
async function useOne(seen: Observations): Promise<void> {
  const one = await ObservedMember.start({ ...plain, dataDir: join(folder, 'one') }, openDiskHome);
  const scrape = (): Promise<void> => seen.scrape(one.registry);
  await scrape();
  await one.server.ready;
  const { client } = one;
  const events: unknown[] = [];
  const watch = client.watch.events('k').subscribe((event) => events.push(event));
  await client.leases.grantOnce('2s');
  const kept = await client.leases.grant({ ttl: '2s' });
  await client.kv.put('k', 'v', { lease: kept.id });
  await client.kv.delete('k');
  await expect.poll(() => events.length).toBeGreaterThan(0);
  await scrape();
  watch.unsubscribe();
  const { revision } = await client.kv.put('l', 'w');
  const put = {
    request: { $case: 'request_put', value: pb.PutRequest.fromPartial({ key: Buffer.from('m') }) },
  } as const;
  await one.ask('KV/Txn', pb.TxnRequest, { success: [put] });
  await one.ask('KV/Compact', pb.CompactionRequest, { revision, physical: true });
  await one.ask('Maintenance/Hash', pb.HashRequest);
  await one.ask('Maintenance/HashKV', pb.HashKVRequest);
  await one.ask('Maintenance/Defragment', pb.DefragmentRequest);
  await one.ask('Auth/UserAdd', pb.AuthUserAddRequest, { name: 'root', password: 'root' });
  await one.ask('Auth/UserGrantRole', pb.AuthUserGrantRoleRequest, { user: 'root', role: 'root' });
  await scrape();
  const hasExpired = async (): Promise<boolean> => {
    await scrape();
    return !seen.still.includes('etcd_debugging_server_lease_expired_total');
  };
  await expect.poll(hasExpired, { timeout: 30_000, interval: 100 }).toBe(true);
  await kept.revoke();
  await one.ask('Auth/AuthEnable', pb.AuthEnableRequest);
  await scrape();
  await one.stop();
}

/** One of two members is left alone, so that nothing can be written or read any more. */
async function loseMajority(seen: Observations): Promise<void> {
  const urls = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
  const initialCluster = urls.map((peer, at) => `m${at}=${peer}`).join(',');
  const options = { ...plain, initialCluster, electionTimeout: '200', heartbeatInterval: '20' };
  const members = urls.map((peer, at) =>
    ObservedMember.start({
      ...options,
      name: `m${at}`,
      listenPeerUrls: peer,
      initialAdvertisePeerUrls: peer,
    }),
  );
  const [left, gone] = (await Promise.all(members)) as [ObservedMember, ObservedMember];
  await Promise.all([left.server.ready, gone.server.ready]);
  await left.client.kv.put('k', 'v');
  await seen.scrape(left.registry);
  await gone.stop();
  const answers = Promise.allSettled([left.client.kv.put('k', 'v'), left.client.kv.get('k')]);
  const arePending = async (): Promise<boolean> => {
    await seen.scrape(left.registry);
    return !seen.still.some((name) => /proposals_pending|reads_pending/.test(name));
  };
  await expect.poll(arePending, { timeout: 30_000 }).toBe(true);
  await answers;
  await seen.scrape(left.registry);
  await left.stop();
}

/** A log that cannot be written. */
async function loseLogLines(seen: Observations): Promise<void> {
  const registry = new MetricRegistry();
  const options = { logLevel: 'info', logFormat: 'json', logOutputs: ['/dev/full'] } as const;
  const { logger, sink } = openLogger(options, registry);
  logger.info('lost');
  await sink.flush(5_000);
  await seen.scrape(registry);
}

it.skipIf(process.platform !== 'linux')('every metric moves when it should', async () => {
  const seen = new Observations();
  await Promise.all([useOne(seen), loseMajority(seen), loseLogLines(seen)]);
  const documented = documentedMetrics().map(({ name }) => name);
  const moved = documented.filter((name) => seen.has(name) && !seen.still.includes(name));
  const judged = new Set([...moved, ...constant, ...Object.values(elsewhere).flat()]);
  expect(documented.filter((name) => !judged.has(name))).toEqual([]);
  for (const [file, names] of Object.entries(elsewhere)) {
    const text = readFileSync(join(repositoryRoot, file), 'utf8');
    expect(
      names.filter((name) => !text.includes(name)),
      file,
    ).toEqual([]);
  }
});
