import { formatElapsed, parseDuration, unitMs } from '@conclave/config-model';
import { UsageError } from '../../exit-codes.js';
import { type Terminal, type WallClock } from '../../terminal.js';

const absolute =
  /^(?:(\d{4}-\d\d-\d\d)[T ])?(\d\d?):(\d\d)(?::(\d\d)(?:[.,](\d{1,9}))?)? ?(Z|UTC|[+-]\d\d(?::?\d\d)?)?$/i;
/** A time that was copied from the timeline is ahead of a local clock that runs late. */
const clockSkewMs = 5 * unitMs.m;

export const timeExamples = '14:00, "2026-12-27 14:00", 2026-12-27T14:00:00Z or "30m ago"';

/** Parses the value of a flag, and prints how it was understood. @throws UsageError. */
export function resolveTime(
  terminal: Pick<Terminal, 'tell' | 'wallClock'>,
  flag: string,
  text: string,
  { allowsFuture = false }: { readonly allowsFuture?: boolean } = {},
): number {
  const { wallClock } = terminal;
  const at = parseTime(flag, text, wallClock);
  const ageMs = wallClock.now() - at;
  const resolved = `${flag} ${text} is ${exactTime(at, wallClock)}, ${ageText(ageMs)}`;
  if (ageMs < -clockSkewMs && !allowsFuture)
    throw new UsageError(`${resolved}; pass a time in the past, and check its time zone`);
  terminal.tell(resolved);
  return at;
}

/** Local time in ISO 8601. It is one shell word, and parses to the same millisecond in every time zone. */
export function exactTime(at: number, clock: WallClock): string {
  const offsetMs = clock.offsetMsAt(at);
  const local = new Date(at + offsetMs).toISOString();
  if (offsetMs === 0) return local;
  const offset = new Date(Math.abs(offsetMs)).toISOString().slice(11, 16);
  return local.replace('Z', `${offsetMs < 0 ? '-' : '+'}${offset}`);
}

export function utcTime(at: number): string {
  return new Date(at).toISOString().slice(0, 19).replace('T', ' ');
}

function parseTime(flag: string, text: string, clock: WallClock): number {
  const trimmed = text.trim();
  // An age has a unit and no sign. `+5m` suggests the future, so it must not select the past.
  const ageMs = /^[+-]|^0$/.test(trimmed) ? undefined : parseDuration(trimmed.replace(/ago$/, ''));
  const at = ageMs === undefined ? absoluteTime(trimmed, clock) : clock.now() - Math.round(ageMs);
  if (typeof at === 'string') throw new UsageError(`${flag} ${text}: ${at}`);
  if (at <= 0) throw new UsageError(`${flag} ${text}: expected a time after the start of 1970`);
  return at;
}

/** Returns the time, or what is wrong with the text. */
function absoluteTime(text: string, local: WallClock): number | string {
  if (/^\d{4}-\d\d-\d\d$/.test(text)) return `add the time of day, such as "${text} 14:00"`;
  const [, date, hour, minute, second = '00', fraction = '', zone] = absolute.exec(text) ?? [];
  if (hour === undefined) return `expected a time, such as ${timeExamples}`;
  const time = `${hour.padStart(2, '0')}:${minute}:${second}.${fraction.padEnd(3, '0').slice(0, 3)}`;
  const iso = `${date ?? '1970-01-01'}T${time}Z`;
  // Date.parse turns February 30 into a day in March.
  if (new Date(iso).toJSON() !== iso) return 'no such date or time of day; use YYYY-MM-DD and 00:00 to 23:59';
  const clock = zone === undefined ? local : inZone(local, zone);
  if (clock === undefined) return 'no such time zone; use Z or an offset such as +08:00';
  const reading = date === undefined ? latestReading(Date.parse(iso), clock) : Date.parse(iso);
  const [first, other] = instantsOf(reading, clock);
  if (first === undefined) return 'a clock change skipped this local time; pass an earlier or later one';
  if (other === undefined) return first;
  return `a clock change repeated this local time; pass ${exactTime(first, clock)} or ${exactTime(other, clock)}`;
}

function inZone(clock: WallClock, zone: string): WallClock | undefined {
  const [, sign, hours = '0', minutes = '0'] = /^([+-])(\d\d):?(\d\d)?$/.exec(zone) ?? [];
  if (Number(hours) > 14 || Number(minutes) > 59) return undefined;
  const offsetMs = (sign === '-' ? -1 : 1) * (Number(hours) * unitMs.h + Number(minutes) * unitMs.m);
  return { now: () => clock.now(), offsetMsAt: () => offsetMs };
}

/** A reading is a local date and time, encoded as if it were UTC. This one is today's, or else yesterday's. */
function latestReading(timeOfDayMs: number, clock: WallClock): number {
  const now = clock.now();
  const current = now + clock.offsetMsAt(now);
  const today = current - (current % unitMs.d) + timeOfDayMs;
  const hasPassed = today <= current || instantsOf(today, clock).some((at) => at <= now);
  return hasPassed ? today : today - unitMs.d;
}

/**
 * Around a change of daylight saving time, a clock shows a reading twice or never. `Temporal` cannot replace this,
 * because it treats a zone without a name, such as `TZ=CST-8`, as UTC.
 */
function instantsOf(reading: number, clock: WallClock): readonly number[] {
  const offsets = new Set([reading - unitMs.d, reading + unitMs.d].map((at) => clock.offsetMsAt(at)));
  return [...offsets].map((offset) => reading - offset).filter((at) => at + clock.offsetMsAt(at) === reading);
}

function ageText(ageMs: number): string {
  return `${formatElapsed(Math.abs(ageMs))} ${ageMs < 0 ? 'from now' : 'ago'}`;
}
