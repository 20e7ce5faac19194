import { CommandKind } from '../apply/command.js';
import { encodeExpiry } from '../apply/lease-payload.js';
import { type StateMachine } from '../apply/state-machine.js';
import { type Lessor } from '../lease/lessor.js';
import { type KnownDamage } from '../mvcc/known-damage.js';
import { type Clock, type Timer } from '../platform/clock.js';
import { type Counter, type Meter } from '../platform/meter.js';
import { type LeaseRenewal } from './lease-renewal.js';
import { type Replica } from './replica.js';

/**
 * How often expired leases are searched, and how many are revoked each time. That makes 1,000 a second, the
 * same limit as in etcd.
 */
const intervalMs = 500;
const revokesPerInterval = 500;

/**
 * Revokes expired leases. Only the leader does that. Its proposals name its term and count in no other one,
 * because a later leader may have renewed the lease. A lease is never revoked early, but perhaps late.
 */
export class LeaseExpiry {
  private term: number | undefined;
  /** The end of this member's log when its leadership last changed. */
  private inheritedIndex = 0;
  private timer: Timer | undefined;
  private readonly expired: Counter;

  constructor(
    private readonly parts: {
      readonly replica: Replica;
      readonly lessor: Lessor;
      readonly machine: StateMachine;
      readonly damage: KnownDamage;
      readonly clock: Clock;
      readonly meter: Meter;
      readonly renewal: LeaseRenewal;
      /**
       * Added to the time of every lease when a leader starts, because renewals to its predecessor may have
       * been lost.
       */
      readonly extendMs: number;
    },
  ) {
    this.expired = parts.meter.counter(
      'etcd_debugging_server_lease_expired_total',
      'Leases revoked because they ran out.',
    );
  }

  /** This member leads in `term`, or, when undefined, no longer leads. */
  leadershipChanged(term: number | undefined): void {
    if (term === this.term) return;
    this.term = term;
    this.inheritedIndex = this.parts.replica.status.lastIndex;
    this.timer?.cancel();
    const { lessor, clock, extendMs } = this.parts;
    if (term === undefined) return lessor.demote();
    lessor.promote(clock.now(), extendMs);
    this.lookLater();
  }

  stop(): void {
    this.timer?.cancel();
  }

  private lookLater(): void {
    this.timer = this.parts.clock.after(intervalMs, () => {
      this.look();
      if (this.term !== undefined) this.lookLater();
    });
  }

  private look(): void {
    const { lessor, clock, replica, machine } = this.parts;
    // An entry of an earlier leader can still extend a lease, by deleting its checkpoint after a renewal.
    if (machine.appliedIndex < this.inheritedIndex) return;
    const term = this.term;
    if (term === undefined) return;
    this.parts.renewal.tick(term);
    const { appliedIndex } = machine;
    for (const id of lessor.expired(clock.now(), revokesPerInterval)) {
      if (!this.isRevocable(id)) continue;
      replica.proposeAsLeader(CommandKind.LeaseExpire, encodeExpiry({ term, appliedIndex }, id), (error) => {
        if (error === undefined) this.expired.add(1);
        // This happens during a transfer of leadership that then fails.
        else if (error.reason === 'LeaderChanged') lessor.notRevoked(id, clock.now());
      });
    }
  }

  /** Deleting a key with a damaged index entry would halt every member that has the damage. */
  private isRevocable(id: bigint): boolean {
    const { damage, lessor } = this.parts;
    try {
      damage.checkKeys(() => lessor.keysOf(id));
      return true;
    } catch (error) {
      damage.report(error);
      return false;
    }
  }
}
