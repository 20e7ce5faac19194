import { withRunLimit } from '../../services/jobs/run-limit.js';
import { stepsOf } from '../../base/application-phase.js';
import { InvalidArgumentError } from '../../base/errors.js';
import { type Clock, dateAt } from '../../base/runtime.js';
import { snapshotOf } from '../../base/snapshot-of.js';
import { type StoreTime, storeTimeOf } from '../../base/store-time.js';
import { type MigrationOptions } from '../../concurrency/claims/scopes.js';
import { type ConfigClassRef } from '../../config/model/config-class.js';
import { type ConfigRef } from '../../config/serving/config-ref.js';
import { type EndRun, type JobLedger, type Occasion } from '../../services/jobs/job-ledger.js';
import { JobRunner, type RunOutcome } from '../../services/jobs/job-runner.js';
import {
  configuredSource,
  type CronSchedule,
  type ScheduleSource,
} from '../../services/jobs/schedule-source.js';
import { type Timetable } from '../../services/jobs/timetable.js';
import { jobSupportOf, type Schedules } from '../../services/schedules.js';
import { type MethodCall } from '../methods/wrapped-method.js';
import { type Connections } from '../module/connections.js';
import { logger } from '../module/logger.js';
import { clockOf } from '../module/started-client.js';
import { defaultConnection } from '../module/tokens.js';
import { type Application, applicationOf } from '../shutdown/application.js';
import { ConfiguredTimer } from './configured-timer.js';
import { type CronOptions, requireZone } from './cron-options.js';
import { isStarted, type RecordedJob, timerSource, toLogger } from './recorded-job.js';
import { type JobTimers } from './scheduled-jobs.js';
import { dropRepeatedTicks, observeStops, pausedUntil } from './timer-observer.js';

export interface OnceSettings extends CronOptions {
  readonly name: string;
  readonly ttlMs: number;
  readonly catchUpMs: number | undefined;
  readonly maxHoldMs: number | undefined;
  readonly connection: string | undefined;
  readonly scoping: MigrationOptions;
  readonly configured:
    | { readonly configClass: ConfigClassRef<object>; readonly schedule: (config: object) => CronSchedule }
    | undefined;
}

/** One `@CronOnce` job in one application. The timer is that of @nestjs/schedule. */
export class OnceJob implements RecordedJob {
  private readonly application: Application;
  private readonly clock: Clock;
  private readonly time: StoreTime | undefined;
  private readonly source: ScheduleSource;
  /** Undefined for a client that the application implements itself, such as a mock. */
  readonly ledger: JobLedger | undefined;
  private readonly runner: JobRunner;

  /** @throws InvalidArgumentError when the job cannot get its schedule from configuration, or that lacks a time zone. */
  static checkConfigured(settings: OnceSettings, connections: Connections): void {
    const { configClass, schedule } = settings.configured!;
    const config = snapshotOf(refOf(settings, configClass, connections));
    let current: CronSchedule;
    try {
      current = { ...schedule(config) };
    } catch {
      // Opening the job reports this error, without the secrets that its message may contain.
      return;
    }
    requireZone(settings.name, current.expression, current);
  }

  /** Why this process claims no runs. */
  static obstacle({ connection }: OnceSettings, connections: Connections): RunOutcome | undefined {
    // A client's phase follows the application's, but `stopAcquiring()` and the preload stop only the client.
    const phase = stepsOf(connections.client(connection))?.phase ?? connections.lifecycle.application;
    if (phase.current === 'stopping') return 'stopping';
    return connections.options(connection).background === false ? 'following' : undefined;
  }

  constructor(
    private readonly settings: OnceSettings,
    connections: Connections,
  ) {
    const { name, ttlMs, catchUpMs, scoping, connection, configured } = settings;
    const { jobs, work } = (this.application = applicationOf(connections));
    const { schedules, leases } = connections.client(connection);
    const support = jobSupportOf(schedules);
    const timer = timerSource(() => jobs.timerOf(name), settings);
    const config = configured && refOf(settings, configured.configClass, connections);
    const clock = clockOf(connections.options(connection));
    this.time = storeTimeOf(connections.client(connection));
    this.clock = this.time?.delayed(clock) ?? clock;
    this.source =
      config && support
        ? configuredSource(name, timer.parser, { ...configured, config }, support.configuration)
        : timer;
    this.ledger = support?.open(
      name,
      scoping,
      {
        ...{ kind: 'once', source: this.source, graceMs: ttlMs / 2, catchUpMs, log: toLogger },
        isActive: () =>
          jobs.isOpen &&
          OnceJob.obstacle(settings, connections) === undefined &&
          (config ? this.configuredTimer?.isStoppedByApplication === false : isStarted(jobs.findTimer(name))),
        startsLater: settings.disabled === true || (settings.initialDelay ?? 0) > 0,
        pausedUntil: () => pausedUntil(jobs.findTimer(name)),
        onOccasion: (occasion) => jobs.runFor(name, occasion),
        onSchedule: (times) => this.follow(times),
      },
      clock,
    );
    // A stopped instance stores no schedule, so the job may not have one yet.
    if (this.configuredTimer !== undefined) this.configuredTimer.onResume = () => void this.ledger?.review();
    this.runner = new JobRunner({
      ...{ name, ttlMs, catchUpMs, clock: this.clock, stopping: work.stopping, log: toLogger },
      ledger: this.ledger ?? { claim: (occasion) => unrecordedClaim(schedules, settings, occasion) },
      markers: settings.waitForCompletion
        ? {
            mark: (ttl) => schedules.markRunning(name, { ...scoping, ttl }),
            revoke: (id) => leases.revoke(id),
          }
        : undefined,
      count: (outcome) => jobs.count(name, outcome),
    });
  }

  async tick(call: MethodCall): Promise<unknown> {
    const { name, ttlMs, maxHoldMs } = this.settings;
    const { jobs, work } = this.application;
    const occasion = jobs.occasionOf(
      name,
      this.ledger?.times ?? this.source.own(),
      this.clock.wall(),
      ttlMs / 2,
    );
    if (occasion === undefined) {
      // The ledger starts the run when the store's time has reached it.
      if ((this.time?.aheadMs() ?? 0) > 0) return undefined;
      logger.warn(
        `schedule '${name}' was not run: this process was more than ${ttlMs / 2} ms late, or the method was called directly; in a test, use TestConclave.fireCron`,
      );
      return jobs.count(name, 'missed');
    }
    const limited = withRunLimit(this.clock, name, maxHoldMs, ({ signal, dueAt }) =>
      call.proceed({ stopSignal: signal, scheduledAt: dueAt }),
    );
    return work.track(this.runner.run(occasion, limited), `the job '${name}'`);
  }

  private get configuredTimer(): ConfiguredTimer | undefined {
    return ConfiguredTimer.of(this.application.jobs.findTimer(this.settings.name));
  }

  private follow(times: Timetable): void {
    const { expression, timeZone, isEnabled } = times.schedule;
    const hasTimes = times.after(this.clock.wall()) !== undefined;
    this.configuredTimer?.follow(
      hasTimes ? new this.source.parser(expression, timeZone) : undefined,
      isEnabled,
    );
  }
}

export function onceTimers(
  { connection, configured, disabled = false }: OnceSettings,
  connections: Connections,
): JobTimers {
  return {
    isEnabled: configured === undefined && !disabled,
    onTimer: (timer) => {
      // An unknown connection fails the runs of the job, not the start.
      if (!connections.has(connection ?? defaultConnection)) return;
      const clock = clockOf(connections.options(connection));
      observeStops(timer, storeTimeOf(connections.client(connection))?.delayed(clock) ?? clock, disabled);
      dropRepeatedTicks(timer, clock);
      if (configured !== undefined) ConfiguredTimer.control(timer, disabled);
    },
  };
}

function refOf(
  { name, connection }: OnceSettings,
  configClass: ConfigClassRef<object>,
  connections: Connections,
): ConfigRef<object> {
  const ref = connections.configs.find(connection ?? defaultConnection, configClass);
  if (ref === undefined)
    throw new InvalidArgumentError(
      `@CronOnce '${name}': import ConclaveModule.forFeature([${configClass.name}]) in its module`,
    );
  if (jobSupportOf(connections.client(connection).schedules) !== undefined) return ref;
  throw new InvalidArgumentError(
    `@CronOnce '${name}': a schedule from configuration needs a client of this version of @conclave/client; install only one copy`,
  );
}

async function unrecordedClaim(
  schedules: Schedules,
  settings: OnceSettings,
  { at }: Occasion,
): Promise<EndRun | undefined> {
  const isClaimed = await schedules.claim(settings.name, dateAt(at), {
    ...settings.scoping,
    ttl: settings.ttlMs,
  });
  return isClaimed ? () => Promise.resolve() : undefined;
}
