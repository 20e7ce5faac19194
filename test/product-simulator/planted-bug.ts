import { type Invariant } from './checks/invariants.js';
import { type Operation } from './operations/operation.js';
import { deploymentPlanOf, planOf, restartPlanOf, rotationPlanOf, verdictPlanOf } from './operations/plan.js';
import { type Plant } from './world/world.js';

export interface PlantedBug extends Plant {
  readonly name: string;
  readonly signature: `${Invariant}/${string}`;
  /** A seed that finds it, and that has no such violation without it. */
  readonly seed: number;
  /** The number of the seed's operations that it needs for that, or a fixed sequence. */
  readonly operations: number | readonly Operation[];
}

/** A bug in `conclave run` needs the seed's second run, one in a pod its third, one in verdicts its fourth, and one in rotations its fifth. */
export function operationsFor({
  seed,
  operations,
  signature,
  wrapper,
  pod,
}: PlantedBug): readonly Operation[] {
  if (typeof operations !== 'number') return operations;
  if (signature.startsWith('verdicts/')) return verdictPlanOf(seed, operations);
  if (signature.startsWith('outcomes/revoked-')) return rotationPlanOf(seed, operations);
  if (pod !== undefined) return deploymentPlanOf(seed, operations);
  return (wrapper === undefined ? planOf : restartPlanOf)(seed, operations);
}
