import { ObserverCheck } from '../checks/observer-check.js';
import { HolderCheck } from '../checks/holder-check.js';
import { type Member } from '../world/member.js';
import { type PathCounts } from './client-path.js';
import { MemberDrains } from './member-drains.js';
import { completeQueue } from './migration.js';
import { Observer } from './observer.js';
import { OverlappingCallers } from './overlapping-callers.js';
import { StoreOutages } from './store-outages.js';
import { guardedKey, Worker } from './worker.js';
import { type WorkerMachine, type WorkerParts } from './worker-process.js';
import { machineOf, WorkerTrouble } from './worker-trouble.js';

/** How often each event happened to workers, and what they did. */
export interface WorkerCounts extends PathCounts {
  workerPauses: number;
  workerDeaths: number;
  workerClockJumps: number;
  /** How often a worker acquired the lock or the leadership. */
  holderTurns: number;
  /** Set when the profile has further callers. */
  multiLockTurns?: number;
  semaphoreTurns?: number;
  burstTurns?: number;
  /** Set when the profile drains members. */
  memberDrains?: number;
  clientMoves?: number;
  /** Set when the profile has outages. */
  lostLeasesRevoked?: number;
  /** The number of leaders and proclamations that the observer has seen. */
  leadersSeen: number;
}

export function noWork(): WorkerCounts {
  return {
    clientClogs: 0,
    workerPauses: 0,
    workerDeaths: 0,
    workerClockJumps: 0,
    holderTurns: 0,
    leadersSeen: 0,
  };
}

export interface WorkforceParts extends WorkerParts {
  /** How fast or slow clocks may be, as a share of time. */
  readonly clockDrift: number;
  readonly counts: WorkerCounts;
}

/** All workers of a world, the observer of their election, and the troubles that strike them. */
export class Workforce {
  readonly lock: HolderCheck;
  readonly election: HolderCheck;
  readonly observer: Observer;
  private readonly callers: OverlappingCallers;
  private readonly workers: readonly Worker[];
  private readonly observerMachine: WorkerMachine;
  private readonly trouble: WorkerTrouble;
  private readonly drains: MemberDrains;
  private readonly outages: StoreOutages;

  constructor(private readonly parts: WorkforceParts) {
    const { log, profile } = parts;
    this.lock = new HolderCheck(log, 'the lock', completeQueue(profile.deployment, 'lock'), guardedKey);
    this.election = new HolderCheck(
      log,
      'the election',
      completeQueue(profile.deployment, 'election'),
      undefined,
    );
    this.callers = new OverlappingCallers(log, profile);
    const { lock, election, callers } = this;
    const numbers = Array.from({ length: profile.workers }, (_, at) => 51 + at);
    this.workers = numbers.map(
      (number) => new Worker(parts, { profile, lock, election, callers }, machineOf(parts, number)),
    );
    this.observerMachine = machineOf(parts, 50);
    this.observer = new Observer(parts, this.observerMachine, new ObserverCheck(log));
    this.trouble = new WorkerTrouble(parts, this.workers);
    this.outages = new StoreOutages(parts);
    this.drains = new MemberDrains(parts, () =>
      this.workers.flatMap(({ process }) => [...(process?.transports ?? [])]),
    );
  }

  start(): void {
    for (const worker of this.workers) worker.start();
    this.observer.start();
    this.trouble.start();
    this.drains.start();
    this.outages.start();
  }

  broken(member: Member): void {
    for (const worker of this.workers) worker.broken(member);
    this.observer.broken(member);
  }

  get areOver(): boolean {
    return this.workers.every(({ isOver }) => isOver);
  }

  /** True when the observer knows that nobody leads any more. */
  get isObserved(): boolean {
    return this.observer.check.last === null;
  }

  /** All workers have ended. Checks everything that they did. */
  end(): void {
    this.observer.stop();
    for (const check of [this.lock, this.election, ...this.callers.checks.values()]) check.checkWrites();
  }

  count(): WorkerCounts {
    const holderTurns = this.lock.turns + this.election.turns;
    const further = this.parts.profile.callers === undefined ? {} : this.callers.counts;
    const drains = this.parts.profile.drainEveryMs === undefined ? {} : this.drains.counts;
    const lostLeasesRevoked = this.parts.leases.revocations.revokedAfterLoss.size;
    return {
      ...this.parts.counts,
      ...further,
      ...drains,
      ...(this.parts.profile.outageEveryMs === undefined ? {} : { lostLeasesRevoked }),
      holderTurns,
      leadersSeen: this.observer.check.seen,
    };
  }

  /** There are no further faults. Every worker takes one more turn. */
  finish(): void {
    this.observerMachine.path.isCalm = true;
    this.trouble.stop();
    this.drains.stop();
    this.outages.stop();
    for (const worker of this.workers) worker.finish();
  }
}
