// Distinguishes a task from a server that the change has ended with exit code 0. A process counts as a task only while
// it is about as young as others of its build that have finished without the change.
import { isFailing } from '@conclave/config-model';
import { buildOf } from '../../fleet/processes/identity.js';
import { isEligible } from './cohort.js';
import { type Reader } from './readers.js';
import { type RolloutProgress, type UnexplainedExits } from './rollout-row.js';

/** Covers slow starts, and the difference between clocks. */
const marginMs = 5_000;
/** The longest lifetime for which a rollout waits to see whether the next process finishes too. */
const awaitedMaxMs = 60_000;

/** A canary that has stopped cleanly. */
export interface Exit {
  readonly build: string;
  readonly lifetimeMs: number;
  /** False when a signal has stopped it. */
  readonly isFinished: boolean;
  readonly last: Reader | undefined;
}

export interface Tasks {
  /** By process. */
  readonly exits: ReadonlyMap<string, Exit>;
  /** Those of the build's latest processes that have finished without the change. */
  readonly lifetimesOf: (build: string) => readonly number[];
}

type Lifetime = Pick<Exit, 'build' | 'lifetimeMs'>;

export function lifetimeOf(reader: Reader, now: number): Lifetime {
  return { build: buildOf(reader), lifetimeMs: now - (reader.startedAt ?? 0) };
}

/** False for every process of a build whose server may have exited, because its replacements die young. */
export function isTask(process: Lifetime, tasks: Tasks, progress: RolloutProgress): boolean {
  return unexplainedOf(process, progress) === undefined && isUsual(process, tasks);
}

/** Excludes the tasks, unless no server can be a canary. */
export function serversFirst(
  readers: readonly Reader[],
  tasks: Tasks,
  progress: RolloutProgress,
  now: number,
): readonly Reader[] {
  const servers = readers.map((reader) =>
    isTask(lifetimeOf(reader, now), tasks, progress) ? { ...reader, isTargeted: false } : reader,
  );
  return servers.some(isEligible) ? servers : readers;
}

export function hasFailed({ last }: Exit): boolean {
  return last?.content === 'rejected' || last?.failure !== undefined || isFailing(last?.health);
}

/** True when a task has run the change, and has not ended much earlier than without it. */
export function hasTested({ build, lifetimeMs, isFinished, last }: Exit, tasks: Tasks): boolean {
  const isComplete = tasks.lifetimesOf(build).some((usualMs) => 2 * lifetimeMs >= usualMs);
  return isFinished && isComplete && last?.content === 'applied' && !last.awaitsRestart;
}

/** True while a process must run without the change, to show whether a canary of its build was a task. */
export function isControl(process: Lifetime, progress: RolloutProgress): boolean {
  const { lifetimeMs = Infinity } = unexplainedOf(process, progress) ?? {};
  return lifetimeMs <= awaitedMaxMs && process.lifetimeMs <= limitOf(lifetimeMs);
}

/** Notes the exits of canaries that are not known to be tasks. */
export function withUnexplained(progress: RolloutProgress, exits: readonly Exit[]): RolloutProgress {
  const byBuild = new Map(progress.unexplainedExits?.map((each) => [each.build, each]));
  for (const { build, lifetimeMs } of exits) {
    const known = byBuild.get(build);
    const count = (known?.count ?? 0) + 1;
    byBuild.set(build, { build, count, lifetimeMs: Math.max(lifetimeMs, known?.lifetimeMs ?? 0) });
  }
  return exits.length === 0 ? progress : { ...progress, unexplainedExits: [...byBuild.values()] };
}

/** Canaries that have turned out to be tasks need no replacement. */
export function withoutExplained(progress: RolloutProgress, tasks: Tasks): RolloutProgress {
  const { unexplainedExits = [] } = progress;
  const explained = unexplainedExits.filter((each) => isUsual(each, tasks));
  if (explained.length === 0) return progress;
  return {
    ...progress,
    unexplainedExits: unexplainedExits.filter((each) => !explained.includes(each)),
    replacements: explained.reduce((rest, { count }) => Math.max(0, rest - count), progress.replacements),
  };
}

function unexplainedOf({ build }: Lifetime, progress: RolloutProgress): UnexplainedExits | undefined {
  return progress.unexplainedExits?.find((each) => each.build === build);
}

function isUsual({ build, lifetimeMs }: Lifetime, tasks: Tasks): boolean {
  return tasks.lifetimesOf(build).some((usualMs) => lifetimeMs <= limitOf(usualMs));
}

function limitOf(usualMs: number): number {
  return 2 * usualMs + marginMs;
}
