import { type ConfigTree, type ConfigValue, isList, isTree } from '../value.js';
import {
  type JobEntry,
  jobEntriesMax,
  type JobRecord,
  type JobRelease,
  type JobSchedule,
  jobStates,
} from './job-record.js';
import { RowReader, rowVersion } from './row-reader.js';

const textMax = 200;
const releasesMax = 16;
/** Formatting a later time throws. */
const timeMax = 8.64e15;

/**
 * Every run writes the record twice, and the store keeps each version until a compaction. So an entry is a list:
 * `[state, at, id, startedAt - at, durationMs, instance, releases, other fields]`, where `instance` and `releases` are
 * positions in the row's list `shared`.
 */
export function encodeJobRecord(record: JobRecord): string {
  const positions = new Map<string, number>();
  const share = (value: unknown): number | undefined => {
    if (value === undefined) return undefined;
    const text = JSON.stringify(value);
    if (!positions.has(text)) positions.set(text, positions.size);
    return positions.get(text);
  };
  const listOf = (entry: JobEntry): readonly unknown[] => {
    const { state, at, id, startedAt, durationMs, instance, releases, ...others } = entry;
    const delayMs = startedAt === undefined ? undefined : startedAt - at;
    const list = [
      state,
      at,
      id,
      delayMs,
      durationMs,
      share(instance),
      share(releases?.slice(0, releasesMax)),
    ];
    return JSON.stringify(others) === '{}' ? list : [...list, others];
  };
  return JSON.stringify({
    version: rowVersion,
    ...record,
    configRevision: record.configRevision?.toString(),
    clusterId: record.clusterId.toString(),
    entries: record.entries.map(listOf),
    lastSuccess: record.lastSuccess && listOf(record.lastSuccess),
    lastFailure: record.lastFailure && listOf(record.lastFailure),
    shared: [...positions.keys()].map((text): unknown => JSON.parse(text)),
  });
}

/** Skips malformed entries. @throws ConfigModelError `invalid-row`, `newer-format`. */
export function decodeJobRecord(text: string): JobRecord {
  const row = RowReader.open(text, 'the job record');
  const shared = itemsOf(row.raw('shared'));
  return defined({
    kind: row.oneOf('kind', ['once', 'leader']),
    app: textOf(row.raw('app')),
    env: textOf(row.raw('env')),
    schedule: scheduleOf(row),
    configRevision: row.has('configRevision') ? row.bigint('configRevision') : undefined,
    since: timeIn(row, 'since'),
    through: timeIn(row, 'through'),
    nextAt: timeOf(row.raw('nextAt')),
    graceMs: timeIn(row, 'graceMs'),
    catchUpSince: timeOf(row.raw('catchUpSince')),
    seenAt: timeIn(row, 'seenAt'),
    clusterId: row.bigint('clusterId'),
    entries: itemsOf(row.raw('entries'))
      .slice(-2 * jobEntriesMax)
      .flatMap((each) => entryOf(each, shared) ?? []),
    lastSuccess: entryOf(row.raw('lastSuccess'), shared),
    lastFailure: entryOf(row.raw('lastFailure'), shared),
  });
}

function scheduleOf(row: RowReader): JobSchedule {
  const { expression, timeZone, isEnabled } = row.object('schedule');
  if (typeof expression !== 'string' || typeof timeZone !== 'string' || typeof isEnabled !== 'boolean')
    throw row.wrong('schedule', 'an expression, a time zone and a flag');
  return { expression: expression.slice(0, 5 * textMax), timeZone: timeZone.slice(0, textMax), isEnabled };
}

function entryOf(value: ConfigValue | undefined, shared: readonly ConfigValue[]): JobEntry | undefined {
  const [name, time, id, delayMs, durationMs, instance, releases, others = null] = itemsOf(value);
  const at = timeOf(time);
  if (at === undefined) return undefined;
  const { until, count, error, trigger, by }: ConfigTree = isTree(others) ? others : {};
  const sharedAt = (position: unknown): ConfigValue | undefined =>
    typeof position === 'number' ? shared[position] : undefined;
  return defined({
    // A state from a later version still occupies its time.
    state: jobStates.find((known) => known === name) ?? 'unknown',
    at,
    until: timeOf(until),
    count: timeOf(count),
    id: textOf(id),
    startedAt: typeof delayMs === 'number' ? timeOf(at + delayMs) : undefined,
    durationMs: timeOf(durationMs),
    instance: textOf(sharedAt(instance)),
    releases: releasesOf(sharedAt(releases)),
    error: textOf(error),
    trigger: trigger === 'catch-up' || trigger === 'request' ? trigger : undefined,
    by: textOf(by),
  });
}

function releasesOf(value: ConfigValue = null): readonly JobRelease[] | undefined {
  if (!isList(value)) return undefined;
  return value
    .slice(0, releasesMax)
    .filter(isTree)
    .map(({ name, release, hash, isGray }) => ({
      name: textOf(name) ?? '',
      release: textOf(release) ?? '',
      hash: textOf(hash) ?? '',
      ...(isGray === true && { isGray }),
    }));
}

function itemsOf(value: ConfigValue = null): readonly ConfigValue[] {
  return isList(value) ? value : [];
}

function textOf(value: ConfigValue | undefined): string | undefined {
  return typeof value === 'string' ? value.slice(0, textMax) : undefined;
}

function timeOf(value: ConfigValue | undefined): number | undefined {
  return typeof value === 'number' && Number.isInteger(value) && value >= 0 && value <= timeMax
    ? value
    : undefined;
}

export function timeIn(row: RowReader, field: string): number {
  const time = timeOf(row.raw(field));
  if (time === undefined) throw row.wrong(field, 'a time');
  return time;
}

function defined<T extends object>(fields: T): T {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as T;
}
