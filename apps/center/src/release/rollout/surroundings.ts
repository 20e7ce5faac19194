import { createHash } from 'node:crypto';
import { type StateView } from '@conclave/client';
import { currentKey, formatRef, type GrayRow, parseRef } from '@conclave/config-model';
import { distinctRefs, includesRef } from '../../platform/namespace/dependents.js';
import { type LinkGraph } from '../../platform/namespace/link-graph.js';
import { type LiveRow } from '../../platform/store/live-rows.js';
import { membersOf } from './cohort.js';
import { idsOf } from './gray-rows.js';
import { type Reader } from './readers.js';
import { type RolloutRow } from './rollout-row.js';

/** The releases that determine the canaries' values together with the rollout's own content. */
export interface Surroundings {
  /** Changes whenever one of them does. */
  readonly digest: string;
  /** The revisions of the current releases among them, by key. */
  readonly revisions: ReadonlyMap<string, bigint>;
}

/** They come from the store and not from reports, which lag behind a release. */
export function surroundingsOf(
  row: RolloutRow,
  readers: readonly Reader[],
  graph: LinkGraph,
  { entries }: StateView<LiveRow>,
): Surroundings {
  const { env, documents, progress } = row;
  const ids = new Set(idsOf(progress.cohort));
  const requested = new Set(membersOf(progress.cohort, readers).flatMap((reader) => reader.requested));
  const direct = [...documents, ...[...requested].map(parseRef)];
  const refs = distinctRefs([...direct, ...direct.flatMap((ref) => graph.basesOf(ref))]);
  const others = refs.filter((ref) => !includesRef(documents, ref));
  const parts = others.flatMap((ref) =>
    graph.releases(ref).flatMap(({ row: release }) => {
      const listed = 'match' in release ? (release as GrayRow).match.instances : undefined;
      if (listed?.some((id) => ids.has(id)) === false) return [];
      return `${formatRef(ref)} ${release.sha256} ${release.extends.map(formatRef).join()}`;
    }),
  );
  const keys = others.map(({ app, namespace }) => currentKey({ env, app, namespace }));
  return {
    digest: createHash('sha256').update(parts.sort().join('\n')).digest('hex').slice(0, 16),
    revisions: new Map(keys.map((key) => [key, entries.get(key)?.modRevision ?? 0n])),
  };
}
