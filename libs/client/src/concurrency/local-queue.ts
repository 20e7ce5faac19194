import { cancellationOf } from '../base/cancellation.js';
import { type StopSignal, whenAborted } from '../base/stop.js';

/** A place in a local queue. `leave` is idempotent. */
export interface QueueTicket {
  leave(): void;
}

interface Waiter {
  readonly enter: () => void;
  /** Called with the number of callers that are still ahead. */
  readonly moved: ((ahead: number) => void) | undefined;
}

/** The callers that wait for one place. Joining and leaving cost nothing for waiters without `moved`. */
class Line {
  /** The waiters in order, each with its number of arrival. */
  private readonly waiters = new Map<Waiter, number>();
  /** An iterator of a map sees later entries too, and skips deleted ones. */
  private readonly turns = this.waiters.keys();
  private readonly positions = new Map<Waiter, { readonly arrival: number; ahead: number }>();
  private arrivals = 0;

  join(waiter: Waiter): void {
    const arrival = ++this.arrivals;
    const { size: ahead } = this.waiters.set(waiter, arrival);
    if (waiter.moved === undefined) return;
    this.positions.set(waiter, { arrival, ahead });
    waiter.moved(ahead);
  }

  /** Lets the first waiter enter. False when there is none; the line cannot be used again then. */
  advance(): boolean {
    const { value: first } = this.turns.next();
    if (first === undefined) return false;
    first.enter();
    this.leave(first);
    return true;
  }

  leave(waiter: Waiter): void {
    const left = this.waiters.get(waiter);
    if (left === undefined) return;
    this.waiters.delete(waiter);
    this.positions.delete(waiter);
    // A call of `moved` may make other waiters leave or join.
    for (const [other, position] of [...this.positions])
      if (position.arrival > left && this.positions.has(other)) other.moved?.(--position.ahead);
  }
}

/**
 * Queues inside this process, first come, first served. The key of a lock is named after the lease, so two
 * callers with one session would share one key, and both would believe that they hold the lock. Only the
 * first one in this queue may use the key. The queue also saves requests: of all waiters in a process only
 * one asks the store.
 *
 * Invariant: a name is in the map exactly while its place is taken. It gets a line with its first waiter.
 */
export class LocalQueues {
  private readonly waiting = new Map<string, Line | undefined>();

  /** Returns the place at once, or undefined when it is taken. */
  tryEnter(name: string): QueueTicket | undefined {
    if (this.waiting.has(name)) return undefined;
    this.waiting.set(name, undefined);
    return this.place(name);
  }

  /**
   * Waits for the place until all earlier callers have left. `onQueued` is called with their number, at first
   * and after each change.
   *
   * @throws CancelledError (rejects) when the signal aborts first.
   */
  enter(name: string, signal: StopSignal, onQueued?: (ahead: number) => void): Promise<QueueTicket> {
    return new Promise((resolve, reject) => {
      if (signal.aborted) return reject(cancellationOf(signal));
      const place = this.tryEnter(name);
      if (place !== undefined) return resolve(place);
      const line = this.waiting.get(name) ?? new Line();
      this.waiting.set(name, line);
      const giveUp = (error: unknown): void => {
        forget();
        line.leave(waiter);
        reject(asError(error));
      };
      const forget = whenAborted(signal, () => giveUp(cancellationOf(signal)));
      const waiter: Waiter = {
        enter: () => {
          forget();
          resolve(this.place(name));
        },
        moved: onQueued && guarded(onQueued, giveUp),
      };
      line.join(waiter);
    });
  }

  private place(name: string): QueueTicket {
    let left = false;
    return {
      leave: () => {
        if (left) return;
        left = true;
        if (this.waiting.get(name)?.advance() !== true) this.waiting.delete(name);
      },
    };
  }
}

/** `onQueued` runs while another caller leaves the queue. So an error that it throws ends only its own wait. */
function guarded(onQueued: (ahead: number) => void, giveUp: (error: unknown) => void): Waiter['moved'] {
  return (ahead) => {
    try {
      onQueued(ahead);
    } catch (error) {
      giveUp(error);
    }
  };
}

function asError(error: unknown): Error {
  return error instanceof Error ? error : new Error(String(error), { cause: error });
}
