import { type Duration } from '../../base/duration.js';
import { InvalidArgumentError } from '../../base/errors.js';
import { namesOf } from '../../base/unknown-options.js';
import { type MigrationOptions } from '../../concurrency/claims/scopes.js';
import { type ConfigClassRef } from '../../config/model/config-class.js';
import { migrationNames } from '../../option-names.js';
import { type CronSchedule } from '../../services/jobs/schedule-source.js';
import { jobTimes } from '../../services/jobs/timed-job.js';
import { type AsyncMethod, type Skippable, wrapMethod } from '../methods/wrapped-method.js';
import { connectionsOf } from '../module/connections.js';
import { declareAtStartup } from '../module/declared-names.js';
import { scopeOptionsIn } from '../module/named-scopes.js';
import { checkOptions } from '../module/option-checks.js';
import { applicationOf } from '../shutdown/application.js';
import { cronNames, type CronOptions, scheduleMethod } from './cron-options.js';
import { addJob } from './job-feature.js';
import { OnceJob, type OnceSettings } from './once-job.js';
import { logFailure } from '../methods/log-failure.js';

export interface CronOnceOptions extends CronOptions, MigrationOptions {
  /** Names the schedule and its `SchedulerRegistry` job. It must be the same in every instance. */
  readonly name: string;
  /**
   * How long a claim is kept, at least 2 s. Half allows for late instances, and half for clock skew. Default: 1
   * minute.
   */
  readonly ttl?: Duration;
  /** Runs the newest missed time once, if it is at most this long ago. `@ScheduledAt` gets that time. Default: none. */
  readonly catchUp?: Duration;
  /**
   * Skips runs while one is in progress on any instance, and after a crash until `ttl` (at least 15 s)
   * expires. `@StopSignal` aborts if this instance cannot renew its marker in that time. Default: false.
   */
  readonly waitForCompletion?: boolean;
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
 * A cron job that runs in one instance per due time: the first one that claims it. A run is identified by the
 * due time of the schedule, not by the clock of an instance. The job fails closed: it does not run when the
 * store does not respond, when this instance is later than half of `ttl`, or when the application shuts down.
 * Every due time is recorded, and a run that has begun is never repeated. A direct call of the method counts as a
 * run of the newest due time.
 *
 * Needs `ScheduleModule.forRoot()` of @nestjs/schedule.
 *
 * @param expression as for `@Cron`.
 * @throws InvalidArgumentError, when the class is declared, without @nestjs/schedule, for impossible options
 * and for a method that returns no promise.
 */
export function CronOnce(expression: string, options: CronOnceOptions): Decorator;
/** With a schedule from a config class. All instances follow that of the current release, including canaries. */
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
  const { connection, schedule, ...cron } = rest;
  if (cron.name === '')
    throw new InvalidArgumentError('@CronOnce: the name is empty; it needs at least one character');
  if (isConfigured && typeof schedule !== 'function')
    throw new InvalidArgumentError(
      `@CronOnce '${cron.name}': a config class needs the option schedule, such as (config) => ({ expression: config.cron })`,
    );
  const settings: OnceSettings = {
    ...{ ...cron, ...jobTimes(options), connection, scoping: scopeOptionsIn(options) },
    configured: isConfigured && schedule !== undefined ? { configClass: source, schedule } : undefined,
  };
  return (target, key, descriptor) => {
    const method = wrapMethod('@CronOnce', target, key, descriptor, async (call) => {
      const connections = connectionsOf(call.instance);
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
    addJob(method, {
      name: cron.name,
      prepare: (connections) => OnceJob.check(settings, connections),
      open: (connections) => new OnceJob(settings, connections),
    });
    declareAtStartup(method, connection, 'schedules', cron.name, settings.scoping);
    // The scheduler would skip due times without a message, and so hide a run that hangs.
    const timer = { ...cron, waitForCompletion: false };
    // The timer of a configured job gets its time when the stored schedule is known.
    if (isConfigured) scheduleMethod('0 0 1 1 *', { ...timer, disabled: true }, target, key, descriptor);
    else scheduleMethod(source as string, timer, target, key, descriptor);
  };
}
