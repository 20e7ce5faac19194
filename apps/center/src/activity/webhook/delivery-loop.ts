import { type WebhookPayload } from '@conclave/center-api';
import { compare, type Comparison, type Entry, op } from '@conclave/client';
import { type CenterClock, type StoreClient } from '../../platform/runtime/runtime.js';
import { isOutage } from '../../platform/store/store-away.js';
import { type AuditFeed, type FeedEntry } from './audit-feed.js';
import { filtered, messageOf } from './payload.js';
import { retryDelayMs } from './retry-policy.js';
import {
  decodeProgress,
  encodeProgress,
  type Progress,
  progressRoot,
  webhookRoot,
  type WebhookRow,
} from './webhook-rows.js';
import { type WebhookSender } from './webhook-sender.js';

export interface DeliveryContext {
  readonly client: StoreClient;
  readonly clock: CenterClock;
  readonly sender: WebhookSender;
  readonly feed: AuditFeed;
  readonly fence: Comparison;
}

const storeRetryMs = 1_000;
/** The cursor is also stored after this many entries that do not match, so that a new driver reads few again. */
const skippedMax = 100;

/** Delivers one webhook's events in order. The cursor moves after the response, so a crash repeats a message. */
export class DeliveryLoop {
  private progress: Progress = { cursor: { revision: 0n }, delivered: 0, dropped: 0 };
  private readonly stopped = new AbortController();

  /** @param revision The revision that wrote `row`. The loop ends when the row is rewritten or deleted. */
  constructor(
    private readonly context: DeliveryContext,
    private readonly row: WebhookRow,
    private readonly revision: bigint,
  ) {}

  stop(): void {
    this.stopped.abort();
  }

  /** Resolves after `stop`, or when the store rejects a write because the driver or the webhook has changed. */
  async run(): Promise<void> {
    try {
      await this.load();
      await this.deliverAll();
    } catch (error) {
      if (!this.stopped.signal.aborted) throw error;
    }
  }

  private async load(): Promise<void> {
    const get = (root: string): Promise<Entry | null> =>
      this.retrying(() => this.context.client.kv.get(root + this.row.name));
    const [webhook, entry] = await Promise.all([get(webhookRoot), get(progressRoot)]);
    if (webhook?.modRevision !== this.revision) return this.stop();
    this.progress = { ...this.progress, cursor: { revision: webhook.createRevision } };
    if (entry === null) return;
    const stored = decodeProgress(entry.text) ?? this.progress;
    // Keys that were copied from another cluster can name a revision that this one has not reached.
    const isForeign = stored.cursor.revision > entry.modRevision;
    this.progress = isForeign ? { ...stored, cursor: { revision: entry.modRevision } } : stored;
  }

  private async deliverAll(): Promise<never> {
    for (let skipped = 0; ;) {
      const { entries, end } = await this.retrying(() =>
        this.context.feed.read(this.progress.cursor, this.stopped.signal),
      );
      for (const entry of entries) {
        const payload = entry.payload && filtered(entry.payload, this.row);
        skipped = payload === undefined ? skipped + 1 : 0;
        if (payload !== undefined) await this.deliver(entry, payload);
      }
      this.progress = { ...this.progress, cursor: end };
      if (skipped < skippedMax) continue;
      await this.save({});
      skipped = 0;
    }
  }

  private async deliver({ revision, key }: FeedEntry, payload: WebhookPayload): Promise<void> {
    const { sender, clock } = this.context;
    const message = messageOf(this.row, key, payload);
    for (;;) {
      this.stopped.signal.throwIfAborted();
      const lastAttempt = await sender.send(this.row, message, this.stopped.signal);
      const { delivered, dropped, retry } = this.progress;
      const done = { cursor: { revision, key }, lastAttempt, retry: undefined };
      if (lastAttempt.delivered) return this.save({ ...done, delivered: delivered + 1 });
      const failures = (retry?.failures ?? 0) + 1;
      const delayMs = retryDelayMs(failures, clock.wall() - Date.parse(payload.timestamp));
      if (delayMs === undefined) return this.save({ ...done, dropped: dropped + 1 });
      await this.save({ lastAttempt, retry: { failures, at: clock.wall() + delayMs } });
      await this.sleep(delayMs);
    }
  }

  private async save(change: Partial<Progress>): Promise<void> {
    const { client, fence } = this.context;
    const { name } = this.row;
    this.progress = { ...this.progress, ...change };
    const isUnchanged = compare.modRevision(webhookRoot + name).equals(this.revision);
    const put = op.put(progressRoot + name, encodeProgress(this.progress));
    const { succeeded } = await this.retrying(() => client.kv.txn().if(fence, isUnchanged).do(put).commit());
    if (!succeeded) this.stop();
  }

  /** Retries only the store request, so an outage of the store does not repeat a delivered message. */
  private async retrying<T>(request: () => Promise<T>): Promise<T> {
    for (;;) {
      this.stopped.signal.throwIfAborted();
      try {
        return await request();
      } catch (error) {
        if (!isOutage(error)) throw error;
      }
      await this.sleep(storeRetryMs);
    }
  }

  /** Ends early on `stop`. */
  private sleep(ms: number): Promise<void> {
    const { signal } = this.stopped;
    if (signal.aborted) return Promise.resolve();
    return new Promise((resolve) => {
      const wake = (): void => {
        timer.cancel();
        signal.removeEventListener('abort', wake);
        resolve();
      };
      const timer = this.context.clock.setTimer(ms, wake);
      signal.addEventListener('abort', wake);
    });
  }
}
