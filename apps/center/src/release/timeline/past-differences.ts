import { deserialize, serialize } from 'node:v8';
import { formatRef, type NamespaceId } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { LRUCache } from 'lru-cache';
import { type ConfigHistory, type ReleaseGroup } from '../../activity/history/config-history.js';
import { type Moment } from '../../pipeline/changes/release-chain.js';
import {
  certainLeaves,
  type EffectiveDifference,
  effectiveDifference,
  type Layer,
  type Layers,
  type Merged,
  merged,
  mergedDifference,
  type Origin,
} from '../../pipeline/changes/effective-values.js';
import { type RoleHolder } from '../../platform/namespace/sharing.js';
import { changedSections } from './changed-sections.js';

const cacheBytesMax = 24 * 1024 * 1024;
const mergesMax = 8;

/**
 * The effective differences of past releases, unmasked. A timeline would otherwise parse dozens of documents for each
 * request. The key names the compared rows and what the caller may view of them, so nothing has to be invalidated.
 */
@Injectable()
export class PastDifferences {
  private readonly cache = new LRUCache<string, EffectiveDifference>({ maxSize: cacheBytesMax });
  /** For one request. Rows come newest first, so the state before one is the state after the next of its namespace. */
  private readonly merges = new WeakMap<ConfigHistory, LRUCache<string, Merged>>();

  async of(
    caller: RoleHolder,
    history: ConfigHistory,
    id: NamespaceId,
    group: ReleaseGroup,
  ): Promise<EffectiveDifference> {
    const { before, after } = group;
    const [from, to] = [
      await sideKey(caller, history, id, before),
      await sideKey(caller, history, id, after),
    ];
    const key = from + to;
    const known = this.cache.get(key);
    if (known !== undefined) return known;
    const { leaves, ...rest } =
      (await sectionDifference(await history.at(before)(id), await history.at(after)(id))) ??
      (await this.wholeDifference(history, id, group, [from, to]));
    const certain = certainLeaves(leaves, rest.hasGap);
    // Parsed strings can be slices that keep their whole document in memory. A copy does not.
    const copy = serialize({
      ...rest,
      leaves: certain.map((leaf) => ({ ...leaf, from: withoutText(leaf.from), to: withoutText(leaf.to) })),
    });
    const difference = deserialize(copy) as EffectiveDifference;
    this.cache.set(key, difference, { size: 3 * copy.length + 2 * key.length + 400 });
    return difference;
  }

  private async wholeDifference(
    history: ConfigHistory,
    id: NamespaceId,
    { before, after }: ReleaseGroup,
    [from, to]: readonly [string, string],
  ): Promise<EffectiveDifference> {
    const later = await this.merge(history, id, after, to);
    return mergedDifference(await this.merge(history, id, before, from), later);
  }

  private async merge(history: ConfigHistory, id: NamespaceId, moment: Moment, key: string): Promise<Merged> {
    const merges = this.merges.get(history) ?? new LRUCache<string, Merged>({ max: mergesMax });
    this.merges.set(history, merges);
    const state = merges.get(key) ?? (await merged(id, history.at(moment)));
    merges.set(key, state);
    return state;
  }
}

async function sectionDifference(before?: Layer, after?: Layer): Promise<EffectiveDifference | undefined> {
  if (before === undefined || after === undefined) return undefined;
  const texts = changedSections(before, after);
  const only =
    (layer: Layer, content: string): Layers =>
    () =>
      Promise.resolve({ ...layer, content });
  return texts && effectiveDifference(after.id, only(before, texts[0]), only(after, texts[1]));
}

async function sideKey(
  caller: RoleHolder,
  history: ConfigHistory,
  id: NamespaceId,
  moment: Moment,
): Promise<string> {
  const parts = history.withBases(id, moment).map(async (ref) => {
    const release = history.releaseAt(ref, moment);
    if (typeof release !== 'object') return [formatRef(ref), release];
    const row = [formatRef(ref), String(release.revision), release.head.sha256];
    if (caller.may('viewer', release.id)) return row;
    const { secrets = [] } = (await history.layers.publicPast(release.id)) ?? {};
    return [...row, await history.isVisible(release), secrets.map(({ path, list }) => [path, list])];
  });
  return JSON.stringify([id.env, await Promise.all(parts)]);
}

function withoutText(origin: Origin | undefined): Origin | undefined {
  if (origin === undefined) return undefined;
  const { id, format, isVisible } = origin.layer;
  return { path: origin.path, layer: { id, format, isVisible, content: '', extends: [] } };
}
