import { currentJobRun, inThisContext } from '../../base/async-context.js';
import { type Duration, durationMs } from '../../base/duration.js';
import { ClosedError, InvalidArgumentError } from '../../base/errors.js';
import { heldUntil } from '../../base/process-hold.js';
import { type Timer } from '../../base/runtime.js';
import { AwaitedWork } from '../../concurrency/claims/awaited-work.js';
import { type MigrationOptions } from '../../concurrency/claims/scopes.js';
import { leaseTimes } from '../../lease/leases.js';
import { type ServiceContext } from '../context.js';
import { type JobLog } from './job-context.js';
import { type JobLedger, type LedgerOptions, type Occasion } from './job-ledger.js';
import { type JobRun, JobRunner, type RunnerParts } from './job-runner.js';
import { type Work } from './run-limit.js';
import { type CronSchedule, type ScheduleSource } from './schedule-source.js';
import { type CronParser } from './timetable.js';

/** The options of `client.schedules.job`. */
export interface JobOptions<C = unknown> extends MigrationOptions {
  /** `CronTime` of the package cron, if you need a certain version of it. Default: the SDK's own copy. */
  readonly parser?: CronParser;
  /** When the job runs. With `config`, a function of its value; a release for which it is invalid is rejected. */
  readonly schedule: CronSchedule | ((config: C) => CronSchedule);
  /** The result of `client.config.ref`. All instances follow the schedule of the current release. Default: none. */
  readonly config?: Readonly<Record<'value', C>>;
  /** A run may begin late by half of it. At least 2 s; default: 1 minute. */
  readonly ttl?: Duration;
  /** Runs the newest missed time once, if it is at most this long ago. Default: none. */
  readonly catchUp?: Duration;
  /** Skips runs while one is in progress on any instance; default false. */
  readonly waitForCompletion?: boolean;
  /** Aborts a run's signal after this time. At most 5 s later, the run counts as failed, and the next can start. Default: no limit. */
  readonly maxHold?: Duration;
}

/** A job of `client.schedules.job`. It keeps the process running until it is stopped. */
export interface ScheduledJob {
  /** Begins no more runs, aborts the signals of those in progress, and waits for them, except for the caller's own. */
  stop(): Promise<void>;
}

/** @throws InvalidArgumentError for a duration that cannot work. */
export function jobTimes({ ttl = '1m', catchUp }: Pick<JobOptions, 'ttl' | 'catchUp'>): {
  readonly ttlMs: number;
  readonly catchUpMs: number | undefined;
} {
  const ttlMs = 2 * Math.ceil(leaseTimes({ ttl }).ttlMs / 2);
  const catchUpMs = catchUp === undefined ? undefined : durationMs(catchUp, 'catchUp');
  if (catchUpMs === undefined || catchUpMs > ttlMs) return { ttlMs, catchUpMs };
  throw new InvalidArgumentError(
    `catchUp: ${catchUpMs} ms is not longer than the ttl of ${ttlMs} ms, and a time counts as missed only after half of that; use a value such as '6h'`,
  );
}

export interface TimedJobParts extends Pick<RunnerParts, 'name' | 'markers'>, ReturnType<typeof jobTimes> {
  readonly context: ServiceContext;
  readonly source: ScheduleSource;
  readonly work: (run: JobRun) => unknown;
  /** Applies `maxHold` to a run. */
  readonly limited: (work: Work) => Work;
  readonly open: (options: LedgerOptions) => JobLedger;
}

/** Timers follow the monotonic clock, so they notice neither a jump of the wall clock nor a machine's sleep. */
const timerMaxMs = 10_000;

/** A job with its own timer, for applications without a scheduler. */
export class TimedJob implements ScheduledJob {
  private readonly stopping = new AbortController();
  private readonly running = new AwaitedWork();
  /** Calls the function for a run, in the async context that has created the job. */
  private readonly call = inThisContext((token: object, run: JobRun) =>
    currentJobRun.run(token, () => this.parts.work(run)),
  );
  private readonly ledger: JobLedger;
  private readonly runner: JobRunner;
  private readonly release: (() => void) | undefined;
  private timer: Timer | undefined;

  constructor(private readonly parts: TimedJobParts) {
    const { context, source, ttlMs, catchUpMs } = parts;
    const { log } = this;
    // An instance whose code disables the job leaves it to the others.
    const isEnabled = source.config !== undefined || source.own().schedule.isEnabled;
    this.ledger = parts.open({
      ...{ kind: 'once', source, graceMs: ttlMs / 2, catchUpMs, log },
      isActive: () => isEnabled && this.mayClaim,
      onOccasion: (occasion) => this.run(occasion),
      onSchedule: () => this.wait(),
    });
    const { ledger, stopping } = this;
    this.runner = new JobRunner({
      ...parts,
      ...context,
      ledger,
      log,
      stopping: stopping.signal,
      count: () => undefined,
    });
    this.release = context.host.hold?.();
    context.open.add(this);
    if (context.phase.current === 'starting') context.phase.on('up', () => this.start());
    else this.start();
  }

  private get mayClaim(): boolean {
    const { phase, closing } = this.parts.context;
    return phase.claimsJobs && !closing.aborted;
  }

  private start(): void {
    if (this.stopping.signal.aborted) return;
    this.ledger.start();
    if (this.parts.source.config === undefined) this.wait();
  }

  stop(): Promise<void> {
    return this.stopAndWait(this.callersRuns());
  }

  drain(): Promise<void> {
    return this.stopAndWait([]);
  }

  isCalledFromWork(): boolean {
    return this.callersRuns().length > 0;
  }

  private callersRuns(): readonly object[] {
    const token = currentJobRun.getStore();
    return token !== undefined && this.running.has(token) ? [token] : [];
  }

  private async stopAndWait(callersRuns: readonly object[]): Promise<void> {
    const { host, open } = this.parts.context;
    if (!this.stopping.signal.aborted) this.release?.();
    this.stopping.abort(new ClosedError(`the job '${this.parts.name}' is stopping`));
    this.timer?.cancel();
    this.ledger.stop();
    // The claims and records of runs are background work, so the process could end before `stop` resolves.
    void heldUntil(host, () => this.running.idle()).then(() => open.delete(this));
    await this.running.othersEnded(callersRuns);
  }

  private readonly log: JobLog = (_, message, error) => {
    const cause = error instanceof Error ? `: ${error.message}` : '';
    this.parts.context.host.warn({ code: 'job-problem', message: message + cause, name: this.parts.name });
  };

  private wait(afterMs = this.parts.context.clock.wall()): void {
    const { context, ttlMs } = this.parts;
    const { times } = this.ledger;
    const dueMs = times.schedule.isEnabled ? times.after(afterMs) : undefined;
    this.timer?.cancel();
    if (dueMs === undefined || this.stopping.signal.aborted) return;
    const check = (): void => {
      const nowMs = context.clock.wall();
      // The clock was set back, so earlier times may be due first.
      if (nowMs < afterMs) return this.wait(nowMs);
      if (nowMs < dueMs)
        return void (this.timer = context.clock.setTimer(Math.min(dueMs - nowMs, timerMaxMs), check));
      const at = times.latest(nowMs, ttlMs / 2);
      if (at === undefined) void this.ledger.review();
      else this.run({ at });
      this.wait(nowMs);
    };
    check();
  }

  private run(occasion: Occasion): void {
    const { name, limited } = this.parts;
    if (!this.mayClaim) return;
    const token = this.running.begin({});
    void this.runner
      .run(
        occasion,
        limited(async (run) => this.call(token, run)),
      )
      .catch((error: unknown) => this.log('error', `the job '${name}' has failed`, error))
      .finally(() => this.running.end(token));
  }
}
