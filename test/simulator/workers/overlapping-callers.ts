import { op, type LockHandle, type LockOptions, type DistributedMutex } from '@conclave/client';
import { type CommittedLog } from '../checks/committed-log.js';
import { type Holder, HolderCheck } from '../checks/holder-check.js';
import { type Draw } from '../world/fate.js';
import { completeQueue } from './migration.js';
import { type WorkerProcess } from './worker-process.js';
import { type WorkerProfile } from './worker-profile.js';

const accounts = ['/lock-a', '/lock-b', '/lock-c'];
const pool = '/lock-pool';
const limit = 3;

/** One turn of one of the callers that share a worker's client. */
export interface CallerTurn {
  readonly process: WorkerProcess;
  readonly draw: Draw;
  readonly options: LockOptions;
  /** After the faults, a caller waits without a limit, so that a deadlock fails the run. */
  readonly isLast: boolean;
  holds(handle: LockHandle, check: HolderCheck): Holder & { letGo(): void };
}

/** Turns at locks on one to three names and at a semaphore, with a check for each name. */
export class OverlappingCallers {
  readonly checks = new Map<string, HolderCheck>();
  readonly counts = { multiLockTurns: 0, semaphoreTurns: 0, burstTurns: 0 };

  constructor(
    log: CommittedLog,
    private readonly profile: WorkerProfile,
  ) {
    const queueOf = (name: string): string => completeQueue(profile.deployment, 'lock', name);
    for (const name of accounts)
      this.checks.set(name, new HolderCheck(log, name, queueOf(name), `/guarded${name}`));
    this.checks.set(pool, new HolderCheck(log, 'the semaphore', queueOf(pool), undefined, limit));
  }

  lockNames(turn: CallerTurn): Promise<void> {
    const { process, draw, options } = turn;
    const names = Array.from({ length: draw.between(1, 3) }, () => draw.pick(accounts));
    return this.hold(turn, process.client.locks.mutex(names, options), async (handle) => {
      if (handle.names.length > 1) this.counts.multiLockTurns++;
      const puts = handle.names.map((name) => op.put(`/guarded${name}`, `${handle.token}`));
      await handle.guardTxn((txn) => txn.do(...puts));
    });
  }

  useSemaphore(turn: CallerTurn): Promise<void> {
    const semaphore = turn.process.client.locks.semaphore(pool, { ...turn.options, limit });
    return this.hold(turn, semaphore, () => {
      this.counts.semaphoreTurns++;
      // Longer turns keep the semaphore full.
      return turn.process.pause(turn.draw.below(limit * this.profile.holdMs));
    });
  }

  /** Claims every name and the semaphore twice, all at the same moment. */
  async burst(turn: CallerTurn): Promise<void> {
    const lockOne = (name: string): Promise<void> =>
      this.hold(turn, turn.process.client.locks.mutex(name, turn.options), async (handle) => {
        this.counts.burstTurns++;
        await handle.guardTxn((txn) => txn.do(op.put(`/guarded${name}`, `${handle.token}`)));
      });
    const turns = [...accounts.map(lockOne), this.useSemaphore(turn), this.useSemaphore(turn)];
    for (const outcome of await Promise.allSettled(turns))
      if (outcome.status === 'rejected') throw outcome.reason;
  }

  private async hold(
    turn: CallerTurn,
    lock: DistributedMutex,
    work: (handle: LockHandle) => Promise<void>,
  ): Promise<void> {
    const { process, draw, isLast } = turn;
    const handle = await lock.acquire({
      wait: !isLast && draw.chance(0.3) ? draw.pick([0, 200, 1_500]) : 'forever',
    });
    const holders = handle.names.map((name) => turn.holds(handle, this.checks.get(name)!));
    try {
      await process.pause(draw.below(this.profile.holdMs));
      await work(handle);
    } finally {
      for (const holder of holders) holder.letGo();
      await handle.release();
    }
  }
}
