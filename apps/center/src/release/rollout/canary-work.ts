import { type RequestFinding } from '@conclave/center-api';
import { runsGray } from '../../fleet/instance/reported-releases.js';
import { buildOf, identityOf, nameOf, processOf } from '../../fleet/processes/identity.js';
import { type StoredFinding } from '../../fleet/verdict/stored-requests.js';
import { type EvidenceSources } from '../evidence/evidence-sources.js';
import { mergedPasts, workIn } from '../evidence/past.js';
import { acrossBuilds, type Change, type Sampled } from '../evidence/sampling.js';
import { severityOf } from '../evidence/severity.js';
import { taskPasts } from '../evidence/task-pasts.js';
import { isEligible, keepsStartupValues, outsideOf } from './cohort.js';
import { type Reader } from './readers.js';
import { type Canary, type RolloutProgress, type RolloutRow } from './rollout-row.js';

/** How many further instances are asked for their work when a canary is idle. */
const askedMax = 20;

/** What a finding about the canaries' work does to their rollout. */
export function effectOf(
  { expectErrors, pausesOnRequests, progress }: RolloutRow,
  finding: StoredFinding,
): RequestFinding['effect'] {
  if (expectErrors !== undefined) return 'expected';
  const severity = severityOf(finding);
  if (severity === 'warning') return finding.doubt === undefined ? 'no-key' : 'no-others';
  if (severity === 'failure') return 'stops';
  if (pausesOnRequests !== true) return 'no-pause';
  return progress.requests?.accepted?.includes(finding.signal) === true ? 'accepted' : 'stops';
}

/** Takes the baseline of the canaries that the stored row does not have yet, before they get the change. */
export async function withBaselines(
  { probes, history }: EvidenceSources,
  { env, progress: stored }: RolloutRow,
  progress: RolloutProgress,
  readers: readonly Reader[],
): Promise<RolloutProgress> {
  const known = new Set(stored.cohort.map(processOf));
  const sampled = sampledCanaries(progress.cohort, readers);
  const added = sampled.filter((reader) => !known.has(processOf(reader)) && reader.content === 'pending');
  if (added.length === 0) return progress;
  const builds = new Set(sampled.map(buildOf));
  const tasks = history
    .tasksIn(env)
    .filter(({ last }) => !runsGray(last.row) && builds.has(buildOf(identityOf(last))));
  const taken = [...taskPasts(tasks), ...(await probes.pasts(env, added))];
  const pasts = mergedPasts(progress.requests?.pasts ?? [], taken, sampled);
  return { ...progress, requests: { ...progress.requests, pasts } };
}

/**
 * Marks the readers that have had work lately, so that they are selected first. It requests no counts, and resolves to
 * undefined, unless the baseline of a canary has no work.
 */
export async function withRecentWork(
  { probes }: EvidenceSources,
  env: string,
  { cohort, requests: { pasts = [] } = {} }: RolloutProgress,
  readers: readonly Reader[],
): Promise<readonly Reader[] | undefined> {
  const names = new Set(cohort.map(nameOf));
  if (!pasts.some((past) => names.has(nameOf(past)) && workIn(past) === 0)) return undefined;
  const others = outsideOf(cohort, readers).filter((each) => isEligible(each) && each.countsRequests);
  const own = others.filter(({ isOwnApp }) => isOwnApp);
  const asked = await probes.pasts(env, evenlySpaced(own.length > 0 ? own : others));
  if (!asked.some((past) => workIn(past) > 0)) return undefined;
  const busy = new Set([...pasts, ...asked].filter((past) => workIn(past) > 0).map(nameOf));
  return readers.map((reader) => ({ ...reader, hasRecentWork: busy.has(nameOf(reader)) }));
}

/** Instances of one role have similar names, so the first and last by name alone could miss a role. */
function evenlySpaced(readers: readonly Reader[]): readonly Reader[] {
  if (readers.length <= askedMax) return readers;
  const sorted = readers.toSorted((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1));
  const step = (sorted.length - 1) / (askedMax - 1);
  return Array.from({ length: askedMax }, (_, at) => sorted[Math.round(at * step)]!);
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
function sampledCanaries(cohort: readonly Canary[], readers: readonly Reader[]): readonly Reader[] {
  const counting = new Map(
    readers.filter((each) => each.countsRequests).map((each) => [processOf(each), each]),
  );
  const canaries = cohort.flatMap((canary) => counting.get(processOf(canary)) ?? []);
  return acrossBuilds(canaries.filter(({ isStopping }) => !isStopping));
}

/** The sampled canaries that run the change, and instances that do not. */
function sampleOf(cohort: readonly Canary[], readers: readonly Reader[]): readonly Sampled[] {
  const canaries = sampledCanaries(cohort, readers).filter(
    (each) => each.content === 'applied' && !keepsStartupValues(each) && !each.isInProgress,
  );
  const builds = Map.groupBy(canaries, buildOf);
  // Failing instances stay, because they show an outage that the canary shares.
  const candidates = outsideOf(cohort, readers)
    .filter((each) => each.countsRequests && builds.has(buildOf(each)))
    .filter(({ content, isStopping, isInProgress }) => content === 'pending' && !isStopping && !isInProgress)
    // Canaries are selected in ascending order, so these stay outside the cohort longest.
    .sort((a, b) => (a.instance < b.instance ? 1 : -1));
  const others = Map.groupBy(acrossBuilds(candidates), buildOf);
  return [...builds].map(([build, own]) => ({
    app: own[0]!.app,
    canaries: own,
    others: others.get(build) ?? [],
  }));
}
