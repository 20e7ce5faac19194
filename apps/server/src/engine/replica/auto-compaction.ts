import { etcdserverpb } from '@conclave/protocol';
import { CommandKind } from '../apply/command.js';
import { ownMember } from '../auth/caller.js';
import { type MvccStore } from '../mvcc/mvcc-store.js';
import { type Clock, type Timer } from '../platform/clock.js';
import { type Disk } from '../platform/disk.js';
import { type Logger } from '../platform/logger.js';
import { type Replica } from './replica.js';
import { type RevisionSample, RevisionSampleFile } from './revision-samples.js';

/**
 * `revision` keeps this number of revisions. `periodic` keeps the history of this many milliseconds. 0 keeps
 * everything.
 */
export interface AutoCompactionOptions {
  readonly mode: 'periodic' | 'revision';
  readonly retention: number;
  /** Compacts a nearly full store although `retention` is 0. With a retention, that always happens. */
  readonly compactsWhenFull?: boolean;
  /** Where periodic mode saves its samples. Without a file, the retention period starts again on a restart. */
  readonly sampleFile?: string;
}

/** If the time is uncertain, a sample must not seem older than it is. So `wall` is the earliest possible time. */
export interface CompactionClock extends Clock {
  /** The latest possible time, by which samples are saved. Default: `wall`. */
  latestWall?(): number;
}

const revisionIntervalMs = 5 * 60_000;
const hourMs = 3_600_000;
/** A new leader checks this soon, because a member may restart more often than the regular interval. */
const firstCheckMs = 1_000;

/**
 * Compacts automatically while this member leads (etcd operations guide, "History compaction"). In periodic
 * mode every member samples the revision ten times per retention period, or ten times per hour when that is
 * more often. The leader compacts to the revision of one retention period ago.
 */
export class AutoCompaction {
  private readonly intervalMs: number;
  private readonly file: RevisionSampleFile | undefined;
  private timer: Timer | undefined;
  private loading: Promise<void> | undefined;
  private leads = false;
  private isStopped = false;
  /** Oldest first, on the monotonic clock. Wall-clock time only bridges restarts. */
  private samples: RevisionSample[] = [];

  constructor(
    private readonly parts: {
      readonly replica: Pick<Replica, 'propose'>;
      readonly store: Pick<MvccStore, 'currentRevision' | 'compactRevision'>;
      readonly clock: CompactionClock;
      readonly disk: Disk;
      readonly logger: Logger;
    },
    private readonly options: AutoCompactionOptions,
  ) {
    const { mode, retention, sampleFile } = options;
    this.intervalMs =
      mode === 'revision' ? revisionIntervalMs : Math.max(1, Math.min(retention, hourMs) / 10);
    if (mode === 'periodic' && sampleFile !== undefined)
      this.file = new RevisionSampleFile(parts.disk, sampleFile, parts.logger);
  }

  start(): void {
    if (this.options.retention <= 0) return;
    if (this.file === undefined) this.schedule(this.intervalMs);
    else this.loading = this.file.read().then((saved) => this.resume(saved));
  }

  /** Resolves when the sample file is no longer in use. */
  async stop(): Promise<void> {
    this.isStopped = true;
    this.timer?.cancel();
    await this.loading;
    await this.file?.idle();
  }

  leadershipChanged(term: number | undefined): void {
    this.leads = term !== undefined;
    if (this.leads && this.timer !== undefined && this.intervalMs > firstCheckMs) this.schedule(firstCheckMs);
  }

  private resume(saved: readonly RevisionSample[]): void {
    const { clock } = this.parts;
    // A sample from the future means that the wall clock went back. It counts as taken now.
    this.samples = saved.map(({ at, revision }) => ({
      at: clock.now() - Math.max(0, clock.wall() - at),
      revision,
    }));
    this.schedule(Math.min(this.intervalMs, firstCheckMs));
  }

  private schedule(delayMs: number): void {
    this.timer?.cancel();
    if (this.isStopped) return;
    this.timer = this.parts.clock.after(delayMs, () => {
      this.check();
      this.schedule(this.intervalMs);
    });
  }

  private check(): void {
    const { store } = this.parts;
    const revision =
      this.options.mode === 'revision'
        ? store.currentRevision - this.options.retention
        : this.expiredRevision();
    if (!this.leads || revision === undefined || revision <= Math.max(0, store.compactRevision)) return;
    // After a restart the store may still be replaying its log.
    if (revision <= store.currentRevision) this.compact(revision);
  }

  /** Takes a sample, and returns the revision of one retention period ago if that is known. */
  private expiredRevision(): number | undefined {
    const { clock, store } = this.parts;
    const now = clock.now();
    const last = this.samples.at(-1);
    // Frequent restarts and elections must not multiply the samples.
    if (last === undefined || now - last.at >= this.intervalMs / 2)
      this.samples.push({ at: now, revision: store.currentRevision });
    const expired = this.samples.filter(({ at }) => at <= now - this.options.retention);
    this.samples.splice(0, expired.length);
    // The newest expired sample is saved too, in case the member restarts before it is compacted.
    const kept = [...expired.slice(-1), ...this.samples];
    const wall = clock.latestWall?.() ?? clock.wall();
    this.file?.write(kept.map(({ at, revision }) => ({ at: Math.round(wall - (now - at)), revision })));
    return expired.at(-1)?.revision;
  }

  private compact(revision: number): void {
    const { replica, logger } = this.parts;
    const request = etcdserverpb.CompactionRequest.encode({
      revision: BigInt(revision),
      physical: false,
    }).finish();
    replica.propose(ownMember, CommandKind.Compact, request, (error) => {
      if (error === undefined) logger.info('compacted automatically', { revision });
      else
        logger.warn('automatic compaction failed and will be retried', { revision, reason: error.message });
    });
  }
}
