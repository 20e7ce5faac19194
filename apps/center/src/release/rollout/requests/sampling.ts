import { type PassedChecks } from '@conclave/config-model';
import { type StoredRequests } from '../../../fleet/verdict/stored-requests.js';
import { append } from '../../../platform/namespace/link-graph.js';
import { buildOf, nameOf, processOf } from '../cohort.js';
import { type Reader } from '../readers.js';
import { type Canary, type RolloutProgress, type RolloutRow } from '../rollout-row.js';
import { type Probed } from '../signs-of-life.js';

/** Of the canaries, and of the other instances. So the writes for a change do not grow with the fleet. */
const sampledMax = 6;
/** Beyond that number, each further app and build still has one instance, up to this many. */
const buildsMax = 20;

/** An instance that counts its work. */
export interface Counted extends Probed {
  readonly build?: string | undefined;
  readonly checks?: PassedChecks | undefined;
  /** True when it was not up before the change. */
  readonly isNew?: boolean;
  /** True when its report has shown a failure before the change. */
  readonly wasFailing?: boolean;
}

/** The sampled instances of one app and build. In a direct release, all of them are canaries. */
export interface Sampled {
  readonly app: string;
  readonly canaries: readonly Counted[];
  readonly others: readonly Counted[];
}

/** A rollout or a direct release, at one moment. */
export interface Change {
  readonly env: string;
  readonly sample: readonly Sampled[];
  /** The processes that have the change, including those that are not in the sample now. */
  readonly processes: ReadonlySet<string>;
  readonly stored: StoredRequests | undefined;
  /** In milliseconds since the Unix epoch: when the first instance could get it, and when the newest ones could. */
  readonly beganAt: number;
  readonly stepBeganAt: number;
  readonly isBaked: boolean;
}

export function changeOfRollout(
  { env, startedAt }: RolloutRow,
  progress: RolloutProgress,
  readers: readonly Reader[],
): Change {
  return {
    env,
    sample: sampleOf(progress.cohort, readers).map((group) => ({
      ...group,
      canaries: group.canaries.map((each) => ({ ...each, isNew: (each.startedAt ?? 0) > startedAt })),
    })),
    processes: new Set(progress.cohort.map(processOf)),
    stored: progress.requests,
    beganAt: startedAt,
    stepBeganAt: progress.stepBeganAt ?? startedAt,
    isBaked: progress.isConfirming === true,
  };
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
function sampleOf(cohort: readonly Canary[], readers: readonly Reader[]): readonly Sampled[] {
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
export function acrossBuilds<T extends Counted>(readers: readonly T[]): readonly T[] {
  const builds = [...byBuild(readers).values()];
  return Array.from({ length: sampledMax }, (_, turn) => builds.flatMap((each) => each[turn] ?? []))
    .flat()
    .slice(0, Math.max(sampledMax, Math.min(builds.length, buildsMax)));
}

export function byBuild<T extends Counted>(readers: readonly T[]): ReadonlyMap<string, readonly T[]> {
  const builds = new Map<string, T[]>();
  for (const reader of readers) append(builds, buildOf(reader), reader);
  return builds;
}
