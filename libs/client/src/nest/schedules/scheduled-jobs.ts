import { type ModuleRef, type ModulesContainer } from '@nestjs/core';
import { InvalidArgumentError } from '../../base/errors.js';
import { checkPrivateParts, missingMembers, requirePrivateParts } from '../../base/private-parts.js';
import { type CronTimes } from '../../services/jobs/due-time.js';
import { type Occasion } from '../../services/jobs/job-ledger.js';
import { type RunOutcome } from '../../services/jobs/job-runner.js';
import { type Timetable } from '../../services/jobs/timetable.js';
import { logFailure } from '../methods/log-failure.js';
import { logger } from '../module/logger.js';
import { providersOf } from '../module/registrations.js';
import { isStarted, type RecordedJob } from './recorded-job.js';
import {
  isRecentScheduler,
  requireTimerParts,
  schedulePackage,
  scheduler,
  type SchedulerOptions,
  schedulerOptionsToken,
} from './scheduler-parts.js';
import { repeatFailedStarts } from './timer-observer.js';

/** The part of the package cron's CronJob that is used. Version 4 renamed `running` to `isActive`. */
export interface CronJobLike {
  /** `setTime()` can change it, so it takes precedence over the decorator's options. */
  readonly cronTime: CronTimes & {
    readonly source: unknown;
    readonly timeZone?: string;
    readonly utcOffset?: number;
  };
  readonly context?: unknown;
  readonly isActive?: boolean;
  readonly running?: boolean;
  setTime(time: CronTimes): void;
  lastDate(): Date | null | undefined;
  fireOnTick(): unknown;
  start(): void;
  stop(): unknown;
}

interface Registry {
  getCronJobs(): ReadonlyMap<string, CronJobLike>;
  addCronJob(name: string, timer: CronJobLike): void;
}

export interface Job extends JobTimers {
  /** `Class.method`. */
  readonly title: string;
  readonly name: string;
  readonly run: () => Promise<unknown>;
  readonly open: () => RecordedJob;
}

export interface JobTimers {
  /** The `context` option of its timers, whose names may be random. */
  readonly context?: object | undefined;
  /** True unless its timer has the option `disabled`. */
  readonly isEnabled?: boolean;
  /** Whether a tick during the start runs once the application is up. Default: true. */
  readonly keepsEarlyTick?: () => boolean;
  /** Called for each of its timers, before the first tick. */
  readonly onTimer?: (timer: CronJobLike) => void;
  /** Called when the application is up, and whenever one of its timers is started after that. */
  readonly onTimers?: () => void;
  /** Called before a test fires the job. */
  readonly beforeFire?: () => void;
}

/** The `@LeaderCron` and `@CronOnce` jobs of one application. */
export class ScheduledJobs {
  private readonly jobs: Job[] = [];
  /** By name, or by context for a job that does not own the record of its name. */
  private readonly opened = new Map<string | object, RecordedJob>();
  /** Why a method is being called, if not by its timer. `next`: a test has fired it. */
  private readonly pending = new Map<string, (Occasion | 'next')[]>();
  private readonly firedDues = new Map<string, number>();
  private readonly counts = new Map<string, Map<RunOutcome, number>>();
  private registry: Registry | undefined;
  /** One for each `ScheduleModule.forRoot()`. */
  private registries: readonly Registry[] = [];
  /** True once the application has been up. */
  isOpen = false;
  private isEnded = false;
  private moduleRef: ModuleRef | undefined;
  /** The ticks that came before the application was up. */
  private readonly heldTicks = new Map<object, () => unknown>();
  private modules: ModulesContainer | undefined;
  private schedulerOptions: readonly { readonly instance: unknown }[] | undefined;
  /** The names of the jobs whose timers the scheduler has added. */
  private readonly controlled = new Set<string>();
  /** The explanations for names that several jobs have. */
  private readonly duplicates = new Map<string, string>();

  useModules(moduleRef: ModuleRef, modules: ModulesContainer): void {
    this.moduleRef = moduleRef;
    this.modules = modules;
  }

  /** False if every `ScheduleModule.forRoot()` has `cronJobs: false`. */
  get hasCronJobs(): boolean {
    this.schedulerOptions ??= this.findSchedulerOptions();
    const options = this.schedulerOptions.map(({ instance }) => instance as SchedulerOptions | null);
    return options.length === 0 || options.some((each) => each?.cronJobs);
  }

  private findSchedulerOptions(): readonly { readonly instance: unknown }[] {
    const token = schedulerOptionsToken();
    return this.modules === undefined ? [] : providersOf(this.modules).filter((each) => each.token === token);
  }

  /** Call it before any bootstrap hook. @throws InvalidArgumentError when nothing would run the job. */
  add(job: Job): void {
    if (this.jobs.length === 0) this.findRegistries(job.title);
    const other = this.jobs.find(({ name }) => name === job.name);
    this.jobs.push(job);
    if (other === undefined) return;
    const message =
      other.title === job.title
        ? `the provider of ${job.title} is listed twice, so the job '${job.name}' is registered twice; list it in one module, and export it from there`
        : `${other.title} and ${job.title} both have the job name '${job.name}'; rename one of them`;
    this.duplicates.set(job.name, message);
    // Older schedulers accept a duplicate, and keep the last one. That drops nothing only if both are the same method.
    if (job.context === undefined && other.title !== job.title) throw new InvalidArgumentError(message);
    if (job.context === undefined) logger.warn(message);
    // `@LeaderCron` merges its duplicates.
    else if (job.context !== other.context)
      logger.warn(
        `two methods have the job name '${job.name}', so the second runs without a record; set the option name on one of them`,
      );
  }

  /** Replaces the scheduler's error about a duplicate name by one that names the cause. */
  explained(error: unknown): unknown {
    const name =
      error instanceof Error && /^Cron Job with the given name \((.*)\) already/.exec(error.message);
    const message = name ? this.duplicates.get(name[1]!) : undefined;
    return message === undefined ? error : new InvalidArgumentError(message, { cause: error });
  }

  /** Runs a job as if its next due time had come. @throws InvalidArgumentError for an unknown job (rejects). */
  async fire(asked: string, settle: () => Promise<void>): Promise<unknown> {
    const job = this.jobs.find(({ name, title }) => name === asked || title === asked);
    if (job === undefined) {
      const known = this.jobs.map(({ name }) => `'${name}'`).join(', ') || 'none';
      throw new InvalidArgumentError(
        `there is no @CronOnce or @LeaderCron job '${asked}' (existing: ${known}); check the name, and call init() first`,
      );
    }
    job.beforeFire?.();
    // The application may still be campaigning.
    await settle();
    return this.call(job, 'next');
  }

  /** Calls the method of a job, with all its decorators, to catch up or for a user's request. */
  runFor(name: string, occasion: Occasion): void {
    const job = this.jobs.find((each) => each.name === name);
    if (job !== undefined)
      this.call(job, occasion).catch((error) => logFailure(`the job '${name}' has failed`, error));
  }

  private async call({ name, run }: Job, reason: Occasion | 'next'): Promise<unknown> {
    const reasons = this.pending.get(name) ?? [];
    this.pending.set(name, reasons);
    reasons.push(reason);
    try {
      return await run();
    } finally {
      if (reasons.includes(reason)) reasons.splice(reasons.indexOf(reason), 1);
    }
  }

  /** True when the call in progress is not that of a timer. */
  isCalled(name: string): boolean {
    return typeof this.pending.get(name)?.[0] === 'object';
  }

  /** Why a job's method has been called. Undefined when no time has been due for `graceMs`. */
  occasionOf(name: string, times: Timetable, nowMs: number, graceMs: number): Occasion | undefined {
    const reason = this.pending.get(name)?.shift();
    if (typeof reason === 'object') return reason;
    // Each fired time is later than the previous one, so it can be claimed.
    const at =
      reason === 'next'
        ? times.after(Math.max(nowMs, this.firedDues.get(name) ?? 0))
        : times.latest(nowMs, graceMs);
    if (at !== undefined && reason === 'next') this.firedDues.set(name, at);
    return at === undefined ? undefined : { at };
  }

  /** False if an earlier method has the same job name. Two classes with one name have the same default job names. */
  ownsRecord(name: string, context: object): boolean {
    const first = this.jobs.find((job) => job.name === name);
    return first === undefined || first.context === context;
  }

  /** The state of a job in this application. The first call starts its record. */
  recorded<T extends RecordedJob>(name: string, open: () => T, context?: object): T {
    const key = context === undefined || this.ownsRecord(name, context) ? name : context;
    const known = this.opened.get(key);
    if (known !== undefined) return known as T;
    const job = open();
    // Its timer may not exist yet.
    if (!this.isOpen && job.ledger === undefined) return job;
    this.opened.set(key, job);
    if (this.isOpen && !this.isEnded) job.ledger?.start();
    return job;
  }

  private findRegistries(title: string): void {
    const { SchedulerRegistry } = schedulePackage<{ SchedulerRegistry: new () => Registry }>();
    try {
      this.registry = this.moduleRef?.get(SchedulerRegistry, { strict: false });
      this.registries = this.moduleRef?.get(SchedulerRegistry, { strict: false, each: true }) ?? [];
    } catch (cause) {
      throw new InvalidArgumentError(
        `nothing would run ${title}: import ScheduleModule.forRoot() of @nestjs/schedule in the root module`,
        { cause },
      );
    }
    for (const registry of new Set(this.registries)) {
      requirePrivateParts(
        scheduler,
        missingMembers(registry, 'addCronJob', 'getCronJobs'),
        'jobs would not run',
      );
      const add = registry.addCronJob.bind(registry);
      registry.addCronJob = (name, timer) => {
        const job = this.jobs.find((each) => isTimerOf(each, name, timer));
        // The registry assigns `fireOnTick`, which would hide that the timer has none.
        if (job !== undefined) requireTimerParts(timer);
        // The application may have changed the registry so that it stops the timer, so this comes first.
        const hasFailed = job !== undefined && this.hasFailedFirstStart(job, timer);
        add(name, timer);
        if (job !== undefined) this.control(job, timer);
        if (hasFailed) timer.start();
      };
    }
  }

  /**
   * Detects the fault of {@link repeatFailedStarts} in the scheduler's own start, which precedes `addCronJob`. The schedulers
   * with cron 3, whose timers lack `isActive`, start every enabled timer there.
   */
  private hasFailedFirstStart(job: Job, timer: CronJobLike): boolean {
    const isFromScheduler = this.hasCronJobs && !this.controlled.has(job.name);
    return isFromScheduler && job.isEnabled === true && timer.isActive === undefined && !isStarted(timer);
  }

  /** The scheduler starts its timers in its own bootstrap hook. Holding their ticks here leaves direct calls alone. */
  private control(job: Job, timer: CronJobLike): void {
    this.controlled.add(job.name);
    const [tick, start] = [timer.fireOnTick.bind(timer), timer.start.bind(timer)];
    timer.fireOnTick = () => {
      if (this.isOpen) return tick();
      if (job.keepsEarlyTick?.() !== false) this.hold(timer, () => isStarted(timer) && tick());
      return Promise.resolve();
    };
    timer.start = () => {
      start();
      if (this.isOpen) job.onTimers?.();
    };
    job.onTimer?.(timer);
    // Last, so that the job's observers also see the repeated start.
    repeatFailedStarts(timer);
  }

  /** Finds the timers that the scheduler has added in another way, and reports a job without any. */
  private checkTimers(job: Job): void {
    if (this.controlled.has(job.name) || !this.hasCronJobs) return;
    const timers = this.allTimers().filter(([name, timer]) => isTimerOf(job, name, timer));
    for (const [, timer] of timers) {
      requireTimerParts(timer);
      this.control(job, timer);
    }
    if (timers.length > 0)
      checkPrivateParts(scheduler, ['the calls of addCronJob'], 'jobs can run before the application is up');
    else if (isRecentScheduler())
      checkPrivateParts(scheduler, [`the timer of ${job.title}`], 'that job has no record, and may not run');
  }

  /** Runs the newest tick of each source when the application is up. */
  hold(source: object, tick: () => unknown): void {
    this.heldTicks.set(source, tick);
  }

  /** Call it when the application is up. */
  openAll(): void {
    this.isOpen = true;
    for (const { ledger } of this.opened.values()) ledger?.start();
    for (const job of this.jobs) {
      const { name, context, open, onTimers } = job;
      try {
        this.checkTimers(job);
        onTimers?.();
        this.recorded(name, open, context);
      } catch (error) {
        logFailure(`the job '${name}' cannot be scheduled`, error);
      }
    }
    for (const tick of this.heldTicks.values()) tick();
    this.heldTicks.clear();
  }

  end(): void {
    this.isEnded = true;
    for (const { ledger } of this.opened.values()) ledger?.stop();
  }

  findTimer(name: string): CronJobLike | undefined {
    return this.registry?.getCronJobs().get(name);
  }

  /** @throws InvalidArgumentError when the job is not registered. */
  timerOf(name: string): CronJobLike {
    const timer = this.findTimer(name);
    if (timer !== undefined) return timer;
    throw new InvalidArgumentError(
      !this.isOpen
        ? `the cron job '${name}' is not scheduled yet: the application has not started`
        : `there is no cron job '${name}': it was deleted, or has ended`,
    );
  }

  /** The jobs of all schedulers that were created with this `context` option. */
  withContext(context: object): readonly CronJobLike[] {
    return this.allTimers().flatMap(([, timer]) => (timer.context === context ? timer : []));
  }

  private allTimers(): readonly (readonly [name: string, timer: CronJobLike])[] {
    return [...new Set(this.registries)].flatMap((registry) => [...registry.getCronJobs()]);
  }

  count(job: string, outcome: RunOutcome): void {
    const counts = this.counts.get(job) ?? new Map<RunOutcome, number>();
    counts.set(outcome, (counts.get(outcome) ?? 0) + 1);
    this.counts.set(job, counts);
  }

  /** The number of runs for each job and outcome. */
  outcomes(): ReadonlyMap<string, ReadonlyMap<RunOutcome, number>> {
    return this.counts;
  }
}

function isTimerOf(job: Job, name: string, timer: CronJobLike): boolean {
  return job.name === name || (job.context !== undefined && job.context === timer.context);
}
