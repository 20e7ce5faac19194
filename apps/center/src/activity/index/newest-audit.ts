import { type Revision } from '@conclave/client';
import { centerPrefixes } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { StoreClient } from '../../platform/runtime/runtime.js';

/**
 * Finds the revision of the newest audit entry. Every searchable change is written together with an entry, so
 * an index that has this revision is complete.
 */
@Injectable()
export class NewestAudit {
  constructor(private readonly client: StoreClient) {}

  /** 0n when there are no entries. */
  async revision(): Promise<Revision> {
    const { entries } = await this.client.kv.range(centerPrefixes.audit, {
      prefix: true,
      limit: 1,
      keysOnly: true,
      sort: { by: 'key', order: 'descend' },
    });
    return entries[0]?.modRevision ?? 0n;
  }
}
