import { type ClusterMetrics, type MetricsSample } from '@conclave/center-api';
import { type MethodStats } from '@conclave/grpc';
import { type Clock } from '../engine/platform/clock.js';
import { BucketHistogram } from '../metrics/instruments.js';
import { type MetricRegistry } from '../metrics/registry.js';

export const sampleIntervalMs = 10_000;
const retentionMs = 3_600_000;
const syncWindowSamples = 300_000 / sampleIntervalMs;

/** From 20 µs to 21 s, with two buckets per doubling. */
const latencyBucketsMs: readonly number[] = Array.from({ length: 41 }, (_, at) => 0.02 * 2 ** (at / 2));

/** Streams, locks and campaigns wait by design, so their duration is not latency. */
function isMeasured({ kind, path }: MethodStats): boolean {
  return (
    kind === 'unary' && (path.startsWith('/etcdserverpb.KV/') || path.startsWith('/etcdserverpb.Lease/'))
  );
}

/** The last hour of a member's metrics, in memory. The member keeps it because its center starts on demand. */
export class MetricsHistory {
  /** Timed with the monotonic clock, so that a step of the wall clock does not reorder the samples. */
  private readonly samples: MetricsSample[] = [];
  /** The bucket counts of the WAL sync histogram at each recent sample, oldest first. */
  private readonly syncCounts: Float64Array[] = [];
  private readonly measured = new Map<MethodStats, boolean>();
  private latencies = new BucketHistogram(latencyBucketsMs);

  constructor(
    private readonly registry: MetricRegistry,
    private readonly clock: Pick<Clock, 'now' | 'wall'>,
  ) {}

  /** Runs for every gRPC call, and does not allocate. */
  observeCall(method: MethodStats, durationMs: number): void {
    let isWanted = this.measured.get(method);
    if (isWanted === undefined) this.measured.set(method, (isWanted = isMeasured(method)));
    if (isWanted) this.latencies.observe(durationMs);
  }

  sample(): void {
    const { registry, latencies, samples } = this;
    const at = this.clock.now();
    const elapsedMs = at - (samples.at(-1)?.at ?? at);
    const quotaBytes = registry.total('etcd_server_quota_backend_bytes');
    samples.push({
      at,
      ...(elapsedMs > 0 ? { requestsPerSecond: (1_000 * latencies.count) / elapsedMs } : {}),
      ...(latencies.count > 0
        ? { latencyP50Ms: latencies.quantile(0.5), latencyP99Ms: latencies.quantile(0.99) }
        : {}),
      watchers: registry.total('etcd_debugging_mvcc_watcher_total'),
      leases: registry.total('conclave_leases_active'),
      databaseBytes: databaseBytes(registry),
      ...(quotaBytes > 0 ? { quotaBytes } : {}),
    });
    samples.splice(
      0,
      samples.findIndex((each) => each.at >= at - retentionMs),
    );
    this.latencies = new BucketHistogram(latencyBucketsMs);
    const syncs = this.syncHistogram();
    if (syncs !== undefined) this.syncCounts.push(syncs.counts.slice());
    if (this.syncCounts.length > syncWindowSamples) this.syncCounts.shift();
  }

  read(): ClusterMetrics {
    const to = this.clock.wall();
    const offset = to - this.clock.now();
    const samples = this.samples.map((each) => ({ ...each, at: Math.round(each.at + offset) }));
    return { from: to - retentionMs, to, samples };
  }

  /** Covers about five minutes: a percentile since startup would hide a disk that has just become slow. */
  syncP99Ms(): number | undefined {
    const total = this.syncHistogram();
    if (total === undefined) return undefined;
    const before = this.syncCounts.length < syncWindowSamples ? undefined : this.syncCounts[0];
    const recent = new BucketHistogram([...total.bounds]);
    recent.counts.set(total.counts.map((count, bucket) => count - (before?.[bucket] ?? 0)));
    recent.count = recent.counts.reduce((sum, count) => sum + count, 0);
    return recent.count === 0 ? undefined : 1_000 * recent.quantile(0.99);
  }

  private syncHistogram(): BucketHistogram | undefined {
    const family = this.registry.families.get('etcd_disk_wal_fsync_duration_seconds');
    return family?.kind === 'histogram' ? family.series.get('{}')?.histogram : undefined;
  }
}

/** Unflushed rows count against the quota too. */
export function databaseBytes(registry: MetricRegistry): number {
  return (
    registry.total('etcd_mvcc_db_total_size_in_use_in_bytes') +
    registry.total('conclave_backend_generation_bytes')
  );
}
