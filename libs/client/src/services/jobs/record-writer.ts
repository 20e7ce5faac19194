import { type JobEntry, type JobRecord, jobRows, type JobSchedule } from '@conclave/config-model';
import { pause } from '../../base/cancellation.js';
import { type LeaseId } from '../../base/entry.js';
import { asConclaveError } from '../../base/error-mapping.js';
import { UnavailableError } from '../../base/errors.js';
import { type Comparison, type Operation } from '../../kv/operations.js';
import { type ServiceContext } from '../context.js';
import { type ClaimLeases } from './claim-leases.js';
import { entryAt, isSameRun } from './entries.js';
import { type JobClock } from './job-clock.js';
import { isCurrent, type JobStore, type StoredJob, type Subject } from './job-store.js';
import { type DraftContext, RecordDraft, type RecordSettings } from './record-draft.js';
import { type RunLease } from './run-lease.js';
import { maySetSchedule, type ScheduleSource, supersedes, withLocalValues } from './schedule-source.js';
import { isSameSchedule, Timetable } from './timetable.js';

export interface WriterParts {
  readonly context: ServiceContext & { readonly clock: JobClock };
  readonly store: JobStore;
  readonly lease: RunLease;
  readonly claimLeases: ClaimLeases;
  readonly source: ScheduleSource;
  readonly settings: RecordSettings;
  readonly catchesUp: boolean;
  /** The runs of this instance that are in progress, or whose results are not stored yet. */
  readonly unsaved: Map<string, JobEntry>;
  readonly busy: () => DraftContext['busy'];
  /** Receives the newest known record, and the gaps that this instance has added to it. */
  readonly onRecord: (record: JobRecord, missed: readonly JobEntry[]) => void;
}

/** `none`: there is no record, and this instance may not create one with its schedule. */
export type WriteResult = 'claimed' | 'not-claimed' | 'none';

interface Attempt {
  readonly subject: Subject;
  /** The run to claim. */
  readonly run: JobEntry | undefined;
  /** Granted when the claim is first sent. */
  claimLease?: LeaseId | undefined;
  /** True once a transaction with the claim may have been applied. */
  isUncertain?: boolean;
  /** True once another write has changed the record first. */
  hasConflicted?: boolean;
}

interface Edit {
  readonly draft: RecordDraft;
  readonly conditions: readonly Comparison[];
}

const conflictsMax = 20;
const lostResponsesMax = 5;
/** A record that is rewritten after this time never expires while an instance has the job. */
const refreshMs = 12 * 3_600_000;

/**
 * Updates the record of one job, with or without a claim.
 *
 * Invariant: every transaction compares the revision of the record. So a time is claimed once, and a later write
 * excludes a transaction whose outcome is still unknown.
 */
export class RecordWriter {
  /** The schedule that this instance had at its last update; undefined before the first one. */
  private offered: JobSchedule | undefined;
  private parsed: Timetable | undefined;

  constructor(private readonly parts: WriterParts) {}

  timesOf(schedule: JobSchedule): Timetable {
    const { source } = this.parts;
    const own = source.config === undefined ? source.own() : undefined;
    if (own !== undefined && isSameSchedule(schedule, own.schedule)) return own;
    if (this.parsed === undefined || !isSameSchedule(schedule, this.parsed.schedule))
      this.parsed = Timetable.of(schedule, source.parser);
    return this.parsed;
  }

  /** @throws any ConclaveError of the store (rejects). If the claim may be stored then, it is in `unsaved` as missed. */
  async write(subject: Subject, run?: JobEntry): Promise<WriteResult> {
    const attempt: Attempt = { subject, run };
    try {
      return await this.repeat(attempt);
    } catch (error) {
      if (run?.id !== undefined && attempt.isUncertain === true)
        this.parts.unsaved.set(run.id, { ...run, state: 'missed' });
      throw error;
    }
  }

  /** True when the newest record shows that a time may be run late, or caught up. */
  async canRunLate(occasion: Pick<JobEntry, 'at' | 'trigger'>): Promise<boolean> {
    const stored = await this.parts.store.load(occasion.at);
    if (stored.record === undefined || stored.claim === 'foreign') return false;
    return this.draftOf(stored, occasion.at).canRunLate(occasion);
  }

  private async repeat(attempt: Attempt): Promise<WriteResult> {
    const { clock, newBackoff, closing } = this.parts.context;
    const backoff = newBackoff();
    for (let conflicts = 0, losses = 0; conflicts < conflictsMax; conflicts += 1) {
      try {
        const result = await this.once(attempt);
        if (result !== undefined) return result;
        attempt.hasConflicted = true;
      } catch (caught) {
        const error = asConclaveError(caught);
        if (error.code === 'lease-not-found') this.discardLeases(attempt);
        else if (error.code !== 'maybe-applied') throw error;
        if ((losses += 1) === lostResponsesMax) throw error;
        await pause(clock, backoff.next(), closing);
      }
    }
    throw new UnavailableError(`other instances changed the record ${conflictsMax} times in a row`);
  }

  /** The store does not report which of the two is missing. */
  private discardLeases(attempt: Attempt): void {
    this.parts.lease.discard();
    attempt.claimLease = undefined;
  }

  /** Undefined after a conflict. */
  private async once(attempt: Attempt): Promise<WriteResult | undefined> {
    const { store, source, onRecord } = this.parts;
    const { run, subject } = attempt;
    const stored = await store.load(subject);
    const { time, clock } = this.parts.context;
    if (stored.record !== undefined) clock.observe(stored.record);
    // This follows the read, so that it succeeds also for an instance that started during an outage.
    if (time.isUnconfirmed) await time.measure().catch(() => undefined);
    if (run !== undefined && this.isMistimed(run)) return 'not-claimed';
    const { record } = stored;
    if (record !== undefined) onRecord(record, []);
    if (run !== undefined && attempt.isUncertain === true && hasClaim(stored, run)) return 'claimed';
    // Most instances come too late, and this spares them the work below.
    if (run !== undefined && run.trigger === undefined && isClaimed(stored, run.at)) return 'not-claimed';
    if (record === undefined && stored.isWritable && !maySetSchedule(source.config)) return 'none';
    const own = source.own().schedule;
    const unsaved = [...this.parts.unsaved.values()];
    const edit = await this.edited(stored, attempt, unsaved);
    const claimed = run !== undefined && this.mayClaim(stored, edit.draft, run) ? run : undefined;
    if (claimed !== undefined && attempt.hasConflicted === true && this.isObsolete(claimed, edit.draft))
      throw new UnavailableError('other writes changed the record until it was too late for this run');
    if (claimed !== undefined) edit.draft.put(claimed);
    if (!(await this.commit(stored, edit, unsaved, { attempt, claimed }))) return undefined;
    this.offered = own;
    for (const each of unsaved) this.forgetResult(each);
    return claimed === undefined ? 'not-claimed' : 'claimed';
  }

  /** True for a time that a fast clock chose before it was measured, or that a slow member's clock chose. */
  private isMistimed({ at, trigger }: JobEntry): boolean {
    const { context, settings } = this.parts;
    if (trigger === undefined && context.clock.isOutdated(at, settings.graceMs)) return true;
    return (
      trigger !== 'request' && context.time.aheadMs() > 0 && at > context.clock.wall() + settings.graceMs
    );
  }

  /**
   * True for a run that is too late to begin, or a catch-up of a time that is no longer the newest. Such a claim must
   * stop competing for the record, or its writes make the claims of a frequent job's next times too late as well.
   */
  private isObsolete({ at, trigger }: JobEntry, { times }: RecordDraft): boolean {
    const { context, settings } = this.parts;
    const nowMs = context.clock.wall();
    if (trigger === 'catch-up') return (times.after(at) ?? Infinity) <= nowMs;
    return trigger === undefined && nowMs - at >= settings.graceMs;
  }

  private draftOf(stored: StoredJob, subject: Subject): RecordDraft {
    const { source, settings, busy, context } = this.parts;
    const nowMs = Math.floor(context.clock.wall());
    const first = {
      schedule: source.own().schedule,
      configRevision: source.config?.origin().revision,
      since: typeof subject === 'number' ? Math.min(nowMs, subject - 1) : nowMs,
    };
    const timesOf = (schedule: JobSchedule): Timetable => this.timesOf(schedule);
    return new RecordDraft(stored, first, { settings, nowMs, timesOf, busy: busy() });
  }

  private async edited(
    stored: StoredJob,
    { subject, run }: Attempt,
    unsaved: readonly JobEntry[],
  ): Promise<Edit> {
    const { source, settings, catchesUp, context } = this.parts;
    const own = { schedule: source.own().schedule, configRevision: source.config?.origin().revision };
    const differs = stored.record !== undefined && !isSameSchedule(own.schedule, stored.record.schedule);
    const conditions = differs ? await this.currentRelease(stored.record) : undefined;
    const dueMs = run?.trigger === undefined ? run?.at : undefined;
    const draft = this.draftOf(stored, dueMs);
    const nowMs = Math.min(Math.floor(context.clock.wall()), (dueMs ?? Infinity) - 1);
    for (const each of unsaved) draft.put(each);
    if (stored.claim === 'foreign' && typeof subject === 'number') draft.putUnknown(subject);
    draft.accountUntil(dueMs === undefined ? nowMs - settings.graceMs : nowMs);
    // Of schedules in code, the newest is stored. An older one returns when that has missed a time.
    const isOwnDue = !isSameSchedule(own.schedule, this.offered) || draft.missed.length > 0;
    if (source.config === undefined ? differs && isOwnDue : conditions !== undefined)
      draft.reschedule(own, nowMs);
    if (catchesUp || this.offered === undefined) draft.setCatchUp(catchesUp);
    return { draft, conditions: [...stored.isUnchanged, ...(conditions ?? [])] };
  }

  /** The conditions under which this instance's configured schedule replaces the stored one, if they hold. */
  private async currentRelease(record: JobRecord): Promise<readonly Comparison[] | undefined> {
    const { source, store } = this.parts;
    if (source.config === undefined || !supersedes(source.config, record, this.offered === undefined))
      return undefined;
    // A stored record can contain a local value. If the whole fleet has this one, the record is correct.
    if (isSameSchedule(withLocalValues(source.own().schedule, source), record.schedule)) return undefined;
    const conditions = isCurrent(source.config.origin().rows ?? new Map());
    return (await store.commit(conditions, [])) ? conditions : undefined;
  }

  private mayClaim(stored: StoredJob, draft: RecordDraft, run: JobEntry): boolean {
    if (run.trigger === 'request') return stored.request?.id === run.id;
    if (stored.claim === 'foreign') return false;
    if (run.trigger === 'catch-up') return draft.canRunLate(run);
    const { source } = this.parts;
    return draft.isFree(run.at) && (source.config === undefined || draft.isDue(run.at, source.local?.()));
  }

  private async commit(
    stored: StoredJob,
    { draft, conditions }: Edit,
    unsaved: readonly JobEntry[],
    { attempt, claimed }: { readonly attempt: Attempt; readonly claimed: JobEntry | undefined },
  ): Promise<boolean> {
    const { store, onRecord } = this.parts;
    const result = draft.result();
    // The center deletes a record by its age, so a slow clock must not date it.
    const record = { ...result, seenAt: result.seenAt + this.parts.context.time.behindMs() };
    const runs = claimed === undefined ? unsaved : [...unsaved, claimed];
    const activity = stored.isWritable
      ? await this.activity(runs.filter((run) => !isTaken(record, run)))
      : [];
    const isChanged = stored.isWritable && (runs.length > 0 || hasChanged(stored.record, record));
    const operations = [
      ...(isChanged ? [...store.putRecord(record), ...activity] : []),
      ...(claimed === undefined ? [] : await this.claiming(attempt, claimed, stored.isWritable)),
    ];
    try {
      if (operations.length > 0 && !(await store.commit(conditions, operations))) return false;
    } catch (error) {
      attempt.isUncertain ||= claimed !== undefined;
      if (asConclaveError(error).code === 'maybe-applied') onRecord(stored.record ?? record, draft.missed);
      throw error;
    }
    onRecord(record, draft.missed);
    return true;
  }

  /** A run that has outlasted an outage moves to the new lease. */
  private async activity(runs: readonly JobEntry[]): Promise<readonly Operation[]> {
    const { store, lease } = this.parts;
    const leaseId = runs.some(({ state }) => state === 'running') ? await lease.get() : 0n;
    return runs.map(({ state, id = '', instance = '' }) =>
      state === 'running' ? store.putActive(id, instance, leaseId) : store.deleteActive(id),
    );
  }

  private async claiming(
    attempt: Attempt,
    run: JobEntry,
    isRecorded: boolean,
  ): Promise<readonly Operation[]> {
    const { store, context, settings } = this.parts;
    if (run.trigger === 'request') return [store.deleteRequest()];
    attempt.claimLease ??= await this.parts.claimLeases.get(2 * settings.graceMs);
    const recordedAt = isRecorded ? store.location.prefix : undefined;
    const claim = { by: context.host.identity, claim: run.id ?? '', recordedAt };
    return store.putClaim(run.at, claim, attempt.claimLease);
  }

  private forgetResult(saved: JobEntry): void {
    const { unsaved } = this.parts;
    if (saved.state !== 'running' && unsaved.get(saved.id ?? '') === saved) unsaved.delete(saved.id ?? '');
  }
}

/** A claim outlasts its entry's change to missed. Only its owner makes that change, and only if it has not begun the run. */
function isClaimed({ claim, record }: StoredJob, dueMs: number): boolean {
  return typeof claim === 'object' && (record && entryAt(record, dueMs))?.state !== 'missed';
}

function hasClaim({ claim, record }: StoredJob, run: JobEntry): boolean {
  const isOwn = typeof claim === 'object' && claim.claim === run.id;
  return isOwn || record?.entries.some((entry) => isSameRun(entry, run)) === true;
}

/** True when another instance has a requested run, whose row has the same key as that of this one. */
function isTaken({ entries }: JobRecord, run: JobEntry): boolean {
  return entries.some((entry) => entry.state === 'running' && entry.id === run.id && !isSameRun(entry, run));
}

/** Time alone causes no write. */
function hasChanged(stored: JobRecord | undefined, next: JobRecord): boolean {
  if (stored === undefined || next.seenAt - stored.seenAt >= refreshMs) return true;
  const [before, after] = [stored, { ...next, through: stored.through, seenAt: stored.seenAt }].map(
    (record) =>
      JSON.stringify(jobRows.record.decode(jobRows.record.encode(record)), (_, value: unknown) =>
        typeof value === 'bigint' ? String(value) : value,
      ),
  );
  return before !== after;
}
