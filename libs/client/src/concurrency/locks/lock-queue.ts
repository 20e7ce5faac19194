import { unblockedClaims } from '@conclave/config-model';
import { map, type Observable } from 'rxjs';
import { type LeaseId } from '../../base/entry.js';
import { type ConcurrencyContext } from '../claims/context.js';
import { type FencingToken } from '../fencing/fence.js';
import { mergedByToken, rereadMergedQueue } from '../claims/merged-queues.js';
import { explain, explained } from '../claims/permission-error.js';
import {
  observeQueue,
  type QueueEntry,
  type QueueReading,
  readQueue,
  readQueuesAtOnce,
} from '../claims/queue-entries.js';
import { type Location } from '../claims/scopes.js';

/** One entry in the queue of a lock. */
export interface Waiter {
  readonly key: string;
  readonly leaseId: LeaseId;
  /** The fencing token that this waiter will have as the owner. It is fixed when the waiter queues. */
  readonly token: FencingToken;
  /** The value of the waiter's key as a string; by default, its host and process ID. */
  readonly text: string;
  /**
   * True when no claim in this list blocks it: the first one, readers without a writer before them, and a
   * semaphore's holders. A claim on several names may still wait for a name that was not read.
   */
  readonly isHolder: boolean;
}

/** Describes the queue to read. */
export interface LockQueue {
  readonly location: Location;
  readonly further: readonly Location[];
  /** The prefix of readers' keys; undefined for a mutex. */
  readonly readers?: string;
}

export async function readWaiters(
  { kv, scopes }: ConcurrencyContext,
  queue: LockQueue,
  reading: QueueReading,
): Promise<readonly Waiter[]> {
  const { location, further } = queue;
  const prefixes = prefixesOf(location, ...further);
  const entries =
    prefixes.length === 1 ? readQueue(kv, location.prefix, reading) : readQueuesAtOnce(kv, prefixes, reading);
  return waitersOf(queue, await explained(entries, scopes, location, further));
}

export function observeWaiters(context: ConcurrencyContext, queue: LockQueue): Observable<readonly Waiter[]> {
  const { location, further } = queue;
  const prefixes = prefixesOf(location, ...further);
  const observe = (prefix: string): Observable<readonly QueueEntry[]> =>
    observeQueue(context.watches, prefix);
  const entries$ =
    prefixes.length === 1
      ? observe(location.prefix)
      : rereadMergedQueue(context, prefixes.map(observe), () => readQueuesAtOnce(context.kv, prefixes, {}));
  return entries$.pipe(
    explain(context.scopes, location, further),
    map((entries) => waitersOf(queue, entries)),
  );
}

/** The current scope comes last, so that a migrating claim is listed with its key there. */
function prefixesOf(...locations: readonly Location[]): readonly string[] {
  return locations.flatMap(({ prefix, former }) => (former === undefined ? [prefix] : [former, prefix]));
}

function waitersOf(
  { location, further, readers }: LockQueue,
  entries: readonly QueueEntry[],
): readonly Waiter[] {
  const blocked = new Set<FencingToken>();
  for (const prefix of prefixesOf(location, ...further)) {
    const claims = mergedByToken(entries.filter(({ key }) => key.startsWith(prefix)));
    const unblocked = new Set(
      readers === undefined
        ? unblockedClaims(claims)
        : readersOrWriter(claims, prefix + readers.slice(location.prefix.length)),
    );
    for (const claim of claims) if (!unblocked.has(claim)) blocked.add(claim.token);
  }
  return mergedByToken(entries).map(({ key, leaseId, token, text }) => ({
    key,
    leaseId,
    token,
    text,
    isHolder: !blocked.has(token),
  }));
}

function readersOrWriter(claims: readonly QueueEntry[], readers: string): readonly QueueEntry[] {
  const firstWriter = claims.findIndex(({ key }) => !key.startsWith(readers));
  return firstWriter === -1 ? claims : claims.slice(0, Math.max(1, firstWriter));
}
