import { type TrackedHold } from '../holds/tracked-hold.js';
import { type Version } from '../model/history.js';
import { Violation } from '../world/violation.js';
import { type CommittedLog } from './committed-log.js';
import { ExitCheck } from './exit-check.js';
import { HolderCheck } from './holder-check.js';
import { allKeys, exists, wasDeleted } from './leased-keys.js';
import { type RevocationCheck } from './revocation-check.js';

/** The key that holders try to write after their signal has aborted. */
export const lateKey = '/written-after-abort';

export function guardedKeyOf(name: string): string {
  return `/guarded${name}`;
}

/** Compares the holds of all processes with the store, in a world where no client removes another one's keys. */
export class HoldCheck {
  readonly exits: ExitCheck;
  private readonly queues = new Map<string, HolderCheck>();
  private readonly holds: TrackedHold[] = [];

  constructor(
    private readonly log: CommittedLog,
    private readonly revocations: RevocationCheck,
  ) {
    this.exits = new ExitCheck(log);
  }

  get turns(): number {
    return this.holds.length;
  }

  acquired(name: string, hold: TrackedHold): void {
    // This comes first, so that a report names the cause of two holders.
    for (const other of this.holds) if (other.believes()) this.checkKept(other, 'before its signal aborted');
    const queue = this.queues.get(name) ?? new HolderCheck(this.log, name, `${name}/`, guardedKeyOf(name));
    this.queues.set(name, queue);
    queue.acquired(hold, Number(hold.held.acquiredAt));
    this.holds.push(hold);
    this.revocations.used(hold.row.lease, {
      who: hold.who,
      isWorking: () => hold.isWorking,
      ttlLeftMs: () => undefined,
    });
  }

  /** Only the end of its lease may have removed the key by now. */
  checkKept({ who, row }: TrackedHold, when: string): void {
    this.exits.check();
    if (wasDeleted(this.log, row)) throw new Violation('M7', `the key of ${who} was deleted ${when}`);
  }

  /** From now on, the client may delete the key. */
  workEnded(hold: TrackedHold): void {
    if (hold.isWorking) this.checkKept(hold, 'before its work or its grace period ended');
    hold.isWorking = false;
  }

  checkReleased({ who, row }: TrackedHold): void {
    if (this.isTrusted(row.lease) && exists(this.log, row))
      throw new Violation('M7', `the call of ${who} has settled, but its key still exists`);
  }

  /** True when a hold shows that its client has not lost the lease. A client leaves the keys of a lost one to expire. */
  isTrusted(lease: bigint): boolean {
    return this.holds.some((hold) => hold.row.lease === lease && hold.believes());
  }

  /** The keys of these claims, held or waiting, whose lease is trusted. */
  trustedKeys(values: readonly string[]): Version[] {
    const { history, revision } = this.log.model;
    return history
      .rows(allKeys, revision)
      .filter(({ value, lease }) => values.includes(value) && this.isTrusted(lease));
  }

  end(): void {
    this.exits.check();
    for (const queue of this.queues.values()) queue.checkWrites();
    const { history, revision } = this.log.model;
    const late = history.at(lateKey, revision);
    if (late !== undefined) throw new Violation('M7', `${late.value} wrote with guardTxn after its abort`);
  }
}
