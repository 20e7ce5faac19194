import { type Checker, settleMs } from './checks/checker.js';
import {
  deploymentInvariants,
  invariants,
  restartInvariants,
  rotationInvariants,
  verdictInvariants,
} from './checks/invariants.js';
import { describe, type Operation } from './operations/operation.js';
import { kinds } from './operations/plan.js';
import { verdictKinds } from './operations/verdicts.js';
import { type Exchange } from './world/api.js';
import { setUp } from './world/setup.js';
import { World, type WorldOptions } from './world/world.js';

/** Enough for instances to apply a release. Their reports can take longer. */
const stepMs = 200;
/** Longer than any drawn rollout can take, with all its bakes, deadlines and holds. */
const rolloutMaxMs = 600_000;

export interface Violation {
  /** `invariant/kind`. It does not depend on the seed. */
  readonly signature: string;
  readonly message: string;
  /** The number of the operation, from 1. The final checks count as one more. */
  readonly step: number;
}

export interface RunOptions extends WorldOptions {
  readonly operations: readonly Operation[];
  /** Ends the run after the step in which such a violation occurs. By default it continues. */
  readonly stopsAt?: (violation: Violation) => boolean;
  /** Omits the final checks. */
  readonly skipsEnd?: boolean;
}

export interface RunResult {
  /** Without repeated messages, in the order of occurrence. */
  readonly violations: readonly Violation[];
  /** Equal for two runs exactly if the same happened at the same times. */
  readonly digest: string;
  /** The requested routes, and whether each has succeeded at least once. */
  readonly routes: ReadonlyMap<string, boolean>;
  readonly simulatedMs: number;
}

/** Performs the operations in a new world, and checks all invariants. */
export async function run(options: RunOptions): Promise<RunResult> {
  // Starting a center is a large part of a short run, so the second one runs only where the first can fail.
  const centers = options.operations.some(({ kind }) => kind.endsWith('-center')) ? 2 : 1;
  const members = options.operations.some(({ kind }) => kind === 'change-leader') ? 3 : 1;
  const hasResources = options.operations.some(({ kind }) => kind === 'start-pooled') || undefined;
  const world = await World.open({ ...options, centers, members, hasResources });
  const violations = new Map<string, Violation>();
  const routes = new Map<string, boolean>();
  const progress = { step: 0, isStopped: false };
  const report = (signature: string, message: string): void => {
    if (violations.has(signature + message)) return;
    const violation = { signature, message, step: progress.step };
    violations.set(signature + message, violation);
    world.note(`VIOLATION ${signature}`, message);
    progress.isStopped ||= options.stopsAt?.(violation) === true;
  };
  world.observers.push({
    onExchange: ({ route, result }: Exchange) =>
      routes.set(route, routes.get(route) === true || result !== undefined),
  });
  try {
    await setUp(world);
    const checkers = Object.entries(invariantsOf(options.operations)).flatMap(([name, types]) =>
      types.map((Type): Checker => new Type(world, (kind, message) => report(`${name}/${kind}`, message))),
    );
    world.observers.push(...checkers);
    for (const operation of options.operations) {
      if (progress.isStopped) break;
      progress.step += 1;
      await perform(world, operation, checkers);
    }
    progress.step += 1;
    if (!progress.isStopped && options.skipsEnd !== true) await finish(world, checkers);
  } catch (error) {
    report('simulator/error', error instanceof Error ? error.stack! : String(error));
  }
  await world.close();
  return {
    violations: [...violations.values()],
    digest: world.trace.hash,
    routes,
    simulatedMs: world.time.now,
  };
}

function invariantsOf(operations: readonly Operation[]): typeof restartInvariants {
  if (operations.some(({ kind }) => kind in verdictKinds)) return verdictInvariants;
  if (operations.some(({ kind }) => kind === 'start-pods')) return deploymentInvariants;
  if (operations.some(({ kind }) => kind === 'start-pooled')) return rotationInvariants;
  return operations.some(({ kind }) => kind === 'start-wrappers') ? restartInvariants : invariants;
}

async function perform(world: World, operation: Operation, checkers: readonly Checker[]): Promise<void> {
  const { kind, env, name, serial, args, options } = operation;
  world.note(`> ${describe(operation)}`);
  await kinds[kind].run(world, { env, name, serial, ...args, ...options });
  await world.time.advance(stepMs);
  for (const checker of checkers) await checker.afterStep?.();
}

/** Stops the faults, and waits for rollouts and leases. */
async function finish(world: World, checkers: readonly Checker[]): Promise<void> {
  const { time, model } = world;
  world.note('> faults stop');
  world.pendingFault = undefined;
  const deadline = time.now + rolloutMaxMs;
  await world.runningCenters();
  while (time.now < deadline) {
    const isRolling = model
      .rollouts()
      .some(({ plan, progress }) => progress.pause === undefined && !isWaiting(plan, progress));
    if (!isRolling && time.now >= world.disturbedUntil + settleMs) break;
    await time.advance(2_000);
  }
  for (const checker of checkers) await checker.atEnd?.();
}

function isWaiting(
  { manual, steps, bakeMs }: { manual: boolean; steps: readonly string[]; bakeMs: number },
  { step, bakedMs }: { step: number; bakedMs: number },
): boolean {
  return manual && step === steps.length - 1 && bakedMs >= bakeMs;
}
