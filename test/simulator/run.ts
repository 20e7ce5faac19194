import { type FaultCounts } from './world/storage-faults.js';
import { type JobCounts } from './checks/job-check.js';
import { type HoldCounts } from './holds/hold-fleet.js';
import { type LifecycleCounts } from './lifecycle/lifecycle-profile.js';
import { type PlantedBug } from './planted/planted-bug.js';
import { type NetworkCounts } from './network/network-counts.js';
import { type Profile } from './world/profile.js';
import { type WorkerCounts } from './workers/workforce.js';
import { Violation } from './world/violation.js';
import { World } from './world.js';

export interface RunOptions {
  readonly planted?: PlantedBug | undefined;
  /** The number of members. Default 1. */
  readonly members?: number | undefined;
  /** Fixed parts of the profile. The rest is drawn. */
  readonly profile?: Partial<Profile> | undefined;
  /** The effect of the disk before which the first crash happens. */
  readonly crashAt?: number | undefined;
  /** Called with every line of the trace. */
  readonly print?: ((line: string) => void) | undefined;
}

/** The result of a run. Equal seeds have equal results. */
export interface RunResult {
  readonly seed: number;
  readonly members: number;
  readonly hash: string;
  readonly events: number;
  /** The number of checked answers. */
  readonly answers: number;
  readonly entries: number;
  readonly watchEvents: number;
  readonly expiries: number;
  readonly crashes: number;
  /** The number of requests of clients. */
  readonly operations: number;
  /** The number of terms that had a leader. */
  readonly leaders: number;
  /** The number of effects of the disks. */
  readonly effects: number;
  readonly faults: FaultCounts;
  readonly network: NetworkCounts;
  readonly workers: WorkerCounts;
  readonly jobs: JobCounts;
  readonly holds: HoldCounts;
  readonly lifecycle: LifecycleCounts;
  readonly virtualMs: number;
  /** The number of calls that the linearizability checker judged. It knows nothing but these calls. */
  readonly witnessed: number;
  readonly isUndecided: boolean;
  readonly violation: Pick<Violation, 'property' | 'message'> | undefined;
  /** The last lines of the trace. */
  readonly tail: readonly string[];
}

/** Runs the world of one seed to its end, or to the first violation. */
export async function runSeed(seed: number, options: RunOptions = {}): Promise<RunResult> {
  const world = new World(seed, options);
  let violation: Violation | undefined;
  try {
    await world.play();
  } catch (error) {
    violation = error instanceof Violation ? error : unexpected(error);
  }
  const { trace, oracle, log, members, schedule, leaseCheck, counts, networkCounts, raftCheck } = world;
  const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);
  return {
    seed,
    members: options.members ?? 1,
    hash: trace.hash,
    events: trace.events,
    answers: oracle.answers,
    entries: log.last,
    watchEvents: sum(world.watchClients.map(({ delivered }) => delivered)),
    expiries: leaseCheck.expiries,
    crashes: sum(members.map(({ points }) => points.crashes)),
    operations: world.operations,
    leaders: raftCheck.leaderTerms,
    effects: sum(members.map(({ points }) => points.effects)),
    faults: counts,
    network: networkCounts,
    workers: world.workforce?.count() ?? world.workerCounts,
    jobs: world.jobs?.count() ?? {},
    holds: world.holds?.count() ?? {},
    lifecycle: world.lifecycleCounts,
    virtualMs: schedule.now,
    witnessed: world.history.length,
    isUndecided: world.isUndecided,
    violation,
    tail: trace.last,
  };
}

/** An unexpected exception of the engine is a violation, too: no input and no fault may cause one. */
function unexpected(error: unknown): Violation {
  const detail = error instanceof Error ? (error.stack ?? error.message) : String(error);
  return new Violation('S1', detail);
}
