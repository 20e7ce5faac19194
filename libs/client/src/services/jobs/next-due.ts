import { dateAt } from '../../base/runtime.js';

/** The part of `CronTime`, of the package cron, that the SDK uses. */
export interface CronTimes {
  getNextDateFrom(start: Date, timeZone?: string): { toMillis(): number };
}

/** No zone sets its clocks back by more. */
const shiftMaxMs = 2 * 3_600_000;
const formatsMax = 64;
const formats = new Map<string, Intl.DateTimeFormat | undefined>();

/**
 * The first due time after a moment. It corrects the package cron in the hour that repeats at the end of daylight
 * saving time, where that returns times in the past, and times that depend on where the search began.
 *
 * A time of that hour is due a second time only if the schedule also has it in the next hour, as an hourly one does.
 */
export function nextDue(times: CronTimes, afterMs: number, timeZone: string): number {
  const parsed = (fromMs: number): number => times.getNextDateFrom(dateAt(fromMs), timeZone).toMillis();
  for (let fromMs = afterMs; ;) {
    const found = parsed(fromMs);
    const dueMs = found > fromMs ? found : found + repeatedBy(fromMs, timeZone);
    const shiftMs = repeatedBy(dueMs, timeZone);
    if (shiftMs === 0 || dueMs <= fromMs) return dueMs;
    if ([dueMs - shiftMs, dueMs + shiftMs].every((time) => parsed(time - 1_000) === time)) return dueMs;
    fromMs = dueMs;
  }
}

/** True in the second pass of the hour that repeats at the end of daylight saving time. */
export function isRepeatedHour(atMs: number, timeZone: string): boolean {
  return repeatedBy(atMs, timeZone) > 0;
}

/** How long ago the local time of a moment occurred for the first time; 0 unless it is repeated. */
function repeatedBy(atMs: number, timeZone: string): number {
  const offsetMs = offsetAt(atMs, timeZone);
  const shiftMs = offsetAt(atMs - shiftMaxMs, timeZone) - offsetMs;
  return shiftMs > 0 && offsetAt(atMs - shiftMs, timeZone) !== offsetMs ? shiftMs : 0;
}

function offsetAt(atMs: number, timeZone: string): number {
  const [, sign, hours, minutes] =
    /GMT([+-])(\d\d):(\d\d)/.exec(formatOf(timeZone)?.format(atMs) ?? '') ?? [];
  return sign === undefined ? 0 : Number(`${sign}1`) * (Number(hours) * 60 + Number(minutes)) * 60_000;
}

/** Undefined for a fixed offset such as `UTC+02:00`, which `Intl` rejects and which never changes. */
function formatOf(timeZone: string): Intl.DateTimeFormat | undefined {
  if (formats.has(timeZone)) return formats.get(timeZone);
  if (formats.size === formatsMax) formats.clear();
  try {
    formats.set(timeZone, new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset' }));
  } catch {
    formats.set(timeZone, undefined);
  }
  return formats.get(timeZone);
}
