// Builds the inputs of a rollout's decision. By default, the canary `a` is baking in the first of two steps, and `b` lacks the change.
import { buildOf, nameOf, processOf } from '../fleet/processes/identity.js';
import { type StoredFinding } from '../fleet/verdict/stored-requests.js';
import { type FleetMemory, type Observation } from '../release/rollout/assessment.js';
import { decide } from '../release/rollout/decision.js';
import { type Reader } from '../release/rollout/readers.js';
import { type Canary, type RolloutProgress, type RolloutRow } from '../release/rollout/rollout-row.js';
import { type DriverMemory } from '../release/rollout/situation.js';
import { type Exit } from '../release/rollout/tasks.js';

export const now = 1_000_000;
export const stepBeganAt = 900_000;
export const bakeMs = 60_000;
export const deadlineMs = 300_000;
export const app = 'shop';
/** The default start time, long before the step. */
const startedAt = 1_000;

/** An instance that runs the change. */
export function applied(instance: string, fields: Partial<Reader> = {}): Reader {
  return {
    app,
    instance,
    startedAt,
    build: 'v1',
    isOwnApp: true,
    takesProbes: true,
    isLoading: false,
    readsShards: false,
    canRestart: false,
    awaitsRestart: false,
    coverage: 1,
    isTargeted: true,
    content: 'applied',
    requested: [],
    health: undefined,
    isStopping: false,
    ...fields,
  };
}

export function pending(instance: string, fields: Partial<Reader> = {}): Reader {
  return applied(instance, { content: 'pending', ...fields });
}

export function canary(instance: string, fields: Partial<Canary> = {}): Canary {
  return { app, instance, startedAt, isTrusted: true, ...fields };
}

export function finding(signal: StoredFinding['signal'], instance = 'a'): StoredFinding {
  return { app, instance, signal, canary: { affected: 50, total: 50 } };
}

export const idOf = (instance: string): string => processOf(canary(instance));
export const buildIdOf = (build: string): string => buildOf({ app, build });

interface Observed extends Partial<Observation> {
  /** By instance: the canaries of the build `task` that have reported a clean stop. */
  readonly exits?: Readonly<Record<string, Partial<Exit>>>;
  /** How long processes of the build `task` have run without the change. */
  readonly usualMs?: number;
}

export interface Given extends Observed {
  readonly plan?: Partial<RolloutRow['plan']>;
  readonly progress?: Partial<RolloutProgress>;
  readonly memory?: Partial<DriverMemory>;
  readonly fleet?: Partial<FleetMemory>;
  /** By instance: how long it had been absent at the last decision. */
  readonly absentMs?: Readonly<Record<string, number>>;
}

/** The action of a decision in words, and the state that it leaves. */
export function decided(given: Given): { readonly action: string; readonly state?: object } {
  const { plan, progress: stored, memory: remembered, fleet, absentMs = {}, ...observed } = given;
  const absent = Object.entries(absentMs).map(([name, ms]) => [nameOf(canary(name)), ms] as const);
  const decision = decide(
    {
      plan: { steps: ['1', '100%'], bakeMs, deadlineMs, manual: false, labels: {}, ...plan },
      progress: { step: 0, cohort: [canary('a')], bakedMs: 10_000, replacements: 0, ...stored },
      memory: {
        fleet: { absentMs: new Map(absent), outsiders: new Set(), crashAgesMs: [], ...fleet },
        selections: new Map(),
        leavers: [],
        bakedMs: 10_000,
        wasHealthy: true,
        stalledMs: 0,
        ...remembered,
      },
    },
    observationOf(observed),
  );
  if (decision.kind === 'promote') return { action: 'promote' };
  if (decision.kind === 'abort')
    return { action: `abort: ${textOf(decision.reason)}`, state: decision.reason };
  const { progress, memory } = decision;
  const state = {
    ...memory,
    ...progress,
    canaries: progress.cohort.map(({ instance }) => instance).join(' '),
    replacing: progress.cohort.flatMap((each) => (each.isReplacement ? each.instance : [])).join(' '),
    bakedMs: memory.bakedMs,
    storedBakedMs: progress.bakedMs,
    holdMs: memory.hold?.leftMs,
    taskStep: memory.taskStep,
    finishStep: memory.finishStep,
    hasLeaders: progress.hasLeaders,
    unexplained: progress.unexplainedExits?.length,
    awaited: memory.selections.size,
  };
  return { action: actionOf(progress, memory), state };
}

function observationOf({ exits = {}, usualMs, ...observed }: Observed): Observation {
  const exit = { build: buildIdOf('task'), lifetimeMs: 2_000, isFinished: true, last: applied('task') };
  const byProcess = new Map(Object.entries(exits).map(([name, own]) => [idOf(name), { ...exit, ...own }]));
  return {
    elapsedMs: 1_000,
    isLive: true,
    readers: [applied('a'), pending('b')],
    hasStopped: (process) => byProcess.has(process),
    hasCrashed: () => false,
    recentCrashes: () => [],
    tasks: {
      exits: byProcess,
      lifetimesOf: (build) => (build === exit.build && usualMs !== undefined ? [usualMs] : []),
    },
    now,
    stepBeganAt,
    surroundings: 'same',
    isConfirmed: false,
    findings: [],
    outstanding: undefined,
    ...observed,
  };
}

function actionOf({ hold, pause, isConfirming }: RolloutProgress, { wasHealthy }: DriverMemory): string {
  if (pause !== undefined) return `pause: ${textOf(pause)}`;
  if (hold !== undefined) return `hold: ${hold}`;
  if (isConfirming === true) return 'confirm';
  return wasHealthy ? 'bake' : 'wait';
}

function textOf({ code, instance }: NonNullable<RolloutProgress['pause']>): string {
  return instance === undefined ? code : `${code} ${instance}`;
}
