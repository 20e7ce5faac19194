import { filter, merge, type Observable, tap } from 'rxjs';
import { type Entry } from '../../base/entry.js';
import { type Key } from '../../base/key-range.js';
import { type RevisionBatch } from '../../watch/revision-batch.js';
import { type Watches } from '../../watch/watches.js';

/** The position of a waiting claim at `revision`. It cannot own before one of these predecessors is deleted. */
export interface Behind {
  readonly revision: bigint;
  readonly prefix: string;
  readonly predecessors: readonly Entry[];
}

/** Each release makes `limit` waiters reopen their watches. Beyond this limit, one watch on the queue is cheaper. */
const keyWatchesMax = 8;
const deletions = { filter: ['delete'], trackKeys: false } as const;

/** Emits when the key is deleted after the revision, or when the history has a gap. */
export function keyDeleted$(watches: Watches, key: Key, after: bigint): Observable<RevisionBatch> {
  return watches.events(key, { fromRevision: after + 1n, ...deletions });
}

/** {@link keyDeleted$} for any of the predecessors. */
export function predecessorDeleted$(
  watches: Watches,
  { revision, prefix, predecessors }: Behind,
): Observable<RevisionBatch> {
  if (predecessors.length <= keyWatchesMax)
    return merge(...predecessors.map(({ keyBytes }) => keyDeleted$(watches, keyBytes, revision)));
  const keys = new Set(predecessors.map(({ key }) => key));
  return watches
    .events(prefix, { prefix: true, fromRevision: revision + 1n, ...deletions })
    .pipe(filter(({ cause, changes }) => cause !== 'change' || changes.some(({ key }) => keys.has(key))));
}

/** The keys ahead of a claim, at one revision. */
export interface Ahead {
  readonly prefix: string;
  readonly keys: readonly string[];
  readonly revision: bigint;
}

/**
 * Calls `onQueued` with the number of waiters ahead, at first and whenever one of them leaves. This needs a
 * watch on the whole queue, so only waiters that pass `onQueued` pay for it; all others watch only their
 * predecessor. The observable emits only when the history has a gap, so that the waiter reads the queue
 * again.
 */
export function queuePosition(
  watches: Watches,
  ahead: Ahead,
  onQueued: (ahead: number) => void,
): Observable<RevisionBatch> {
  const before = new Set(ahead.keys);
  onQueued(before.size);
  const fromRevision = ahead.revision + 1n;
  return watches.events(ahead.prefix, { prefix: true, fromRevision, ...deletions }).pipe(
    tap((batch) => {
      const count = before.size;
      for (const change of batch.changes) before.delete(change.key);
      // When the last one ahead leaves, the waiter is granted the lock. That tells it enough.
      if (before.size < count && before.size > 0 && batch.cause === 'change') onQueued(before.size);
    }),
    filter((batch) => batch.cause !== 'change'),
  );
}
