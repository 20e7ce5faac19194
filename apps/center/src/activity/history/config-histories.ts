import { encodeSegment, formatRef, type NamespaceId, parseKey } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { type AppId } from '../../fleet/declared/declared-builds.js';
import { type ReleaseChain } from '../../pipeline/changes/release-chain.js';
import { ReleaseChains } from '../../pipeline/changes/release-chains.js';
import { ReleasedLayers } from '../../pipeline/changes/released-layers.js';
import { distinctRefs } from '../../platform/namespace/dependents.js';
import { type RoleHolder } from '../../platform/namespace/sharing.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { PublicNamespaces } from '../../platform/store/public-namespaces.js';
import { Tombstones } from '../../platform/store/tombstones.js';
import { ConfigHistory } from './config-history.js';

/** Parallel reads share a write to the socket. The limit bounds the memory for large documents. */
const parallelChains = 3;

/** Reads the histories from which timelines, earlier values and restores are computed. It does not authorize. */
@Injectable()
export class ConfigHistories {
  constructor(
    private readonly client: StoreClient,
    private readonly chains: ReleaseChains,
    private readonly publics: PublicNamespaces,
    private readonly tombstones: Tombstones,
  ) {}

  /** The namespaces of an app that have a release: by default those that exist, or else the deleted ones. */
  async namespacesOf(
    { env, app }: AppId,
    state: 'existing' | 'deleted' = 'existing',
  ): Promise<readonly NamespaceId[]> {
    const prefix = `/conclave/config/${encodeSegment(env, 'env')}/${encodeSegment(app, 'app')}/`;
    const { entries } = await this.client.kv.range(prefix, { prefix: true, keysOnly: true });
    const deletions = await this.tombstones.read();
    return entries.flatMap((entry) => {
      const key = parseKey(entry.key);
      return key?.kind === 'current' && deletions.hides(key.id) === (state === 'deleted') ? [key.id] : [];
    });
  }

  async of(caller: RoleHolder, env: string, subjects: readonly NamespaceId[]): Promise<ConfigHistory> {
    const chains = new Map<string, ReleaseChain>();
    await this.addChains(chains, subjects);
    const bases = [...chains.values()].flatMap(({ releases }) =>
      releases.flatMap(({ head }) => head.extends),
    );
    await this.addChains(
      chains,
      distinctRefs(bases).flatMap((base) => (chains.has(formatRef(base)) ? [] : { ...base, env })),
    );
    return new ConfigHistory(
      subjects,
      chains,
      new ReleasedLayers(this.client, env, caller, await this.publics.read()),
    );
  }

  private async addChains(chains: Map<string, ReleaseChain>, ids: readonly NamespaceId[]): Promise<void> {
    for (let from = 0; from < ids.length; from += parallelChains) {
      const batch = await Promise.all(
        ids.slice(from, from + parallelChains).map((id) => this.chains.read(id)),
      );
      for (const chain of batch) chains.set(formatRef(chain.id), chain);
    }
  }
}
