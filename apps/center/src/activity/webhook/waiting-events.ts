import { type WaitingEvents } from '@conclave/center-api';
import { type Entry } from '@conclave/client';
import { auditKeysUntil } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { Changes } from '../../pipeline/changes/changes.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { affectedByEvent } from './affected-namespaces.js';
import { filtered, payloadOf } from './payload.js';
import { ageMaxMs } from './retry-policy.js';
import { type Cursor, type WebhookRow } from './webhook-rows.js';

/** The number of audit entries that one count examines. */
const entriesMax = 200;

/** Counts the events that a retrying webhook has not delivered yet. */
@Injectable()
export class WaitingEventCounter {
  /** The last count of each webhook. An open page polls, and a filter for apps needs several reads per entry. */
  private readonly counted = new Map<string, { readonly subject: string; readonly count: number }>();

  constructor(
    private readonly client: StoreClient,
    private readonly changes: Changes,
  ) {}

  /** Events that are too old for a retry are left out, so that the read does not scan the whole audit log. */
  async count(row: WebhookRow, cursor: Cursor, attemptedAt: number): Promise<WaitingEvents> {
    const { entries, more } = await this.client.kv.range(
      auditKeysUntil(Math.max(0, attemptedAt - ageMaxMs)),
      {
        rangeEnd: auditKeysUntil(Number.MAX_SAFE_INTEGER),
        minModRevision: cursor.key === undefined ? cursor.revision + 1n : cursor.revision,
        limit: entriesMax,
      },
    );
    const later = entries.filter(
      ({ key, modRevision }) => modRevision > cursor.revision || key > (cursor.key ?? ''),
    );
    const subject = JSON.stringify([row.createdAt, later.map(({ key }) => key)]);
    const last = this.counted.get(row.name);
    const count = last?.subject === subject ? last.count : await this.countMatches(row, later);
    this.counted.set(row.name, { subject, count });
    // The event that is being retried waits in any case.
    return { count: Math.max(1, count), hasMore: more };
  }

  private async countMatches(row: WebhookRow, entries: readonly Entry[]): Promise<number> {
    const { client, changes } = this;
    let count = 0;
    for (const { text, modRevision } of entries) {
      const payload = payloadOf(text);
      if (payload === undefined) continue;
      const match = await filtered(payload, row, async (released) =>
        row.apps.length === 0 ? [] : affectedByEvent({ client, changes }, released, payload, modRevision),
      );
      if (match !== undefined) count += 1;
    }
    return count;
  }
}
