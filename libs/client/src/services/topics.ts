import { Observable } from 'rxjs';
import { settledWithin } from '../base/cancellation.js';
import { InvalidArgumentError } from '../base/errors.js';
import { type Duration, durationMs } from '../base/duration.js';
import { type Entry } from '../base/entry.js';
import { bytesOf } from '../base/key-range.js';
import { heldUntil, heldWhileSubscribed } from '../base/process-hold.js';
import { type Closable } from '../concurrency/claims/closing.js';
import { explain, explained } from '../concurrency/claims/permission-error.js';
import { type ScopeOptions } from '../concurrency/claims/scopes.js';
import { compare, op } from '../kv/operations.js';
import { type ServiceContext } from './context.js';
import {
  type Cursor,
  decodeMessage,
  encodeMessage,
  floorOf,
  type Message,
  type TopicKeys,
  topicKeys,
} from './message.js';
import { putOnce, randomName } from './own-put.js';
import { storedMessages } from './stored-messages.js';
import { TopicReader } from './topic-reader.js';

export interface PublishOptions extends ScopeOptions {
  /** How long the message is kept, by the store's time; default 1 hour. */
  readonly keep?: Duration;
}

export interface SubscribeOptions extends ScopeOptions {
  /** Begins after this message, or with the oldest one that is kept (`'beginning'`). A cursor can be a decimal string. Default: from now on. */
  readonly after?: Cursor | 'beginning' | (string & {});
}

/**
 * The number of removals in one transaction. Every server accepts it (etcd's default limit is 128
 * operations).
 */
const removalsAtOnce = 100;
/** Each publisher removes expired messages at most this often. */
const tidyEveryMs = 60_000;
/** How long `close()` waits for a removal that has begun. */
const tidyAtCloseMs = 1_000;

/**
 * Delivers small messages to all subscribers. It is not a work queue: every subscriber gets every message. Each
 * message is a key of its own. Publishers remove expired messages, and record in the same transaction up to
 * which revision they did. So a subscriber that missed some is notified. In app scopes, the config center
 * also removes those of quiet topics.
 */
export class Topics {
  private published = 0;
  /** The last time that this client removed expired messages, by topic, on the monotonic clock. */
  private readonly tidiedAt = new Map<string, number>();
  private forgottenAt = -Infinity;

  constructor(private readonly context: ServiceContext) {}

  /**
   * Publishes a message. Resolves with its position when it is as durable as any write. If the response is
   * lost, the call is retried without publishing twice.
   *
   * @throws MaybeAppliedError when a response was lost and no retry has succeeded; InvalidArgumentError; any
   * ConclaveError of the store (rejects).
   */
  async publish(topic: string, body: string | Uint8Array, options: PublishOptions = {}): Promise<Cursor> {
    const location = this.context.scopes.locateInOneScope('topics', topic, options);
    const keys = topicKeys(location.prefix);
    const { kv, clock, newBackoff, disconnected, time, host, random, scopes } = this.context;
    const keepMs = durationMs(options.keep ?? '1h', 'keep');
    let bytes: Uint8Array = bytesOf(body);
    if (time.isUnconfirmed) {
      // The caller may reuse its buffer during the wait.
      bytes = new Uint8Array(bytes);
      await heldUntil(this.context.calls, () => time.measure());
    }
    const value = encodeMessage(time.latest() + keepMs, bytes);
    for (;;) {
      this.published += 1;
      const key = `${keys.messages}${host.identity}-${this.published}-${randomName(random)}`;
      const put = heldUntil(this.context.calls, () =>
        putOnce({ kv, clock, newBackoff, closing: disconnected }, { key, value }),
      );
      const outcome = await explained(put, scopes, location);
      if (outcome.kind !== 'put') continue;
      this.tidyNowAndThen(keys);
      return outcome.revision as bigint;
    }
  }

  /**
   * Delivers every message in order and none twice, over lost connections and compaction. No message is
   * missed while it is kept.
   *
   * Errors with CompactedError when messages after the cursor are no longer kept, and with StoreReplacedError
   * when the store was replaced, because cursors of another store mean nothing. Completes when the client
   * closes.
   */
  subscribe(topic: string, options: SubscribeOptions = {}): Observable<Message> {
    const location = this.context.scopes.locateInOneScope('topics', topic, options);
    const keys = topicKeys(location.prefix);
    const after = startOf(options.after);
    const message$ = new Observable<Message>((subscriber) => {
      const reader = new TopicReader(this.context, topic, keys, after, subscriber);
      subscriber.add(() => reader.end());
      reader.begin();
    });
    return heldWhileSubscribed(this.context.host, message$.pipe(explain(this.context.scopes, location)));
  }

  private tidyNowAndThen(keys: TopicKeys): void {
    const { clock, open } = this.context;
    const now = clock.monotonic();
    const last = this.tidiedAt.get(keys.floor);
    if (last !== undefined && now - last < tidyEveryMs) return;
    this.forgetQuietTopics(now);
    this.tidiedAt.set(keys.floor, now);
    // A failure does no harm: the next publisher removes what is left.
    const tidying = this.tidy(keys).catch(() => undefined);
    // Otherwise a topic whose publishers all close right after their message would grow without limit.
    const work: Closable = {
      drain: ({ lockMs }) => settledWithin(clock, Math.min(lockMs, tidyAtCloseMs), tidying),
    };
    open.add(work);
    void tidying.then(() => open.delete(work));
  }

  /** An application may use each topic only once. */
  private forgetQuietTopics(now: number): void {
    if (now - this.forgottenAt < tidyEveryMs) return;
    this.forgottenAt = now;
    for (const [topic, at] of this.tidiedAt) if (now - at >= tidyEveryMs) this.tidiedAt.delete(topic);
  }

  /** Removes the oldest messages, up to the first one that is still kept. */
  private async tidy(keys: TopicKeys): Promise<void> {
    const { kv } = this.context;
    // Mostly nothing has expired, or little.
    const { entries, revision } = await kv.range(keys.messages, {
      prefix: true,
      sort: { by: 'mod', order: 'ascend' },
      limit: removalsAtOnce,
    });
    const last = entries.at(-1);
    if (!(await this.removeExpired(keys, entries)) || last === undefined || entries.length < removalsAtOnce)
      return;
    for await (const batch of storedMessages(kv, keys.messages, revision, last.modRevision))
      if (!(await this.removeExpired(keys, batch))) return;
  }

  /**
   * Removes the expired messages at the beginning of a batch. False: some are still kept, or another publisher
   * removes messages at the same time and will go on.
   */
  private async removeExpired(keys: TopicKeys, batch: readonly Entry[]): Promise<boolean> {
    const { kv, time } = this.context;
    const nowMs = time.earliest();
    const kept = batch.findIndex((entry) => (decodeMessage(entry.value)?.keepUntilMs ?? 0) > nowMs);
    const past = kept === -1 ? batch : batch.slice(0, kept);
    const last = past.at(-1);
    if (last === undefined) return false;
    const floor = await kv.get(keys.floor);
    // The recorded revision must not go back.
    if (floorOf(floor) >= last.modRevision) return false;
    const { succeeded } = await kv
      .txn()
      .if(compare.modRevision(keys.floor).equals(floor?.modRevision ?? 0n))
      .do(op.put(keys.floor, String(last.modRevision)), ...past.map((entry) => op.delete(entry.keyBytes)))
      .commit();
    return succeeded && kept === -1;
  }
}

/** JavaScript callers also pass a number, or the null of an empty database column. */
function startOf(after: unknown): Cursor | 'beginning' | undefined {
  if (after === undefined || after === null || after === '') return undefined;
  if (after === 'beginning' || typeof after === 'bigint') return after;
  if ((typeof after === 'string' && /^\s*\d+\s*$/.test(after)) || Number.isSafeInteger(after))
    return BigInt(after as string | number);
  throw new InvalidArgumentError(
    "after: must be 'beginning', or a message's cursor as a bigint or a decimal string",
  );
}
