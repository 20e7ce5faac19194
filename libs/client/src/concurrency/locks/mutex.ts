import { Observable } from 'rxjs';
import { settledWithin } from '../../base/cancellation.js';
import { type Duration, durationMs } from '../../base/duration.js';
import { type Value } from '../../base/key-range.js';
import { heldWhileSubscribed } from '../../base/process-hold.js';
import { whenAborted } from '../../base/stop.js';
import {
  acquirer,
  type AcquireOptions,
  type Acquired,
  cleanUpGraceMs,
  type Target,
  tryAcquire,
} from '../claims/acquisition.js';
import { type ConcurrencyContext } from '../claims/context.js';
import { runGuarded } from './guarded-run.js';
import { heldByChain } from '../claims/held-chain.js';
import { type Held } from '../claims/held.js';
import { holdOf, LiveLockHandle, LockKind } from './live-lock-handle.js';
import { observeWaiters, readWaiters, type Waiter } from './lock-queue.js';
import { observeHeld, tracedAcquiring, tracedHolding } from '../claims/observed-holding.js';
import { queueLengthOf, type QueueReading } from '../claims/queue-entries.js';
import { type MigrationOptions } from '../claims/scopes.js';
import { isHeldLocally } from '../claims/local-holders.js';
import { defaultAbortGraceMs, maxHoldMsOf } from './hold-limit.js';
import { withHeldResult } from '../../lazy-results/held-result.js';
import { type Session } from '../claims/session.js';

export interface LockOptions extends MigrationOptions {
  /** How long after the last renewal the lock expires, at least 2 s. Default: 15 s. */
  readonly ttl?: Duration;
  /**
   * How long before the TTL expires this process treats the lock as lost. Default: 10% of the TTL, at least
   * 500 ms.
   */
  readonly margin?: Duration;
  /** The session that the lock is attached to. Default: one shared session per TTL. */
  readonly session?: Session;
  /** Uses the name without a scope or key prefix, as `etcdctl lock NAME` does. Default: false. */
  readonly raw?: boolean;
  /** The value of the holder's key. Default: host and process ID. */
  readonly value?: Value;
  /**
   * When code inside `run` or `runWithin` requests a lock that it holds, `refuse` rejects with `DeadlockError`
   * and `wait` queues. Default: `refuse`.
   */
  readonly reentry?: 'refuse' | 'wait';
  /**
   * Releases a held lock when the process exits, also after an uncaught error. A query that was already sent can then
   * overlap with the next holder. `'always'` declares that no thread or child process continues the work, and on Linux
   * also covers `kill -9`. It has no effect with `session`. Default: false.
   */
  readonly releaseOnExit?: boolean | 'always';
}

export interface RunOptions extends AcquireOptions {
  /** How long to wait after a loss for the function to end, before rejecting; default 5 s. */
  readonly abortGrace?: Duration;
  /**
   * Aborts the signal after this time under the lock. The lock passes on when the function ends, or after `abortGrace`,
   * and the call rejects with `HoldLimitError`. Default: no limit.
   */
  readonly maxHold?: Duration;
}

type HandleAcquirer = (options: AcquireOptions) => Promise<LiveLockHandle>;

/** True when the client of a lock holds it itself, so that it is busy even in an outage. */
export let isHeldByClient: (mutex: DistributedMutex) => boolean;

/** A lock that is held. `await using` releases it. */
export interface LockHandle extends Held {
  /** The names that this handle holds, sorted and without duplicates. */
  readonly names: readonly string[];
  /** Releases the lock, so that the next waiter gets it. Idempotent; never rejects. */
  release(): Promise<void>;
}

/**
 * Returns the lock that the current async call chain holds, inside `run` or a handle's `runWithin`. With nested locks,
 * it returns the innermost one, or the innermost one with this name. Check that it is still held, because your code can
 * keep running after a loss.
 */
export function currentLock(name?: string): LockHandle | undefined {
  return heldByChain('lock', name) as LockHandle | undefined;
}

/**
 * A lock shared by all clients that use the same name and scope, granted in request order. It is not reentrant: a
 * second acquisition in the same process waits for the first to be released, and one in the same async call chain fails
 * with DeadlockError.
 *
 * A semaphore has the same methods, and admits up to `limit` holders.
 */
export class DistributedMutex {
  static {
    isHeldByClient = (mutex) =>
      mutex instanceof DistributedMutex && isHeldLocally(mutex.context, mutex.target);
  }

  private readonly kind: LockKind;
  private acquireHandle: HandleAcquirer | undefined;
  private acquireForRun: HandleAcquirer | undefined;

  constructor(
    private readonly context: ConcurrencyContext,
    /** For messages and traces. Several names are joined with ` + `. */
    readonly name: string,
    private readonly target: Target,
  ) {
    this.kind = new LockKind(name, target.readers === undefined ? target.what : `lock '${name}'`);
  }

  /**
   * Waits for the lock, and returns its handle. Release it with `release()` or `await using`. If the call fails, its
   * key is deleted from the queue, possibly in the background.
   *
   * @throws (rejects) LockTimeoutError when `wait` has elapsed; CancelledError when the signal aborted; ClosedError
   * when the client closed; LeaseExpiredError when the given session is lost; DeadlockError when the current async call
   * chain holds the lock.
   */
  acquire(options: AcquireOptions = {}): Promise<LockHandle> {
    this.acquireHandle ??= this.handleAcquirer(true);
    return this.acquireHandle(options);
  }

  /** Returns the lock, or null when the caller would have to wait. In an outage it rejects, unless this client holds the lock. */
  async tryAcquire(options: Omit<AcquireOptions, 'wait'> = {}): Promise<LockHandle | null> {
    const acquired = await this.traced(() => tryAcquire(this.context, this.target, options));
    return acquired === null ? null : this.handle(acquired, true);
  }

  /**
   * Acquires the lock, runs the function with its handle, and releases the lock. The function should pass
   * `handle.signal` to cancellable work, and call `handle.assertHeld()` before each side effect. The call waits at most
   * 1 s for the release, which then continues in the background.
   *
   * If the function returns an Observable, a generator or a readable stream, the call resolves at once, and the lock is
   * held until that result ends.
   *
   * @throws (rejects) the function's error; LockLostError when the lock was lost while the function ran, even if it
   * returned normally. `stillRunning` is true if the function did not finish within `abortGrace` after the loss.
   *
   * @example
   * ```ts
   * import { createClient } from '@conclave/client';
   *
   * await using client = createClient();
   *
   * await client.locks.mutex('invoice/7').run(
   *   async (lock) => {
   *     lock.assertHeld('1s');
   *     const response = await fetch('https://billing.example/invoices/7/pay', {
   *       method: 'POST',
   *       headers: lock.headers(), // the fencing token, for the receiver to check
   *       signal: lock.signal,
   *     });
   *     if (!response.ok) throw new Error(`payment failed with status ${response.status}`);
   *   },
   *   { wait: '5s' },
   * );
   * ```
   */
  async run<T>(fn: (handle: LockHandle) => Promise<T>, options: RunOptions = {}): Promise<T> {
    const graceMs = durationMs(options.abortGrace ?? defaultAbortGraceMs, 'abortGrace');
    const limitMs = maxHoldMsOf(options.maxHold);
    this.acquireForRun ??= this.handleAcquirer(false);
    const handle = await this.acquireForRun(options);
    return withHeldResult({ title: `the function under ${this.kind.what}` }, (keep) => {
      const work = async (): Promise<T> =>
        keep(await fn(handle), holdOf(handle, this.context.clock, graceMs));
      return this.runHeld(handle, work, graceMs, limitMs);
    });
  }

  private async runHeld<T>(
    handle: LiveLockHandle,
    fn: (handle: LockHandle) => Promise<T>,
    graceMs: number,
    limitMs: number | undefined,
  ): Promise<T> {
    const release = this.context.host.hold?.();
    const { clock, host } = this.context;
    const { what } = this.kind;
    if (limitMs !== undefined) handle.limitHold(what, limitMs, graceMs);
    const work = () => runGuarded(clock, handle, what, () => fn(handle), graceMs);
    try {
      return await tracedHolding(host.telemetry, handle, this.name, work);
    } finally {
      await settledWithin(clock, cleanUpGraceMs, handle.releaseAfterFunction());
      release?.();
    }
  }

  /**
   * Acquires the lock on subscription and releases it on unsubscription. Emits the handle once. Completes
   * after a release; errors with LockLostError on loss, and with the error of a failed {@link acquire}.
   */
  hold$(options: AcquireOptions = {}): Observable<LockHandle> {
    const handle$ = new Observable<LockHandle>((subscriber) => {
      const stop = new AbortController();
      const { signal, wait, onQueued } = options;
      // `AbortSignal.any` would leave a reference in the caller's signal for each subscription.
      const cancel = (): void => stop.abort(signal?.reason);
      if (signal?.aborted === true) cancel();
      subscriber.add(whenAborted(signal, cancel));
      this.acquire({ wait, onQueued, signal: stop.signal }).then(
        (handle) => {
          subscriber.add(() => void handle.release());
          if (subscriber.closed) return;
          let isLost = false;
          handle.validity$.subscribe({
            next: (validity) => (isLost = validity.kind === 'lost'),
            complete: () => {
              if (!isLost) subscriber.complete();
            },
          });
          handle.signal.addEventListener('abort', () => subscriber.error(handle.signal.reason), {
            once: true,
          });
          if (handle.signal.aborted) subscriber.error(handle.signal.reason);
          else subscriber.next(handle);
        },
        (error: unknown) => subscriber.error(error),
      );
      return () => stop.abort();
    });
    return heldWhileSubscribed(this.context.host, handle$);
  }

  /**
   * Lists the holder, then the waiters that are queued in the store. One process may have more callers waiting locally.
   * For several names, it lists each claim on any of them once.
   */
  queue(options: Omit<QueueReading, 'limit'> = {}): Promise<readonly Waiter[]> {
    return readWaiters(this.context, this.target, options);
  }

  /** Emits the queue now, and after each change. */
  queue$(): Observable<readonly Waiter[]> {
    return observeWaiters(this.context, this.target);
  }

  private handleAcquirer(span: boolean): HandleAcquirer {
    const { context, target } = this;
    const own = (acquired: Acquired): LiveLockHandle => this.handle(acquired, span);
    if (context.host.telemetry?.tracing === undefined) return acquirer(context, target, own);
    const acquire = acquirer(context, target, (acquired) => acquired);
    return (options) => this.traced(() => acquire(options)).then(own);
  }

  private async traced<T extends Acquired | null>(attempt: () => Promise<T>): Promise<T> {
    const { clock, kv, host } = this.context;
    const queueLength = () => queueLengthOf(kv, this.target.prefix);
    const acquiring = { span: 'conclave.lock.acquire', name: this.name, clock, queueLength } as const;
    return tracedAcquiring(host.telemetry, acquiring, attempt);
  }

  /**
   * Makes the handle. With `span` the time of holding gets a span of its own; otherwise the caller makes one.
   */
  private handle(acquired: Acquired, span: boolean): LiveLockHandle {
    const handle = new LiveLockHandle(this.context, acquired.claim, this.kind, acquired.done).begin();
    observeHeld(this.context.host.telemetry, handle, { kind: 'lock', name: this.name }, span);
    return handle;
  }
}
