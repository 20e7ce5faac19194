import { maxHoldMsOf } from '../../concurrency/locks/hold-limit.js';
import { type Duration } from '../../base/duration.js';
import { InvalidArgumentError } from '../../base/errors.js';
import { namesOf } from '../../base/unknown-options.js';
import { type MigrationOptions } from '../../concurrency/claims/scopes.js';
import { type ConfigClassRef } from '../../config/model/config-class.js';
import { migrationNames } from '../../option-names.js';
import { type CronSchedule } from '../../services/jobs/schedule-source.js';
import { jobTimes } from '../../services/jobs/timed-job.js';
import { type AsyncMethod, type Skippable, wrapMethod } from '../methods/wrapped-method.js';
import { withConnections } from '../methods/with-connections.js';
import { declareAtStartup } from '../module/declared-names.js';
import { scopeOptionsIn } from '../module/named-scopes.js';
import { checkOptions } from '../module/option-checks.js';
import { applicationOf } from '../shutdown/application.js';
import { cronNames, type CronOptions, requireZone } from './cron-options.js';
import { addJob } from './job-feature.js';
import { OnceJob, type OnceSettings, onceTimers } from './once-job.js';
import { scheduleMethod } from './scheduled-method.js';
import { logFailure } from '../methods/log-failure.js';

export interface CronOnceOptions extends CronOptions, MigrationOptions {
  /** Names the schedule and its `SchedulerRegistry` job. It must be the same in every instance. */
  readonly name: string;
  /**
   * How long the claim on a scheduled time is retained, at least 2 s. Half of it allows for late instances, and half
   * for clock skew. Default: 1 minute.
   */
  readonly ttl?: Duration;
  /** Runs the newest missed time once, if it is at most this long ago. `@ScheduledAt` gets that time. Default: none. */
  readonly catchUp?: Duration;
  /**
   * Skips runs while one is in progress on any instance, and after a crash until `ttl` (at least 15 s)
   * expires. `@StopSignal` aborts if this instance cannot renew its marker in that time. Default: false.
   */
  readonly waitForCompletion?: boolean;
  /** Aborts a run's signal after this time. At most 5 s later, the run counts as failed, and the next can start. Default: no limit. */
  readonly maxHold?: Duration;
  /** The name of the connection; default `default`. */
  readonly connection?: string;
}

/** The options of `@CronOnce` with a config class. */
export interface ConfiguredCronOptions<C> extends Omit<
  CronOnceOptions,
  'timeZone' | 'utcOffset' | 'initialDelay'
> {
  /** Selects the schedule from the config class. A release for which it is invalid is rejected. */
  readonly schedule: (config: Readonly<C>) => CronSchedule;
}

const optionNames = namesOf<CronOnceOptions>()({
  ...cronNames,
  ...migrationNames,
  name: true,
  ttl: true,
  catchUp: true,
  maxHold: true,
  connection: true,
});

const {
  timeZone: _timeZone,
  utcOffset: _utcOffset,
  initialDelay: _initialDelay,
  ...sharedNames
} = optionNames;

type Decorator = <M extends AsyncMethod>(
  target: object,
  key: string | symbol,
  descriptor: TypedPropertyDescriptor<M> & Skippable<M>,
) => void;

/**
 * Runs a cron job on one instance per scheduled time: the first instance that claims it. A run is identified by its
 * scheduled time, not by an instance's clock. Every scheduled time is recorded, and a run that has started is never
 * retried. Calling the method directly counts as a run of the latest scheduled time.
 *
 * A run can begin up to half of `ttl` late, as after a restart or an outage of the store. After that, the job fails
 * closed: the time is missed. No run begins while the application is shutting down.
 *
 * Requires `ScheduleModule.forRoot()` of `@nestjs/schedule`.
 *
 * @param expression a cron expression, as for `@Cron`.
 * @throws InvalidArgumentError, when the class is declared, if `@nestjs/schedule` is not installed, for invalid
 * options, or for a method that does not return a promise.
 *
 * @example
 * ```ts
 * import { CronOnce, ScheduledAt } from '@conclave/client/nest';
 * import { Injectable } from '@nestjs/common';
 *
 * @Injectable()
 * export class Statements {
 *   @CronOnce('0 3 * * *', { name: 'statements', timeZone: 'UTC', catchUp: '6h' })
 *   async send(@ScheduledAt() dueAt: Date): Promise<void> {
 *     const day = dueAt.toISOString().slice(0, 10);
 *     const response = await fetch(`https://billing.example/statements/${day}`, { method: 'POST' });
 *     if (!response.ok) throw new Error(`sending statements failed with status ${response.status}`);
 *   }
 * }
 * ```
 */
export function CronOnce(expression: string, options: CronOnceOptions): Decorator;
/**
 * Runs a cron job on one instance per scheduled time, with the schedule from a config class. All instances, including
 * the canaries of a rollout, follow the schedule of the current release.
 */
export function CronOnce<C extends object>(
  configClass: ConfigClassRef<C>,
  options: ConfiguredCronOptions<C>,
): Decorator;
export function CronOnce(
  source: string | ConfigClassRef<object>,
  options: CronOnceOptions & Partial<Pick<ConfiguredCronOptions<object>, 'schedule'>>,
): Decorator {
  // In JavaScript, @Cron also takes a Date.
  const isConfigured = typeof source !== 'string' && !(source instanceof Date);
  checkOptions('@CronOnce', options, isConfigured ? { ...sharedNames, schedule: true } : optionNames);
  const { ttl: _ttl, catchUp: _catchUp, scope: _scope, migrateFrom: _migrateFrom, ...rest } = options;
  const { connection, schedule, maxHold, ...cron } = rest;
  if (cron.name === '')
    throw new InvalidArgumentError('@CronOnce: the name is empty; it needs at least one character');
  if (isConfigured && typeof schedule !== 'function')
    throw new InvalidArgumentError(
      `@CronOnce '${cron.name}': a config class needs the option schedule, such as (config) => ({ expression: config.cron })`,
    );
  const settings: OnceSettings = {
    ...{ ...cron, ...jobTimes(options), connection, scoping: scopeOptionsIn(options) },
    maxHoldMs: maxHoldMsOf(maxHold),
    configured: isConfigured && schedule !== undefined ? { configClass: source, schedule } : undefined,
  };
  return (target, key, descriptor) => {
    const claimed = withConnections(connection, async (call, connections) => {
      const { jobs } = applicationOf(connections);
      const tick = async (): Promise<unknown> => {
        const obstacle = OnceJob.obstacle(settings, connections);
        if (obstacle !== undefined) return jobs.count(cron.name, obstacle);
        return jobs.recorded(cron.name, () => new OnceJob(settings, connections)).tick(call);
      };
      if (jobs.isOpen || jobs.findTimer(cron.name) !== undefined) return tick();
      // The scheduler has not started, and may be waiting for the hook that makes this call.
      return jobs.hold(call, () =>
        tick().catch((error) => logFailure(`the job '${cron.name}' has failed`, error)),
      );
    });
    const method = wrapMethod('@CronOnce', target, key, descriptor, claimed);
    addJob(method, {
      name: cron.name,
      prepare: (connections) =>
        isConfigured ? OnceJob.checkConfigured(settings, connections) : requireZone(cron.name, source, cron),
      open: (connections) => new OnceJob(settings, connections),
      timers: (connections) => onceTimers(settings, connections),
    });
    declareAtStartup(method, connection, 'schedules', cron.name, settings.scoping);
    // The scheduler would skip due times without a message, and so hide a run that hangs.
    const timer = { ...cron, waitForCompletion: false };
    // The timer of a configured job gets its time when the stored schedule is known.
    if (isConfigured) scheduleMethod('0 0 1 1 *', { ...timer, disabled: true }, target, key, descriptor);
    else scheduleMethod(source as string, timer, target, key, descriptor);
  };
}
