import { abortable, settledWithin } from '../../base/cancellation.js';
import { type ConclaveError, isConclaveError, UnavailableError } from '../../base/errors.js';
import { type Stop } from '../../base/stop.js';
import { type AcquisitionStop } from './acquisition-stop.js';
import { type ConcurrencyContext } from './context.js';
import { HeldClaim } from './held-claim.js';
import { type LiveSession } from './live-session.js';
import { type LocalQueues, type QueueTicket } from './local-queue.js';

/** The members of an acquisition's target that identify its queues. */
interface Target {
  readonly what: string;
  readonly prefix: string;
  readonly blockers: string;
  readonly further: readonly { readonly prefix: string }[];
  readonly limit?: number;
  readonly localQueue: string;
  readonly places: number;
  readonly session: LiveSession | undefined;
}

/** The queues belong to the owner of the lease, because the lease names the keys. */
export function localQueuesOf(
  { queues }: ConcurrencyContext,
  { session }: Target,
): LocalQueues<AcquisitionStop> {
  return session?.queues ?? queues;
}

/** True when the store has not responded, or the outcome is unknown. */
export function isUnanswered(error: unknown): error is ConclaveError {
  return isConclaveError(error) && ['unavailable', 'timeout', 'maybe-applied'].includes(error.code);
}

/** Longer than the default delay between two attempts to delete a key. */
const withdrawalMs = 6_000;

/** True when the client's own handles make a target busy, whatever the store would respond. It reads all handles. */
export function isHeldLocally(
  { open }: ConcurrencyContext,
  { blockers, further, limit = 1 }: Target,
): boolean {
  const queues = [blockers, ...further.map(({ prefix }) => prefix)];
  const holders = [...open.keys()].filter((item) => item instanceof HeldClaim && item.ownsKeyIn(queues));
  return holders.length >= limit;
}

/**
 * Decides an attempt that has found its local queue full. The occupant may be stuck in an outage, so only its ownership
 * or a response of the store shows that the lock is busy.
 *
 * @returns a place if the occupant was only leaving, or undefined for a busy lock.
 */
export async function placeAfterOccupant(
  context: ConcurrencyContext,
  target: Target,
  stop: Stop,
): Promise<QueueTicket | undefined> {
  const { kv, clock } = context;
  const { localQueue, places, prefix, what } = target;
  const queues = localQueuesOf(context, target);
  const occupant = queues.newest(localQueue);
  if (occupant === undefined || occupant.claim?.isOwner === true) return undefined;
  const withdrawal = occupant.claim?.withdrawal;
  occupant.probe ??= kv.get(prefix).finally(() => (occupant.probe = undefined));
  await abortable(occupant.probe, stop);
  if (withdrawal === undefined) return undefined;
  await abortable(settledWithin(clock, withdrawalMs, withdrawal), stop);
  const place = queues.tryEnter(localQueue, places);
  if (place !== undefined || queues.newest(localQueue) !== occupant) return place;
  throw new UnavailableError(
    `the key of an earlier request for ${what} could not be deleted yet; retry the call`,
  );
}
