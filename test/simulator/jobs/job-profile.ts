import { type Draw, type Fate } from '../world/fate.js';
import { type Profile } from '../world/profile.js';
import { noWorkers, type WorkerProfile } from '../workers/worker-profile.js';
import { type CalendarSchedule, clockChanges } from './calendar.js';
import { type Interruption } from './interruption.js';

/** One job, which every instance has. */
export interface JobPlan {
  readonly name: string;
  readonly schedule: CalendarSchedule;
  readonly ttlMs: number;
  readonly catchesUp: boolean;
  readonly waitsForCompletion: boolean;
  /** The longest duration of a slow run. */
  readonly slowMs: number;
  readonly failureShare: number;
  /** With a limit, some runs exceed it. */
  readonly maxHoldMs?: number;
}

/** The jobs of a world, their instances, and what goes wrong for these. */
export interface JobProfile {
  readonly jobs: readonly JobPlan[];
  readonly instances: WorkerProfile;
  /** The true date at which the world begins, in Unix milliseconds. */
  readonly startsAt: number;
  /** The largest error of a wall clock at that time. */
  readonly skewMs: number;
  /** The mean time between two run requests; 0 for none. */
  readonly requestEveryMs: number;
  /** It follows the recovery. */
  readonly interruption: Interruption | undefined;
}

/** Faults last long enough for a record to forget entries. Other clients do little, which saves time. */
export const jobsProfile: Partial<Profile> = {
  hasJobs: true,
  lastsMs: 28_000,
  operations: 10_000,
  kvClients: 1,
  leaseClients: 0,
  watchClients: 1,
  thinkMs: 1_000,
  workers: noWorkers,
};

/** Every world begins shortly before a daylight saving change. */
export function drawJobs(fate: Fate): JobProfile {
  const draw = fate.draw('profile of jobs');
  const change = draw.pick(clockChanges);
  const hour = new Date(change.at + change.hoursAfter * 3_600_000).getUTCHours();
  const schedules: CalendarSchedule[] = [
    { change, everySeconds: draw.pick([1, 1, 2, 3, 5]) },
    { change, everySeconds: 5, hour: hour + draw.pick([-1, 0, 1]) },
  ];
  return {
    jobs: schedules.map((schedule, at) => drawJob(draw, `job-${at + 1}`, schedule)),
    instances: {
      ...noWorkers,
      workers: draw.between(2, 3),
      clogChance: draw.pick([0, 0.002, 0.01]),
      clogMs: draw.pick([500, 4_000, 20_000]),
      troubleEveryMs: draw.pick([0, 1_500, 4_000, 8_000]),
    },
    startsAt: change.at - draw.between(6_000, 24_000),
    skewMs: draw.pick([0, 300, 3_000, 10_000, 30_000]),
    requestEveryMs: draw.pick([0, 2_000, 6_000]),
    interruption: draw.pick([undefined, 'outage', 'outage', 'restart'] as const),
  };
}

function drawJob(draw: Draw, name: string, schedule: CalendarSchedule): JobPlan {
  return {
    name,
    schedule,
    ttlMs: draw.pick([2_000, 4_000, 8_000]),
    catchesUp: draw.chance(0.5),
    waitsForCompletion: draw.chance(0.4),
    slowMs: draw.pick([0, 3_000, 22_000]),
    failureShare: draw.pick([0, 0.2, 0.5]),
  };
}
