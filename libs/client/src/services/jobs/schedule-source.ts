import { type JobRecord, type JobSchedule } from '@conclave/config-model';
import { InvalidArgumentError } from '../../base/errors.js';
import { dateAt } from '../../base/runtime.js';
import { type FollowedClass, type JobConfiguration } from './job-context.js';
import { type CronParser, Timetable } from './timetable.js';
import { snapshotOf } from '../../base/snapshot-of.js';

/** When a job runs. */
export interface CronSchedule {
  /** A cron expression with five or six fields. */
  readonly expression: string;
  /** An IANA time zone. Set it if your machines' zones differ. Default: the machine's. */
  readonly timeZone?: string | undefined;
  /** Default: true. */
  readonly enabled?: boolean | undefined;
}

/** The schedule that this instance has for a job. */
export interface ScheduleSource {
  readonly parser: CronParser;
  own(): Timetable;
  /** Present for a schedule from configuration. All instances then follow the stored one. */
  readonly config?: FollowedClass;
}

/** @throws InvalidArgumentError for an invalid schedule, or options that do not fit together. */
export function sourceOf<C>(
  name: string,
  {
    parser,
    schedule,
    config,
  }: {
    readonly parser: CronParser;
    readonly schedule: CronSchedule | ((config: C) => CronSchedule);
    readonly config?: { readonly value: C };
  },
  configuration: JobConfiguration,
): ScheduleSource {
  if (typeof parser !== 'function')
    throw new InvalidArgumentError(
      `job '${name}': pass the option parser, which is CronTime of the package cron`,
    );
  if (typeof schedule === 'function' && config !== undefined)
    return configuredSource(name, parser, { config, schedule }, configuration);
  if (typeof schedule !== 'object' || schedule === null || config !== undefined)
    throw new InvalidArgumentError(
      `job '${name}': the option schedule must be an object such as { expression: '0 3 * * *' }, or a function if you pass config`,
    );
  throwIfInvalid(violationOf(name, parser, schedule));
  const times = Timetable.of(scheduleOf(schedule), parser);
  return { parser, own: () => times };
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
  return {
    parser,
    own: () => Timetable.of(scheduleOf(from.schedule(snapshotOf(from.config))), parser),
    config: configuration.follow(from.config, rule),
  };
}

/**
 * Whether an instance should store its configured schedule, which differs, if its releases are the current ones.
 * With the same releases, instances differ only by their builds or local values, and the newest start decides.
 */
export function supersedes(config: FollowedClass, stored: JobRecord, isStarting: boolean): boolean {
  const { revision, isGray, rows } = config.origin();
  const { configRevision = -1n } = stored;
  if (isGray) return false;
  return revision === configRevision ? isStarting : rows !== undefined || revision > configRevision;
}

export function machineZone(): string {
  return Intl.DateTimeFormat().resolvedOptions().timeZone;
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
    return undefined;
  } catch (error) {
    const [reason] = String(error instanceof Error ? error.message : error).split('\n');
    return `${invalid} (${reason}); use a cron expression such as '0 3 * * *' and a time zone such as 'Europe/Berlin'`;
  }
}

function throwIfInvalid(violation: string | undefined): void {
  if (violation !== undefined) throw new InvalidArgumentError(violation);
}
