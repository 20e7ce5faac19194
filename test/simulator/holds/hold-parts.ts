import { type HoldCheck } from '../checks/hold-check.js';
import { type PlantedBug } from '../planted/planted-bug.js';
import { type WorkforceParts } from '../workers/workforce.js';
import { type HoldProfile } from './hold-profile.js';

export type HoldEvent =
  | 'limitsWithHungHolder'
  | 'limitsEndedInGrace'
  | 'limitsOnSharedLease'
  | 'exits'
  | 'exitsWhileHolding'
  | 'exitRequestsOnTime'
  | 'exitRequestsLate'
  | 'exitRequestsLost';

/** What the applications of a world with limits and exits share. */
export interface HoldParts extends WorkforceParts {
  readonly holds: HoldProfile;
  readonly check: HoldCheck;
  readonly planted: PlantedBug | undefined;
  readonly count: (event: HoldEvent) => void;
}
