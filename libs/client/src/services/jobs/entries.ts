import { type JobEntry, jobEntriesMax, type JobRecord } from '@conclave/config-model';
import { type Timetable } from './timetable.js';

const longGapsMax = 4;
const longGapKeptMs = 30 * 86_400_000;

export function lastTimeOf({ at, until }: JobEntry): number {
  return until ?? at;
}

export function isScheduled({ trigger }: JobEntry): boolean {
  return trigger !== 'request';
}

/** All instances give a requested run the same ID. */
export function isSameRun(a: JobEntry, b: JobEntry): boolean {
  return a.id !== undefined && a.id === b.id && a.instance === b.instance && a.startedAt === b.startedAt;
}

/** The entry that accounts for a scheduled time. */
export function entryAt({ entries }: JobRecord, dueMs: number): JobEntry | undefined {
  return entries.findLast((entry) => isScheduled(entry) && entry.at <= dueMs && dueMs <= lastTimeOf(entry));
}

/** True when the record has no entry for a time yet, or shows it as missed. */
export function isUnclaimed(record: JobRecord, dueMs: number): boolean {
  return dueMs > record.through || entryAt(record, dueMs)?.state === 'missed';
}

/** Adds an entry. If its time was recorded as missed, that gap loses it. */
export function withEntry(record: JobRecord, entry: JobEntry, times: Timetable): JobRecord {
  const gap = isScheduled(entry) ? entryAt(record, entry.at) : undefined;
  const others = gap?.state === 'missed' ? split(record.entries, gap, entry.at, times) : record.entries;
  const through = isScheduled(entry) ? Math.max(record.through, lastTimeOf(entry)) : record.through;
  return withResult({ ...record, through, entries: trimmed(joined(others, entry, times)) }, entry);
}

/** Stores the newest state of a run. A scheduled time that was not run after all becomes a gap. */
export function withRun(record: JobRecord, run: JobEntry, times: Timetable): JobRecord {
  const { entries } = record;
  const index = entries.findIndex((each) => isSameRun(each, run));
  const wasNotRun = run.state === 'skipped' || run.state === 'missed';
  if (index < 0) return wasNotRun ? record : withEntry(record, run, times);
  const entry = wasNotRun && isScheduled(run) ? { state: run.state, at: run.at } : run;
  const [before, after] = [entries.slice(0, index), entries.slice(index + 1)];
  // In its old place, the result of a long run would leave the record before anyone has seen it.
  const isLate = run.state !== 'running' && after.length >= jobEntriesMax / 2;
  const replaced = isLate ? [...before, ...after, entry] : [...joined(before, entry, times), ...after];
  return withResult({ ...record, entries: trimmed(replaced) }, entry);
}

function withResult(record: JobRecord, entry: JobEntry): JobRecord {
  if (entry.state !== 'succeeded' && entry.state !== 'failed') return record;
  const field = entry.state === 'succeeded' ? 'lastSuccess' : 'lastFailure';
  return (record[field]?.startedAt ?? 0) > (entry.startedAt ?? 0) ? record : { ...record, [field]: entry };
}

/** Removes a time from a gap. The later part moves to the end, because its times may be yet to come. */
function split(
  entries: readonly JobEntry[],
  gap: JobEntry,
  dueMs: number,
  times: Timetable,
): readonly JobEntry[] {
  const [earlier = [], later = []] = [
    times.between(gap.at - 1, dueMs - 1),
    times.between(dueMs, lastTimeOf(gap)),
  ].map((span): JobEntry[] => (span === undefined ? [] : [{ state: gap.state, ...span }]));
  return [...entries.flatMap((each) => (each === gap ? earlier : each)), ...later];
}

/** Appends the entry, or extends the last gap by it. */
function joined(entries: readonly JobEntry[], entry: JobEntry, times: Timetable): readonly JobEntry[] {
  const last = entries.at(-1);
  const isSameGap = last?.state === entry.state && last.id === undefined && entry.id === undefined;
  if (!isSameGap || times.after(lastTimeOf(last)) !== entry.at) return [...entries, entry];
  const [before, added] = [last, entry].map(({ until, count }) => (until === undefined ? 1 : count));
  const count = before === undefined || added === undefined ? undefined : before + added;
  return [...entries.slice(0, -1), { state: entry.state, at: last.at, until: lastTimeOf(entry), count }];
}

/**
 * A run that hangs must stay visible, however many follow it. A long gap may come from a clock that is ahead, and is
 * then the only proof that its times can still be run.
 */
function trimmed(entries: readonly JobEntry[]): readonly JobEntry[] {
  const [older, recent] = [entries.slice(0, -jobEntriesMax), entries.slice(-jobEntriesMax)];
  const keptFrom = Math.min(...recent.map(lastTimeOf)) - longGapKeptMs;
  const gaps = older.filter((entry) => isLongMiss(entry) && lastTimeOf(entry) > keptFrom).slice(-longGapsMax);
  const running = older.filter(({ state }) => state === 'running').slice(0, jobEntriesMax - gaps.length);
  return [...older.filter((entry) => gaps.includes(entry) || running.includes(entry)), ...recent];
}

function isLongMiss({ state, until, count = Infinity }: JobEntry): boolean {
  return state === 'missed' && until !== undefined && count > jobEntriesMax;
}
