import {
  type JobEntry,
  jobEntriesMax,
  type JobRecord,
  type JobSchedule,
  withEndedRuns,
} from '@conclave/config-model';
import { entryAt, isSameRun, isScheduled, isUnclaimed, lastTimeOf, withEntry, withRun } from './entries.js';
import { type StoredJob } from './job-store.js';
import { type Timetable } from './timetable.js';

/** What an instance writes about itself into every version of the record. */
export type RecordSettings = Pick<JobRecord, 'kind' | 'app' | 'env' | 'graceMs'>;

export type ScheduleProposal = Pick<JobRecord, 'schedule' | 'configRevision'>;

export interface DraftContext {
  readonly settings: RecordSettings;
  readonly nowMs: number;
  readonly timesOf: (schedule: JobSchedule) => Timetable;
  /** The periods in which the scheduler itself drops ticks, because a run is in progress. Oldest first. */
  readonly busy: readonly { readonly from: number; readonly until: number }[];
}

/**
 * The next version of a job's record. It does no I/O.
 *
 * Invariant: `through` advances only over times that get an entry, so no scheduled time is left out. It never goes
 * back, whatever the clocks show, so a time whose entry has left the record does not run again.
 */
export class RecordDraft {
  /** The gaps that this draft has found. */
  readonly missed: JobEntry[] = [];
  private record: JobRecord;
  /** Times up to this one may have had a run that the store no longer knows. */
  private readonly unknownUntil: number;

  /** @param first the schedule of a new record, and the time at which that begins. */
  constructor(
    stored: StoredJob,
    first: ScheduleProposal & { readonly since: number },
    private readonly context: DraftContext,
  ) {
    const { settings, nowMs } = context;
    const { clusterId, restoredAt, active } = stored;
    const known = stored.record ?? { ...first, through: first.since, seenAt: nowMs, clusterId, entries: [] };
    // etcd's restore shows only in the cluster ID. The grace allows for the clock of the store.
    const isMoved = known.clusterId !== clusterId && restoredAt < known.seenAt;
    const replacedAt = isMoved ? nowMs : restoredAt;
    this.unknownUntil = replacedAt === 0 || isMoved ? replacedAt : replacedAt + settings.graceMs;
    this.record = withEndedRuns({ ...known, ...settings, clusterId }, active, replacedAt);
    if (isMoved) this.accountUntil(nowMs);
    if (isMoved && this.record.catchUpSince !== undefined)
      this.record = { ...this.record, catchUpSince: nowMs };
    if (this.isAhead(known.since) && this.hasAllEntries) this.beginEarlier();
  }

  get times(): Timetable {
    return this.context.timesOf(this.record.schedule);
  }

  /** True unless the time has been run or skipped, or may have been. */
  isFree(dueMs: number): boolean {
    const { since, through } = this.record;
    const entry = entryAt(this.record, dueMs);
    if (entry !== undefined) return entry.state === 'missed';
    return dueMs > through || !this.times.has(dueMs) || (dueMs <= since && this.hasAllEntries);
  }

  /**
   * True for a time of the stored schedule that has come since it was stored, or that the former one had too.
   *
   * @param local the fields that this instance overrides.
   */
  isDue(dueMs: number, local: Partial<JobSchedule> = {}): boolean {
    const times = this.context.timesOf({ ...this.record.schedule, ...local });
    return times.has(dueMs) && (dueMs > this.record.since || entryAt(this.record, dueMs) !== undefined);
  }

  /** True when the record and its schedule predate a time, and show that no instance has run it. */
  canRunLate({ at, trigger }: Pick<JobEntry, 'at' | 'trigger'>): boolean {
    const { since, catchUpSince = Infinity } = this.record;
    if (trigger === 'catch-up' && at <= catchUpSince) return false;
    return isUnclaimed(this.record, at) && at > Math.max(since, this.unknownUntil) && this.times.has(at);
  }

  /** Stores the state of a run of this instance. */
  put(run: JobEntry): void {
    const isNew = !this.record.entries.some((each) => isSameRun(each, run));
    if (isNew && isScheduled(run)) this.accountUntil(run.at - 1);
    this.record = withRun(this.record, run, this.times);
  }

  /** Records a time that a client has claimed without writing this record. */
  putUnknown(dueMs: number): void {
    if (dueMs <= this.record.since || !this.isFree(dueMs)) return;
    this.accountUntil(dueMs - 1);
    this.record = withEntry(this.record, { state: 'unknown', at: dueMs }, this.times);
  }

  /** Gives an entry to each scheduled time up to `untilMs` that has none. */
  accountUntil(untilMs: number): void {
    this.addGap('unknown', Math.min(untilMs, this.unknownUntil));
    for (const busy of this.context.busy) {
      this.addGap('missed', Math.min(untilMs, busy.from));
      this.addGap('skipped', Math.min(untilMs, busy.until));
    }
    this.addGap('missed', untilMs);
  }

  /** Replaces the schedule. The new one has no earlier times, so nothing is caught up. */
  reschedule({ schedule, configRevision }: ScheduleProposal, atMs: number): void {
    this.accountUntil(atMs);
    this.record = { ...this.record, schedule, configRevision, since: atMs };
  }

  setCatchUp(isEnabled: boolean): void {
    const catchUpSince = isEnabled ? (this.record.catchUpSince ?? this.context.nowMs) : undefined;
    this.record = { ...this.record, catchUpSince };
  }

  result(): JobRecord {
    const { schedule, through } = this.record;
    const { nowMs } = this.context;
    // A clock that was ahead has recorded times as missed that are yet to come.
    const coming = this.isAhead(through) ? this.times.after(nowMs) : undefined;
    const nextAt = coming !== undefined && this.isFree(coming) ? coming : this.times.after(through);
    return { ...this.record, nextAt: schedule.isEnabled ? nextAt : undefined, seenAt: nowMs };
  }

  /** True while no entry has left the record. Gaps that are joined can shorten a full one by a few. */
  private get hasAllEntries(): boolean {
    return this.record.entries.length < jobEntriesMax / 2;
  }

  private isAhead(timeMs: number): boolean {
    return timeMs > this.context.nowMs + 2 * this.context.settings.graceMs;
  }

  /** An instance whose clock is ahead has begun the record, which must not exclude the times until then. */
  private beginEarlier(): void {
    const since = this.context.nowMs - this.context.settings.graceMs;
    const later = this.record.entries.filter((entry) => isScheduled(entry) && lastTimeOf(entry) > since);
    // After `since` has moved, `isFree` rejects these times unless they have an entry. So every gap gets one.
    for (const after of [since, ...later.map(lastTimeOf)]) {
      const following = later.filter((entry) => lastTimeOf(entry) > after);
      const span = this.times.between(
        after,
        Math.min(this.record.since, ...following.map(({ at }) => at - 1)),
      );
      if (span !== undefined) this.record = withEntry(this.record, { state: 'missed', ...span }, this.times);
    }
    this.record = { ...this.record, since };
  }

  private addGap(state: 'missed' | 'skipped' | 'unknown', untilMs: number): void {
    const { through, entries } = this.record;
    if (untilMs <= through) return;
    const covered = entries.filter((entry) => isScheduled(entry) && entry.at <= untilMs).map(lastTimeOf);
    const span = this.times.between(Math.max(through, ...covered), untilMs);
    if (span !== undefined) this.record = withEntry(this.record, { state, ...span }, this.times);
    if (span !== undefined && state === 'missed') this.missed.push({ state, ...span });
    this.record = { ...this.record, through: untilMs };
  }
}
