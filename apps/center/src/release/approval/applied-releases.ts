import { type Revision } from '@conclave/client';
import { type NamespaceId } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { ReleaseDigests, type ReleaseId } from '../../pipeline/changes/release-digests.js';
import { namespacesOf, type RequestRow } from '../../pipeline/protection/request-row.js';
import { releasesPrefix } from '../../platform/namespace/stored-namespace.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { Tombstones } from '../../platform/store/tombstones.js';

/** Finds the releases of an applied request. Each names its request, also if a rollout has promoted it later. */
@Injectable()
export class AppliedReleases {
  constructor(
    private readonly client: StoreClient,
    private readonly digests: ReleaseDigests,
    private readonly tombstones: Tombstones,
  ) {}

  /** @param usedAt the revision at which the request was marked as used. */
  async of(row: RequestRow, usedAt: Revision): Promise<readonly ReleaseId[]> {
    const deletions = await this.tombstones.read();
    const ids = namespacesOf(row).filter((id) => !deletions.hides(id));
    return (await Promise.all(ids.map((id) => this.find(id, row.id, usedAt)))).flat();
  }

  /** A request is bound to the release that it replaces, so only the next release can be its own. */
  private async find(id: NamespaceId, request: string, usedAt: Revision): Promise<readonly ReleaseId[]> {
    const { entries } = await this.client.kv.range(releasesPrefix(id), { prefix: true, keysOnly: true });
    const next = entries.find(({ modRevision }) => modRevision >= usedAt);
    const head = next && (await this.digests.head(next));
    return head?.approval?.request === request ? [{ id, number: head.number }] : [];
  }
}
