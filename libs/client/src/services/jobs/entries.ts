import { type JobEntry, jobEntriesMax, type JobRecord } from '@conclave/config-model';
import { type Timetable } from './timetable.js';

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

/** Adds an entry. If its time was recorded as missed, that gap loses it. */
export function withEntry(record: JobRecord, entry: JobEntry, times: Timetable): JobRecord {
  const gap = isScheduled(entry) ? entryAt(record, entry.at) : undefined;
  const others = record.entries.flatMap((each) =>
    each === gap && gap.state === 'missed' ? without(gap, entry.at, times) : each,
  );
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
  const replaced = [...joined(entries.slice(0, index), entry, times), ...entries.slice(index + 1)];
  return withResult({ ...record, entries: trimmed(replaced) }, entry);
}

function withResult(record: JobRecord, entry: JobEntry): JobRecord {
  if (entry.state !== 'succeeded' && entry.state !== 'failed') return record;
  const field = entry.state === 'succeeded' ? 'lastSuccess' : 'lastFailure';
  return (record[field]?.startedAt ?? 0) > (entry.startedAt ?? 0) ? record : { ...record, [field]: entry };
}

function without(gap: JobEntry, dueMs: number, times: Timetable): readonly JobEntry[] {
  const rest = [times.between(gap.at - 1, dueMs - 1), times.between(dueMs, lastTimeOf(gap))];
  return rest.flatMap((span) => (span === undefined ? [] : { state: gap.state, ...span }));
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

/** A run that hangs must stay visible, however many follow it. */
function trimmed(entries: readonly JobEntry[]): readonly JobEntry[] {
  const running = entries.slice(0, -jobEntriesMax).filter(({ state }) => state === 'running');
  return [...running.slice(0, jobEntriesMax), ...entries.slice(-jobEntriesMax)];
}
