import { op } from '@conclave/client';
import { currentKey, decodeCurrent, type NamespaceId } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { releasesPrefix } from '../../platform/namespace/stored-namespace.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { ReleaseChain } from './release-chain.js';
import { ReleaseDigests, type ReleaseHead } from './release-digests.js';
import { isReturn, UndoneReleases } from './undone-releases.js';

/** Reads the retained releases of a namespace. It does not authorize. */
@Injectable()
export class ReleaseChains {
  constructor(
    private readonly client: StoreClient,
    private readonly digests: ReleaseDigests,
  ) {}

  /**
   * The rollback or restore that has undone a release, as far as the history up to `latest` shows. The undo of an
   * ordinary release reads nothing, because it must not wait.
   */
  async undoOf(id: NamespaceId, number: bigint, latest: ReleaseHead): Promise<ReleaseHead | undefined> {
    if (number === latest.basedOn && !isReturn(latest)) return undefined;
    const earlier = (await this.read(id)).releases.flatMap(({ head }) =>
      head.number < latest.number ? head : [],
    );
    return new UndoneReleases([...earlier, latest]).undoOf(number);
  }

  async read(id: NamespaceId): Promise<ReleaseChain> {
    const { results } = await this.client.kv
      .txn()
      .do(op.get(currentKey(id)), op.range(releasesPrefix(id), { prefix: true, keysOnly: true }))
      .commit();
    const [[current] = [], listed = []] = results.map((result) =>
      result.kind === 'range' ? result.entries : [],
    );
    // A release whose row has a lease was never current.
    const rows = listed.filter(({ lease }) => lease === 0n);
    const stored = (await this.digests.heads(rows)).flatMap((head, at) =>
      head === undefined ? [] : [{ id, head, revision: rows[at]!.createRevision }],
    );
    const number = current === undefined ? 0n : decodeCurrent(current.text).release;
    return new ReleaseChain(id, { number, revision: current?.modRevision ?? 0n }, stored);
  }
}
