import { ChurnMap } from '../../base/churn-map.js';
import { cancellationOf } from '../../base/cancellation.js';
import { type Holder, type Release } from '../../base/process-hold.js';
import { type AbortListener, type Stop } from '../../base/stop.js';

/** A place in a local queue. `leave` is idempotent. */
export interface QueueTicket {
  /** The caller's claim in the store, once it has one. */
  claim?: { readonly isOwner: boolean; readonly withdrawal: Promise<unknown> | undefined };
  /** A read that shows whether the store responds. All attempts that find this place taken share it. */
  probe?: Promise<unknown> | undefined;
  leave(): void;
}

/** A caller's place in the queue. It stores the arguments of the wait, so the caller needs no closure to continue. */
export interface Turn<S extends Stop> {
  readonly place: QueueTicket;
  readonly stop: S;
  readonly onQueued: ((ahead: number) => void) | undefined;
}

/** A caller in a line. Thousands may wait, so a waiter is one object without closures. */
class Waiter<S extends Stop> implements AbortListener {
  constructor(
    private readonly line: Line<S>,
    readonly stop: S,
    private readonly resolve: (turn: Turn<S>) => void,
    private readonly reject: (error: Error) => void,
    readonly onQueued: ((ahead: number) => void) | undefined,
  ) {
    stop.add(this);
  }

  enter(place: QueueTicket): void {
    this.stop.remove(this);
    this.resolve({ place, stop: this.stop, onQueued: this.onQueued });
  }

  /** `onQueued` runs while another caller leaves the queue. So an error that it throws ends only its own wait. */
  moved(ahead: number): void {
    try {
      this.onQueued?.call(undefined, ahead);
    } catch (error) {
      this.reject(asError(error));
      this.stop.abort(error);
    }
  }

  onAbort(): void {
    this.line.leave(this);
    this.reject(cancellationOf(this.stop));
  }
}

/** The callers that wait for one place. Joining and leaving cost nothing for waiters without `onQueued`. */
class Line<S extends Stop> {
  /** The waiters in order, each with its number of arrival. */
  private readonly waiters = new Map<Waiter<S>, number>();
  /** An iterator of a map sees later entries too, and skips deleted ones. */
  private readonly turns = this.waiters.keys();
  private readonly positions = new Map<Waiter<S>, { readonly arrival: number; ahead: number }>();
  private arrivals = 0;
  /** One hold keeps the process running for all waiters. */
  private release: Release | undefined;

  constructor(private readonly holder: Holder) {}

  get first(): Waiter<S> | undefined {
    return this.waiters.keys().next().value;
  }

  join(waiter: Waiter<S>): void {
    const arrival = ++this.arrivals;
    const { size: ahead } = this.waiters.set(waiter, arrival);
    if (ahead === 1) this.release = this.holder.hold?.();
    if (waiter.onQueued === undefined) return;
    this.positions.set(waiter, { arrival, ahead });
    waiter.moved(ahead);
  }

  /** Lets the first waiter enter. False when there is none; the line cannot be used again then. */
  advance(place: QueueTicket): boolean {
    const { value: first } = this.turns.next();
    if (first === undefined) return false;
    first.enter(place);
    this.leave(first);
    return true;
  }

  leave(waiter: Waiter<S>): void {
    const left = this.waiters.get(waiter);
    if (left === undefined) return;
    this.waiters.delete(waiter);
    if (this.waiters.size === 0) this.release?.();
    if (this.positions.size === 0) return;
    this.positions.delete(waiter);
    // A call of `moved` may make other waiters leave or join.
    for (const [other, position] of [...this.positions])
      if (position.arrival > left && this.positions.has(other)) other.moved(--position.ahead);
  }
}

interface Occupancy<S extends Stop> {
  taken: number;
  newest?: QueueTicket;
  line: Line<S> | undefined;
}

/**
 * FIFO queues within this process. The key of a lock is named after the lease, so two callers with one session would
 * share one key, and both would believe that they hold the lock. Only the first one in this queue may use the key. The
 * queue also saves requests: of all waiters in a process only one sends requests to the store. Claims with unique keys
 * get several places, which only bound the load on the store.
 *
 * Invariants: a name is in the map exactly while one of its places is taken. Its wait list is created with its first
 * waiter. All callers of a name pass the same number of places.
 */
export class LocalQueues<S extends Stop> {
  private readonly queues = new ChurnMap<string, Occupancy<S>>();

  constructor(private readonly holder: Holder = {}) {}

  /** Returns a place at once, or undefined when all are taken. */
  tryEnter(name: string, places = 1): QueueTicket | undefined {
    const queue = this.queueOf(name);
    if (queue.taken >= places) return undefined;
    queue.taken += 1;
    return this.place(name, queue);
  }

  /**
   * Waits for a place. `onQueued` is called with the number of callers that must leave before, at first
   * and after each change.
   *
   * @throws CancelledError (rejects) when `stop` aborts first. An error of `onQueued` rejects, and aborts `stop`.
   */
  enter(name: string, stop: S, onQueued?: (ahead: number) => void, places = 1): Promise<Turn<S>> {
    return new Promise((resolve, reject) => {
      if (stop.aborted) return reject(cancellationOf(stop));
      const place = this.tryEnter(name, places);
      if (place !== undefined) return resolve({ place, stop, onQueued });
      const line = (this.queueOf(name).line ??= new Line<S>(this.holder));
      line.join(new Waiter(line, stop, resolve, reject, onQueued));
    });
  }

  /** The place that was taken last; undefined when all are free. */
  newest(name: string): QueueTicket | undefined {
    return this.queues.get(name)?.newest;
  }

  /** True when the caller with this stop is the first waiter, and the newest occupant is leaving. */
  isNext(name: string, stop: S): boolean {
    const queue = this.queues.get(name);
    return queue?.newest?.claim?.withdrawal !== undefined && queue.line?.first?.stop === stop;
  }

  private queueOf(name: string): Occupancy<S> {
    const queue = this.queues.get(name) ?? { taken: 0, line: undefined };
    this.queues.set(name, queue);
    return queue;
  }

  private place(name: string, queue: Occupancy<S>): QueueTicket {
    let left = false;
    queue.newest = {
      leave: () => {
        if (left) return;
        left = true;
        if (queue.line?.advance(this.place(name, queue)) === true) return;
        queue.line = undefined;
        if (--queue.taken === 0) this.queues.delete(name);
      },
    };
    return queue.newest;
  }
}

function asError(error: unknown): Error {
  return error instanceof Error ? error : new Error(String(error), { cause: error });
}
