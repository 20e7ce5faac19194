import { drawJobs, type JobProfile } from '../jobs/job-profile.js';
import { noWorkers, type WorkerProfile } from '../workers/worker-profile.js';
import { type Fate } from '../world/fate.js';
import { type Profile } from '../world/profile.js';

/** The limits and exits of one world. */
export interface HoldProfile {
  readonly instances: WorkerProfile;
  readonly maxHoldMs: number;
  readonly graceMs: number;
  /** The mean lifetime of a process that exits. */
  readonly exitAfterMs: number;
  readonly jobs: JobProfile | undefined;
}

/** Holders that exceed `maxHold`, and processes that exit. Other clients do little, which saves time. */
export const holdsProfile: Partial<Profile> = {
  hasHolds: true,
  lastsMs: 7_000,
  // Full disks are scheduled by this budget. With a smaller one, a disk could stay full during the final checks.
  operations: 1_000_000_000,
  kvClients: 1,
  leaseClients: 0,
  watchClients: 0,
  thinkMs: 5_000,
  auditEveryMs: 10_000,
  administratorEveryMs: 0,
  workers: noWorkers,
};

export function drawHolds(fate: Fate): HoldProfile {
  const draw = fate.draw('profile of holds');
  return {
    instances: {
      workers: draw.pick([2, 2, 3]),
      ttl: draw.pick([2_000, 3_000]),
      thinkMs: draw.pick([20, 400]),
      holdMs: 3_000,
      clogChance: draw.pick([0, 0.003, 0.02]),
      clogMs: draw.pick([500, 4_000]),
      troubleEveryMs: draw.pick([0, 4_000]),
    },
    maxHoldMs: draw.pick([200, 500, 1_200]),
    graceMs: draw.pick([0, 300, 1_000]),
    exitAfterMs: draw.pick([2_500, 6_000]),
    // The leases of a job make its world twice as long.
    jobs: draw.chance(0.15) ? drawLimitedJob(fate) : undefined,
  };
}

function drawLimitedJob(fate: Fate): JobProfile {
  const draw = fate.draw('profile of a limited job');
  const profile = drawJobs(fate);
  const [plan] = profile.jobs;
  const limited = {
    ...plan,
    schedule: { ...plan.schedule, everySeconds: 2 },
    waitsForCompletion: draw.chance(0.7),
    slowMs: 0,
    maxHoldMs: draw.pick([300, 1_500]),
  };
  return {
    ...profile,
    jobs: [limited],
    instances: { ...profile.instances, workers: 2 },
    skewMs: 300,
    interruption: undefined,
  };
}
