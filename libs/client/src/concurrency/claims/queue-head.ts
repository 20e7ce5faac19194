import { filter, firstValueFrom, Observable, type Subscriber, takeUntil } from 'rxjs';
import { pause, throwIfCancelled } from '../../base/cancellation.js';
import { type Revision } from '../../base/entry.js';
import { asConclaveError } from '../../base/error-mapping.js';
import { heldWhileSubscribed } from '../../base/process-hold.js';
import { Stop } from '../../base/stop.js';
import { aborted$ } from '../../watch/aborted.js';
import { type RevisionBatch } from '../../watch/revision-batch.js';
import { type ConcurrencyContext } from './context.js';
import { entryAfter, type QueueEntry, readHead } from './queue-entries.js';

type HeadContext = Pick<ConcurrencyContext, 'kv' | 'watches' | 'clock' | 'newBackoff' | 'closing' | 'host'>;

/** One subscriber, and the observer that serves it now. */
interface Seat {
  readonly subscriber: Subscriber<QueueEntry | null>;
  observer: HeadObserver;
}

/**
 * The first entries of the queues that a client observes. Only the first entry is watched: entries that join or leave
 * behind it cost nothing. The subscribers of a queue share one watch, and one read for each new first entry.
 */
export class QueueHeads {
  /** The observers that have not sent their first read yet, by prefix. */
  readonly starting = new Map<string, HeadObserver>();
  /** The observers that watch a first entry, by prefix. */
  readonly watching = new Map<string, HeadObserver>();

  /**
   * Emits the first entry of a queue now, and after each change of it; null while the queue is empty. The first value
   * is read after the subscription, so it is never older than a write that the subscriber knows of.
   */
  observe(context: HeadContext, prefix: string): Observable<QueueEntry | null> {
    const head$ = new Observable<QueueEntry | null>((subscriber) => {
      const observer = this.starting.get(prefix) ?? new HeadObserver(context, prefix, this).begin();
      const seat: Seat = { subscriber, observer };
      observer.join(seat);
      return () => seat.observer.leave(seat);
    });
    return heldWhileSubscribed(context.host, head$);
  }
}

/** Invariant: `head` was emitted last. It is the first entry at some revision, and revisions only grow. */
class HeadObserver {
  private readonly stop = new Stop();
  private readonly seats = new Set<Seat>();
  private head: QueueEntry | null = null;

  constructor(
    private readonly context: HeadContext,
    private readonly prefix: string,
    private readonly heads: QueueHeads,
  ) {}

  begin(): this {
    this.heads.starting.set(this.prefix, this);
    this.run().catch((error: unknown) => {
      this.withdraw();
      const isClosed = asConclaveError(error).code === 'closed';
      for (const { subscriber } of this.seats) {
        if (isClosed) subscriber.complete();
        else subscriber.error(error);
      }
    });
    return this;
  }

  join(seat: Seat): void {
    seat.observer = this;
    this.seats.add(seat);
  }

  leave(seat: Seat): void {
    this.seats.delete(seat);
    if (this.seats.size > 0) return;
    this.withdraw();
    this.stop.abort();
  }

  /** Takes no further subscribers for now. */
  private withdraw(): void {
    for (const observers of [this.heads.starting, this.heads.watching])
      if (observers.get(this.prefix) === this) observers.delete(this.prefix);
  }

  private async run(): Promise<void> {
    // Subscribers that come at the same moment share the first read.
    await Promise.resolve();
    let at: Revision | undefined;
    while (!this.stop.aborted) {
      this.withdraw();
      const { head, revision } = await this.read(at);
      this.emit(head);
      if (this.stop.aborted || this.handedOver()) return;
      this.heads.watching.set(this.prefix, this);
      at = await this.untilChanged(head, revision);
    }
  }

  private emit(head: QueueEntry | null): void {
    this.head = head;
    for (const { subscriber } of this.seats) subscriber.next(head);
  }

  /**
   * Hands the subscribers to an observer that has emitted the same entry last: both would emit the same from now on.
   * That does not hold for an empty queue, since the other observer may have found it empty at an earlier time.
   */
  private handedOver(): boolean {
    const { head } = this;
    const other = this.heads.watching.get(this.prefix);
    if (head === null || other?.head?.key !== head.key || other.head.revision !== head.revision) return false;
    for (const seat of this.seats) other.join(seat);
    return true;
  }

  /** Resolves when another entry may be the first one: with the revision of that, or undefined after a gap. */
  private async untilChanged(head: QueueEntry | null, revision: Revision): Promise<Revision | undefined> {
    const range = head === null ? { key: this.prefix, prefix: true } : { key: head.key, prefix: false };
    const options = { prefix: range.prefix, fromRevision: revision + 1n, trackKeys: false } as const;
    const changed$ = this.context.watches.events(range.key, options).pipe(
      filter((batch) => !this.isSameHead(head, batch)),
      takeUntil(aborted$(this.stop)),
    );
    const batch = await firstValueFrom(changed$, { defaultValue: undefined });
    if (batch === undefined) throwIfCancelled(this.context.closing);
    return batch?.cause === 'change' ? batch.revision : undefined;
  }

  /** The first entry only has a new value, which is emitted here. */
  private isSameHead(head: QueueEntry | null, { cause, changes }: RevisionBatch): boolean {
    const [change] = changes;
    if (head === null || cause !== 'change' || changes.length !== 1 || change?.type !== 'put') return false;
    if (change.createRevision !== head.token) return false;
    this.emit(entryAfter(change));
    return true;
  }

  /**
   * Reads the first entry, at a revision if the store still has it: it may be compacted, or the store may have been
   * replaced by an earlier one. Retries until the store answers.
   */
  private async read(at: Revision | undefined): Promise<{ head: QueueEntry | null; revision: Revision }> {
    const { kv, clock, newBackoff, closing } = this.context;
    const backoff = newBackoff();
    let revision = at;
    for (;;) {
      throwIfCancelled(this.stop);
      throwIfCancelled(closing);
      try {
        return await readHead(kv, this.prefix, revision);
      } catch (error) {
        const { code, retryable } = asConclaveError(error);
        if (code === 'compacted' || code === 'future-revision') revision = undefined;
        else if (!retryable) throw error;
      }
      await pause(clock, backoff.next(), this.stop);
    }
  }
}
