import { processOf } from '../../fleet/processes/identity.js';
import { type AssessedCanary } from './assessment.js';
import { ableToTest, additions, isEligible, isOwnLeader, outsideOf, vacancies } from './cohort.js';
import { selectionsOf } from './predecessors.js';
import { type Reader } from './readers.js';
import { type Canary } from './rollout-row.js';
import { type Situation, updated } from './situation.js';
import { isControl, isTask, lifetimeOf } from './tasks.js';

/** A situation after the step has selected the instances that it can. */
export interface Staffing extends Situation {
  readonly addsServer: boolean;
  /** True while the cohort cannot test the change, or lacks a replacement. */
  readonly isShort: boolean;
  /** A canary for which the bake must wait. */
  readonly lagging: AssessedCanary | undefined;
}

/** True when a canary has stopped since the last completed bake. */
export function isReplacing({ progress }: Situation): boolean {
  return progress.replacements > 0;
}

/** True when the change may have stopped a canary. It must then not go to an instance that was running well. */
export function needsNewProcesses(situation: Situation): boolean {
  return isReplacing(situation) || situation.memory.finishStep === situation.progress.step;
}

/**
 * The rollout's own apps whose servers the change may have stopped, and that have no server in the cohort. An instance
 * of another app cannot show that they survive the change.
 */
function untestedApps(
  situation: Situation,
  cohort: readonly Canary[],
  readers: readonly Reader[],
  isServer: RoleOfTasks['isServer'],
): readonly string[] {
  const { progress, memory } = situation;
  const serverApps = new Set(
    readers.filter((each) => isEligible(each) && isServer(each)).map(({ app }) => app),
  );
  const finished = memory.finishStep === progress.step ? memory.leavers : [];
  const apps = new Set([
    ...(isReplacing(situation) ? (progress.stoppedApps ?? []) : []),
    ...finished.filter(({ app, isTrusted }) => isTrusted && serverApps.has(app)).map(({ app }) => app),
  ]);
  return [...apps.difference(new Set(cohort.filter(isServer).map(({ app }) => app)))];
}

/** Fills the cohort up to the size of the step. */
export function staffed(situation: Situation): Staffing {
  const { plan, progress, memory, canaries, stepBeganAt, now } = situation;
  const step = plan.steps[progress.step]!;
  const readers = ableToTest(situation.readers, progress);
  const { isServer, isTested, isEnding, takesTasks } = roleOfTasks(situation, readers);
  // Only once: if the change stops a leader, it must not follow the leadership to each successor.
  const isLeadersTurn =
    progress.step === plan.steps.length - 1 && !progress.hasLeaders && readers.some(isOwnLeader);
  const awaited = untestedApps(situation, progress.cohort, readers, isServer);
  const added = additions(step, progress.cohort, readers, {
    startedAfter: needsNewProcesses(situation) ? stepBeganAt : -Infinity,
    withLeaders: isLeadersTurn && !isReplacing(situation),
    atLeast: awaited.length,
    isDeferred: (reader) =>
      (awaited.length > 0 && !(awaited.includes(reader.app) && isServer(reader))) ||
      (isServer(reader) ? isControl(lifetimeOf(reader, now), progress) : !takesTasks),
  }).map((each): Canary => (isReplacing(situation) ? { ...each, isReplacement: true } : each));
  const cohort = [...progress.cohort, ...added];
  const selections = new Map([...memory.selections, ...selectionsOf(added, now)]);
  return {
    ...updated(situation, { cohort, ...(isLeadersTurn && { hasLeaders: true }) }, { selections }),
    addsServer: added.some(isServer),
    isShort:
      !isTested ||
      untestedApps(situation, cohort, readers, isServer).length > 0 ||
      (isReplacing(situation) && vacancies(step, cohort, readers.filter(isServer)) > 0),
    lagging: canaries.find(
      ({ state, canary }) => state !== 'healthy' && (state !== 'pending' || isServer(canary) || isEnding),
    ),
  };
}

interface RoleOfTasks {
  readonly isServer: (process: Canary | Reader) => boolean;
  /** True when the cohort has a server, or a task has tested the change for a fleet without servers. */
  readonly isTested: boolean;
  /** The end of a bake waits for all canaries, so new tasks would postpone it for ever. */
  readonly isEnding: boolean;
  readonly takesTasks: boolean;
}

/** Tasks test a change only for a fleet of tasks. They never take the place of a server. */
function roleOfTasks(situation: Situation, readers: readonly Reader[]): RoleOfTasks {
  const { plan, progress, memory, tasks, now } = situation;
  const running = readers.filter((reader) => isTask(lifetimeOf(reader, now), tasks, progress));
  const runningTasks = new Set(running.map(processOf));
  const isServer = (process: Canary | Reader): boolean => !runningTasks.has(processOf(process));
  const hasOnlyTasks = !isReplacing(situation) && !readers.filter(isEligible).some(isServer);
  const isTested =
    progress.cohort.some(isServer) ||
    (hasOnlyTasks && memory.taskStep === progress.step && !hasOlderOutsider(situation, readers));
  const isEnding = isTested && memory.bakedMs >= plan.bakeMs;
  const takesTasks = !isEnding && !isReplacing(situation) && (isTested || hasOnlyTasks);
  return { isServer, isTested, isEnding, takesTasks };
}

/** A process that has run without the change since before the step shows whether the fleet has only tasks: it must finish too. */
function hasOlderOutsider({ progress, stepBeganAt }: Situation, readers: readonly Reader[]): boolean {
  const others = outsideOf(progress.cohort, readers).filter(isEligible);
  return others.some(({ startedAt = 0 }) => startedAt <= stepBeganAt);
}

/** True when only a restart can test the change. A failing or crashed process that could test it may still return. */
export function needsRestart({ progress, readers, recentCrashes }: Situation): boolean {
  if (progress.restartApps === undefined || !readers.some(isEligible)) return false;
  const mayTest = (reader: Reader): boolean => isEligible(reader) || (reader.isOwnApp && reader.isTargeted);
  return !ableToTest([...readers, ...recentCrashes()], progress).some(mayTest);
}
