import { type Draw, Fate } from '../simulator/world/fate.js';
import { isValueKind, type ValueKind } from './rollout-values.js';

/** `run` is `conclave run --restart` with the preload, and `preload` is the preload alone. */
export type Launcher = 'run' | 'preload';

/** The kinds of a default run. The application's own values need much more traffic, so they run only on request. */
export const stepKinds = [
  'deploy',
  'scale',
  'kill',
  'good-topic',
  'wrong-topic',
  'hanging-topic',
  'crashing-topic',
  'good-address',
  'wrong-address',
  'hanging-address',
] as const;

export type StepKind = (typeof stepKinds)[number] | ValueKind;

export interface Step {
  readonly number: number;
  readonly kind: StepKind;
  /** For the pods that a deployment or scaling starts. */
  readonly launcher: Launcher;
  /** Selects one of the three oldest pods. */
  readonly target: number;
  /** Whether a deployment's release arrives while the target stops, or while its replacement starts. */
  readonly releaseAt: 'stop' | 'start';
  /** Whether the releasing command is killed once it has published. */
  readonly isCancelled: boolean;
  /** How a crashing topic ends a process. */
  readonly crash: 'exception' | 'sigkill';
}

/** Each round has every kind once, in a random order. A shorter plan is a prefix of a longer one. */
export function planSteps(seed: number, count: number, kinds: readonly StepKind[]): Step[] {
  const fate = new Fate(seed);
  // Two more rounds contain the deployment that follows the last step.
  const rounds = Math.ceil(count / kinds.length) + 2;
  const order = Array.from({ length: rounds }, (_, round) =>
    shuffle(kinds, fate.draw('round', round)),
  ).flat();
  return order.slice(0, count).map((kind, index) => {
    const draw = fate.draw('step', index);
    const launcher = needsRestarts(order.slice(index + 1)) ? 'run' : draw.pick<Launcher>(['run', 'preload']);
    return {
      number: index + 1,
      kind,
      launcher,
      target: draw.below(3),
      releaseAt: draw.chance(0.7) ? 'stop' : 'start',
      isCancelled: kind !== 'kill' && !isValueKind(kind) && draw.chance(0.4),
      crash: draw.chance(0.5) ? 'exception' : 'sigkill',
    };
  });
}

export function firstLauncher(seed: number, kinds: readonly StepKind[]): Launcher {
  return needsRestarts(planSteps(seed, kinds.length, kinds).map(({ kind }) => kind)) ? 'run' : 'preload';
}

/** True if an address or one of the application's own values comes before the next deployment. Only `conclave run` restarts a pod for it. */
function needsRestarts(upcoming: readonly StepKind[]): boolean {
  const next = upcoming.find((kind) => kind === 'deploy' || kind.endsWith('-address') || isValueKind(kind));
  return next !== undefined && next !== 'deploy';
}

function shuffle<T>(items: readonly T[], draw: Draw): T[] {
  const rest = [...items];
  return items.map(() => rest.splice(draw.below(rest.length), 1)[0]);
}

export function describeStep({ kind, launcher, target, releaseAt, isCancelled, crash }: Step): string {
  const details: Partial<Record<StepKind, string>> = {
    deploy: ` (${launcher}), with a release during ${releaseAt} ${target + 1}`,
    'crashing-topic': ` (${crash})`,
  };
  return kind + (details[kind] ?? '') + (isCancelled ? ', command cancelled' : '');
}
