import { type Fate } from '../world/fate.js';
import { type Profile } from '../world/profile.js';
import { type Deployment } from './migration.js';

/** What workers do, and what goes wrong for them. */
export interface WorkerProfile {
  /** The number of workers. With 0 the other fields have no meaning. */
  readonly workers: number;
  /** The TTL of their leases in milliseconds. */
  readonly ttl: number;
  readonly thinkMs: number;
  /** How long each of the up to three steps takes while a worker holds the lock. */
  readonly holdMs: number;
  /** The chance per message that the path to a member stands still, and the longest time for that. */
  readonly clogChance: number;
  readonly clogMs: number;
  /** The mean time between two troubles of workers; 0 for none. */
  readonly troubleEveryMs: number;
  /** The number of further callers in each worker's client, which lock several names and use a semaphore. */
  readonly callers?: number;
  /** True when these callers also make several claims at the same moment. */
  readonly hasBursts?: boolean;
  /** The mean time between two orderly stops of a member. */
  readonly drainEveryMs?: number;
  /** The mean time between two outages of all members. With it, work also outlasts the loss of its lock. */
  readonly outageEveryMs?: number;
  /** The probability that a turn takes a lock rather than the leadership or the semaphore. Default: 0.6. */
  readonly firstKindChance?: number;
  /** The probability that a holder deletes the next waiter's key together with its own. */
  readonly jointRemovalChance?: number;
  /** When set, the workers are in the middle of a scope migration. */
  readonly deployment?: Deployment;
}

export const noWorkers: WorkerProfile = {
  workers: 0,
  ttl: 2_000,
  thinkMs: 0,
  holdMs: 0,
  clogChance: 0,
  clogMs: 0,
  troubleEveryMs: 0,
};

/** Four workers on paths that stand still for long. So a worker's belief and the truth often differ. */
export const slowWays: WorkerProfile = {
  workers: 4,
  ttl: 2_000,
  thinkMs: 20,
  holdMs: 2_500,
  clogChance: 0.03,
  clogMs: 8_000,
  troubleEveryMs: 0,
};

/** Four workers that hold the lock only briefly, so that there is always a queue. */
export const busyQueue: WorkerProfile = { ...slowWays, holdMs: 150, clogChance: 0, clogMs: 0 };

/** Simultaneous claims and draining members. Other clients do little, which saves time. */
export const locksProfile: Partial<Profile> = {
  lastsMs: 12_000,
  operations: 10_000,
  kvClients: 1,
  leaseClients: 0,
  watchClients: 1,
  thinkMs: 1_000,
  workers: {
    ...slowWays,
    workers: 3,
    callers: 1,
    hasBursts: true,
    thinkMs: 300,
    holdMs: 100,
    clogChance: 0.01,
    clogMs: 4_000,
    troubleEveryMs: 4_000,
    drainEveryMs: 1_000,
  },
};

/** One mutex that changes hands often enough for its waiters to keep their watch on the queue. */
export const handOffProfile: Partial<Profile> = {
  ...locksProfile,
  lastsMs: 6_000,
  workers: {
    ...busyQueue,
    thinkMs: 5,
    holdMs: 20,
    clogChance: 0.003,
    clogMs: 3_000,
    troubleEveryMs: 2_500,
    drainEveryMs: 3_000,
    firstKindChance: 0.97,
    jointRemovalChance: 0.1,
  },
};

/** Outages that outlast the TTL, so that the store returns with leases that their holders have lost. */
export const outagesProfile: Partial<Profile> = {
  ...locksProfile,
  lastsMs: 20_000,
  workers: { ...busyQueue, workers: 3, ttl: 3_000, holdMs: 800, troubleEveryMs: 6_000, outageEveryMs: 5_000 },
};

/** Most worlds have no workers, because production clients take as much time as the members. */
export function drawWorkers(fate: Fate): WorkerProfile {
  const draw = fate.draw('profile of workers');
  return {
    workers: draw.chance(0.25) ? draw.between(2, 4) : 0,
    ttl: draw.pick([2_000, 2_000, 3_000, 5_000]),
    thinkMs: draw.pick([20, 100, 400]),
    holdMs: draw.pick([30, 200, 800]),
    clogChance: draw.pick([0, 0.01, 0.03]),
    clogMs: draw.pick([500, 4_000, 8_000]),
    troubleEveryMs: draw.pick([0, 700, 2_500]),
  };
}
