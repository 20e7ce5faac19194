import { type ModuleRef } from '@nestjs/core';
import { InvalidArgumentError } from '../../base/errors.js';
import { nextTurn } from '../../base/runtime.js';
import { type CronTimes } from '../../services/jobs/due-time.js';
import { type Occasion } from '../../services/jobs/job-ledger.js';
import { type RunOutcome } from '../../services/jobs/job-runner.js';
import { type Timetable } from '../../services/jobs/timetable.js';
import { logFailure } from '../methods/log-failure.js';
import { optionalPeer } from '../module/optional-peer.js';
import { type RecordedJob } from './recorded-job.js';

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
  start(): void;
  stop(): unknown;
}

interface Registry {
  getCronJobs(): ReadonlyMap<string, CronJobLike>;
}

export interface Job {
  /** `Class.method`. */
  readonly title: string;
  readonly name: string;
  readonly run: () => Promise<unknown>;
  readonly open: () => RecordedJob;
}

/** The `@LeaderCron` and `@CronOnce` jobs of one application. */
export class ScheduledJobs {
  private readonly jobs: Job[] = [];
  private readonly opened = new Map<string, RecordedJob>();
  /** Why a method is being called, if not by its timer. `next`: a test has fired it. */
  private readonly pending = new Map<string, (Occasion | 'next')[]>();
  private readonly firedDues = new Map<string, number>();
  private readonly counts = new Map<string, Map<RunOutcome, number>>();
  private registry: Registry | undefined;
  /** One for each `ScheduleModule.forRoot()`. */
  private registries: readonly Registry[] = [];
  private isSettled = false;
  private isEnded = false;
  private settle: () => void = () => undefined;

  /**
   * Resolves when the jobs are registered, or will never be. A late job may call its method before it is
   * registered.
   */
  readonly settled = new Promise<void>((resolve) => {
    this.settle = resolve;
  });

  add(job: Job): void {
    this.jobs.push(job);
  }

  /** Runs a job as if its next due time had come. @throws InvalidArgumentError for an unknown job (rejects). */
  async fire(asked: string): Promise<unknown> {
    const job = this.jobs.find(({ name, title }) => name === asked || title === asked);
    if (job === undefined) {
      const known = this.jobs.map(({ name }) => `'${name}'`).join(', ') || 'none';
      throw new InvalidArgumentError(
        `there is no @CronOnce or @LeaderCron job '${asked}' (existing: ${known}); check the name, and call init() first`,
      );
    }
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

  /** The state of a job in this application. The first call starts its record. */
  recorded<T extends RecordedJob>(name: string, open: () => T): T {
    const known = this.opened.get(name);
    if (known !== undefined) return known as T;
    const job = open();
    // The timers do not exist before then.
    if (!this.isSettled) return job;
    this.opened.set(name, job);
    if (!this.isEnded) job.ledger?.start();
    return job;
  }

  /** @throws InvalidArgumentError when there are jobs and nothing would run them. */
  start(moduleRef: ModuleRef): void {
    // The ScheduleModule registers the jobs in the same turn of the event loop, before or after this call.
    void nextTurn().then(() => this.openAll());
    const title = this.jobs[0]?.title;
    if (title === undefined) return;
    const { SchedulerRegistry } = schedulePackage<{ SchedulerRegistry: new () => Registry }>();
    try {
      this.registry = moduleRef.get(SchedulerRegistry, { strict: false });
      this.registries = moduleRef.get(SchedulerRegistry, { strict: false, each: true });
    } catch (cause) {
      throw new InvalidArgumentError(
        `nothing would run ${title}: import ScheduleModule.forRoot() of @nestjs/schedule in the root module`,
        { cause },
      );
    }
  }

  private openAll(): void {
    this.isSettled = true;
    this.settle();
    for (const { name, open } of this.isEnded || this.registry === undefined ? [] : this.jobs) {
      try {
        this.recorded(name, open);
      } catch (error) {
        logFailure(`the job '${name}' cannot be scheduled`, error);
      }
    }
  }

  end(): void {
    this.isEnded = true;
    this.settle();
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
      this.registry === undefined
        ? `the cron job '${name}' is not scheduled yet: the application has not started`
        : `there is no cron job '${name}': it was deleted, or has ended`,
    );
  }

  /** The jobs of all schedulers that were created with this `context` option. */
  withContext(context: object): readonly CronJobLike[] {
    const all = [...new Set(this.registries)].flatMap((registry) => [...registry.getCronJobs().values()]);
    return all.filter((job) => job.context === context);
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

export function schedulePackage<T>(): T {
  return optionalPeer<T>('@nestjs/schedule', '@LeaderCron and @CronOnce');
}
