import { dateAt } from '../../base/runtime.js';

/** The whole range of each of an expression's last fields: hour, day of the month, month and day of the week. */
const wholeRanges = [/^0-23$/, /^1-31$/, /^1-12$/, /^(0-[67]|1-7)$/];
const presetsOfEveryHour = new Set(['@hourly', '@minutely', '@secondly']);
const startOf2026Ms = 1_767_225_600_000;
/** One moment of each season, because a zone such as Europe/London equals UTC only in winter. */
const seasons = [0, 182 * 86_400_000].map((sinceMs) => startOf2026Ms + sinceMs);

export function machineZone(): string {
  return Intl.DateTimeFormat().resolvedOptions().timeZone;
}

/**
 * Why a job without a time zone may not run on this machine; undefined if it may. Instances in two zones would each run
 * it at their own times.
 */
export function missingZoneOf(name: string, expression: unknown): string | undefined {
  if (typeof expression !== 'string' || isMachineInUtc() || !namesHourOrDay(expression)) return undefined;
  return `the job '${name}' needs a time zone, because its expression names an hour or a day, and machines in two zones would run it twice; set timeZone: '${machineZone()}' to keep the times of this machine, or the zone of your servers, such as 'UTC'`;
}

function isMachineInUtc(): boolean {
  return seasons.every((atMs) => dateAt(atMs).getTimezoneOffset() === 0);
}

function namesHourOrDay(expression: string): boolean {
  const fields = expression.trim().toLowerCase().split(/\s+/);
  if (fields.length === 1) return !presetsOfEveryHour.has(fields[0]!);
  return fields
    .slice(-wholeRanges.length)
    .map((field) => field.replace(/\/1$/, ''))
    .some((field, index) => field !== '*' && !wholeRanges[index]!.test(field));
}
