import { CenterError, type WebhookPayload } from '@conclave/center-api';
import { type Entry } from '@conclave/client';
import { centerPrefixes } from '@conclave/config-model';
import { Subject } from 'rxjs';
import { type StoreClient } from '../../platform/runtime/runtime.js';
import { payloadOf } from './payload.js';
import { type Cursor } from './webhook-rows.js';

export interface FeedEntry {
  readonly revision: bigint;
  readonly key: string;
  /** Undefined for an action that is not a webhook event. */
  readonly payload: WebhookPayload | undefined;
}

export interface FeedPage {
  readonly entries: readonly FeedEntry[];
  /** Where the next page starts. */
  readonly end: Cursor;
}

const { audit } = centerPrefixes;
const decoder = new TextDecoder();
const recentMax = 1_000;
const pageSize = 200;
const watchGap = 'the watch on the audit log had a gap; deliveries continue from their stored positions';

/**
 * The audit log in revision order. A read by revision makes the store scan the whole log, so all webhooks
 * share one watch, and only those that are behind its buffer read from the store.
 */
export class AuditFeed {
  private recent: readonly FeedEntry[] = [];
  /** Emits after new entries have arrived. */
  readonly added$ = new Subject<void>();

  /** @param floor The current revision. Later, `recent` contains all known entries after it. */
  constructor(
    private readonly client: StoreClient,
    private floor: bigint,
  ) {}

  /** Fills the buffer. Resolves when the signal aborts. A gap in the watch ends this feed with a transient error. */
  async follow(signal: AbortSignal): Promise<void> {
    const options = {
      prefix: true,
      fromRevision: this.floor + 1n,
      filter: ['put'],
      trackKeys: false,
    } as const;
    for await (const batch of this.client.watch.iterate(audit, { ...options, signal })) {
      if (batch.cause !== 'change') throw new CenterError({ code: 'unavailable', message: watchGap });
      const added = batch.changes.filter((change) => change.type === 'put');
      const all = [...this.recent, ...inOrder(added)];
      this.floor = all.at(-recentMax - 1)?.revision ?? this.floor;
      this.recent = all.filter(({ revision }) => revision > this.floor);
      this.added$.next();
    }
  }

  /** The next page after the cursor. Undefined, without a delay, when there is none until `added$` emits. */
  read(cursor: Cursor): Promise<FeedPage> | FeedPage | undefined {
    const first = cursor.key === undefined ? cursor.revision + 1n : cursor.revision;
    const isAfter = ({ revision, key }: FeedEntry): boolean =>
      revision > cursor.revision || (revision === first && key > (cursor.key ?? ''));
    if (first <= this.floor)
      return this.stored(first, this.floor).then(({ entries, end }) => ({
        entries: entries.filter(isAfter),
        end,
      }));
    const entries = this.recent.filter(isAfter);
    const last = entries.at(-1);
    return last && { entries, end: { revision: last.revision } };
  }

  /** Reads current keys and not the watch history, so a compaction loses nothing. */
  private async stored(minModRevision: bigint, maxModRevision: bigint): Promise<FeedPage> {
    const { kv } = this.client;
    const sort = { by: 'mod', order: 'ascend' } as const;
    const { entries } = await kv.range(audit, {
      prefix: true,
      minModRevision,
      maxModRevision,
      sort,
      limit: pageSize,
    });
    const last = entries[pageSize - 1]?.modRevision;
    if (last === undefined) return { entries: inOrder(entries), end: { revision: maxModRevision } };
    // The limit may have split a transaction.
    const rest = await kv.range(audit, { prefix: true, minModRevision: last, maxModRevision: last });
    const whole = [...entries.filter(({ modRevision }) => modRevision < last), ...rest.entries];
    return { entries: inOrder(whole), end: { revision: last } };
  }
}

function inOrder(entries: readonly Pick<Entry, 'key' | 'modRevision' | 'value'>[]): readonly FeedEntry[] {
  return entries
    .map(({ key, modRevision, value }) => ({
      key,
      revision: modRevision,
      payload: payloadOf(decoder.decode(value)),
    }))
    .sort((a, b) => Number(a.revision - b.revision) || (a.key < b.key ? -1 : 1));
}
