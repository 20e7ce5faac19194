import { map, type Observable } from 'rxjs';
import { type LeaseId } from '../base/entry.js';
import { type ConcurrencyContext } from './context.js';
import { type FencingToken } from './fence.js';
import { readMergedQueue, rereadMergedQueue } from './merged-queues.js';
import { explain, explained } from './permission-error.js';
import { observeQueue, type QueueEntry, type QueueReading } from './queue-entries.js';
import { type Location } from './scopes.js';

/** One entry in the queue of a lock. */
export interface Waiter {
  readonly key: string;
  readonly leaseId: LeaseId;
  /** The fencing token that this waiter will have as the owner. It is fixed when the waiter queues. */
  readonly token: FencingToken;
  /** The value of the waiter's key as text; by default host and process id. */
  readonly text: string;
  /** True for the first waiter, and for readers without a writer before them. */
  readonly isHolder: boolean;
}

/** Describes the queue to read. */
export interface LockQueue {
  readonly location: Location;
  /** The prefix of readers' keys; undefined for a mutex. */
  readonly readers?: string;
}

export async function readWaiters(
  { kv, scopes }: ConcurrencyContext,
  queue: LockQueue,
  reading: QueueReading,
): Promise<readonly Waiter[]> {
  const { location } = queue;
  return waitersOf(queue, await explained(readMergedQueue(kv, location, reading), scopes, location));
}

export function observeWaiters(context: ConcurrencyContext, queue: LockQueue): Observable<readonly Waiter[]> {
  const { location } = queue;
  const { prefix, former } = location;
  const current$ = observeQueue(context.watches, prefix);
  const entries$ =
    former === undefined
      ? current$
      : rereadMergedQueue(context, location, [current$, observeQueue(context.watches, former)], {});
  return entries$.pipe(
    explain(context.scopes, location),
    map((entries) => waitersOf(queue, entries)),
  );
}

function waitersOf(queue: LockQueue, entries: readonly QueueEntry[]): readonly Waiter[] {
  const { readers } = queue;
  const { prefix, former = prefix } = queue.location;
  const folders = readers === undefined ? [] : [readers, former + readers.slice(prefix.length)];
  const isReader = (entry: QueueEntry): boolean => folders.some((folder) => entry.key.startsWith(folder));
  const firstWriter = entries.findIndex((entry) => !isReader(entry));
  return entries.map((entry, at) => {
    const { key, leaseId, token, text } = entry;
    const isHolder = at === 0 || (isReader(entry) && (firstWriter === -1 || at < firstWriter));
    return { key, leaseId, token, text, isHolder };
  });
}
