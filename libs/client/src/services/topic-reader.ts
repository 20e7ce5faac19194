import { Buffer } from 'node:buffer';
import { firstValueFrom, filter, type Subscriber, takeUntil, tap } from 'rxjs';
import { pause, throwIfCancelled } from '../base/cancellation.js';
import { type Entry } from '../base/entry.js';
import { asConclaveError } from '../base/error-mapping.js';
import { CompactedError, StoreReplacedError } from '../base/errors.js';
import { op } from '../kv/operations.js';
import { rangeResult } from '../kv/txn.js';
import { aborted$ } from '../watch/aborted.js';
import { type RevisionBatch } from '../watch/revision-batch.js';
import { type ServiceContext } from './context.js';
import { type Cursor, decodeMessage, floorOf, type Message, type TopicKeys } from './message.js';
import { storedMessages } from './stored-messages.js';

/** Up to so many messages are read with one request. */
const pageSize = 500;

/**
 * One subscription of a topic. It reads the existing messages, then follows the history, and reads again
 * whenever the history has a gap.
 *
 * Invariant: every message with a revision up to `position` was delivered, or lay before the beginning. No
 * later message was delivered.
 */
export class TopicReader {
  private position = 0n;
  /** False until the store has given the start position, unless the caller has. */
  private hasPosition: boolean;
  private isAtBeginning: boolean;
  private readonly stop = new AbortController();

  constructor(
    private readonly context: ServiceContext,
    private readonly topic: string,
    private readonly keys: TopicKeys,
    private readonly after: Cursor | 'beginning' | undefined,
    private readonly subscriber: Subscriber<Message>,
  ) {
    this.hasPosition = typeof after === 'bigint';
    this.isAtBeginning = after === 'beginning';
  }

  begin(): void {
    this.subscriber.add(
      this.context.replaced$.subscribe(() => {
        if (this.hasPosition) this.subscriber.error(this.foreignCursor());
      }),
    );
    this.run().catch((error: unknown) => {
      if (this.stop.signal.aborted) return;
      if (asConclaveError(error).code === 'closed') this.subscriber.complete();
      else this.subscriber.error(error);
    });
  }

  end(): void {
    this.stop.abort();
  }

  private async run(): Promise<void> {
    let revision = await this.start();
    for (;;) {
      revision ??= await this.catchUp();
      throwIfCancelled(this.context.closing);
      if (this.stop.signal.aborted) return;
      await this.follow(revision + 1n);
      revision = undefined;
    }
  }

  /**
   * Finds the start position. Returns the revision to follow from, or undefined when existing messages have
   * to be read first.
   */
  private async start(): Promise<bigint | undefined> {
    if (typeof this.after === 'bigint') {
      this.position = this.after;
      return undefined;
    }
    if (this.after === 'beginning') return undefined;
    const { revision } = await this.read(() => this.context.kv.txn().do(op.get(this.keys.floor)).commit());
    this.startAt(revision);
    return revision;
  }

  private startAt(position: bigint): void {
    this.position = position;
    this.hasPosition = true;
  }

  /**
   * Delivers the stored messages that were not delivered yet. Returns the revision up to which nothing is
   * missing.
   */
  private async catchUp(): Promise<bigint> {
    for (;;) {
      const first = op.range(this.keys.messages, { prefix: true, limit: pageSize, ...this.missing() });
      const result = await this.read(() => this.context.kv.txn().do(op.get(this.keys.floor), first).commit());
      const { revision } = result;
      if (this.stop.signal.aborted) return revision;
      const floor = floorOf(rangeResult(result, 0)[0]);
      // The beginning is read together with the first messages, so that no removal can come between the two.
      if (!this.hasPosition) this.startAt(floor);
      this.checkPosition(revision, floor);
      const page = rangeResult(result, 1);
      if (page.length < pageSize) {
        this.deliverAll([...page].sort((a, b) => (a.modRevision < b.modRevision ? -1 : 1)));
        return revision;
      }
      if (await this.deliverStored(revision)) return revision;
    }
  }

  /**
   * Leaves out the messages that were delivered. A subscriber at the beginning misses all of them, so the store need
   * not look at more than the first page.
   */
  private missing(): { readonly minModRevision?: bigint } {
    return this.isAtBeginning ? {} : { minModRevision: this.position + 1n };
  }

  /** Delivers a large number of stored messages. False: the revision was compacted before the last one. */
  private async deliverStored(revision: bigint): Promise<boolean> {
    const { kv } = this.context;
    return this.read(async () => {
      try {
        for await (const batch of storedMessages(kv, this.keys.messages, revision, this.position)) {
          if (this.stop.signal.aborted) return true;
          this.deliverAll(batch);
        }
        return true;
      } catch (error) {
        const { code } = asConclaveError(error);
        if (code === 'compacted') return false;
        // The store had this revision a moment ago.
        if (code === 'future-revision') throw this.foreignCursor();
        throw error;
      }
    });
  }

  /** @throws StoreReplacedError, CompactedError when messages behind the position are gone */
  private checkPosition(revision: bigint, floor: bigint): void {
    // A linearizable read is never older than a cursor of the same store. So this cursor comes from another
    // store.
    if (revision < this.position) throw this.foreignCursor();
    if (floor <= this.position) return;
    const lost = `messages of topic '${this.topic}' between ${this.position} and ${floor} are no longer kept`;
    throw new CompactedError(
      `${lost}: subscribe after 'beginning' for the rest, or publish with a longer keep`,
      floor,
    );
  }

  private deliverAll(entries: readonly Entry[]): void {
    for (const entry of entries) this.deliver(entry.key, entry.value, entry.modRevision);
  }

  /** Delivers each new message. Resolves when the history has a gap, or when this subscription has ended. */
  private async follow(fromRevision: bigint): Promise<void> {
    const { watches } = this.context;
    const options = { prefix: true, fromRevision, filter: ['put'], trackKeys: false } as const;
    const gap$ = watches.events(this.keys.messages, options).pipe(
      tap((batch) => this.onBatch(batch)),
      filter((batch) => batch.cause !== 'change'),
      takeUntil(aborted$(this.stop.signal)),
    );
    await firstValueFrom(gap$, { defaultValue: undefined });
  }

  private foreignCursor(): StoreReplacedError {
    return new StoreReplacedError(
      `the cursors of topic '${this.topic}' belong to another store: subscribe again`,
    );
  }

  private onBatch(batch: RevisionBatch): void {
    if (batch.cause !== 'change') return;
    for (const change of batch.changes) {
      if (change.type === 'put') this.deliver(change.key, change.value, change.modRevision);
    }
  }

  private deliver(key: string, value: Uint8Array, revision: bigint): void {
    if (revision <= this.position) return;
    this.position = revision;
    this.isAtBeginning = false;
    const message = decodeMessage(value);
    if (message === undefined) return;
    const { body } = message;
    const text = Buffer.from(body.buffer, body.byteOffset, body.byteLength).toString('utf8');
    const id = key.slice(this.keys.messages.length);
    this.subscriber.next({ topic: this.topic, id, body, text, cursor: revision });
  }

  /** Retries a read until it succeeds, or until retrying is pointless. */
  private async read<T>(attempt: () => Promise<T>): Promise<T> {
    const { clock, newBackoff, closing } = this.context;
    const backoff = newBackoff();
    for (;;) {
      throwIfCancelled(this.stop.signal);
      throwIfCancelled(closing);
      try {
        return await attempt();
      } catch (error) {
        if (!asConclaveError(error).retryable) throw error;
      }
      await pause(clock, backoff.next(), this.stop.signal);
    }
  }
}
