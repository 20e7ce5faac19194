import { Buffer } from 'node:buffer';
import { map, type Observable, scan } from 'rxjs';
import { type Entry, type LeaseId, type Revision } from '../../base/entry.js';
import { type CallOptions } from '../../base/kv-store.js';
import { type Kv } from '../../kv/kv.js';
import { op } from '../../kv/operations.js';
import { rangeResult } from '../../kv/txn.js';
import { type KeyChange, type RevisionBatch } from '../../watch/revision-batch.js';
import { type Watches } from '../../watch/watches.js';
import { type FencingToken } from '../fencing/fence.js';

/** One key of a queue. */
export interface QueueEntry {
  readonly key: string;
  readonly value: Uint8Array;
  /** The value as UTF-8 text. */
  readonly text: string;
  readonly leaseId: LeaseId;
  /** The fencing token of this entry, fixed when it queued. */
  readonly token: FencingToken;
  /** The revision at which the value was last written. */
  readonly revision: Revision;
}

export interface QueueReading extends CallOptions {
  /** If true (the default), the response includes every write that was acknowledged before the call. */
  readonly linearizable?: boolean;
  /** The maximum number of entries, counted from the head of the queue; default: all. */
  readonly limit?: number;
}

/** The length of the queue, as one member knows it. */
export async function queueLengthOf(kv: Kv, prefix: string): Promise<number> {
  const { count } = await kv.range(prefix, { prefix: true, countOnly: true, serializable: true });
  return Number(count);
}

/** The queue now, in the order of asking. */
export async function readQueue(
  kv: Kv,
  prefix: string,
  reading: QueueReading,
): Promise<readonly QueueEntry[]> {
  const { linearizable = true, ...rest } = reading;
  const { entries } = await kv.range(prefix, { ...oldestFirst, serializable: !linearizable, ...rest });
  return entries.map(toQueueEntry);
}

/** The entries of several queues at one revision, queue after queue. `limit` applies to each. */
export async function readQueuesAtOnce(
  kv: Kv,
  prefixes: readonly string[],
  reading: QueueReading,
): Promise<readonly QueueEntry[]> {
  const { linearizable = true, limit = 0, ...call } = reading;
  const ranges = prefixes.map((prefix) =>
    op.range(prefix, { ...oldestFirst, limit, serializable: !linearizable }),
  );
  const result = await kv
    .txn()
    .do(...ranges)
    .commit(call);
  return prefixes.flatMap((_, at) => rangeResult(result, at).map(toQueueEntry));
}

/** Reads the first entry of the queue, now or at a revision. */
export async function readHead(
  kv: Kv,
  prefix: string,
  at: Revision | undefined,
): Promise<{ readonly head: QueueEntry | null; readonly revision: Revision }> {
  const options = { ...oldestFirst, limit: 1, ...(at === undefined ? {} : { revision: at }) };
  const { entries, revision } = await kv.range(prefix, options);
  const [first] = entries;
  return { head: first === undefined ? null : toQueueEntry(first), revision: at ?? revision };
}

/** Emits the queue now, and after every change. It goes on after lost connections and compaction. */
export function observeQueue(watches: Watches, prefix: string): Observable<readonly QueueEntry[]> {
  return watches.events(prefix, { prefix: true, initial: true }).pipe(
    scan((before, batch) => applyBatch(before, batch), none),
    map((entries) => [...entries.values()].sort((a, b) => (a.token < b.token ? -1 : 1))),
  );
}

const oldestFirst = { prefix: true, sort: { by: 'create', order: 'ascend' } } as const;

function toQueueEntry(entry: Entry): QueueEntry {
  const { key, value, text, lease, createRevision, modRevision } = entry;
  return { key, value, text, leaseId: lease, token: createRevision as bigint, revision: modRevision };
}

const none: ReadonlyMap<string, QueueEntry> = new Map();

function applyBatch(
  before: ReadonlyMap<string, QueueEntry>,
  batch: RevisionBatch,
): ReadonlyMap<string, QueueEntry> {
  const entries = new Map(batch.complete ? none : before);
  for (const change of batch.changes) {
    if (change.type === 'delete') {
      entries.delete(change.key);
      continue;
    }
    entries.set(change.key, entryAfter(change));
  }
  return entries;
}

/** The entry that a change left. */
export function entryAfter(change: Extract<KeyChange, { readonly type: 'put' }>): QueueEntry {
  const { key, value, lease = 0n, createRevision: token, modRevision: revision } = change;
  const text = Buffer.from(value.buffer, value.byteOffset, value.byteLength).toString('utf8');
  return { key, value, text, leaseId: lease, token: token as bigint, revision };
}
