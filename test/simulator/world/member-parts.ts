import { type Engine } from '../../../apps/server/src/engine/engine.js';
import { type SimulatedDisk } from '../../../apps/server/src/engine/platform/simulated-disk.js';
import { type CommittedLog } from '../checks/committed-log.js';
import { type LifecycleCheck } from '../lifecycle/lifecycle-check.js';
import { type Network } from '../network/network.js';
import { type SimulatedTransport } from '../network/simulated-transport.js';
import { type PlantedBug } from '../planted/planted-bug.js';
import { type Fate } from './fate.js';
import { type Gate } from './gate.js';
import { type Identities, type Identity } from './identity.js';
import { type Profile } from './profile.js';
import { type Schedule } from './schedule.js';
import { type ClockError, type SimulatedClock } from './simulated-clock.js';
import { type FaultCounts } from './storage-faults.js';

/** What a member needs from its world. */
export interface MemberParts {
  readonly fate: Fate;
  readonly schedule: Schedule;
  readonly profile: Profile;
  readonly identity: Identity;
  readonly identities: Identities;
  /** True when the member founds the cluster with others. False when it joins later. */
  readonly isFounder: boolean;
  /** Undefined when there is only one member. */
  readonly network: Network | undefined;
  readonly clock: ClockError;
  readonly log: CommittedLog;
  readonly lifecycleCheck: LifecycleCheck | undefined;
  readonly counts: FaultCounts;
  readonly planted: PlantedBug | undefined;
  /** The effect of the first crash. Drawn when undefined. */
  readonly crashAt: number | undefined;
}

/** A process of the member. It ends when it is killed, stops by itself or loses power. */
export interface Process {
  readonly number: number;
  readonly disk: SimulatedDisk;
  readonly clock: SimulatedClock;
  readonly gate: Gate;
  readonly transport: SimulatedTransport | undefined;
  boot: bigint;
  engine: Engine | undefined;
  isServing: boolean;
}
