import { op } from '@conclave/client';
import { currentKey, decodeCurrent, type NamespaceId } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { releasesPrefix } from '../../platform/namespace/stored-namespace.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { ReleaseChain } from './release-chain.js';
import { ReleaseDigests } from './release-digests.js';

/** Reads the retained releases of a namespace. It does not authorize. */
@Injectable()
export class ReleaseChains {
  constructor(
    private readonly client: StoreClient,
    private readonly digests: ReleaseDigests,
  ) {}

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
