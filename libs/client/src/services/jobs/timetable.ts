import { type JobEntry, type JobSchedule } from '@conclave/config-model';
import { dateAt } from '../../base/runtime.js';
import { type CronTimes, latestDue } from './due-time.js';

/** `CronTime` of the package cron. It throws for an invalid expression or time zone. */
export type CronParser = new (expression: string, timeZone: string) => CronTimes;

export type TimeSpan = Pick<JobEntry, 'at' | 'until' | 'count'>;

/** Finding one time takes up to a millisecond, and an outage can span millions. */
const countMax = 100;

/** The scheduled times of a job. All are Unix milliseconds. */
export class Timetable {
  /** @param times undefined for a schedule that cannot be parsed, which has no times. */
  constructor(
    readonly schedule: JobSchedule,
    private readonly times: CronTimes | undefined,
  ) {}

  /** Another instance may have stored the schedule, with another version of the parser. */
  static of(schedule: JobSchedule, Parser: CronParser): Timetable {
    return new Timetable(
      schedule,
      attempt(() => new Parser(schedule.expression, schedule.timeZone)),
    );
  }

  /** The first time after `afterMs`, also of a disabled schedule. */
  after(afterMs: number): number | undefined {
    const next = attempt(() =>
      this.times?.getNextDateFrom(dateAt(afterMs), this.schedule.timeZone).toMillis(),
    );
    return next !== undefined && next > afterMs ? next : undefined;
  }

  /** The newest time up to `nowMs`, if it is less than `withinMs` ago. */
  latest(nowMs: number, withinMs: number): number | undefined {
    const { times } = this;
    return times && attempt(() => latestDue(times, nowMs, withinMs, this.schedule.timeZone));
  }

  has(dueMs: number): boolean {
    return this.schedule.isEnabled && this.latest(dueMs, 1_000) === dueMs;
  }

  /** The times after `afterMs`, up to and including `untilMs`. */
  between(afterMs: number, untilMs: number): TimeSpan | undefined {
    const at = this.schedule.isEnabled && afterMs < untilMs ? this.after(afterMs) : undefined;
    if (at === undefined || at > untilMs) return undefined;
    let until = at;
    for (let count = 1; count <= countMax; count += 1) {
      const next = this.after(until);
      if (next === undefined || next > untilMs) return count === 1 ? { at } : { at, until, count };
      until = next;
    }
    return { at, until: this.latest(untilMs, untilMs - afterMs) ?? until };
  }
}

export function isSameSchedule(a: JobSchedule, b: JobSchedule | undefined): boolean {
  return a.expression === b?.expression && a.timeZone === b.timeZone && a.isEnabled === b.isEnabled;
}

/** The parser throws for an expression without a further time, such as February 30. */
function attempt<T>(find: () => T): T | undefined {
  try {
    return find();
  } catch {
    return undefined;
  }
}
