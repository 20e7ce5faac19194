import { etcdserverpb } from '@conclave/protocol';
import { CommandKind } from '../../apply/command.js';
import { ownMember } from '../../auth/caller.js';
import { RevisionSampleFile } from '../../replica/revision-samples.js';
import { type MemberComponents } from '../member-components.js';
import { CompactionPlan } from './compaction-plan.js';
import { RecentRevisions } from './recent-revisions.js';
import { spaceLimits } from './space-limits.js';
import { type StoreUsage } from './store-usage.js';

const sampleEveryMs = 1_000;
const warnEveryMs = 10 * 60_000;

// Fractions of the quota. A load whose last two minutes fit needs at least six seconds to write the margin.
const margin = 0.05;
const marginMax = 0.15;
/** Files and quotas differ between members, so a follower compacts too, but it lets the leader go first. */
const followerDelay = 0.02;
/** An emptier store needs no early compaction soon after a restart. */
const savesFrom = 0.25;
const step = 0.03;
/** History is not given up for less. */
const gainMin = 0.002;

/** Compacts the oldest history when writes are about to be rejected, even if the retention has not expired. */
export class EarlyCompaction {
  /** The monotonic time at which this member last compacted early. */
  lastAt = -Infinity;
  private readonly recent: RecentRevisions;
  private sampledAt = -Infinity;
  /** Kept while it frees too little, so that a store full of live keys is read only once. */
  private plan: CompactionPlan | undefined;
  private isBusy = false;
  private isStopped = false;
  private warnedAt = -Infinity;

  constructor(
    private readonly parts: MemberComponents,
    private readonly usage: StoreUsage,
    sampleFile: string | undefined,
  ) {
    const file =
      sampleFile === undefined ? undefined : new RevisionSampleFile(parts.disk, sampleFile, parts.logger);
    this.recent = new RecentRevisions(file, parts.clock.now());
  }

  tick(now: number): void {
    if (now - this.sampledAt < sampleEveryMs) return;
    this.sampledAt = now;
    const { store, compactor, backend, limits, replica } = this.parts;
    const limit = this.recent.sample(now, store.currentRevision);
    if (backend.spaceInUse > savesFrom * limits.quotaBackendBytes && !replica.progress.isDiskFull)
      this.recent.save(now);
    if (this.isBusy || this.excessBytes <= 0) return;
    const { compactRevision } = store;
    if (this.plan?.compactRevision !== compactRevision)
      this.plan = new CompactionPlan(store.backend, compactRevision);
    const { plan } = this;
    if (plan.isPast(limit)) return;
    this.isBusy = true;
    // The size shows what earlier compactions have freed only after a flush.
    compactor.whenDone((damage) => {
      if (damage === undefined) this.advance(plan, limit);
      else this.isBusy = false;
    });
  }

  stop(): Promise<void> {
    this.isStopped = true;
    return this.recent.idle();
  }

  private get excessBytes(): number {
    const { backend, limits, replica, machine } = this.parts;
    const quota = limits.quotaBackendBytes;
    const rejectsFrom = this.usage.hasApps ? spaceLimits.heavyApps : 1;
    const headroom = Math.max(margin, Math.min(marginMax, limits.maxRequestBytes / quota));
    const delay =
      replica.leads || machine.cluster.isRaised(etcdserverpb.AlarmType.NOSPACE) ? 0 : followerDelay;
    return backend.spaceInUse - (rejectsFrom - headroom + delay) * quota;
  }

  private advance(plan: CompactionPlan, limit: number): void {
    if (this.isStopped) return;
    const { store, clock, limits } = this.parts;
    const { excessBytes } = this;
    if (plan.compactRevision === store.compactRevision && excessBytes > 0) {
      const wantedBytes = excessBytes + step * limits.quotaBackendBytes;
      plan.extend(limit, wantedBytes);
      if (plan.freedBytes < wantedBytes && !plan.isPast(limit))
        return clock.defer(() => this.advance(plan, limit));
      if (plan.freedBytes >= gainMin * limits.quotaBackendBytes) return this.compact(plan);
    }
    this.isBusy = false;
  }

  private compact({ revision, freedBytes }: CompactionPlan): void {
    const { replica, logger, clock } = this.parts;
    const request = etcdserverpb.CompactionRequest.encode({
      revision: BigInt(revision),
      physical: false,
    }).finish();
    this.plan = undefined;
    replica.propose(ownMember, CommandKind.Compact, request, (error) => {
      this.isBusy = false;
      if (error !== undefined)
        return logger.debug('early compaction failed', { revision, reason: error.message });
      this.lastAt = clock.now();
      if (this.lastAt - this.warnedAt < warnEveryMs)
        return logger.info('compacted early', { revision, freedBytes });
      this.warnedAt = this.lastAt;
      logger.warn(
        'compacted early because the store is nearly full, so the oldest history was discarded; see `conclave config usage`, and set a shorter --auto-compaction-retention or raise --quota-backend-bytes',
        { revision, freedBytes },
      );
    });
  }
}
