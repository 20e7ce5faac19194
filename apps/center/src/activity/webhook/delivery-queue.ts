import { attemptResult, type WebhookAttempt, type WebhookPayload } from '@conclave/center-api';
import { compare, op } from '@conclave/client';
import { type Changes } from '../../pipeline/changes/changes.js';
import { type Term } from '../../platform/jobs/job.js';
import { type CenterClock, type DefectLog, type StoreClient } from '../../platform/runtime/runtime.js';
import { type StoreWriter } from '../../platform/store/store-writer.js';
import { affectedByEvent } from './affected-namespaces.js';
import { type AuditFeed, type FeedPage } from './audit-feed.js';
import { type ChatPacer, withAttemptTime } from './chat-pacer.js';
import { filtered, messageOf } from './payload.js';
import { goneStatus, retryDelayMs } from './retry-policy.js';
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
  readonly writer: StoreWriter;
  readonly clock: CenterClock;
  readonly sender: WebhookSender;
  readonly pacer: ChatPacer;
  readonly feed: AuditFeed;
  readonly changes: Changes;
  readonly log: DefectLog;
  readonly term: Term;
}

/** The cursor is also stored after this many entries that do not match, so that a new driver reads few again. */
const skippedMax = 100;
const logIntervalMs = 600_000;
/** A lost term ends within this time. */
const lostTermMs = 1_000;

/**
 * Delivers one webhook's events in order. The cursor moves after the response, so a crash repeats a message.
 *
 * Invariant: unsaved progress is stored before the next attempt, so a failure of the store repeats no message.
 */
export class DeliveryQueue {
  /** True while it needs a step when the feed has new entries. */
  isIdle = false;
  private progress: Progress | undefined;
  private isSaved = true;
  private page: FeedPage | undefined;
  private skipped = 0;
  private logged: { readonly at: number; readonly outcome: string } | undefined;
  private readonly stopped = new AbortController();

  /** @param revision The revision that wrote `row`. The queue ends when the row is rewritten or deleted. */
  constructor(
    private readonly context: DeliveryContext,
    readonly row: WebhookRow,
    private readonly revision: bigint,
  ) {}

  stop(): void {
    this.stopped.abort();
  }

  /** Makes at most one attempt. @returns the milliseconds until the next step (resolves); undefined when none is due. */
  async step(): Promise<number | undefined> {
    this.isIdle = false;
    const isFirst = this.progress === undefined;
    const progress = (this.progress ??= await this.load());
    const waitMs = isFirst ? this.requestedWaitMs(progress) : 0;
    if (waitMs > 0) return waitMs;
    if (!this.isSaved && !this.stopped.signal.aborted) await this.save(progress);
    if (this.stopped.signal.aborted) return undefined;
    const page = this.page ?? this.context.feed.read(progress.cursor);
    this.isIdle = page === undefined;
    if (page === undefined) return undefined;
    const { entries, end } = (this.page = await page);
    for (const [at, entry] of entries.entries()) {
      const payload =
        entry.payload &&
        (await filtered(entry.payload, this.row, (released) =>
          affectedByEvent(this.context, released, entry.payload!, entry.revision),
        ));
      if (payload !== undefined) return this.deliver(progress, payload, { entries: entries.slice(at), end });
    }
    this.page = undefined;
    this.progress = { ...progress, cursor: end };
    this.skipped += entries.length;
    if (this.skipped >= skippedMax) await this.save(this.progress);
    return 0;
  }

  private async load(): Promise<Progress> {
    const { kv } = this.context.client;
    const [webhook, entry] = await Promise.all(
      [webhookRoot, progressRoot].map((root) => kv.get(root + this.row.name)),
    );
    if (webhook?.modRevision !== this.revision) this.stop();
    const initial = { cursor: { revision: webhook?.createRevision ?? 0n }, delivered: 0, dropped: 0 };
    if (entry === null) return initial;
    const stored = decodeProgress(entry.text) ?? initial;
    // Keys that were copied from another cluster can name a revision that this one has not reached.
    const isForeign = stored.cursor.revision > entry.modRevision;
    return isForeign ? { ...stored, cursor: { revision: entry.modRevision } } : stored;
  }

  /** What remains of a `Retry-After` that an earlier driver received. A successful test cancels it. */
  private requestedWaitMs({ lastAttempt, retry }: Progress): number {
    if (retry === undefined || lastAttempt === undefined || lastAttempt.at === this.row.recoveredFrom)
      return 0;
    return Math.min(retry.at - this.context.clock.wall(), lastAttempt.retryAfterMs ?? 0);
  }

  /** The 410 response that applies to all later events, until a test succeeds. */
  private goneAttempt({ lastAttempt, retry }: Progress): WebhookAttempt | undefined {
    const isGone = retry === undefined && lastAttempt?.status === goneStatus;
    return isGone && lastAttempt.at !== this.row.recoveredFrom ? lastAttempt : undefined;
  }

  /** The URL is left out, because it can contain a token. */
  private logFailure(attempt: WebhookAttempt): void {
    const { clock, log } = this.context;
    const at = clock.wall();
    const outcome =
      attempt.status === goneStatus
        ? 'events are dropped until a test succeeds'
        : 'events are retried for 24 hours';
    if (this.logged?.outcome === outcome && Math.abs(at - this.logged.at) < logIntervalMs) return;
    this.logged = { at, outcome };
    const { name } = this.row;
    const remedy = attempt.error === 'no-master-key' ? 'copy the keyring to this center' : 'fix the cause';
    log.warn?.(
      `delivery to webhook ${name} failed (${attemptResult(attempt)}); ${outcome}; ${remedy} and run: conclave config webhook test ${name}`,
    );
  }

  /** Sends the page's first entry, and keeps it there if it is to be sent again. */
  private async deliver(progress: Progress, payload: WebhookPayload, page: FeedPage): Promise<number> {
    const { sender, pacer, clock, term } = this.context;
    const gone = this.goneAttempt(progress);
    const pauseMs = gone === undefined ? await pacer.claim(this.row, progress.attemptTimes) : 0;
    if (pauseMs > 0) return pauseMs;
    // Another center has taken over from a frozen one, and may have sent this message already.
    if (!term.isHeld()) return lostTermMs;
    const [{ revision, key }, ...rest] = page.entries;
    const signal = AbortSignal.any([this.stopped.signal, term.signal]);
    const lastAttempt = gone ?? (await sender.send(this.row, messageOf(this.row, key, payload), signal));
    if (signal.aborted) return 0;
    if (!lastAttempt.delivered) this.logFailure(lastAttempt);
    // Without the keyring, nothing has reached the service.
    const attemptTimes =
      lastAttempt.error === 'no-master-key'
        ? progress.attemptTimes
        : withAttemptTime(this.row, progress.attemptTimes, lastAttempt.at);
    const failures = (progress.retry?.failures ?? 0) + 1;
    const ageMs = clock.wall() - Date.parse(payload.timestamp);
    const isFinal = lastAttempt.delivered || lastAttempt.status === goneStatus;
    const delayMs = isFinal ? undefined : retryDelayMs(failures, ageMs, lastAttempt.retryAfterMs);
    if (delayMs !== undefined) {
      await this.save({
        ...progress,
        lastAttempt,
        attemptTimes,
        retry: { failures, at: clock.wall() + delayMs },
      });
      return delayMs;
    }
    this.page = { ...page, entries: rest };
    const counter = lastAttempt.delivered ? 'delivered' : 'dropped';
    const done = { cursor: { revision, key }, lastAttempt, attemptTimes, retry: undefined };
    await this.save({ ...progress, ...done, [counter]: progress[counter] + 1 });
    return 0;
  }

  /** A failed condition means that the driver or the webhook has changed. */
  private async save(progress: Progress): Promise<void> {
    const { writer, term } = this.context;
    const { name } = this.row;
    this.progress = progress;
    this.isSaved = false;
    const isUnchanged = compare.modRevision(webhookRoot + name).equals(this.revision);
    const put = op.put(progressRoot + name, encodeProgress(progress));
    if ((await writer.commit([...term.fence, isUnchanged], [put])) === undefined) this.stop();
    this.isSaved = true;
    this.skipped = 0;
  }
}
