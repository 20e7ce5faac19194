import { deserialize, serialize } from 'node:v8';
import { formatRef, type NamespaceId } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { LRUCache } from 'lru-cache';
import { type ConfigHistory, type ReleaseGroup } from '../../activity/history/config-history.js';
import { type Moment } from '../../activity/history/release-chain.js';
import {
  type EffectiveDifference,
  effectiveDifference,
  type Origin,
} from '../../pipeline/changes/effective-values.js';
import { type RoleHolder } from '../../platform/namespace/sharing.js';

const cacheBytesMax = 24 * 1024 * 1024;

/**
 * The effective differences of past releases, unmasked. A timeline would otherwise parse dozens of documents for each
 * request. The key names the compared rows and what the caller may view of them, so nothing has to be invalidated.
 */
@Injectable()
export class PastDifferences {
  private readonly cache = new LRUCache<string, EffectiveDifference>({ maxSize: cacheBytesMax });

  async of(
    caller: RoleHolder,
    history: ConfigHistory,
    id: NamespaceId,
    { before, after }: ReleaseGroup,
  ): Promise<EffectiveDifference> {
    const key = JSON.stringify([
      id.env,
      await sideKey(caller, history, id, before),
      await sideKey(caller, history, id, after),
    ]);
    const known = this.cache.get(key);
    if (known !== undefined) return known;
    const { leaves, ...rest } = await effectiveDifference(id, history.at(before), history.at(after));
    // Without an earlier release, every value would look new.
    const certain = rest.hasGap
      ? leaves.filter(({ from, to }) => from !== undefined && to !== undefined)
      : leaves;
    // Parsed strings can be slices that keep their whole document in memory. A copy does not.
    const copy = serialize({
      ...rest,
      leaves: certain.map((leaf) => ({ ...leaf, from: withoutText(leaf.from), to: withoutText(leaf.to) })),
    });
    const difference = deserialize(copy) as EffectiveDifference;
    this.cache.set(key, difference, { size: 3 * copy.length + 2 * key.length + 400 });
    return difference;
  }
}

function sideKey(
  caller: RoleHolder,
  history: ConfigHistory,
  id: NamespaceId,
  moment: Moment,
): Promise<readonly unknown[]> {
  const parts = history.withBases(id, moment).map(async (ref) => {
    const release = history.releaseAt(ref, moment);
    if (typeof release !== 'object') return [formatRef(ref), release];
    const row = [formatRef(ref), String(release.revision), release.head.sha256];
    if (caller.may('viewer', release.id)) return row;
    const { secrets = [] } = (await history.layers.publicPast(release.id)) ?? {};
    return [...row, await history.isVisible(release), secrets.map(({ path, list }) => [path, list])];
  });
  return Promise.all(parts);
}

function withoutText(origin: Origin | undefined): Origin | undefined {
  if (origin === undefined) return undefined;
  const { id, format, isVisible } = origin.layer;
  return { path: origin.path, layer: { id, format, isVisible, content: '', extends: [] } };
}
