import { InvalidArgumentError } from '../../base/errors.js';
import { namesOf } from '../../base/unknown-options.js';
import { machineZone, missingZoneOf } from '../../services/jobs/time-zones.js';

/**
 * The options of `@Cron`, which runs the job. Versions of `@nestjs/schedule` ignore options that they do not support.
 */
export interface CronOptions {
  /** An IANA time zone. An expression that names an hour or a day needs it, unless the machine uses UTC. Default: the machine's. */
  readonly timeZone?: string;
  /** The offset from UTC in minutes, instead of a zone. Default: none. */
  readonly utcOffset?: number;
  /** Skips a run while the previous one is in progress. Default: false. */
  readonly waitForCompletion?: boolean;
  /** Registers the job without running it; default false. */
  readonly disabled?: boolean;
  /** Does not let the pending timer keep the process running; default false. */
  readonly unrefTimeout?: boolean;
  /** How many milliseconds a run may be late; default 250. */
  readonly threshold?: number;
  /** Milliseconds from application startup until the schedule begins. Default: 0. */
  readonly initialDelay?: number;
}

export const cronNames = namesOf<CronOptions>()({
  timeZone: true,
  utcOffset: true,
  waitForCompletion: true,
  disabled: true,
  unrefTimeout: true,
  threshold: true,
  initialDelay: true,
});

/** @throws InvalidArgumentError if the job's times would depend on this machine's time zone. */
export function requireZone(
  name: string,
  expression: unknown,
  { timeZone, utcOffset }: { readonly timeZone?: string | undefined; readonly utcOffset?: number },
): void {
  const problem = (timeZone ?? utcOffset) === undefined ? missingZoneOf(name, expression) : undefined;
  if (problem !== undefined) throw new InvalidArgumentError(problem);
}

/** The time zone of the job, in the notation of the package cron. */
export function zoneOf({ timeZone, utcOffset }: CronOptions): string {
  if (timeZone !== undefined) return timeZone;
  if (utcOffset === undefined) return machineZone();
  const minutes = Math.abs(utcOffset);
  const [hh, mm] = [Math.trunc(minutes / 60), minutes % 60].map((part) => String(part).padStart(2, '0'));
  return `UTC${utcOffset < 0 ? '-' : '+'}${hh}:${mm}`;
}
