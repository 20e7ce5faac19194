import { type Fate } from '../world/fate.js';
import { type Profile } from '../world/profile.js';

/** What a seed draws for the life of a cluster. */
export interface LifecycleProfile {
  /** How a new member gets its vote. `learner-first` is what `conclave member add` requests. */
  readonly promotion: 'manual' | 'automatic' | 'learner-first' | 'at-once';
  /** True if the operator forces recoveries. */
  readonly recovers: boolean;
}

export function drawLifecycle(fate: Fate): Partial<Profile> {
  const draw = fate.draw('profile of the lifecycle');
  const promotion = draw.pick(['manual', 'automatic', 'learner-first', 'at-once'] as const);
  const recovers = draw.chance(0.5);
  return {
    lifecycle: { promotion, recovers },
    administratorEveryMs: 0,
    // The life decides when the run ends, and needs writes until then.
    operations: 100_000,
    kvClients: 2,
    thinkMs: 150,
    // The checks of leases and watches cannot follow a history that is cut back.
    leaseClients: recovers ? 0 : 1,
    watchClients: recovers ? 0 : 1,
  };
}

/** How often each event has happened in the life of a cluster. */
export interface LifecycleCounts {
  votersAdded: number;
  automaticPromotions: number;
  votersRemoved: number;
  removedMembersKeptOff: number;
  oldDisks: number;
  quarantines: number;
  recoveries: number;
  recoveriesWithLoss: number;
  excludedMembersNotified: number;
  /** Runs that ended early, because a member broke a promise that an undetected old disk had erased. */
  undetectedOldDisks: number;
}

export function noLifecycleEvents(): LifecycleCounts {
  return {
    votersAdded: 0,
    automaticPromotions: 0,
    votersRemoved: 0,
    removedMembersKeptOff: 0,
    oldDisks: 0,
    quarantines: 0,
    recoveries: 0,
    recoveriesWithLoss: 0,
    excludedMembersNotified: 0,
    undetectedOldDisks: 0,
  };
}
