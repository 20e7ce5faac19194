import { catchError, concatMap, defer, EMPTY, filter, merge, type Observable, retry } from 'rxjs';
import { pause } from '../../base/cancellation.js';
import { asConclaveError } from '../../base/error-mapping.js';
import { type Kv } from '../../kv/kv.js';
import { type ConcurrencyContext } from './context.js';
import { type QueueEntry, type QueueReading, readQueue, readQueuesAtOnce } from './queue-entries.js';
import { type Location } from './scopes.js';

/**
 * The queue of a lock or election. During a migration it is the union of both scopes, because either may have
 * claims that the other lacks. A claim in both appears once, with its key in the current scope.
 */
export async function readMergedQueue(
  kv: Kv,
  { prefix, former }: Location,
  reading: QueueReading,
): Promise<readonly QueueEntry[]> {
  if (former === undefined) return readQueue(kv, prefix, reading);
  return mergedByToken(await readQueuesAtOnce(kv, [former, prefix], reading)).slice(0, reading.limit);
}

/** Each claim once, with the last of its entries, in queue order. */
export function mergedByToken(entries: readonly QueueEntry[]): readonly QueueEntry[] {
  const byToken = new Map(entries.map((entry) => [entry.token, entry]));
  return [...byToken.values()].sort((a, b) => (a.token < b.token ? -1 : 1));
}

/**
 * Reads the merged queue after each emission of the sources. Two watches deliver independently, so combining
 * their values could show a waiter as the holder.
 */
export function rereadMergedQueue(
  context: ConcurrencyContext,
  sources: readonly Observable<unknown>[],
  readEntries: () => Promise<readonly QueueEntry[]>,
): Observable<readonly QueueEntry[]> {
  return defer(() => {
    let isDue = false;
    const read = (): Observable<readonly QueueEntry[]> => {
      isDue = false;
      const backoff = context.newBackoff();
      const delay = (error: unknown): Promise<void> =>
        asConclaveError(error).retryable
          ? pause(context.clock, backoff.next(), context.closing)
          : Promise.reject(error);
      return defer(readEntries).pipe(retry({ delay }));
    };
    // All emissions during one read share the next read.
    const isFirst = (): boolean => !isDue && (isDue = true);
    return merge(...sources).pipe(filter(isFirst), concatMap(read), catchError(endIfClosed));
  });
}

function endIfClosed(error: unknown): Observable<never> {
  if (asConclaveError(error).code === 'closed') return EMPTY;
  throw error;
}
