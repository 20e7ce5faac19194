import {
  compare,
  type DistributedMutex,
  isConclaveError,
  op,
  type Held,
  type LockOptions,
  type Validity,
} from '@conclave/client';
import { type Holder, type HolderCheck } from '../checks/holder-check.js';
import { type Draw } from '../world/fate.js';
import { type Member } from '../world/member.js';
import { namingOf } from './migration.js';
import { type CallerTurn, type OverlappingCallers } from './overlapping-callers.js';
import { WorkerProcess, type WorkerMachine, type WorkerParts } from './worker-process.js';
import { type WorkerProfile } from './worker-profile.js';

/** The key that workers write only while they hold the lock. */
export const guardedKey = '/guarded';

/** What all workers share. */
export interface WorkShare {
  readonly profile: WorkerProfile;
  readonly lock: HolderCheck;
  readonly election: HolderCheck;
  readonly callers: OverlappingCallers;
}

/** The SDK's default margin is at least this. */
const marginMs = 500;

type WorkingHolder = Holder & { letGo(): void };

type TurnKind = 'lock' | 'election' | 'names' | 'semaphore' | 'burst';

/**
 * A client that takes a lock or campaigns again and again, with the production SDK. Its process is stopped
 * and killed now and then.
 */
export class Worker {
  /** True when the worker had its last turns after all faults, and has closed its client. */
  isOver = false;
  process: WorkerProcess | undefined;
  private lives = 0;
  private turns = 0;
  private isDone = false;

  constructor(
    private readonly parts: WorkerParts,
    private readonly share: WorkShare,
    readonly machine: WorkerMachine,
  ) {}

  start(): void {
    const { schedule } = this.parts;
    const { machine } = this;
    schedule.note(`worker ${machine.number} starts`);
    const process = new WorkerProcess(this.parts, machine, ++this.lives);
    this.process = process;
    this.live(process).catch((error: unknown) => schedule.fail(error));
  }

  broken(member: Member): void {
    this.process?.broken(member);
  }

  get isWaiting(): boolean {
    return this.process !== undefined && !this.isOver;
  }

  kill(): void {
    this.parts.schedule.note(`worker ${this.machine.number} dies`);
    this.process?.kill();
    this.process = undefined;
  }

  /** The worker takes one more turn of each kind and then ends. */
  finish(): void {
    this.isDone = true;
  }

  private async live(process: WorkerProcess): Promise<void> {
    const { callers = 0, hasBursts = false } = this.share.profile;
    await Promise.all([
      this.takeTurns(process, ['lock', 'election']),
      ...Array.from({ length: callers }, () => this.takeTurns(process, ['names', 'semaphore'])),
      ...(hasBursts ? [this.takeTurns(process, ['burst', 'burst'])] : []),
    ]);
    await process.client.close();
    this.isOver = true;
  }

  private async takeTurns(process: WorkerProcess, kinds: readonly [TurnKind, TurnKind]): Promise<void> {
    const { thinkMs, firstKindChance = 0.6 } = this.share.profile;
    while (!this.isDone) {
      const draw = this.parts.fate.draw('turn', this.machine.number, ++this.turns);
      await process.pause(draw.below(2 * thinkMs));
      await this.attempt(process, draw, kinds[draw.chance(firstKindChance) ? 0 : 1]);
    }
    for (const kind of kinds) {
      const draw = this.parts.fate.draw('last turn', this.machine.number, ++this.turns);
      while (!(await this.attempt(process, draw, kind))) await process.pause(100);
    }
  }

  /** Returns false when there was no turn, for a reason that an application must expect. */
  private async attempt(process: WorkerProcess, draw: Draw, kind: TurnKind): Promise<boolean> {
    try {
      if (kind === 'lock') await this.lock(process, draw);
      else if (kind === 'election') await this.lead(process, draw);
      else if (kind === 'names') await this.share.callers.lockNames(this.callerTurn(process, draw));
      else if (kind === 'burst') await this.share.callers.burst(this.callerTurn(process, draw));
      else await this.share.callers.useSemaphore(this.callerTurn(process, draw));
      return true;
    } catch (error) {
      if (isConclaveError(error)) return false;
      throw error;
    }
  }

  private async lock(process: WorkerProcess, draw: Draw): Promise<void> {
    const { ttl } = this.share.profile;
    const naming = this.naming(draw);
    const mutex = process.client.locks.mutex('/lock', { ...naming, ttl, value: this.name });
    // Only the complete queue shows for certain that a key belongs to a waiter.
    const mayRemove = !this.isDone && naming.migrateFrom === undefined;
    if (mayRemove && draw.chance(0.15)) await this.removeWaiter(process, await mutex.queue());
    const wait = !this.isDone && draw.chance(0.2) ? 1_500 : 'forever';
    const handle = await mutex.acquire({ wait });
    const holder = this.holds(process, handle, this.share.lock);
    try {
      for (let write = draw.below(4); write > 0; write--) {
        await process.pause(draw.below(this.share.profile.holdMs));
        if (!handle.isHeld()) break;
        const { revision } = await handle.guardTxn((txn) => txn.do(op.put(guardedKey, `${handle.token}`)));
        this.share.lock.accepted(holder, Number(revision));
      }
    } finally {
      await this.endWork(process, draw, holder, (work) => void handle.runWithin(() => work));
      if (mayRemove && draw.chance(this.share.profile.jointRemovalChance ?? 0))
        await this.removeWithSuccessor(process, handle, mutex).catch(() => undefined);
      await handle.release();
    }
  }

  private async lead(process: WorkerProcess, draw: Draw): Promise<void> {
    const { ttl, holdMs } = this.share.profile;
    const election = process.client.elections.election('/election', { ...this.naming(draw), ttl });
    const leadership = await election.campaign({ value: this.name });
    const holder = this.holds(process, leadership, this.share.election);
    try {
      for (let proclamation = draw.below(4); proclamation > 0; proclamation--) {
        await process.pause(draw.below(holdMs));
        if (!leadership.isHeld()) break;
        await leadership.proclaim(`${this.name}/${this.turns}/${proclamation}`);
      }
    } finally {
      await this.endWork(process, draw, holder, (work) => leadership.waitUntil(work));
      await leadership.resign();
    }
  }

  /** In a world with outages, work outlasts a loss: before the release, or in the background after it. */
  private async endWork(
    process: WorkerProcess,
    draw: Draw,
    holder: WorkingHolder,
    detach: (work: Promise<void>) => void,
  ): Promise<void> {
    const { outageEveryMs, ttl } = this.share.profile;
    if (outageEveryMs === undefined || holder.believes()) return holder.letGo();
    // After work that stops at once, only the TTL delays the revocation.
    if (draw.chance(0.4)) return holder.letGo();
    const work = process.pause(draw.below(2 * ttl)).then(() => holder.letGo());
    if (draw.chance(0.5)) detach(work);
    else await work;
  }

  private callerTurn(process: WorkerProcess, draw: Draw): CallerTurn {
    const options = { ...this.naming(draw), ttl: this.share.profile.ttl, value: this.name };
    return {
      process,
      draw,
      options,
      isLast: this.isDone,
      holds: (handle, check) => this.holds(process, handle, check),
    };
  }

  private naming(draw: Draw): LockOptions {
    const { deployment } = this.share.profile;
    return namingOf(deployment, deployment !== undefined && draw.chance(0.6));
  }

  private get name(): string {
    return `worker ${this.machine.number}`;
  }

  /**
   * From now on the client believes that it holds the lock, until its deadline, until it learns of a loss, or
   * until it lets go.
   */
  private holds(process: WorkerProcess, held: Held, check: HolderCheck): WorkingHolder {
    let validity: Validity | undefined;
    let isOver = false;
    let deadline = 0;
    held.validity$.subscribe((next) => {
      validity = next;
      if (next.kind !== 'lost') deadline = next.deadline;
    });
    const { name } = this;
    this.parts.leases.revocations.used(held.leaseId, {
      who: name,
      isWorking: () => !isOver,
      ttlLeftMs: () =>
        validity?.kind === 'lost' && validity.reason !== 'key-deleted'
          ? deadline + marginMs - process.clock.monotonic()
          : undefined,
    });
    const holder = {
      who: name,
      token: Number(held.token),
      believes: () =>
        !isOver &&
        this.process === process &&
        validity !== undefined &&
        validity.kind !== 'lost' &&
        process.clock.monotonic() < validity.deadline,
      letGo: () => void (isOver = true),
    };
    this.parts.schedule.note(`${name} holds ${check.name} with token ${held.token}`);
    check.acquired(holder, Number(held.acquiredAt));
    return holder;
  }

  /** Deletes the holder's key and that of the next waiter in one revision. That waiter must not own the lock. */
  private async removeWithSuccessor(
    { client }: WorkerProcess,
    held: Held,
    mutex: DistributedMutex,
  ): Promise<void> {
    const [head, next] = await mutex.queue();
    if (next === undefined || head.token !== held.token) return;
    this.parts.schedule.note(`${this.name} removes ${next.key} together with its own key`);
    await client.kv
      .txn()
      .if(...[head, next].map(({ key, token }) => compare.createRevision(key).equals(token)))
      .do(op.delete(head.key), op.delete(next.key))
      .commit();
  }

  /** Removes the key of a waiting client from the queue. Its owner has to begin again. */
  private async removeWaiter(
    { client }: WorkerProcess,
    queue: readonly { readonly key: string; readonly token: bigint }[],
  ): Promise<void> {
    if (queue.length < 2) return;
    const [head] = queue;
    const victim = queue[1 + (this.turns % (queue.length - 1))];
    const [isThere, isWaiting] = [head, victim].map(({ key, token }) =>
      compare.createRevision(key).equals(token),
    );
    this.parts.schedule.note(`${this.name} removes ${victim.key} from the queue`);
    await client.kv.txn().if(isThere, isWaiting).do(op.delete(victim.key)).commit();
  }
}
