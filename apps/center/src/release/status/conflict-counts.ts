import { type DraftRow, formatRef, type NamespaceId } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { effectiveDraft } from '../../editing/draft/effective-draft.js';
import { type Principal } from '../../platform/access/principal.js';
import { readNamespace } from '../../platform/namespace/stored-namespace.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { LiveRows, ofKind } from '../../platform/store/live-rows.js';

/** Counts the conflicts of drafts. A draft is merged once for each release, however often the status is requested. */
@Injectable()
export class ConflictCounts {
  private readonly known = new WeakMap<DraftRow, { readonly release: bigint; readonly count: number }>();

  constructor(
    private readonly client: StoreClient,
    private readonly rows: LiveRows,
  ) {}

  /** By `app/namespace`, for the drafts that the caller can view and that began before the current release. */
  async of(principal: Principal, env: string): Promise<ReadonlyMap<string, number>> {
    const [config, drafts] = await Promise.all([this.rows.read('config'), this.rows.read('drafts')]);
    const releases = new Map(
      ofKind(config, 'current')
        .filter(({ key }) => key.id.env === env)
        .map(({ key, row }) => [formatRef(key.id), row.release]),
    );
    const counts = new Map<string, number>();
    for (const { key, row } of ofKind(drafts, 'draft')) {
      const release = releases.get(formatRef(key.id)) ?? row.basedOn;
      if (key.id.env !== env || release === row.basedOn || !principal.may('viewer', key.id)) continue;
      if (this.known.get(row)?.release !== release)
        this.known.set(row, { release, count: await this.count(key.id) });
      counts.set(formatRef(key.id), this.known.get(row)!.count);
    }
    return counts;
  }

  private async count(id: NamespaceId): Promise<number> {
    const stored = await readNamespace(this.client, id, { includesDeleted: true });
    return (await effectiveDraft(this.client, stored))?.conflicts.length ?? 0;
  }
}
