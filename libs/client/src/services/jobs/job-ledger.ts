import { type JobEntry, jobEntriesMax, type JobRecord, type JobRequest } from '@conclave/config-model';
import { EMPTY, type Observable, retry, Subscription } from 'rxjs';
import { pause } from '../../base/cancellation.js';
import { isConclaveError } from '../../base/errors.js';
import { type Timer } from '../../base/runtime.js';
import { Stop } from '../../base/stop.js';
import { explained, withGrant } from '../../concurrency/claims/permission-error.js';
import { type Location } from '../../concurrency/claims/scopes.js';
import { delayed$ } from '../../watch/delayed.js';
import { type ServiceContext } from '../context.js';
import { randomName } from '../own-put.js';
import { type ClaimLeases } from './claim-leases.js';
import { claimDelayMs } from './claim-order.js';
import { entryAt, isUnclaimed } from './entries.js';
import { delayedTimes$ } from './fast-clock.js';
import { JobClock } from './job-clock.js';
import { type JobAccess, type JobLog } from './job-context.js';
import { JobStore } from './job-store.js';
import { JobWarnings } from './job-warnings.js';
import { type DraftContext } from './record-draft.js';
import { RecordWriter } from './record-writer.js';
import { type RunLease } from './run-lease.js';
import { type ScheduleSource, withLocalValues } from './schedule-source.js';
import { isSameSchedule, type Timetable } from './timetable.js';

/** Why a run begins. */
export type Occasion = Pick<JobEntry, 'at' | 'trigger' | 'id' | 'by'>;

export type RunResult = 'succeeded' | 'skipped' | 'missed' | { readonly error: unknown };

/** Stores the result of a run. It never rejects; a write that fails is repeated in the background. */
export type EndRun = (result: RunResult) => Promise<void>;

export interface LedgerOptions {
  readonly kind: JobRecord['kind'];
  readonly source: ScheduleSource;
  /** How late a run may begin. */
  readonly graceMs: number;
  readonly catchUpMs?: number | undefined;
  /** True when the scheduler drops the ticks during a run. */
  readonly skipsTicks?: boolean | undefined;
  readonly log: JobLog;
  /** False while this instance would not run the job. It then records only the results of its own runs. */
  readonly isActive: () => boolean;
  /** Emits when this instance may have become active. Otherwise only a poll notices that. */
  readonly activations$?: Observable<void>;
  /** True for a timer that does not begin with the application. The start then runs no earlier time, except to catch up. */
  readonly startsLater?: boolean | undefined;
  /** The newest time that has passed while the job's timer was stopped. No time up to it runs late. */
  readonly pausedUntil?: () => number;
  /** Starts a run that no timer starts. */
  readonly onOccasion: (occasion: Occasion) => void;
  /** Receives the stored schedule of a job that has it from configuration. */
  readonly onSchedule?: (times: Timetable) => void;
}

export interface LedgerParts {
  readonly context: ServiceContext;
  readonly access: JobAccess;
  readonly lease: RunLease;
  readonly claimLeases: ClaimLeases;
  readonly location: Location;
}

const pollMs = 10_000;
const jitterMs = 1_000;
const lateRetryMs = 1_000;
const deniedRetryMs = 600_000;
const dayMs = 86_400_000;

/**
 * Keeps the record of one job in this instance: it stores runs, and reviews the record at the start and whenever a time
 * may have been missed. While all times are run, a review never becomes due.
 */
export class JobLedger {
  readonly clock: JobClock;
  private readonly parts: LedgerParts;
  private readonly unsaved = new Map<string, JobEntry>();
  private readonly store: JobStore;
  private readonly writer: RecordWriter;
  /** When the timer of this instance began. */
  private createdAt: number;
  private readonly subscriptions = new Subscription();
  /** The results of this instance, for when the record is out of reach. */
  private results: readonly JobEntry[] = [];
  private record: JobRecord | undefined;
  private followed: Timetable | undefined;
  private busy: DraftContext['busy'] = [];
  private timer: Timer | undefined;
  /** When the timer fires, on the monotonic clock. */
  private reviewAt = Infinity;
  private reviews: Promise<void> = Promise.resolve();
  private queued: Promise<void> | undefined;
  /** The stored request for a run. The watch delivers it only once. */
  private request: Occasion | undefined;
  /** True while this instance has yet to claim that request, because it was not active or its claim has failed. */
  private isRequestWaiting = false;
  /** True while the newest time may have no timer left: after the start, and after a claim has failed. */
  private isBehind = false;
  /** The time of this instance's newest claim, unless that has failed. */
  private attemptedAt: number | undefined;
  private runs = 0;
  private failures = 0;
  /** Until when the application had stopped the job. Earlier times are not caught up. */
  private pausedUntil = 0;
  private isBlamed = false;
  private readonly warnings: JobWarnings;
  private readonly stopped = new Stop();

  constructor(
    parts: LedgerParts,
    private readonly options: LedgerOptions,
  ) {
    this.clock = new JobClock(parts.context.clock, parts.context.time);
    const context = { ...parts.context, clock: this.clock };
    this.parts = { ...parts, context };
    const { access, lease, claimLeases, location } = parts;
    const { kind, source, graceMs, catchUpMs } = options;
    const { app, env } = context.scopes.settings;
    this.createdAt = context.clock.wall();
    this.warnings = new JobWarnings(location.name, options);
    this.store = new JobStore(access, location);
    this.writer = new RecordWriter({
      ...{ context, lease, claimLeases, source, store: this.store, unsaved: this.unsaved },
      settings: { kind, app, env, graceMs },
      catchesUp: catchUpMs !== undefined,
      busy: () => this.busy,
      onRecord: (record, missed) => this.onRecord(record, missed),
    });
    this.subscriptions.add(() => source.config?.stop());
  }

  /** The schedule by which this instance ticks. */
  get times(): Timetable {
    const { source } = this.options;
    return this.followed ?? this.writer.timesOf(withLocalValues(source.own().schedule, source));
  }

  private isActive(): boolean {
    return this.options.isActive() && this.options.source.local?.().isEnabled !== false;
  }

  /** Whether this instance may start a run of a time without a tick of the job's timer. */
  private mayStart(dueMs: number): boolean {
    return this.isActive() && !this.subscriptions.closed && dueMs > (this.options.pausedUntil?.() ?? 0);
  }

  start(): void {
    const { source } = this.options;
    this.createdAt = this.parts.context.clock.wall();
    this.isBehind = this.options.kind === 'once' && this.options.startsLater !== true;
    const review = (): void => void this.review();
    const requested = (request: JobRequest | undefined): void => this.onRequest(request);
    this.subscriptions.add(this.parts.access.configuration.add(this.parts.location.name));
    this.subscriptions.add(this.reopened(this.store.requests$()).subscribe(requested));
    this.subscriptions.add(this.options.activations$?.subscribe(review));
    this.subscriptions.add(this.parts.lease.losses$.subscribe(() => this.unsaved.size > 0 && review()));
    if (source.config !== undefined) {
      const next = (record: JobRecord): void => this.onRecord(record, []);
      this.subscriptions.add(this.reopened(this.store.records$()).subscribe(next));
      this.subscriptions.add(source.config.changes$.subscribe(() => this.onConfigChange()));
    }
    this.subscriptions.add(this.runWhileAhead());
    review();
  }

  /** Opens a denied watch again, because the permission can be granted later. The review reports the denial. */
  private reopened<T>(rows$: Observable<T>): Observable<T> {
    const delayMs = this.options.kind === 'leader' ? deniedRetryMs : pollMs;
    const delay = (error: unknown): Observable<void> =>
      isDenied(error) ? delayed$(this.clock, delayMs) : EMPTY;
    return rows$.pipe(retry({ delay }));
  }

  private runWhileAhead(): Subscription {
    const { context } = this.parts;
    const { graceMs, onOccasion } = this.options;
    const onAhead = (problem: string): void => {
      this.createdAt = Math.min(this.createdAt, context.clock.wall());
      this.warnings.once('ahead', problem);
    };
    const times$ = delayedTimes$(context, { graceMs, times: () => this.times, onAhead });
    return times$.subscribe((at) => this.mayStart(at) && onOccasion({ at }));
  }

  /** True once a fast clock has given the job a second timer. */
  get hasOwnTimer(): boolean {
    return this.warnings.has('ahead');
  }

  /** True when both timers have reached a time, and it has had its run. */
  isRepeated({ at, trigger }: Occasion): boolean {
    if (trigger !== undefined || !this.hasOwnTimer) return false;
    if (this.clock.isOutdated(at, this.options.graceMs)) return true;
    const stored = this.record && entryAt(this.record, at);
    const own = [...this.unsaved.values(), ...this.results];
    return (stored !== undefined && stored.state !== 'missed') || own.some((run) => run.at === at);
  }

  /** Runs in progress can still store their results. */
  stop(): void {
    this.subscriptions.unsubscribe();
    this.stopped.abort();
    if (this.unsaved.size === 0) this.reviewIn(Infinity);
  }

  /** Undefined when the run is not for this instance. @throws any ConclaveError of the store (rejects). */
  async claim(occasion: Occasion): Promise<EndRun | undefined> {
    const { context, location } = this.parts;
    const { record, createdAt, times } = this;
    const ownRuns = [...this.results, ...this.unsaved.values()];
    const job = { record, createdAt, ownRuns, times, graceMs: this.options.graceMs };
    const delayMs = claimDelayMs(this.parts, occasion, job);
    if (occasion.trigger !== 'request') this.attemptedAt = occasion.at;
    if (delayMs > 0) {
      const wasActive = this.isActive();
      await pause(context.clock, delayMs, this.stopped).catch(() => undefined);
      // Another instance can still take the run, which would be aborted here.
      if (this.stopped.aborted || context.phase.current === 'stopping') return undefined;
      // The application has stopped the job's timer meanwhile.
      if (wasActive && !this.isActive()) return undefined;
    }
    const run = this.runOf(occasion);
    const writing = this.writer.write(occasion.trigger === 'request' ? 'request' : run.at, run);
    const result = await explained(writing, context.scopes, location).catch((error: unknown) => {
      if (occasion === this.request) this.isRequestWaiting = true;
      if (!isDenied(error)) this.keepForRetry(occasion);
      this.reviewIn(this.retryMs(error));
      throw error;
    });
    if (result === 'not-claimed' && occasion.trigger === undefined && this.clock.correctionMs() === 0)
      this.warnings.ifBehind(this.record, run.at);
    return result === 'claimed' ? this.track(run) : undefined;
  }

  /** Makes the next review that succeeds look for a late run. */
  private keepForRetry({ at, trigger }: Occasion): void {
    if (trigger === 'request' || this.options.kind !== 'once') return;
    this.isBehind = true;
    if (this.attemptedAt === at) this.attemptedAt = undefined;
  }

  /** Records a run that needs no claim, without delaying it. */
  begin(occasion: Occasion): EndRun {
    const end = this.track(this.runOf(occasion));
    void this.review();
    return end;
  }

  private runOf({ id, ...occasion }: Occasion): JobEntry {
    const { clock, host, random } = this.parts.context;
    const { configuration } = this.parts.access;
    const instance = (configuration.instance() ?? host.identity).slice(0, 200);
    const startedAt = Math.floor(clock.wall());
    // A test can inject a constant `random`.
    this.runs += 1;
    id ??=
      [startedAt % 36 ** 5, this.runs % 36].map((part) => part.toString(36)).join('') +
      randomName(random).slice(0, 6);
    return { state: 'running', ...occasion, id, startedAt, instance, releases: configuration.releases() };
  }

  private track(claimed: JobEntry): EndRun {
    const { context, access, location } = this.parts;
    const { id = '', startedAt = 0 } = claimed;
    // A release can arrive during the claim.
    const run = { ...claimed, releases: access.configuration.releases() };
    const settle = access.configuration.beginRun(location.name);
    const began = context.clock.monotonic();
    const busy = { from: startedAt, until: Infinity };
    const isRecent = (each: typeof busy): boolean => each.until === Infinity || each === this.busy.at(-1);
    if (this.options.skipsTicks === true) this.busy = [...this.busy.filter(isRecent), busy];
    this.unsaved.set(id, run);
    return async (result) => {
      const durationMs = Math.round(context.clock.monotonic() - began);
      // A failure during a shutdown is no evidence against the releases, on any instance.
      const releases = context.phase.current === 'stopping' ? [] : run.releases;
      const ended: JobEntry =
        typeof result === 'string'
          ? { ...run, durationMs, state: result }
          : {
              ...run,
              durationMs,
              releases,
              state: 'failed',
              error: access.configuration.errorKind(result.error),
            };
      busy.until = startedAt + durationMs;
      // A run that never began must not displace the one that was in progress.
      if (result === 'skipped' || result === 'missed') this.busy = this.busy.filter((each) => each !== busy);
      this.keep(ended);
      await this.review();
      settle(ended, this.unsaved.has(id) ? this.results : (this.record?.entries ?? this.results));
      if (this.record !== undefined) this.onRecord(this.record, []);
      if (result === 'missed') this.keepForRetry(run);
      if (result === 'missed' && this.lateTime !== undefined) this.reviewIn(this.retryMs(undefined));
    };
  }

  /** While writes fail, only as many results wait as a record would keep, and those that it shows as running. */
  private keep(ended: JobEntry): void {
    this.unsaved.set(ended.id ?? '', ended);
    this.results = [...this.results, ended].slice(-jobEntriesMax);
    const shown = new Set(this.record?.entries.flatMap(({ state, id }) => (state === 'running' ? id : [])));
    const waiting = [...this.unsaved].filter(([id, { state }]) => state !== 'running' && !shown.has(id));
    for (const [id] of waiting.slice(0, -jobEntriesMax)) this.unsaved.delete(id);
  }

  /** Resolves after a review that began after this call. Never rejects. */
  review(): Promise<void> {
    this.queued ??= this.reviews = this.reviews.then(async () => {
      this.queued = undefined;
      try {
        await this.reviewNow();
        this.failures = 0;
      } catch (error) {
        this.warnIfDenied(error);
        this.reviewIn(this.retryMs(error));
      }
    });
    return this.queued;
  }

  private async reviewNow(): Promise<void> {
    const { clock } = this.parts.context;
    const { graceMs, kind } = this.options;
    if (this.unsaved.size === 0 && (this.subscriptions.closed || !this.isActive())) return this.idle();
    this.pausedUntil = Math.min(this.pausedUntil, clock.wall());
    // A caller of `schedules.claim` writes no record, so its claim is the only sign that it has run a time.
    const recent = kind === 'once' ? this.times.latest(clock.wall() - graceMs, graceMs) : undefined;
    if ((await this.writer.write(recent)) === 'none') this.warnOfNoSchedule();
    if (!(await this.catchUp())) await this.runLate();
    this.startRequest();
  }

  private onRequest(request: JobRequest | undefined): void {
    this.request = request && { ...request, trigger: 'request' };
    this.isRequestWaiting = request !== undefined;
    this.startRequest();
  }

  private startRequest(): void {
    const { request } = this;
    if (request === undefined || !this.isRequestWaiting || this.unsaved.has(request.id ?? '')) return;
    if (!this.isActive() || this.subscriptions.closed) return;
    this.isRequestWaiting = false;
    this.options.onOccasion(request);
  }

  private async idle(): Promise<void> {
    this.isBehind = false;
    if (this.subscriptions.closed) return;
    if (this.record !== undefined) this.pausedUntil = Infinity;
    const { record } = this.isBlamed ? await this.store.load(undefined) : {};
    if (record !== undefined) this.onRecord(record, []);
    this.reviewIn(pollMs);
  }

  /** Resolves to true if it has started a run. */
  private async catchUp(): Promise<boolean> {
    const { catchUpMs } = this.options;
    if (catchUpMs === undefined || this.record === undefined) return false;
    const at = this.times.latest(this.parts.context.clock.wall(), catchUpMs);
    if (at === undefined) return false;
    // A time just before the start is not recorded as missed yet, and no timer of this instance has it.
    const isMissed =
      at > this.record.through ? at < this.createdAt : entryAt(this.record, at)?.state === 'missed';
    return isMissed && this.startIfUnclaimed({ at, trigger: 'catch-up' });
  }

  /** The newest time, if it can still run and this instance has no tick or claim for it. */
  private get lateTime(): number | undefined {
    if (!this.isBehind) return undefined;
    const at = this.times.latest(this.clock.wall(), this.options.graceMs);
    return at === this.attemptedAt ? undefined : at;
  }

  private async runLate(): Promise<void> {
    const { lateTime: at, record } = this;
    // The record may show a failed claim as running, until the next review has stored it as missed.
    if ([...this.unsaved.values()].some((run) => run.at === at && run.state === 'missed')) return;
    // A claim that fails during the read below sets it again.
    this.isBehind = false;
    if (at === undefined || record === undefined || at <= record.since || !isUnclaimed(record, at)) return;
    await this.startIfUnclaimed({ at }).catch((error: unknown) => {
      this.isBehind = true;
      throw error;
    });
  }

  private async startIfUnclaimed(occasion: Occasion): Promise<boolean> {
    // During a migration, instances in the former scope run times that this record does not show.
    if (this.parts.location.former !== undefined) return false;
    const mayStart = (): boolean => occasion.at > this.pausedUntil && this.mayStart(occasion.at);
    if (!mayStart() || !(await this.writer.canRunLate(occasion)) || !mayStart()) return false;
    this.options.onOccasion(occasion);
    return true;
  }

  private onRecord(record: JobRecord, missed: readonly JobEntry[]): void {
    const { context, access, location } = this.parts;
    const isRescheduled = !isSameSchedule(record.schedule, this.record?.schedule);
    this.record = record;
    this.clock.observe(record);
    if (this.clock.correctionMs() > 0) this.warnings.slowMember();
    for (const gap of missed) this.warnings.missed(gap);
    this.warnings.ifZonesDiffer(record, this.options.source);
    this.follow(record);
    if (isRescheduled && this.isOutdated()) void this.review();
    this.isBlamed = access.configuration.observe(location.name, record.entries);
    const isWaiting =
      this.isBlamed ||
      this.lateTime !== undefined ||
      this.isRequestWaiting ||
      [...this.unsaved.values()].some(({ state }) => state !== 'running');
    // Otherwise the ticks of a frequent job would postpone the retry for ever.
    if (isWaiting && this.reviewAt <= context.clock.monotonic() + pollMs + jitterMs) return;
    const overdueInMs = (record.nextAt ?? Infinity) + this.options.graceMs - context.clock.wall();
    // The delay keeps a fleet from reviewing at once.
    const delayMs = Math.min(Math.max(overdueInMs, 0), isWaiting ? pollMs : dayMs);
    this.reviewIn(delayMs + jitterMs * (0.1 + 0.9 * context.random()));
  }

  private onConfigChange(): void {
    if (this.record !== undefined) this.follow(this.record);
    if (this.isOutdated()) void this.review();
  }

  private follow(record: JobRecord): void {
    const { source, onSchedule } = this.options;
    const schedule = withLocalValues(record.schedule, source);
    if (source.config === undefined || isSameSchedule(schedule, this.followed?.schedule)) return;
    this.followed = this.writer.timesOf(schedule);
    if (!this.subscriptions.closed) onSchedule?.(this.followed);
    if (schedule.isEnabled && !isSameSchedule(schedule, record.schedule))
      this.warnings.once(
        'local',
        'has a local schedule, which only this instance follows; release the value to change it for all instances',
      );
  }

  private isOutdated(): boolean {
    const { source } = this.options;
    return source.config !== undefined && !isSameSchedule(source.own().schedule, this.record?.schedule);
  }

  private reviewIn(delayMs: number): void {
    const { clock, closing } = this.parts.context;
    this.timer?.cancel();
    this.reviewAt = Infinity;
    if (closing.aborted || (this.subscriptions.closed && this.unsaved.size === 0)) return;
    this.reviewAt = clock.monotonic() + delayMs;
    this.timer = clock.setTimer(delayMs, () => {
      this.reviewAt = Infinity;
      if (!closing.aborted) void this.review();
    });
  }

  private retryMs(error: unknown): number {
    if (isDenied(error) && this.options.kind === 'leader' && !this.isRequestWaiting) return deniedRetryMs;
    this.failures += 1;
    // A long pause could outlast the time that is left for a late run.
    const isUrgent = this.lateTime !== undefined && !isDenied(error);
    const maxMs = isUrgent ? Math.min(lateRetryMs, this.options.graceMs / 4) : pollMs;
    return Math.min(maxMs, 500 * 2 ** this.failures) * (0.5 + this.parts.context.random());
  }

  private warnIfDenied(error: unknown): void {
    const { context, location } = this.parts;
    const verbs = this.options.kind === 'leader' ? 'recorded' : 'recorded or run';
    if (isDenied(error))
      this.warnings.once(
        'denied',
        `cannot be ${verbs}: ${String(withGrant(error, context.scopes, location))}`,
      );
  }

  private warnOfNoSchedule(): void {
    this.warnings.noSchedule(this.options.source.config?.shared().value !== undefined);
    this.reviewIn(pollMs);
  }
}

function isDenied(error: unknown): boolean {
  return isConclaveError(error) && error.reason === 'PermissionDenied';
}
