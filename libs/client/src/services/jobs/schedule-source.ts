import { type JobRecord, type JobSchedule } from '@conclave/config-model';
import { InvalidArgumentError } from '../../base/errors.js';
import { dateAt } from '../../base/runtime.js';
import { defaultParser } from './default-parser.js';
import { type FollowedClass, type JobConfiguration } from './job-context.js';
import { machineZone, missingZoneOf } from './time-zones.js';
import { type CronParser, Timetable } from './timetable.js';
import { snapshotOf } from '../../base/snapshot-of.js';

/** When a job runs. */
export interface CronSchedule {
  /** A cron expression with five or six fields. */
  readonly expression: string;
  /** An IANA time zone. An expression that names an hour or a day needs it, unless the machine uses UTC. Default: the machine's. */
  readonly timeZone?: string | undefined;
  /** Default: true. */
  readonly enabled?: boolean | undefined;
}

/** The schedule that this instance has for a job. */
export interface ScheduleSource {
  readonly parser: CronParser;
  /** The schedule that this instance would store. */
  own(): Timetable;
  /** True when that schedule has the machine's time zone, because the application has set none. */
  hasDefaultZone(): boolean;
  /** The fields that local values change. They apply to this instance only. */
  local?(): Partial<JobSchedule>;
  /** Present for a schedule from configuration. All instances then follow the stored one. */
  readonly config?: FollowedClass;
}

/** @throws InvalidArgumentError for an invalid schedule, or options that do not fit together. */
export function sourceOf<C>(
  name: string,
  {
    parser = defaultParser(),
    schedule,
    config,
  }: {
    readonly parser?: CronParser | undefined;
    readonly schedule: CronSchedule | ((config: C) => CronSchedule);
    readonly config?: { readonly value: C };
  },
  configuration: JobConfiguration,
): ScheduleSource {
  if (typeof parser !== 'function')
    throw new InvalidArgumentError(
      `job '${name}': the option parser must be CronTime of the package cron; omit it to use the built-in one`,
    );
  if (typeof schedule === 'function' && config !== undefined)
    return configuredSource(name, parser, { config, schedule }, configuration);
  if (typeof schedule !== 'object' || schedule === null || config !== undefined)
    throw new InvalidArgumentError(
      `job '${name}': the option schedule must be an object such as { expression: '0 3 * * *' }, or a function if you pass config`,
    );
  throwIfInvalid(violationOf(name, parser, schedule));
  const times = Timetable.of(scheduleOf(schedule), parser);
  return { parser, own: () => times, hasDefaultZone: () => schedule.timeZone === undefined };
}

/**
 * Also makes the instance reject a release with an invalid schedule.
 *
 * @throws InvalidArgumentError when the current schedule is invalid.
 */
export function configuredSource<C>(
  name: string,
  parser: CronParser,
  from: { readonly config: { readonly value: C }; readonly schedule: (config: C) => CronSchedule },
  configuration: JobConfiguration,
): ScheduleSource {
  const rule = (value: C): string | undefined => {
    try {
      return violationOf(name, parser, from.schedule(value));
    } catch (error) {
      return `the schedule function of the job '${name}' threw ${configuration.errorKind(error)}`;
    }
  };
  throwIfInvalid(rule(snapshotOf(from.config)));
  const config = configuration.follow(from.config, rule);
  const scheduleFor = (value: C): JobSchedule => scheduleOf(from.schedule(value));
  const compute = (): SplitSchedule =>
    splitSchedule(scheduleFor(snapshotOf(from.config)), config, scheduleFor);
  return {
    parser,
    config,
    own: () => Timetable.of(compute().shared, parser),
    hasDefaultZone: () => from.schedule(snapshotOf(from.config)).timeZone === undefined,
    local: () => compute().local,
  };
}

interface SplitSchedule {
  readonly shared: JobSchedule;
  readonly local: Partial<JobSchedule>;
}

function splitSchedule<C>(
  own: JobSchedule,
  config: FollowedClass<C>,
  scheduleFor: (value: C) => JobSchedule,
): SplitSchedule {
  const { value, withoutModuleValues } = config.shared();
  if (value === undefined) return { shared: own, local: own };
  const built = scheduleFor(value);
  // A module value may be computed from a variable. It must not disable the job everywhere, which raises no alert.
  const isEnabled = built.isEnabled || scheduleFor(withoutModuleValues ?? value).isEnabled;
  const shared = { ...built, isEnabled };
  const changed = Object.entries(own).filter(([field, each]) => each !== shared[field as keyof JobSchedule]);
  return { shared, local: Object.fromEntries(changed) };
}

/** The schedule by which this instance runs while the others follow `shared`. */
export function withLocalValues(shared: JobSchedule, source: ScheduleSource): JobSchedule {
  return { ...shared, ...source.local?.() };
}

/**
 * Whether an instance should store its configured schedule, which differs, if its releases are the current ones.
 * With the same releases, instances differ only by their builds, and the newest start decides.
 */
export function supersedes(config: FollowedClass, stored: JobRecord, isStarting: boolean): boolean {
  const { revision, rows } = config.origin();
  const { configRevision = -1n } = stored;
  if (!maySetSchedule(config)) return false;
  return revision === configRevision ? isStarting : rows !== undefined || revision > configRevision;
}

/** False on a canary, and while local values hide an invalid release. */
export function maySetSchedule(config: FollowedClass | undefined): boolean {
  return config === undefined || (!config.origin().isGray && config.shared().value !== undefined);
}

function scheduleOf({ expression, timeZone = machineZone(), enabled = true }: CronSchedule): JobSchedule {
  return { expression, timeZone, isEnabled: enabled };
}

function violationOf(name: string, Parser: CronParser, given: CronSchedule): string | undefined {
  const { expression, timeZone, isEnabled } = scheduleOf(given);
  const invalid = `the schedule of the job '${name}' is invalid`;
  if (typeof expression !== 'string' || expression.length > 1_000 || typeof isEnabled !== 'boolean')
    return `${invalid}: expression must be a string of up to 1,000 characters, and enabled true or false`;
  try {
    new Parser(expression, timeZone).getNextDateFrom(dateAt(0), timeZone);
    return given.timeZone === undefined ? missingZoneOf(name, expression) : undefined;
  } catch (error) {
    const [reason] = String(error instanceof Error ? error.message : error).split('\n');
    return `${invalid} (${reason}); use a cron expression such as '0 3 * * *' and a time zone such as 'Europe/Berlin'`;
  }
}

function throwIfInvalid(violation: string | undefined): void {
  if (violation !== undefined) throw new InvalidArgumentError(violation);
}
