import { type ModuleRef } from '@nestjs/core';
import { InvalidArgumentError } from '../../base/errors.js';
import { dateAt, nextTurn } from '../../base/runtime.js';
import { optionalPeer } from '../module/optional-peer.js';

/** The part of the package cron's CronTime that is used. */
export interface CronTimes {
  /** `setTime()` can change these two, so they take precedence over the decorator's. */
  readonly timeZone?: string;
  readonly utcOffset?: number;
  getNextDateFrom(start: Date, timeZone?: string): { toMillis(): number };
}

/** The part of the package cron's CronJob that is used. Version 4 renamed `running` to `isActive`. */
export interface CronJobLike {
  readonly cronTime: CronTimes;
  readonly context?: unknown;
  readonly isActive?: boolean;
  readonly running?: boolean;
}

interface Registry {
  getCronJob(name: string): CronJobLike;
  getCronJobs(): ReadonlyMap<string, CronJobLike>;
}

/** The outcome of a due time in this process. */
export type RunOutcome =
  | 'ran'
  | 'failed'
  /** This process is not the leader. */
  | 'following'
  /** Another instance has claimed this run. */
  | 'taken'
  /** An earlier run is still in progress, and the job has `waitForCompletion`. */
  | 'busy'
  /** The store did not answer. */
  | 'unavailable'
  /** The process came too late to be sure that no other instance has run the job. */
  | 'missed'
  /** The application shuts down. */
  | 'stopping';

export interface Job {
  /** `Class.method`. */
  readonly title: string;
  readonly name: string | undefined;
  readonly run: () => Promise<unknown>;
}

/** The `@LeaderCron` and `@CronOnce` jobs of one application. */
export class ScheduledJobs {
  /** The `@CronOnce` jobs with `waitForCompletion` that have a run in progress in this application. */
  readonly running = new Set<string>();
  private readonly jobs: Job[] = [];
  /** The jobs that a test has fired, until they have taken their due time. */
  private readonly firing = new Set<string | undefined>();
  private readonly firedDues = new Map<string, number>();
  private readonly counts = new Map<string, Map<RunOutcome, number>>();
  private registry: Registry | undefined;
  /** One for each `ScheduleModule.forRoot()`. */
  private registries: readonly Registry[] = [];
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
      const known = this.jobs.map(({ name, title }) => `'${name ?? title}'`).join(', ') || 'none';
      throw new InvalidArgumentError(
        `there is no @CronOnce or @LeaderCron job '${asked}' (existing: ${known}); check the name, and call init() first`,
      );
    }
    this.firing.add(job.name);
    try {
      return await job.run();
    } finally {
      this.firing.delete(job.name);
    }
  }

  /** The due time of a run that {@link fire} has started. Each is later than the previous one, so it can be claimed. */
  firedDue(name: string, nowMs: number, zone: string): number | undefined {
    if (!this.firing.delete(name)) return undefined;
    const after = dateAt(Math.max(nowMs, this.firedDues.get(name) ?? 0));
    const dueMs = this.timesOf(name).getNextDateFrom(after, zone).toMillis();
    this.firedDues.set(name, dueMs);
    return dueMs;
  }

  /** @throws InvalidArgumentError when there are jobs and nothing would run them. */
  start(moduleRef: ModuleRef): void {
    // The ScheduleModule registers the jobs in the same turn of the event loop, before or after this call.
    void nextTurn().then(this.settle);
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

  end(): void {
    this.settle();
  }

  /** The schedule of a job. @throws InvalidArgumentError when the job is not registered. */
  timesOf(name: string): CronTimes {
    try {
      if (this.registry !== undefined) return this.registry.getCronJob(name).cronTime;
    } catch (cause) {
      throw new InvalidArgumentError(`there is no cron job '${name}': it was deleted, or has ended`, {
        cause,
      });
    }
    throw new InvalidArgumentError(
      `the cron job '${name}' is not scheduled yet: the application has not started`,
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
