import { type RolloutHold, type RolloutPlan, type RolloutReason } from '@conclave/center-api';
import {
  assess,
  type AssessedCanary,
  type Assessment,
  type FleetMemory,
  type Observation,
  patienceMs,
  reasonOf,
} from './assessment.js';
import { additions } from './cohort.js';
import { type RolloutProgress } from './rollout-row.js';

/** Liveness kills look like clean stops, so this many replacements without a survivor abort. */
const replacementsMax = 3;

/** What a driver remembers between decisions. It is lost with the driver, whose successor begins with a hold. */
export interface DriverMemory {
  readonly fleet: FleetMemory;
  readonly bakedMs: number;
  /** True when the cohort was healthy at the last decision. Only time between two such decisions is bake time. */
  readonly wasHealthy: boolean;
  /** The time for which the step has not been baking. */
  readonly stalledMs: number;
  readonly hold?: { readonly reason: RolloutHold; readonly leftMs: number } | undefined;
}

interface Continue {
  readonly kind: 'continue';
  readonly progress: RolloutProgress;
  readonly memory: DriverMemory;
}

export type Decision =
  Continue | { readonly kind: 'promote' } | { readonly kind: 'abort'; readonly reason: RolloutReason };

type Plan = Required<RolloutPlan>;

/** @param isTakeover true when the rollout may have had another driver, or none for a while. */
export function initialMemory({ bakedMs }: RolloutProgress, isTakeover: boolean): DriverMemory {
  return {
    fleet: { absentMs: new Map(), outsiders: new Set(), crashAgesMs: [] },
    bakedMs,
    wasHealthy: false,
    stalledMs: 0,
    hold: isTakeover ? { reason: 'driver-changed', leftMs: patienceMs } : undefined,
  };
}

/** Decides a rollout's next action. It is a pure function: time passes only through `observation.elapsedMs`. */
export function decide(
  plan: Plan,
  progress: RolloutProgress,
  before: DriverMemory,
  observation: Observation,
): Decision {
  const { elapsedMs, isLive } = observation;
  const assessment = assess(progress.cohort, before.fleet, observation);
  const memory = { ...before, fleet: assessment.fleet, hold: undefined };
  // No outage explains a rejection, so it does not wait for a hold.
  const rejected = assessment.canaries.find(({ state }) => state === 'rejected');
  if (rejected !== undefined) return { kind: 'abort', reason: reasonOf('rejected', rejected) };
  if (!isLive) return held(progress, memory, 'store-outage', patienceMs);
  const { hold } = before;
  if (hold !== undefined && hold.leftMs > elapsedMs)
    return held(progress, memory, hold.reason, hold.leftMs - elapsedMs);

  // A clean stop during a hold may not have been seen, so a loss then counts as one.
  const canaries = hold === undefined ? assessment.canaries : assessment.canaries.map(excused);
  const failure = failureOf({ ...assessment, canaries });
  if (failure !== undefined) {
    if (!failure.isFleetWide || memory.stalledMs >= plan.deadlineMs)
      return { kind: 'abort', reason: failure.reason };
    return held(
      progress,
      { ...memory, stalledMs: memory.stalledMs + patienceMs },
      'fleet-failing',
      patienceMs,
    );
  }
  const next = withoutLeavers(
    { kind: 'continue', progress: { ...progress, hold: undefined }, memory },
    canaries,
  );
  if (next.kind !== 'continue') return next;
  if (next.progress.pause !== undefined)
    return { ...next, memory: { ...next.memory, wasHealthy: false, stalledMs: 0 } };
  return advanced(plan, next, canaries, observation);
}

function held(
  progress: RolloutProgress,
  memory: DriverMemory,
  reason: RolloutHold,
  leftMs: number,
): Continue {
  return {
    kind: 'continue',
    progress: { ...progress, hold: reason },
    memory: { ...memory, wasHealthy: false, hold: { reason, leftMs } },
  };
}

function isLost({ state }: AssessedCanary): boolean {
  return state === 'restarted' || state === 'absent';
}

function excused(assessed: AssessedCanary): AssessedCanary {
  const isGone = isLost(assessed) || assessed.state === 'missing';
  return isGone && assessed.canary.isTrusted ? { ...assessed, state: 'left' } : assessed;
}

/** A failure is fleet-wide when it is at least half as frequent outside the cohort as in it. */
function failureOf({
  canaries,
  outside,
}: Assessment): { readonly reason: RolloutReason; readonly isFleetWide: boolean } | undefined {
  const kinds = [
    { found: canaries.filter(({ state }) => state === 'unhealthy'), fraction: outside.failing },
    { found: canaries.filter((each) => isLost(each) && each.canary.isTrusted), fraction: outside.crashed },
  ];
  const failures = kinds.flatMap(({ found, fraction }) => {
    const [first] = found;
    if (first === undefined) return [];
    const code = first.state === 'restarted' || first.state === 'absent' ? first.state : 'unhealthy';
    return [{ reason: reasonOf(code, first), isFleetWide: fraction >= found.length / canaries.length / 2 }];
  });
  return failures.find(({ isFleetWide }) => !isFleetWide) ?? failures[0];
}

/** Drops the canaries that stopped or were lost, and restarts the bake. */
function withoutLeavers(decision: Continue, canaries: readonly AssessedCanary[]): Decision {
  const { progress, memory } = decision;
  const cohort = canaries
    .filter((each) => each.state !== 'left' && !isLost(each))
    .map(({ canary }) => canary);
  if (cohort.length === canaries.length) return decision;
  const replacements = progress.replacements + canaries.filter(({ state }) => state === 'left').length;
  if (replacements >= replacementsMax && cohort.every(({ isReplacement }) => isReplacement))
    return { kind: 'abort', reason: { code: 'no-survivor' } };
  const lost = canaries.find(isLost);
  // A deployment replaces each canary once. Far more replacements would restart the bake for ever.
  const unstable =
    replacements > replacementsMax + 2 * canaries.length ? ({ code: 'unstable' } as const) : undefined;
  const pause = progress.pause ?? (lost === undefined ? unstable : reasonOf('lost', lost));
  return {
    kind: 'continue',
    progress: { ...progress, cohort, replacements, pause, bakedMs: 0 },
    memory: { ...memory, bakedMs: 0, wasHealthy: false },
  };
}

/** Fills the cohort, counts the bake time, and moves to the next step. */
function advanced(
  plan: Plan,
  { progress: before, memory }: Continue,
  canaries: readonly AssessedCanary[],
  { readers, elapsedMs }: Observation,
): Decision {
  const mark = before.replacements > 0 ? ({ isReplacement: true } as const) : {};
  const added = additions(plan.steps[before.step]!, before.cohort, readers).map((each) => ({
    ...each,
    ...mark,
  }));
  const progress = added.length === 0 ? before : { ...before, cohort: [...before.cohort, ...added] };
  const lagging = canaries.find(({ state }) => state !== 'healthy');
  if (progress.cohort.length === 0 || added.length > 0 || lagging !== undefined) {
    const stalledMs = memory.stalledMs + elapsedMs;
    if (stalledMs < plan.deadlineMs)
      return { kind: 'continue', progress, memory: { ...memory, stalledMs, wasHealthy: false } };
    return {
      kind: 'abort',
      reason: lagging === undefined ? { code: 'empty' } : reasonOf('not-applied', lagging),
    };
  }
  const bakedMs = Math.min(plan.bakeMs, memory.bakedMs + (memory.wasHealthy ? elapsedMs : 0));
  const baking = { ...memory, bakedMs, stalledMs: 0, wasHealthy: true };
  if (bakedMs === plan.bakeMs) return baked(plan, progress, baking);
  // Each checkpoint is a write of the whole cohort.
  const isCheckpoint = bakedMs - progress.bakedMs >= Math.max(2_000, plan.bakeMs / 20);
  return { kind: 'continue', progress: isCheckpoint ? { ...progress, bakedMs } : progress, memory: baking };
}

function baked(plan: Plan, before: RolloutProgress, memory: DriverMemory): Decision {
  const cohort = before.cohort.map((canary) => ({ ...canary, isReplacement: undefined }));
  const progress = { ...before, cohort, replacements: 0, bakedMs: plan.bakeMs };
  if (progress.step === plan.steps.length - 1)
    return plan.manual ? { kind: 'continue', progress, memory } : { kind: 'promote' };
  return {
    kind: 'continue',
    progress: { ...progress, step: progress.step + 1, bakedMs: 0 },
    memory: { ...memory, bakedMs: 0, wasHealthy: false },
  };
}
