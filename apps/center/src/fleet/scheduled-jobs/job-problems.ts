import { type JobProblem } from '@conclave/center-api';
import { type JobEntry, type JobRecord } from '@conclave/config-model';

/** Allows for clocks that differ, and for an instance's write. */
const overdueMarginMs = 30_000;
/** A run is long after this multiple of the job's longest recent success, but never before the floor. */
const long = { factor: 3, floorMs: 5 * 60_000 };
/** The limits for a run because of which a later time was skipped. */
const blocking = { factor: 2, floorMs: 60_000 };
const firstRunMaxMs = 60 * 60_000;

export type BadEntry = JobEntry & { readonly state: 'failed' | 'lost' | 'missed' };

export function isBad(entry: JobEntry): entry is BadEntry {
  return entry.state === 'failed' || entry.state === 'lost' || entry.state === 'missed';
}

export function startOf({ startedAt, at }: JobEntry): number {
  return startedAt ?? at;
}

/** A lost run has no known end, so its start counts. */
export function endOf(entry: JobEntry): number {
  return entry.until ?? startOf(entry) + (entry.durationMs ?? 0);
}

/** What is wrong with a job now, the most urgent first. The record must come from `withEndedRuns`. */
export function problemsOf(record: JobRecord, now: number): readonly JobProblem[] {
  return [overdue(record, now), longRun(record, now), badOutcome(record)].flatMap((each) => each ?? []);
}

/** The newest success, failure, loss or miss. Skipped times can displace it from the entries. */
export function lastOutcome({ entries, lastSuccess, lastFailure }: JobRecord): JobEntry | undefined {
  return [lastSuccess ?? [], lastFailure ?? [], entries]
    .flat()
    .filter((entry) => entry.state === 'succeeded' || isBad(entry))
    .sort((a, b) => endOf(a) - endOf(b))
    .at(-1);
}

function isLate({ schedule, nextAt = Infinity, graceMs }: JobRecord, now: number): boolean {
  return schedule.isEnabled && now > nextAt + graceMs + overdueMarginMs;
}

/** A scheduler that waits for a run may record the skipped times only afterwards, so that run is checked instead. */
function overdue(record: JobRecord, now: number): JobProblem | undefined {
  const isRunning = record.entries.some(({ state }) => state === 'running');
  return isLate(record, now) && !isRunning ? { kind: 'overdue', at: record.nextAt ?? now } : undefined;
}

function longRun(record: JobRecord, now: number): JobProblem | undefined {
  const { entries, lastSuccess } = record;
  const run = entries.find(({ state }) => state === 'running');
  if (run === undefined) return undefined;
  const at = startOf(run);
  const durations = [...entries, lastSuccess].flatMap((entry) =>
    entry?.state === 'succeeded' ? (entry.durationMs ?? []) : [],
  );
  const exceeds = ({ factor, floorMs }: typeof long): boolean =>
    now - at > Math.max(floorMs, factor * Math.max(0, ...durations));
  const hasSkipped = entries.some(
    (entry) => entry.state === 'skipped' && entry.trigger !== 'request' && endOf(entry) > at,
  );
  if ((hasSkipped || isLate(record, now)) && exceeds(blocking))
    return { kind: 'long-running', at, isBlocking: true };
  const isLong = durations.length === 0 ? now - at > firstRunMaxMs : exceeds(long);
  return isLong ? { kind: 'long-running', at } : undefined;
}

/** Disabling a job settles what happened before, because no later run could. */
export function badOutcome(record: JobRecord): JobProblem | undefined {
  const last = lastOutcome(record);
  if (last === undefined || !isBad(last)) return undefined;
  if (!record.schedule.isEnabled && startOf(last) <= record.since) return undefined;
  return { kind: last.state, at: last.until ?? startOf(last) };
}
