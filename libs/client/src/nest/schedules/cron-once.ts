import { type Duration, durationMs } from '../../base/duration.js';
import { InvalidArgumentError } from '../../base/errors.js';
import { type Clock, dateAt } from '../../base/runtime.js';
import { type ConclaveClient } from '../../client.js';
import { type MigrationOptions } from '../../concurrency/scopes.js';
import { type Lease } from '../../lease/lease.js';
import { leaseTimes } from '../../lease/leases.js';
import { namesOf } from '../../base/unknown-options.js';
import { migrationNames } from '../../option-names.js';
import { logFailure } from '../methods/log-failure.js';
import { type AsyncMethod, type Skippable, wrapMethod } from '../methods/wrapped-method.js';
import { connectionsOf } from '../module/connections.js';
import { declareAtStartup } from '../module/declared-names.js';
import { scopeOptionsIn } from '../module/named-scopes.js';
import { logger } from '../module/logger.js';
import { clockOf } from '../module/started-client.js';
import { applicationOf } from '../shutdown/application.js';
import { counted } from './counted-run.js';
import { cronNames, type CronOptions, scheduleMethod, zoneOf } from './cron-options.js';
import { latestDue } from './due-time.js';
import { addJob } from './job-feature.js';
import { type RunOutcome, type ScheduledJobs } from './scheduled-jobs.js';
import { checkOptions } from '../module/option-checks.js';

/** A running marker must survive a failover of the store, even if claims are short-lived. */
const markerTtlMinMs = 15_000;

export interface CronOnceOptions extends CronOptions, MigrationOptions {
  /** Names the schedule and its `SchedulerRegistry` job. It must be the same in every instance. */
  readonly name: string;
  /**
   * How long a claim prevents a second run, at least 2 s. Half allows for late instances, and half for clock
   * skew. Default: 1 minute.
   */
  readonly ttl?: Duration;
  /**
   * Skips runs while one is in progress on any instance, and after a crash until `ttl` (at least 15 s)
   * expires. `@StopSignal` aborts if this instance cannot renew its marker in that time. Default: false.
   */
  readonly waitForCompletion?: boolean;
  /** The name of the connection; default `default`. */
  readonly connection?: string;
}

const optionNames = namesOf<CronOnceOptions>()({
  ...cronNames,
  ...migrationNames,
  name: true,
  ttl: true,
  connection: true,
});

/**
 * A cron job that runs in one instance per due time: the first one that claims it. A run is identified by the
 * due time of the schedule, not by the clock of an instance. The job fails closed: it does not run when the
 * store does not answer, when this instance is later than half of `ttl`, or when the application shuts down.
 * If an instance dies during a run, the run is not repeated. A direct call of the method counts as a run of
 * the newest due time.
 *
 * Needs `ScheduleModule.forRoot()` of @nestjs/schedule.
 *
 * @param expression as for `@Cron`.
 * @throws InvalidArgumentError, when the class is declared, without @nestjs/schedule, for impossible options
 * and for a method that returns no promise.
 */
export function CronOnce(expression: string, options: CronOnceOptions) {
  checkOptions('@CronOnce', options, optionNames);
  const { ttl = '1m', connection, scope: _scope, migrateFrom: _migrateFrom, ...cron } = options;
  const scoping = scopeOptionsIn(options);
  leaseTimes({ ttl });
  if (cron.name === '')
    throw new InvalidArgumentError('@CronOnce: the name is empty; it needs at least one character');
  const schedule: Schedule = { name: cron.name, ttlMs: durationMs(ttl, 'ttl'), scoping };
  return <M extends AsyncMethod>(
    target: object,
    key: string | symbol,
    descriptor: TypedPropertyDescriptor<M> & Skippable<M>,
  ): void => {
    const method = wrapMethod('@CronOnce', target, key, descriptor, async (call) => {
      const connections = connectionsOf(call.instance);
      const { work, jobs } = applicationOf(connections);
      await jobs.settled;
      if (!work.takesRuns) return jobs.count(schedule.name, 'stopping');
      const clock = clockOf(connections.options(connection));
      const claim = new RunClaim(schedule, connections.client(connection), jobs, clock);
      const run = (stopSignal: AbortSignal): Promise<unknown> =>
        counted(jobs, schedule.name, call.proceed({ stopSignal }));
      return work.track(
        claim.take().then((outcome) => {
          if (outcome !== 'mine') return jobs.count(schedule.name, outcome);
          return cron.waitForCompletion ? claim.runExclusively(run, work.stopping) : run(work.stopping);
        }),
        `the job '${schedule.name}'`,
      );
    });
    addJob(method, cron.name);
    declareAtStartup(method, connection, 'schedules', schedule.name, scoping);
    // The scheduler would skip due times without a message, and so hide a run that hangs.
    scheduleMethod(expression, { ...cron, waitForCompletion: false }, target, key, descriptor);
  };
}

interface Schedule {
  readonly name: string;
  readonly ttlMs: number;
  readonly scoping: MigrationOptions;
}

/** Claims a due time for one tick of the schedule. */
class RunClaim {
  /** How late a claim may be. After that time an earlier claim could already be forgotten. */
  private readonly latestMs: number;

  constructor(
    private readonly schedule: Schedule,
    private readonly client: ConclaveClient,
    private readonly jobs: ScheduledJobs,
    private readonly clock: Clock,
  ) {
    this.latestMs = schedule.ttlMs / 2;
  }

  async take(): Promise<'mine' | Extract<RunOutcome, 'taken' | 'missed' | 'unavailable'>> {
    const { name, ttlMs, scoping } = this.schedule;
    const [times, nowMs] = [this.jobs.timesOf(name), this.clock.wall()];
    const zone = zoneOf(times);
    const dueMs = this.jobs.firedDue(name, nowMs, zone) ?? latestDue(times, nowMs, this.latestMs, zone);
    if (dueMs === undefined) {
      logger.warn(
        `${this.title()} was not run: this process was more than ${this.latestMs} ms late, or the method was called directly; in a test, use TestConclave.fireCron`,
      );
      return 'missed';
    }
    const dueAt = dateAt(dueMs);
    try {
      if (!(await this.client.schedules.claim(name, dueAt, { ...scoping, ttl: ttlMs }))) return 'taken';
    } catch (error) {
      logFailure(
        `${this.title(dueAt)} was not run here, and perhaps nowhere: it could not be claimed`,
        error,
      );
      return 'unavailable';
    }
    const lateMs = this.clock.wall() - dueMs;
    if (lateMs < this.latestMs) return 'mine';
    logger.error(`${this.title(dueAt)} was claimed ${lateMs} ms after it was due, too late to be run`);
    return 'missed';
  }

  /** Follows the claim, so that a skipped due time is also skipped by late instances and earlier SDKs. */
  async runExclusively(
    run: (stop: AbortSignal) => Promise<unknown>,
    stopping: AbortSignal,
  ): Promise<unknown> {
    const marker = await this.mark();
    if (typeof marker === 'string') return this.jobs.count(this.schedule.name, marker);
    const loss = new AbortController();
    const onLoss = (): void => {
      logger.error(
        `${this.title()} is still running, but its marker is no longer renewed (${marker.lossReason}), so runs are skipped until it expires, and may overlap this one afterwards; end the run when @StopSignal aborts`,
      );
      loss.abort(marker.signal.reason);
    };
    marker.signal.addEventListener('abort', onLoss);
    this.jobs.running.add(this.schedule.name);
    try {
      return await run(AbortSignal.any([stopping, loss.signal]));
    } finally {
      this.jobs.running.delete(this.schedule.name);
      marker.signal.removeEventListener('abort', onLoss);
      await marker.revoke();
    }
  }

  private async mark(): Promise<Lease | Extract<RunOutcome, 'busy' | 'unavailable'>> {
    const { name, ttlMs, scoping } = this.schedule;
    if (this.jobs.running.has(name)) {
      logger.warn(
        `${this.title()} was skipped: its earlier run in this instance has not ended; if that run hangs, restart the instance`,
      );
      return 'busy';
    }
    const ttl = Math.max(ttlMs, markerTtlMinMs);
    try {
      const marker = await this.client.schedules.markRunning(name, { ...scoping, ttl });
      if (marker !== null) return marker;
      logger.warn(
        `${this.title()} was skipped: an earlier run is still marked as running; if its instance has stopped, the marker expires within ${ttl / 1_000} s`,
      );
      return 'busy';
    } catch (error) {
      logFailure(
        `${this.title()} was skipped until its next due time: it could not be marked as running`,
        error,
      );
      return 'unavailable';
    }
  }

  private title(dueAt?: Date): string {
    return `schedule '${this.schedule.name}'${dueAt === undefined ? '' : `, due ${dueAt.toISOString()},`}`;
  }
}
