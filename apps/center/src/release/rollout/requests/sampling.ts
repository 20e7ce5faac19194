import { append } from '../../../platform/namespace/link-graph.js';
import { buildOf, nameOf, processOf } from '../cohort.js';
import { type Reader } from '../readers.js';
import { type Canary } from '../rollout-row.js';

/** Of the canaries, and of the other instances. So a rollout's writes do not grow with the fleet. */
const sampledMax = 6;
/** Beyond that number, each further app and build still has one instance, up to this many. */
const buildsMax = 20;

/** The sampled instances of one app and build. */
export interface Sampled {
  readonly app: string;
  readonly canaries: readonly Reader[];
  readonly others: readonly Reader[];
}

/** The earliest canaries of each app and build, so the sample stays the same while the cohort grows. */
export function sampledCanaries(cohort: readonly Canary[], readers: readonly Reader[]): readonly Reader[] {
  const counting = new Map(
    readers.filter((each) => each.countsRequests).map((each) => [processOf(each), each]),
  );
  const canaries = cohort.flatMap((canary) => counting.get(processOf(canary)) ?? []);
  return acrossBuilds(canaries.filter(({ isStopping }) => !isStopping));
}

/** The sampled canaries that run the change, and instances that do not. */
export function sampleOf(cohort: readonly Canary[], readers: readonly Reader[]): readonly Sampled[] {
  const canaries = sampledCanaries(cohort, readers).filter(
    ({ content, awaitsRestart, isInProgress }) => content === 'applied' && !awaitsRestart && !isInProgress,
  );
  const builds = byBuild(canaries);
  const selected = new Set(cohort.map(nameOf));
  // Failing instances stay, because they show an outage that the canary shares.
  const candidates = readers.filter(
    (each) =>
      each.countsRequests &&
      each.content === 'pending' &&
      !each.isStopping &&
      !each.isInProgress &&
      builds.has(buildOf(each)) &&
      !selected.has(nameOf(each)),
  );
  // Canaries are selected in ascending order, so these stay outside the cohort longest.
  const others = byBuild(acrossBuilds(candidates.sort((a, b) => (a.instance < b.instance ? 1 : -1))));
  return [...builds].map(([build, own]) => ({
    app: own[0]!.app,
    canaries: own,
    others: others.get(build) ?? [],
  }));
}

/** Takes one instance of each build in turn. */
function acrossBuilds(readers: readonly Reader[]): readonly Reader[] {
  const builds = [...byBuild(readers).values()];
  return Array.from({ length: sampledMax }, (_, turn) => builds.flatMap((each) => each[turn] ?? []))
    .flat()
    .slice(0, Math.max(sampledMax, Math.min(builds.length, buildsMax)));
}

function byBuild(readers: readonly Reader[]): ReadonlyMap<string, readonly Reader[]> {
  const builds = new Map<string, Reader[]>();
  for (const reader of readers) append(builds, buildOf(reader), reader);
  return builds;
}
