import { type Observable } from 'rxjs';
import { type AcquireOptions, type Target } from '../claims/acquisition.js';
import { type ConcurrencyContext } from '../claims/context.js';
import { DistributedMutex, type LockHandle, type RunOptions } from './mutex.js';
import { observeWaiters, readWaiters, type Waiter } from './lock-queue.js';
import { type QueueReading } from '../claims/queue-entries.js';

/** A held read lock. It has no fencing token, because concurrent readers would invalidate each other's tokens. */
export type ReadHandle = Omit<LockHandle, 'token' | 'fence' | 'headers'>;

/**
 * The reading side of a read-write lock. Many readers may hold it at once, but none while a writer holds the
 * lock or waits ahead.
 */
export interface ReadLock {
  readonly name: string;
  /**
   * Waits for the read lock, and returns its handle.
   *
   * @throws the errors of {@link DistributedMutex.acquire}.
   */
  acquire(options?: AcquireOptions): Promise<ReadHandle>;
  /** Returns the lock, or null when a writer holds it or waits for it. */
  tryAcquire(options?: Omit<AcquireOptions, 'wait'>): Promise<ReadHandle | null>;
  /**
   * Runs the function under the read lock.
   *
   * @throws the errors of {@link DistributedMutex.run}.
   */
  run<T>(fn: (handle: ReadHandle) => Promise<T>, options?: RunOptions): Promise<T>;
}

/**
 * A lock for many readers or one writer, granted in request order. All claims form one queue, ordered by create
 * revision, with readers under `read/` and writers under `write/`. A reader waits for the writers ahead of it, and a
 * writer for every claim ahead of it. A waiting writer therefore blocks later readers. Each claim watches one
 * predecessor at a time.
 */
export class ReadWriteLock {
  readonly read: ReadLock;
  readonly write: DistributedMutex;

  constructor(
    private readonly context: ConcurrencyContext,
    readonly name: string,
    private readonly targets: { readonly read: Target; readonly write: Target },
  ) {
    this.read = new DistributedMutex(context, name, targets.read);
    this.write = new DistributedMutex(context, name, targets.write);
  }

  /** The holders first, then the waiters in order. */
  queue(options: Omit<QueueReading, 'limit'> = {}): Promise<readonly Waiter[]> {
    return readWaiters(this.context, this.targets.write, options);
  }

  /** Emits the queue now, and after each change. */
  queue$(): Observable<readonly Waiter[]> {
    return observeWaiters(this.context, this.targets.write);
  }
}
