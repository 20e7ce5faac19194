import { type UnapprovedRelease } from '@conclave/center-api';
import { type Revision } from '@conclave/client';
import { ConfigModelError, decodeRelease, type NamespaceId, releaseKey } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { LRUCache } from 'lru-cache';
import { type Principal } from '../../platform/access/principal.js';
import { entriesUpTo } from '../../platform/runtime/cache-limit.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { LiveRows, ofKind } from '../../platform/store/live-rows.js';

/** Finds current releases that did not pass the approval gate. */
@Injectable()
export class UnapprovedReleases {
  private readonly cleared = new LRUCache<string, boolean>(entriesUpTo(50_000));

  constructor(
    private readonly client: StoreClient,
    private readonly rows: LiveRows,
  ) {}

  /** @param since the revision at which protection began. */
  async list(principal: Principal, env: string, since: Revision): Promise<readonly UnapprovedRelease[]> {
    const { entries } = await this.rows.view('config');
    const found: UnapprovedRelease[] = [];
    for (const { value, modRevision } of entries.values()) {
      const [current] = modRevision > since ? ofKind([value], 'current') : [];
      if (current?.key.id.env !== env || !principal.may('viewer', current.key.id)) continue;
      const { id } = current.key;
      if (await this.isCleared(id, current.row.release, modRevision)) continue;
      found.push({ app: id.app, namespace: id.namespace, release: String(current.row.release) });
    }
    return found;
  }

  /** A release writes both rows in one transaction, so different revisions reveal a direct write. */
  private async isCleared(id: NamespaceId, number: bigint, revision: Revision): Promise<boolean> {
    const key = releaseKey(id, number);
    const known = this.cleared.get(`${key}@${revision}`);
    if (known !== undefined) return known;
    const entry = await this.client.kv.get(key);
    const isCleared = entry?.modRevision === revision && hasApproval(entry.text);
    this.cleared.set(`${key}@${revision}`, isCleared);
    return isCleared;
  }
}

function hasApproval(text: string): boolean {
  try {
    return decodeRelease(text).approval !== undefined;
  } catch (error) {
    if (error instanceof ConfigModelError) return false;
    throw error;
  }
}
