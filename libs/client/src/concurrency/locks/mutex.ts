import { Observable } from 'rxjs';
import { type Duration, durationMs } from '../../base/duration.js';
import { type Value } from '../../base/key-range.js';
import { heldWhileSubscribed } from '../../base/process-hold.js';
import {
  acquirer,
  type AcquireOptions,
  type Acquired,
  type Target,
  tryAcquire,
} from '../claims/acquisition.js';
import { type ConcurrencyContext } from '../claims/context.js';
import { runGuarded } from './guarded-run.js';
import { heldByChain } from '../claims/held-chain.js';
import { type Held } from '../claims/held.js';
import { LiveLockHandle, LockKind } from './live-lock-handle.js';
import { observeWaiters, readWaiters, type Waiter } from './lock-queue.js';
import { observeHeld, tracedAcquiring, tracedHolding } from '../claims/observed-holding.js';
import { queueLengthOf, type QueueReading } from '../claims/queue-entries.js';
import { type MigrationOptions } from '../claims/scopes.js';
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
}

export interface RunOptions extends AcquireOptions {
  /** How long to wait after a loss for the function to end, before rejecting; default 5 s. */
  readonly abortGrace?: Duration;
}

type HandleAcquirer = (options: AcquireOptions) => Promise<LockHandle>;

/** A lock that is held. `await using` releases it. */
export interface LockHandle extends Held {
  /** The names that this handle holds, sorted and without duplicates. */
  readonly names: readonly string[];
  /** Releases the lock, so that the next waiter gets it. Idempotent; never rejects. */
  release(): Promise<void>;
}

/**
 * The lock that the calling chain of functions holds: inside `run`, or in a handle's `runWithin`. Of several
 * locks it is the innermost one, or the innermost one of this name. Check that it is still held, because a
 * chain may go on after a loss.
 */
export function currentLock(name?: string): LockHandle | undefined {
  return heldByChain('lock', name) as LockHandle | undefined;
}

/**
 * A lock over all clients of the store, granted in the order of asking. It is not reentrant: a second acquire
 * by the same process waits for the first one's release, and one by the same chain of calls is refused.
 *
 * A semaphore has the same methods, and admits up to its limit of holders.
 */
export class DistributedMutex {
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
   * @throws LockTimeoutError when `wait` passed; CancelledError when the signal aborted; ClosedError when the
   * client closed; LeaseExpiredError when the given session is lost; DeadlockError when the chain of calls
   * holds it (rejects). The key is deleted, or being deleted, then.
   */
  acquire(options: AcquireOptions = {}): Promise<LockHandle> {
    this.acquireHandle ??= this.handleAcquirer(true);
    return this.acquireHandle(options);
  }

  /** Returns the lock, or null when the caller would have to wait. */
  async tryAcquire(options: Omit<AcquireOptions, 'wait'> = {}): Promise<LockHandle | null> {
    const acquired = await this.traced(() => tryAcquire(this.context, this.target, options));
    return acquired === null ? null : this.handle(acquired, true);
  }

  /**
   * Runs the function under the lock and releases the lock afterwards. The function gets the handle. It
   * should pass `handle.signal` on, and call `handle.assertHeld()` before each side effect.
   *
   * @throws what the function throws; LockLostError when the lock was lost while the function ran, even if
   * the function returned normally. `stillRunning` says that the function had not ended within `abortGrace`
   * after the loss.
   */
  async run<T>(fn: (handle: LockHandle) => Promise<T>, options: RunOptions = {}): Promise<T> {
    const graceMs = durationMs(options.abortGrace ?? '5s', 'abortGrace');
    this.acquireForRun ??= this.handleAcquirer(false);
    return this.runHeld(await this.acquireForRun(options), fn, graceMs);
  }

  private async runHeld<T>(
    handle: LockHandle,
    fn: (handle: LockHandle) => Promise<T>,
    graceMs: number,
  ): Promise<T> {
    const release = this.context.host.hold?.();
    const work = () => runGuarded(this.context.clock, handle, this.kind.what, () => fn(handle), graceMs);
    try {
      return await tracedHolding(this.context.host.telemetry, handle, this.name, work);
    } finally {
      await handle.release();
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
      const both = signal === undefined ? stop.signal : AbortSignal.any([signal, stop.signal]);
      this.acquire({ wait, onQueued, signal: both }).then(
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
   * The holder, then the waiters in order, as the store knows them. One process may have more callers waiting
   * locally. For several names, it lists each claim on any of them once.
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
    const own = (acquired: Acquired): LockHandle => this.handle(acquired, span);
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
  private handle(acquired: Acquired, span: boolean): LockHandle {
    const handle = new LiveLockHandle(this.context, acquired.claim, this.kind, acquired.done).begin();
    observeHeld(this.context.host.telemetry, handle, { kind: 'lock', name: this.name }, span);
    return handle;
  }
}
