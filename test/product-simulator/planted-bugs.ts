import { type Invariant } from './checks/invariants.js';
import { type Plant } from './world/world.js';

export interface PlantedBug extends Plant {
  readonly name: string;
  readonly signature: `${Invariant}/${string}`;
  readonly seed: number;
}
export const plantedBugs: readonly PlantedBug[] = [];
