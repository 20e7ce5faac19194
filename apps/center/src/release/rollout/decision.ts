import {
  isRequestSignal,
  requestComparisonText,
  type RolloutHold,
  type RolloutPlan,
  type RolloutReason,
} from '@conclave/center-api';
import {
  assess,
  type AssessedCanary,
  type Assessment,
  type FleetMemory,
  type Observation,
  patienceMs,
  reasonOf,
} from './assessment.js';
import {
  ableToTest,
  additions,
  isEligible,
  isOwnLeader,
  nameOf,
  processOf,
  vacancies,
  withRestartNeeded,
} from './cohort.js';
import { type Selections, selectionsOf, withSuccessors } from './predecessors.js';
import { type StoredFinding } from '../../fleet/verdict/stored-requests.js';
import { type Reader } from './readers.js';
import { type Canary, type RolloutProgress, type RolloutRow, type StoredReason } from './rollout-row.js';
import {
  hasFailed,
  hasTested,
  isControl,
  isTask,
  lifetimeOf,
  withoutExplained,
  withUnexplained,
} from './tasks.js';

/** A deployment stops each canary once, but not its replacement. A liveness probe's kills stop those too. */
const stoppedReplacementsMax = 2;
const replacementsMax = 3;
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
  /** The step in which a canary has last ended like a task. It may have been a young server that the change has ended. */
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

interface Continue {
  readonly kind: 'continue';
  readonly progress: RolloutProgress;
  readonly memory: DriverMemory;
}

export type Decision =
  | Continue
  | { readonly kind: 'promote' }
  | { readonly kind: 'abort'; readonly reason: StoredReason };

type Plan = Required<RolloutPlan>;

/** @param isTakeover true when the rollout may have had another driver, or none for a while. */
export function initialMemory(
  { progress: { bakedMs, cohort }, startedAt }: RolloutRow,
  isTakeover: boolean,
): DriverMemory {
  return {
    fleet: { absentMs: new Map(), outsiders: new Set(), crashAgesMs: [] },
    selections: selectionsOf(isTakeover ? [] : cohort, startedAt),
    leavers: [],
    bakedMs,
    wasHealthy: false,
    stalledMs: 0,
    hold: isTakeover ? { reason: 'driver-changed', leftMs: patienceMs } : undefined,
  };
}

/** Decides a rollout's next action. It is a pure function: time passes only through `observation.elapsedMs`. */
export function decide(
  plan: Plan,
  stored: RolloutProgress,
  before: DriverMemory,
  observation: Observation,
): Decision {
  const { elapsedMs, isLive } = observation;
  // A canary that has closed its client and then died is assessed like any other that is lost.
  const dead = before.leavers.filter((canary) => observation.crashed.has(processOf(canary)));
  const leavers = before.leavers.filter((canary) => !dead.includes(canary));
  const { cohort, selections } = withSuccessors(
    [...stored.cohort, ...dead],
    before.selections,
    observation.readers,
  );
  const assessment = assess(cohort, before.fleet, observation);
  const { progress, bakedMs } = afterReturns({ ...stored, cohort }, before, assessment.canaries, isLive);
  const memory = { ...before, bakedMs, selections, leavers, fleet: assessment.fleet, hold: undefined };
  // No outage explains a rejection, so it does not wait for a hold.
  const rejected = assessment.canaries.find(({ state }) => state === 'rejected');
  if (rejected !== undefined) return { kind: 'abort', reason: reasonOf('rejected', rejected) };
  // Nor does a finding, because its comparison has already considered the other instances.
  const failing = observation.findings.find(({ signal }) => signal === 'server-errors');
  if (failing !== undefined) return { kind: 'abort', reason: reasonOfFinding(failing) };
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
  const resumed = {
    ...withoutExplained(progress, observation.tasks),
    hold: undefined,
    isConfirming: undefined,
  };
  const rest = withoutTasks({ kind: 'continue', progress: resumed, memory }, canaries, observation);
  const next = withoutLeavers(rest.decision, rest.canaries, observation);
  if (next.kind !== 'continue') return next;
  return (
    paused(plan, next, observation) ??
    withoutAwaiting(next, observation) ??
    advanced(plan, next, rest.canaries, observation)
  );
}

/** Undefined unless the rollout is paused, or a finding pauses it. The canaries keep the change, so that pause has a deadline. */
function paused(
  plan: Plan,
  { progress, memory: before }: Continue,
  observation: Observation,
): Decision | undefined {
  const memory = { ...before, wasHealthy: false, stalledMs: 0, undecidedMs: 0 };
  const { pause } = progress;
  const [finding] = observation.findings;
  if (finding !== undefined && (pause === undefined || pause.code === 'user'))
    return { kind: 'continue', progress: { ...progress, pause: reasonOfFinding(finding) }, memory };
  if (pause === undefined) return undefined;
  if (!isRequestSignal(pause.code)) return { kind: 'continue', progress, memory };
  const undecidedMs = (before.undecidedMs ?? 0) + observation.elapsedMs;
  if (undecidedMs >= plan.deadlineMs) return { kind: 'abort', reason: { ...pause, code: 'undecided' } };
  return { kind: 'continue', progress, memory: { ...memory, undecidedMs } };
}

function reasonOfFinding(finding: StoredFinding): RolloutReason {
  const { signal, app, instance } = finding;
  return {
    code: signal,
    app,
    ...(instance !== '' && { instance }),
    detail: requestComparisonText(signal, finding),
  };
}

/** Drops the canaries that await a restart, which preflight has not foreseen. Undefined if there are none. */
function withoutAwaiting({ progress, memory }: Continue, { readers }: Observation): Continue | undefined {
  const selected = new Set(progress.cohort.map(nameOf));
  const awaiting = readers.filter((reader) => reader.awaitsRestart && selected.has(nameOf(reader)));
  if (awaiting.length === 0) return undefined;
  const dropped = new Set(awaiting.map(nameOf));
  const cohort = progress.cohort.filter((canary) => !dropped.has(nameOf(canary)));
  return {
    kind: 'continue',
    progress: { ...withRestartNeeded(progress, awaiting), cohort, bakedMs: 0 },
    memory: { ...memory, bakedMs: 0, wasHealthy: false },
  };
}

/**
 * A canary whose report has expired was frozen or cut off, and the bake has counted the time until that expiry. If it
 * returns and no outage explains its absence, the change may have frozen it, so a user decides.
 */
function afterReturns(
  progress: RolloutProgress,
  { fleet, hold, bakedMs }: DriverMemory,
  canaries: readonly AssessedCanary[],
  isLive: boolean,
): Pick<Continue, 'progress'> & Pick<DriverMemory, 'bakedMs'> {
  const returned = canaries.filter(
    (each) =>
      fleet.absentMs.has(nameOf(each.canary)) &&
      !isLost(each) &&
      each.state !== 'missing' &&
      each.state !== 'left',
  );
  if (returned.length === 0) return { progress, bakedMs };
  const isOutage = !isLive || hold?.reason === 'store-outage';
  const frozen = isOutage
    ? undefined
    : returned.find(({ canary }) => fleet.absentMs.get(nameOf(canary))! >= returnAfterMs);
  const pause = progress.pause ?? (frozen && reasonOf('returned', frozen));
  return { progress: { ...progress, bakedMs: 0, pause }, bakedMs: 0 };
}

function held(
  progress: RolloutProgress,
  memory: DriverMemory,
  reason: RolloutHold,
  leftMs: number,
): Continue {
  return {
    kind: 'continue',
    progress: { ...progress, hold: reason, isConfirming: undefined },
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
  // Only a canary has handled the change, so no failure outside the cohort can excuse its handler. A job also
  // fails when something that the whole fleet uses is down.
  const broken = canaries.find(
    ({ state, failure }) => state === 'unhealthy' && (failure === 'handler' || failure === 'resource'),
  );
  if (broken !== undefined) return { reason: reasonOf('handler-failed', broken), isFleetWide: false };
  const kinds = [
    { found: canaries.filter(({ state }) => state === 'unhealthy'), fraction: outside.failing },
    { found: canaries.filter((each) => isLost(each) && each.canary.isTrusted), fraction: outside.crashed },
  ];
  const failures = kinds.flatMap(({ found, fraction }) => {
    const [first] = found;
    if (first === undefined) return [];
    const unhealthy = first.failure === 'job' ? 'handler-failed' : 'unhealthy';
    const code = first.state === 'restarted' || first.state === 'absent' ? first.state : unhealthy;
    return [{ reason: reasonOf(code, first), isFleetWide: fraction >= found.length / canaries.length / 2 }];
  });
  return failures.find(({ isFleetWide }) => !isFleetWide) ?? failures[0];
}

/** Drops the tasks that have finished. The bake continues, and they need no replacement. */
function withoutTasks(
  { progress, memory }: Continue,
  all: readonly AssessedCanary[],
  { tasks }: Observation,
): { readonly decision: Continue; readonly canaries: readonly AssessedCanary[] } {
  const left = all.filter(({ state }) => state === 'left').map(({ canary }) => canary);
  const finished = new Map(
    left.flatMap((canary) => {
      const exit = tasks.exits.get(processOf(canary));
      return exit && isTask(exit, tasks, progress) && !hasFailed(exit) ? [[canary, exit] as const] : [];
    }),
  );
  const canaries = all.filter(({ canary }) => !finished.has(canary));
  const isTested = [...finished.values()].some((exit) => hasTested(exit, tasks));
  const decision: Continue = {
    kind: 'continue',
    progress: { ...progress, cohort: canaries.map(({ canary }) => canary) },
    memory: {
      ...memory,
      leavers: [...memory.leavers, ...left].slice(-leaversMax),
      taskStep: isTested ? progress.step : memory.taskStep,
      finishStep: finished.size > 0 ? progress.step : memory.finishStep,
    },
  };
  return { decision, canaries };
}

/** Drops the canaries that stopped or were lost, and restarts the bake. */
function withoutLeavers(
  decision: Continue,
  canaries: readonly AssessedCanary[],
  { tasks }: Observation,
): Decision {
  const { progress, memory } = decision;
  const cohort = canaries
    .filter((each) => each.state !== 'left' && !isLost(each))
    .map(({ canary }) => canary);
  if (cohort.length === canaries.length) return decision;
  const left = canaries.filter(({ state }) => state === 'left');
  const replacements = progress.replacements + left.length;
  const stoppedReplacements =
    (progress.stoppedReplacements ?? 0) + left.filter(({ canary }) => canary.isReplacement).length;
  if (stoppedReplacements >= stoppedReplacementsMax && cohort.every(({ isReplacement }) => isReplacement))
    return { kind: 'abort', reason: { code: 'no-survivor' } };
  const lost = canaries.find(isLost);
  const exits = left
    .flatMap(({ canary }) => tasks.exits.get(processOf(canary)) ?? [])
    .filter((exit) => exit.isFinished && !hasFailed(exit));
  // A deployment replaces each canary once. Far more replacements would restart the bake for ever.
  const unstable =
    replacements > replacementsMax + 2 * canaries.length ? ({ code: 'unstable' } as const) : undefined;
  const pause = progress.pause ?? (lost === undefined ? unstable : reasonOf('lost', lost));
  return {
    kind: 'continue',
    progress: {
      ...withUnexplained(progress, exits),
      cohort,
      replacements,
      stoppedReplacements,
      pause,
      bakedMs: 0,
    },
    memory: { ...memory, bakedMs: 0, wasHealthy: false },
  };
}

/** Fills the cohort, and waits until it is complete and healthy. */
function advanced(
  plan: Plan,
  { progress: before, memory }: Continue,
  canaries: readonly AssessedCanary[],
  observation: Observation,
): Decision {
  const { elapsedMs, stepBeganAt, now } = observation;
  const readers = ableToTest(observation.readers, before);
  // A canary that has left may be about to be replaced.
  if (before.cohort.length === 0 && before.replacements === 0 && needsRestart(before, observation))
    return { kind: 'continue', progress: { ...before, pause: { code: 'restart-needed' } }, memory };
  const step = plan.steps[before.step]!;
  // The content may have stopped the canary, so it must not go to an instance that was running well.
  const isReplacing = before.replacements > 0;
  // Only once: if the content ends a leader, it must not follow the leadership to each successor.
  const withLeaders =
    before.step === plan.steps.length - 1 && !before.hasLeaders && readers.some(isOwnLeader);
  const tasks = runningTasks(readers, before, observation);
  const isServer = (process: Canary | Reader): boolean => !tasks.has(processOf(process));
  // Tasks test a change only for a fleet of tasks. They never take the place of a server.
  const hasOnlyTasks = !isReplacing && !readers.some((reader) => isEligible(reader) && isServer(reader));
  const hasFinished = memory.finishStep === before.step;
  const isTested =
    before.cohort.some(isServer) ||
    (hasOnlyTasks && memory.taskStep === before.step && !hasOlderOutsider(before, readers, stepBeganAt));
  // The end of a bake waits for all canaries, so new tasks would postpone it for ever.
  const isEnding = isTested && memory.bakedMs >= plan.bakeMs;
  const takesTasks = !isEnding && !isReplacing && (isTested || hasOnlyTasks);
  const isDeferred = (reader: Reader): boolean =>
    isServer(reader) ? isControl(lifetimeOf(reader, now), before) : !takesTasks;
  const added = isReplacing
    ? additions(step, before.cohort, readers, { startedAfter: stepBeganAt, isDeferred }).map((each) => ({
        ...each,
        isReplacement: true as const,
      }))
    : additions(step, before.cohort, readers, {
        withLeaders,
        isDeferred,
        ...(hasFinished && { startedAfter: stepBeganAt }),
      });
  const progress = {
    ...before,
    cohort: [...before.cohort, ...added],
    ...(withLeaders && { hasLeaders: true as const }),
  };
  const lagging = canaries.find(
    ({ state, canary }) => state !== 'healthy' && (state !== 'pending' || isServer(canary) || isEnding),
  );
  const isShort =
    !isTested || (isReplacing && vacancies(step, progress.cohort, readers.filter(isServer)) > 0);
  const selections = new Map([...memory.selections, ...selectionsOf(added, now)]);
  if (!isShort && !added.some(isServer) && lagging === undefined)
    return baking(plan, progress, { ...memory, selections }, observation);
  const stalled = { ...memory, selections, stalledMs: memory.stalledMs + elapsedMs, wasHealthy: false };
  if (stalled.stalledMs < plan.deadlineMs || (added.some(isServer) && (isReplacing || canaries.length === 0)))
    return { kind: 'continue', progress, memory: stalled };
  if (lagging !== undefined) return { kind: 'abort', reason: reasonOf('not-applied', lagging) };
  // A task that has run the change since before the deadline will finish, or turn out to be a server.
  if (!isReplacing && canaries.length > 0) return { kind: 'continue', progress, memory: stalled };
  if (!isReplacing && !hasFinished) return { kind: 'abort', reason: { code: 'empty' } };
  return {
    kind: 'continue',
    progress: { ...progress, pause: { code: 'no-replacement' } },
    // Resuming allows any instance.
    memory: { ...stalled, finishStep: undefined },
  };
}

/** A process that has run without the change since before the step shows whether the fleet has only tasks: it must finish too. */
function hasOlderOutsider(
  { cohort }: RolloutProgress,
  readers: readonly Reader[],
  stepBeganAt: number,
): boolean {
  const selected = new Set(cohort.map(nameOf));
  return readers.some(
    (reader) => isEligible(reader) && (reader.startedAt ?? 0) <= stepBeganAt && !selected.has(nameOf(reader)),
  );
}

/** True when only a restart can test the change. A failing or dead process that could test it may still return. */
function needsRestart(progress: RolloutProgress, { readers, recentDeaths }: Observation): boolean {
  if (progress.restartApps === undefined || !readers.some(isEligible)) return false;
  const mayTest = (reader: Reader): boolean => isEligible(reader) || (reader.isOwnApp && reader.isTargeted);
  return !ableToTest([...readers, ...recentDeaths()], progress).some(mayTest);
}

function runningTasks(
  readers: readonly Reader[],
  progress: RolloutProgress,
  { tasks, now }: Observation,
): ReadonlySet<string> {
  return new Set(readers.filter((reader) => isTask(lifetimeOf(reader, now), tasks, progress)).map(processOf));
}

/** Counts the bake time of a healthy cohort. */
function baking(
  plan: Plan,
  before: RolloutProgress,
  previous: DriverMemory,
  { elapsedMs, surroundings, isConfirmed, outstanding, now }: Observation,
): Decision {
  const isRestarted = (before.surroundings ?? surroundings) !== surroundings;
  const progress = { ...before, surroundings, bakedMs: isRestarted ? 0 : before.bakedMs };
  const bakedMs = isRestarted
    ? 0
    : Math.min(plan.bakeMs, previous.bakedMs + (previous.wasHealthy ? elapsedMs : 0));
  const memory = { ...previous, bakedMs, stalledMs: 0, wasHealthy: true };
  if (bakedMs < plan.bakeMs) {
    // Each checkpoint is a write of the whole cohort.
    const isCheckpoint = bakedMs - progress.bakedMs >= Math.max(2_000, plan.bakeMs / 20);
    return { kind: 'continue', progress: isCheckpoint ? { ...progress, bakedMs } : progress, memory };
  }
  // A report outlives a crash until its lease expires, so it proves nothing about the end of the bake.
  if ((isConfirmed && outstanding === undefined) || progress.bakedMs >= plan.bakeMs)
    return baked(plan, progress, memory, now);
  const { silent } = outstanding ?? {};
  const stalledMs = silent === undefined ? 0 : previous.stalledMs + elapsedMs;
  if (silent === undefined || stalledMs < plan.deadlineMs)
    return {
      kind: 'continue',
      progress: { ...progress, isConfirming: true },
      memory: { ...memory, stalledMs },
    };
  const pause = { code: 'no-counts', app: silent.app, instance: silent.instance } as const;
  return { kind: 'continue', progress: { ...progress, pause }, memory };
}

function baked(plan: Plan, before: RolloutProgress, memory: DriverMemory, now: number): Decision {
  const cohort = before.cohort.map((canary) => ({ ...canary, isReplacement: undefined }));
  const progress = {
    ...before,
    cohort,
    replacements: 0,
    stoppedReplacements: undefined,
    unexplainedExits: undefined,
    bakedMs: plan.bakeMs,
  };
  if (progress.step === plan.steps.length - 1)
    return plan.manual ? { kind: 'continue', progress, memory } : { kind: 'promote' };
  return {
    kind: 'continue',
    progress: { ...progress, step: progress.step + 1, bakedMs: 0, stepBeganAt: now, surroundings: undefined },
    memory: { ...memory, bakedMs: 0, wasHealthy: false },
  };
}
