import { inspect } from 'node:util';
import { multiLockSegment, semaphoreSegment } from '@conclave/config-model';
import { type Duration } from '../base/duration.js';
import { InvalidArgumentError } from '../base/errors.js';
import { leaseTimes } from '../lease/leases.js';
import { type Target } from './claims/acquisition.js';
import { type ConcurrencyContext } from './claims/context.js';
import { type ReleaseOnExit } from './claims/exit-claims.js';
import { Election, type ElectionOptions } from './elections/election.js';
import { LiveSession } from './claims/live-session.js';
import { lockNames } from './locks/lock-names.js';
import { DistributedMutex, type LockOptions } from './locks/mutex.js';
import { ReadWriteLock } from './locks/rwlock.js';
import { titleOf } from './claims/scopes.js';
import { checkLimit, LimitWarnings, type SemaphoreOptions } from './locks/semaphore.js';
import { type Session } from './claims/session.js';

/**
 * How many claims one client queues in the store, in addition to the possible holders. Further callers wait in the
 * process, because the cost of each request grows with the length of the queue.
 */
const storedWaitersMax = 32;

/** Distributed mutexes, semaphores and read-write locks: `client.locks`. */
export class Locks {
  private readonly limitWarnings: LimitWarnings;

  constructor(private readonly context: ConcurrencyContext) {
    this.limitWarnings = new LimitWarnings(context.host);
  }

  /**
   * Returns a mutex without sending a request. A list of up to 32 names is acquired atomically, with one fencing token.
   * Its order and duplicates do not matter.
   *
   * @throws InvalidArgumentError for an empty name or list, too many names, or an invalid `ttl` or `margin`.
   *
   * @example
   * ```ts
   * import { createClient, op } from '@conclave/client';
   *
   * await using client = createClient();
   *
   * // `await using` releases the lock at the end of the scope.
   * await using lock = await client.locks.mutex('invoice-number').acquire({ wait: '5s' });
   * const last = await client.kv.get('invoices/last');
   * const next = Number(last?.text ?? 0) + 1;
   * await lock.guardTxn((txn) => txn.do(op.put('invoices/last', String(next))));
   * ```
   */
  mutex(name: string | readonly string[], options: LockOptions = {}): DistributedMutex {
    const names = lockNames(name);
    const base = target(this.context, 'locks', names[0], options, names.length === 1);
    if (base.isPlainMutex) return new DistributedMutex(this.context, names[0], base);
    const further = names.slice(1).map((other) => this.context.scopes.locate('locks', other, options));
    return new DistributedMutex(this.context, names.join(' + '), {
      ...base,
      what: titleOf(base.location, further),
      further,
      keyFor: (session) => base.prefix + multiLockSegment(newClaimId(session), names.length),
      places: 1 + storedWaitersMax,
      localQueue: `${JSON.stringify(names)} ${base.localQueue}`,
    });
  }

  /**
   * Returns a lock for up to `limit` holders, without sending a request. It shares its queue and permissions with the
   * mutex of the same name, which excludes all of its holders.
   *
   * Do not pass its tokens to a fencing gate: the gate would reject every holder but the newest.
   *
   * @throws InvalidArgumentError for an empty name, an invalid limit, or an invalid `ttl` or `margin`.
   *
   * @example
   * ```ts
   * import { createClient } from '@conclave/client';
   *
   * const client = createClient();
   *
   * // At most three exports run at a time, across all instances.
   * const slots = client.locks.semaphore('exports', { limit: 3 });
   *
   * export function exportOrders(month: string): Promise<string> {
   *   return slots.run(async ({ signal }) => {
   *     const response = await fetch(`https://reports.example/orders/${month}.csv`, { signal });
   *     return response.text();
   *   });
   * }
   * ```
   */
  semaphore(name: string, options: SemaphoreOptions): DistributedMutex {
    const { limit } = options;
    checkLimit(limit);
    const base = target(this.context, 'locks', name, options);
    return new DistributedMutex(this.context, name, {
      ...base,
      what: `semaphore '${name}'`,
      limit,
      onOtherLimit: (other) => this.limitWarnings.report(base.location, limit, other),
      keyFor: (session) => base.prefix + semaphoreSegment(newClaimId(session), limit),
      places: limit + storedWaitersMax,
      localQueue: `limit ${limit} ${base.localQueue}`,
    });
  }

  /**
   * Returns a lock for many readers or one writer. It is independent of the mutex with the same name.
   *
   * @throws InvalidArgumentError for an empty name, or an invalid `ttl` or `margin`.
   */
  rwlock(name: string, options: LockOptions = {}): ReadWriteLock {
    const base = target(this.context, 'rwlocks', name, options);
    const readers = `${base.prefix}read/`;
    const keysIn = (folder: string) => (session: LiveSession) => folder + newClaimId(session);
    const unbounded = { places: Infinity, localQueue: `rwlock ${base.localQueue}` };
    const write = { ...base, ...unbounded, readers, keyFor: keysIn(`${base.prefix}write/`) };
    const read = { ...write, blockers: `${base.prefix}write/`, keyFor: keysIn(readers) };
    return new ReadWriteLock(this.context, name, { read, write });
  }

  /**
   * Opens a session with its own lease. Locks attached to it are lost together, and released together when it closes.
   */
  async session(options: SessionOptions = {}): Promise<Session> {
    const lease = await this.context.leases.grant(options);
    return this.context.log.opened(new LiveSession(lease));
  }
}

export interface SessionOptions {
  /** The lease TTL, at least 2 s. Default: 15 s. */
  readonly ttl?: Duration;
  /** How long before the TTL expires the session counts as lost. Default: 10% of the TTL, at least 500 ms. */
  readonly margin?: Duration;
  /** Cancels opening the session. Default: none. */
  readonly signal?: AbortSignal;
  /** The time limit for opening it, in milliseconds. Default: the client's request timeout. */
  readonly timeoutMs?: number;
}

/** Leader elections: `client.elections`. */
export class Elections {
  constructor(private readonly context: ConcurrencyContext) {}

  /**
   * Returns an election without sending a request.
   *
   * @throws InvalidArgumentError for an empty name, or an invalid `ttl` or `margin`.
   */
  election(name: string, options: ElectionOptions = {}): Election {
    const queue = target(this.context, 'elections', name, options);
    // The cession key lies beside the queue, because every key below the queue's prefix is a candidate.
    return new Election(this.context, name, { ...queue, cession: `${queue.prefix.slice(0, -1)}.ceded` });
  }
}

/** Counted per session, because an application can pass one session to several clients. */
const claimCounts = new WeakMap<LiveSession, number>();

/** Distinguishes the claims of one session that are in a queue at the same time. */
function newClaimId(session: LiveSession): string {
  const count = (claimCounts.get(session) ?? 0) + 1;
  claimCounts.set(session, count);
  return `${session.leaseId.toString(16)}-${count}`;
}

type QueueKind = 'locks' | 'rwlocks' | 'elections';

function releaseOnExitOf({ session, releaseOnExit: given }: LockOptions, byDefault: boolean): ReleaseOnExit {
  // The application may resume its own session in another process.
  if (session !== undefined) return false;
  const value: unknown = given ?? byDefault;
  if (typeof value === 'boolean' || value === 'always') return value;
  throw new InvalidArgumentError(`releaseOnExit: is ${inspect(value)}, and must be true, false or 'always'`);
}

function target(
  context: ConcurrencyContext,
  kind: QueueKind,
  name: string,
  options: LockOptions,
  isPlainMutex = false,
): Target {
  const location = context.scopes.locate(kind, name, options);
  const { prefix } = location;
  const { ttlMs, marginMs } = leaseTimes(options);
  const owner = options.session?.leaseId.toString(16) ?? `${ttlMs}/${marginMs}`;
  return {
    what: titleOf(location),
    location,
    further: [],
    isPlainMutex,
    prefix,
    blockers: prefix,
    keyFor: (session) => prefix + session.leaseId.toString(16),
    places: 1,
    localQueue: `${owner} ${prefix}`,
    reentry: options.reentry ?? 'refuse',
    releaseOnExit: releaseOnExitOf(options, kind === 'elections'),
    value: options.value ?? context.host.identity,
    ttlMs,
    marginMs,
    // Every session comes from `Locks.session`.
    session: options.session as LiveSession | undefined,
  };
}
