import { inThisContext } from '../../base/async-context.js';
import { abortable, settledWithin, throwIfCancelled } from '../../base/cancellation.js';
import { type Duration, durationMs } from '../../base/duration.js';
import { DeadlockError, isConclaveError, LeaseExpiredError, LockTimeoutError } from '../../base/errors.js';
import { type Listing } from '../../base/handover.js';
import { type Value } from '../../base/key-range.js';
import { heldUntil } from '../../base/process-hold.js';
import { AcquisitionStop } from './acquisition-stop.js';
import { Claim, pauseBeforeRetry, StandBack } from './claim.js';
import { type ClaimKeys, claimKeys } from './claim-keys.js';
import { type ConcurrencyContext } from './context.js';
import { type ReleaseOnExit } from './exit-claims.js';
import { holdsAlready } from './held-chain.js';
import { isHeldLocally, isUnanswered, localQueuesOf, placeAfterOccupant } from './local-holders.js';
import { type QueueTicket, type Turn } from './local-queue.js';
import { withGrant } from './permission-error.js';
import { shortQueueMax } from './queue-watch.js';
import { type Location, titleOf } from './scopes.js';
import { type LiveSession } from './live-session.js';

export interface AcquireOptions {
  /**
   * How long to wait for a busy lock. With 0, the call succeeds only if it does not have to queue. The first attempt may
   * always finish, which adds at most `requestTimeout`. Default: `'forever'`.
   */
  readonly wait?: Duration | 'forever';
  /** Cancels the wait. Default: none. */
  readonly signal?: AbortSignal;
  /**
   * Receives the number of waiters ahead whenever it changes: first in this process, then in the store. It
   * costs a watch on the whole queue. Default: none.
   */
  readonly onQueued?: (ahead: number) => void;
}

type OnQueued = AcquireOptions['onQueued'];

/** Describes what to acquire and the session to use. */
export interface Target {
  readonly what: string;
  readonly location: Location;
  /** The other names of a lock on several names. */
  readonly further: readonly Location[];
  /** Set for a semaphore. */
  readonly limit?: number;
  readonly onOtherLimit?: (limit: number) => void;
  /** True for a mutex with one name, whose waiters watch a short queue as a whole. */
  readonly isPlainMutex: boolean;
  readonly prefix: string;
  /**
   * The prefix of the keys that must be gone before this claim owns. For readers these are the writers,
   * otherwise the whole queue.
   */
  readonly blockers: string;
  readonly value: Value;
  /**
   * Names the key of a claim. With several `places` every claim gets a new key; otherwise a session always uses
   * the same one.
   */
  readonly keyFor: (session: LiveSession) => string;
  /** How many callers of the local queue may have a claim in the store at once. */
  readonly places: number;
  /** The name of the queue in this process. Callers that would share a key share it. */
  readonly localQueue: string;
  readonly cession?: string;
  /** The prefix of readers' keys, for a read-write lock. */
  readonly readers?: string;
  readonly reentry: 'refuse' | 'wait';
  readonly releaseOnExit: ReleaseOnExit;
  readonly ttlMs: number;
  readonly marginMs: number;
  /** The session that the caller passed; undefined for the client's shared session with this TTL. */
  readonly session: LiveSession | undefined;
}

/**
 * The result of a successful acquisition. `claim` owns the lock; `done` frees its place in the local queue
 * and its use of the session.
 */
export interface Acquired {
  readonly claim: Claim;
  readonly done: () => void;
}

/** A caller gets its result or error after at most this many milliseconds, even if its key is not deleted yet. */
export const cleanUpGraceMs = 1_000;

/**
 * Makes the function that acquires a target, and resolves with the result of `own`. It waits in the local queue, then
 * in the store, and keeps the process running meanwhile. When a shared session is lost, a new one takes its place and
 * the claim starts again at the end of the queue.
 *
 * When it rejects, the key is deleted or being deleted.
 *
 * @throws LockTimeoutError, CancelledError, ClosedError; LeaseExpiredError for the caller's own session;
 * UnavailableError when `wait` is 0 and no member can be reached (rejects).
 */
export function acquirer<T>(
  context: ConcurrencyContext,
  target: Target,
  own: (acquired: Acquired) => T,
): (options: AcquireOptions) => Promise<T> {
  const proceed = (turn: Turn<AcquisitionStop>): Promise<T> => takeTurn(context, target, turn).then(own);
  // An async function would keep its frame for each waiter in the local queue.
  return (options) => {
    try {
      const { wait = 'forever', signal, onQueued } = options;
      const waitMs = wait === 'forever' ? undefined : durationMs(wait, 'wait');
      if (waitMs === 0) return acquireNow(context, target, options).then(own);
      refuseDeadlock(context, target, target.session?.lease.clusterId);
      const mayEndAlone = waitMs !== undefined || onQueued !== undefined;
      const stop = mayEndAlone
        ? new AcquisitionStop(context, signal)
        : AcquisitionStop.shared(context, signal);
      if (waitMs !== undefined)
        stop.limit(waitMs, target.what, () => localQueuesOf(context, target).isNext(target.localQueue, stop));
      return enter(context, target, stop, onQueued && inThisContext(onQueued)).then(proceed);
    } catch (error) {
      return Promise.reject(error);
    }
  };
}

/** Returns null when the lock has a holder or a waiter. */
export function tryAcquire(
  context: ConcurrencyContext,
  target: Target,
  { signal }: Omit<AcquireOptions, 'wait'>,
): Promise<Acquired | null> {
  return heldUntil(context.host, () =>
    new Acquisition(context, target, new AcquisitionStop(context, signal)).contendIfFree(),
  );
}

async function acquireNow(
  context: ConcurrencyContext,
  target: Target,
  options: AcquireOptions,
): Promise<Acquired> {
  const acquired = await tryAcquire(context, target, options);
  if (acquired !== null) return acquired;
  throw new LockTimeoutError(`${target.what} is taken`);
}

function enter(
  context: ConcurrencyContext,
  target: Target,
  stop: AcquisitionStop,
  onQueued: OnQueued,
): Promise<Turn<AcquisitionStop>> {
  return localQueuesOf(context, target).enter(target.localQueue, stop, onQueued, target.places);
}

async function takeTurn(
  context: ConcurrencyContext,
  target: Target,
  { place, stop, onQueued }: Turn<AcquisitionStop>,
): Promise<Acquired> {
  const release = context.host.hold?.();
  const endWait = context.sessions.beginWait();
  try {
    return await new Acquisition(context, target, stop).contendUntilOwner(place, onQueued);
  } finally {
    stop.leave();
    endWait();
    release?.();
  }
}

/**
 * Throws when the calling chain already holds this lock. Without a cluster id only locks of this very
 * client are recognised.
 */
function refuseDeadlock(context: ConcurrencyContext, target: Target, clusterId: bigint | undefined): void {
  if (target.reentry === 'wait') return;
  const holds = (queue: string | undefined): boolean =>
    queue !== undefined && holdsAlready(context, queue, clusterId);
  const held = [target.location, ...target.further].find(
    ({ prefix, former }) => holds(prefix) || holds(former),
  );
  if (held === undefined) return;
  const what = target.further.length === 0 ? target.what : titleOf(held);
  throw new DeadlockError(
    `${what} is already held by the call chain that requests it, which ${target.limit === undefined ? 'would' : 'can'} deadlock: ` +
      "reuse the handle (see currentLock()), or set reentry: 'wait' if other code releases it",
  );
}

/** True when a response of the store has ended the session, as opposed to an outage. */
function isEndedByStore(error: unknown): boolean {
  return (
    error instanceof LeaseExpiredError &&
    ['lease-expired-server', 'revoked', 'store-replaced'].includes(error.lossReason)
  );
}

/** All names of a claim have the same last key segment. */
function keysOf(target: Target, session: LiveSession): ClaimKeys {
  const { location, further, prefix, blockers, cession, limit } = target;
  const key = target.keyFor(session);
  const segment = key.slice(prefix.length);
  // One more key than a short queue has shows whether the queue is long.
  const readAhead = target.isPlainMutex && location.former === undefined ? shortQueueMax + 1 : undefined;
  return [
    ...claimKeys(location, { prefix, blockers, key, cession, limit, readAhead }),
    ...further.flatMap((other) =>
      claimKeys(other, { prefix: other.prefix, blockers: other.prefix, key: other.prefix + segment }),
    ),
  ];
}

/** One attempt to acquire, from its turn in the local queue to the ownership. */
class Acquisition {
  constructor(
    private readonly context: ConcurrencyContext,
    private readonly target: Target,
    private readonly stop: AcquisitionStop,
  ) {}

  async contendIfFree(): Promise<Acquired | null> {
    // While no member can be reached, nobody knows whether the lock is free. So the attempt ends instead of
    // waiting.
    const forget = this.context.outage.whenAway(() => this.stop.abort(this.context.outage.error()));
    try {
      return await this.claimIfFree().catch((error: unknown) => {
        // An idle session learns of its end only at its next renewal, so this attempt can be the first to notice it.
        if (this.canBeginAgain(error) && isEndedByStore(error)) return this.claimIfFree();
        throw error;
      });
    } catch (error) {
      const isOutage = isUnanswered(error) || this.canBeginAgain(error);
      if (isOutage && isHeldLocally(this.context, this.target)) return null;
      throw error;
    } finally {
      this.stop.leave();
      forget();
    }
  }

  private async claimIfFree(): Promise<Acquired | null> {
    const { context, target, stop } = this;
    const place =
      localQueuesOf(context, target).tryEnter(target.localQueue, target.places) ??
      (await placeAfterOccupant(context, target, stop));
    return place === undefined ? null : this.contend(place, (claim) => claim.enqueueIfFree(stop));
  }

  async contendUntilOwner(place: QueueTicket, onQueued: OnQueued): Promise<Acquired> {
    const backoff = this.context.newBackoff();
    this.stop.beginAttempt();
    for (;;) {
      try {
        const acquired = await this.contend(place, async (claim, listing) => {
          if (await claim.enqueue(this.stop)) return true;
          listing?.setRevision(claim.token);
          refuseDeadlock(this.context, this.target, claim.clusterId);
          this.stop.endAttempt('queued');
          throwIfCancelled(this.stop);
          // A late request may have left a key of a retired session ahead of this claim. That key stays until the
          // session's last claim ends, so this claim would wait for itself.
          if (claim.session.retired) throw new LeaseExpiredError('the session has ended', 'closed');
          await claim.waitForTurn(this.stop, onQueued);
          return true;
        });
        if (acquired !== null) return acquired;
      } catch (error) {
        if (!(error instanceof StandBack) && !this.canBeginAgain(error)) throw error;
        // As without a wait, an attempt that only notices the end of an idle session is repeated.
        if (!isEndedByStore(error)) this.stop.endAttempt('failed');
      }
      // The failed claim has given up its place in the local queue. The caller takes a new place after the
      // pause.
      await pauseBeforeRetry(this.context, backoff, this.stop);
      ({ place } = await enter(this.context, this.target, this.stop, onQueued));
    }
  }

  /** True when a lost shared session can be replaced, and while no member can be reached. */
  private canBeginAgain(error: unknown): boolean {
    if (this.stop.aborted || !isConclaveError(error) || !error.retryable) return false;
    return error.code !== 'lease-expired' || this.target.session === undefined;
  }

  /** Makes one claim. If anything goes wrong, its key is withdrawn and its places are given back. */
  private async contend(
    place: QueueTicket,
    take: (claim: Claim, listing: Listing | undefined) => Promise<boolean>,
  ): Promise<Acquired | null> {
    const { session: own, location, further, value, onOtherLimit } = this.target;
    let claim: Claim;
    try {
      const session =
        own ?? (await this.context.sessions.get(this.target.ttlMs, this.target.marginMs, this.stop));
      session.use();
      claim = new Claim(this.context, session, keysOf(this.target, session), value, onOtherLimit);
      place.claim = claim;
    } catch (error) {
      place.leave();
      throw error;
    }
    this.context.exitClaims.add(claim, this.target.releaseOnExit);
    const listing = this.list(claim);
    const done = (): void => {
      listing?.remove();
      this.context.exitClaims.delete(claim);
      place.leave();
      claim.session.unuse();
    };
    try {
      if (listing !== undefined) await abortable(listing.ready, this.stop);
      if (!(await take(claim, listing))) {
        if (claim.mayHaveKeys) await this.cleanUp(claim, done);
        else done();
        return null;
      }
      listing?.setRevision(claim.token);
      this.confirm(claim);
      return { claim, done };
    } catch (error) {
      await this.cleanUp(claim, done);
      throw withGrant(error, this.context.scopes, location, further);
    }
  }

  /** Lets the other processes of this machine delete the keys after any end of this one. It precedes the put. */
  private list({ session, keys }: Claim): Listing | undefined {
    if (this.target.releaseOnExit !== 'always') return undefined;
    const { lease, leaseId } = session;
    return this.context.handover?.list({
      clusterId: lease.clusterId,
      leaseId,
      keys: keys.map(({ key }) => key),
    });
  }

  /**
   * Refuses a grant whose answer took longer than the session had left. The clock decides, since timers may
   * be late.
   */
  private confirm(claim: Claim): void {
    if (claim.session.isAlive()) return;
    const reason = claim.session.lease.lossReason ?? 'lease-expired-local';
    throw new LeaseExpiredError(`the session ended before ${this.target.what} was granted`, reason);
  }

  private async cleanUp(claim: Claim, done: () => void): Promise<void> {
    const cleaning = { close: () => withdrawn };
    const withdrawn: Promise<void> = claim.withdraw().then(() => {
      this.context.open.delete(cleaning);
      done();
    });
    this.context.open.add(cleaning);
    // While no member can be reached the key cannot be deleted, so the caller does not wait for it.
    if (this.context.outage.error() !== undefined) return;
    await settledWithin(this.context.clock, cleanUpGraceMs, withdrawn);
  }
}
