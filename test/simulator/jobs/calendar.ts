const hourMs = 3_600_000;

/** A daylight saving change, with the zone's offset from UTC before and after it. */
export interface ClockChange {
  readonly timeZone: string;
  readonly at: number;
  readonly hoursBefore: number;
  readonly hoursAfter: number;
}

/** Both hemispheres, because the cron parser resolves a repeated hour by the season in which it runs. */
export const clockChanges: readonly ClockChange[] = [
  { timeZone: 'Europe/Berlin', at: Date.parse('2026-03-29T01:00Z'), hoursBefore: 1, hoursAfter: 2 },
  { timeZone: 'Europe/Berlin', at: Date.parse('2026-10-25T01:00Z'), hoursBefore: 2, hoursAfter: 1 },
  { timeZone: 'Australia/Sydney', at: Date.parse('2026-04-04T16:00Z'), hoursBefore: 11, hoursAfter: 10 },
  { timeZone: 'Australia/Sydney', at: Date.parse('2026-10-03T16:00Z'), hoursBefore: 10, hoursAfter: 11 },
];

/** Every few seconds: all day, or only in the first minute of one local hour. */
export interface CalendarSchedule {
  readonly change: ClockChange;
  /** A divisor of 60. */
  readonly everySeconds: number;
  readonly hour?: number;
}

export function expressionOf({ everySeconds, hour }: CalendarSchedule): string {
  return `*/${everySeconds} ${hour === undefined ? '* *' : `0 ${hour}`} * * *`;
}

/** The scheduled times from `first` to `last`, both included. It uses neither the SDK nor a cron parser. */
export function timesBetween(schedule: CalendarSchedule, first: number, last: number): number[] {
  const stepMs = schedule.everySeconds * 1_000;
  const times: number[] = [];
  for (let time = Math.ceil(first / stepMs) * stepMs; time <= last; time += stepMs)
    if (isInHour(schedule, time)) times.push(time);
  return times;
}

/** A local time that occurs twice is due the first time. Those that do not occur are due once, at the change. */
function isInHour({ change, hour }: CalendarSchedule, time: number): boolean {
  if (hour === undefined) return true;
  const { at, hoursBefore, hoursAfter } = change;
  const localAt = (hours: number): Date => new Date(time + hours * hourMs);
  if (hoursAfter > hoursBefore && time === at && localAt(hoursBefore).getUTCHours() === hour) return true;
  if (hoursAfter < hoursBefore && time >= at && time < at + hourMs) return false;
  const local = localAt(time < at ? hoursBefore : hoursAfter);
  return local.getUTCHours() === hour && local.getUTCMinutes() === 0;
}
