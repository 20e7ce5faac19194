// Updates a rollout's progress and its driver's memory for what has happened to the canaries. `decision.ts` decides.
import { type RolloutHold } from '@conclave/center-api';
import { nameOf, processOf } from '../../fleet/processes/identity.js';
import {
  assess,
  type Assessment,
  type FleetMemory,
  holdMs,
  isGone,
  isLost,
  type Observation,
  reasonOf,
} from './assessment.js';
import { type Selections, selectionsOf, withSuccessors } from './predecessors.js';
import { type Canary, type RolloutProgress, type RolloutRow } from './rollout-row.js';
import { hasFailed, hasTested, isTask, withoutExplained, withUnexplained } from './tasks.js';

/** A shorter absence may be the lag of the driver's view behind the center that selected the canary. */
const returnAfterMs = 5_000;
const leaversMax = 1_000;

/** What a driver remembers between decisions. It is lost with the driver, whose successor begins with a hold. */
export interface DriverMemory {
  readonly fleet: FleetMemory;
  readonly selections: Selections;
  /** The latest canaries that have left the cohort. */
  readonly leavers: readonly Canary[];
  /** The step in which a task has last finished with the change. */
  readonly taskStep?: number | undefined;
  /** The step in which a canary has last exited like a task. It may have been a young server that the change has stopped. */
  readonly finishStep?: number | undefined;
  readonly bakedMs: number;
  /** True when the cohort was healthy at the last decision. Only time between two such decisions is bake time. */
  readonly wasHealthy: boolean;
  /** The time for which the step has not been baking. */
  readonly stalledMs: number;
  /** The time for which requests have paused the rollout. */
  readonly undecidedMs?: number;
  readonly hold?: { readonly reason: RolloutHold; readonly leftMs: number } | undefined;
}

export interface RolloutState extends Pick<RolloutRow, 'plan' | 'progress'> {
  readonly memory: DriverMemory;
}

/** What the rules read. */
export type Situation = RolloutState & Observation & Omit<Assessment, 'fleet'>;

/** @param isTakeover true when the rollout may have had another driver, or none for a while. */
export function initialMemory({ progress, startedAt }: RolloutRow, isTakeover: boolean): DriverMemory {
  return {
    fleet: { absentMs: new Map(), outsiders: new Set(), crashAgesMs: [] },
    selections: selectionsOf(isTakeover ? [] : progress.cohort, startedAt),
    leavers: [],
    bakedMs: progress.bakedMs,
    wasHealthy: false,
    stalledMs: 0,
    hold: isTakeover ? { reason: 'driver-changed', leftMs: holdMs } : undefined,
  };
}

export function updated<Each extends RolloutState>(
  state: Each,
  progress?: Partial<RolloutProgress>,
  memory?: Partial<DriverMemory>,
): Each {
  return { ...state, progress: { ...state.progress, ...progress }, memory: { ...state.memory, ...memory } };
}

export function withRestartedBake<Each extends RolloutState>(state: Each): Each {
  return updated(state, { bakedMs: 0 }, { bakedMs: 0, wasHealthy: false });
}

export function situationOf(state: RolloutState, observation: Observation): Situation {
  const { progress, memory } = state;
  // A canary that has closed its client and then crashed is assessed like any other that is lost.
  const crashed = memory.leavers.filter((canary) => observation.hasCrashed(processOf(canary)));
  const leavers = memory.leavers.filter((canary) => !crashed.includes(canary));
  const selected = [...progress.cohort, ...crashed];
  const { cohort, selections } = withSuccessors(selected, memory.selections, observation.readers);
  const { fleet, ...assessment } = assess(cohort, memory.fleet, observation);
  const situation = withReturns({ ...state, ...observation, ...assessment });
  return withLossesExcused(updated(situation, { cohort }, { selections, leavers, fleet }));
}

/**
 * A canary whose report has expired was frozen or cut off, and the bake has counted the time until that expiry. If it
 * returns and no outage explains its absence, the change may have frozen it, so a user decides.
 */
function withReturns(situation: Situation): Situation {
  const { progress, memory, canaries, isLive } = situation;
  const { absentMs } = memory.fleet;
  const returned = canaries.filter(
    (each) => absentMs.has(nameOf(each.canary)) && !isGone(each) && each.state !== 'missing',
  );
  if (returned.length === 0) return situation;
  const frozen = returned.find(({ canary }) => absentMs.get(nameOf(canary))! >= returnAfterMs);
  const isOutage = !isLive || memory.hold?.reason === 'store-outage';
  const pause = progress.pause ?? (frozen && !isOutage ? reasonOf('returned', frozen) : undefined);
  return updated(situation, { bakedMs: 0, pause }, { bakedMs: 0 });
}

/** A clean stop during a hold may not have been seen, so a loss then counts as one. */
function withLossesExcused(situation: Situation): Situation {
  if (situation.memory.hold === undefined) return situation;
  const canaries = situation.canaries.map((each) =>
    each.canary.isTrusted && (isLost(each) || each.state === 'missing')
      ? { ...each, state: 'left' as const }
      : each,
  );
  return { ...situation, canaries };
}

/** Ends a hold, and drops the canaries that have finished, stopped or been lost. */
export function resumed(situation: Situation): Situation {
  const progress = withoutExplained(situation.progress, situation.tasks);
  const changes = { ...progress, hold: undefined, isConfirming: undefined };
  // A canary that turns out to be a task may still have been a young server that the change has stopped.
  const finishStep = progress === situation.progress ? situation.memory.finishStep : progress.step;
  return withoutLeavers(withoutFinishedTasks(updated(situation, changes, { hold: undefined, finishStep })));
}

/** The bake continues without them, and they need no replacement. */
function withoutFinishedTasks(situation: Situation): Situation {
  const { progress, memory, tasks } = situation;
  const left = situation.canaries.filter(({ state }) => state === 'left').map(({ canary }) => canary);
  const finished = new Map(
    left.flatMap((canary) => {
      const exit = tasks.exits.get(processOf(canary));
      return exit && isTask(exit, tasks, progress) && !hasFailed(exit) ? [[canary, exit] as const] : [];
    }),
  );
  const canaries = situation.canaries.filter(({ canary }) => !finished.has(canary));
  const isTested = [...finished.values()].some((exit) => hasTested(exit, tasks));
  return updated(
    { ...situation, canaries },
    { cohort: canaries.map(({ canary }) => canary) },
    {
      leavers: [...memory.leavers, ...left].slice(-leaversMax),
      taskStep: isTested ? progress.step : memory.taskStep,
      finishStep: finished.size > 0 ? progress.step : memory.finishStep,
    },
  );
}

/** Drops them from the cohort, and restarts the bake. They stay in `canaries` for the rules of this decision. */
function withoutLeavers(situation: Situation): Situation {
  const { progress, canaries, tasks } = situation;
  if (!canaries.some(isGone)) return situation;
  const left = canaries.filter(({ state }) => state === 'left').map(({ canary }) => canary);
  const exits = left
    .flatMap((canary) => tasks.exits.get(processOf(canary)) ?? [])
    .filter((exit) => exit.isFinished && !hasFailed(exit));
  const stopped = left.filter(({ isReplacement }) => isReplacement).length;
  const apps = left.filter(({ isTrusted }) => isTrusted).map(({ app }) => app);
  const changes = {
    ...withUnexplained(progress, exits),
    cohort: canaries.filter((each) => !isGone(each)).map(({ canary }) => canary),
    replacements: progress.replacements + left.length,
    stoppedReplacements: (progress.stoppedReplacements ?? 0) + stopped,
    stoppedApps: [...new Set([...(progress.stoppedApps ?? []), ...apps])],
  };
  return withRestartedBake(updated(situation, changes));
}
