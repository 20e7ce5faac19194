import { ProtocolError } from '@conclave/protocol';
import { CommandKind } from '../apply/command.js';
import { encodeCheckpoints } from '../apply/lease-payload.js';
import { type StateMachine } from '../apply/state-machine.js';
import { type Lessor } from '../lease/lessor.js';
import { type Clock } from '../platform/clock.js';
import { type Replica } from './replica.js';

/** Called exactly once, with the new TTL in seconds, or with 0 when there is no such lease. */
export type RenewalDone = (error: ProtocolError | undefined, ttlSeconds: number) => void;

/** The largest number of checkpoints in one command. */
const checkpointsPerCommand = 1_000;
/** How often to check which leases need a checkpoint, unless the interval of checkpoints is shorter. */
const lookEveryMs = 5_000;
/** A renewal that has waited longer than this takes effect only if its client is known to wait for it. */
const unattendedMs = 1_000;

export interface RenewalDependencies {
  readonly replica: Replica;
  readonly machine: StateMachine;
  readonly lessor: Lessor;
  readonly clock: Clock;
}

/**
 * Renews leases on the leader, and stores checkpoints of their remaining time, with which the next leader
 * starts.
 *
 * A checkpoint never shortens the time that a client was promised. If a renewed lease has a checkpoint, or
 * one is on its way through the log, the checkpoint is deleted through the log before the renewal is
 * answered.
 *
 * Invariant: `underway` holds the leases with a proposed checkpoint whose outcome is unknown.
 */
export class LeaseRenewal {
  private readonly underway = new Set<bigint>();
  private nextLookMs = 0;

  constructor(private readonly parts: RenewalDependencies) {}

  /**
   * Renews a lease after a confirmed read index. So a former leader cannot promise time that its successor
   * does not know of. NotLeader and Canceled mean that nothing was done.
   *
   * A late renewal of a client that has gone is canceled, because it would keep that client's locks for another
   * TTL. Forwarded renewals have no `isAwaited`: the follower repeats them while their client waits.
   */
  renew(id: bigint, isAwaited: (() => boolean) | undefined, done: RenewalDone): void {
    const { replica, clock } = this.parts;
    const lateAt = clock.now() + unattendedMs;
    replica.linearizable((error) => {
      if (clock.now() > lateAt && isAwaited?.() !== true) return done(ProtocolError.of('Canceled'), 0);
      if (error !== undefined) return done(error, 0);
      this.renewNow(id, done);
    });
  }

  /** Proposes the checkpoints that are due, in `term`. */
  tick(term: number): void {
    const { clock, lessor, replica, machine } = this.parts;
    const now = clock.now();
    if (now < this.nextLookMs) return;
    this.nextLookMs = now + Math.min(lookEveryMs, lessor.checkpointIntervalMs);
    const due = lessor
      .dueCheckpoints(now, checkpointsPerCommand)
      .filter(
        ({ id, remainingSeconds }) => remainingSeconds > 0 || lessor.get(id)?.checkpointSeconds !== undefined,
      );
    if (due.length === 0) return;
    for (const { id } of due) this.underway.add(id);
    const { appliedIndex } = machine;
    replica.proposeAsLeader(
      CommandKind.LeaseCheckpoint,
      encodeCheckpoints({ term, appliedIndex }, due),
      () => {
        for (const { id } of due) this.underway.delete(id);
      },
    );
    // There may be more leases that need one.
    if (due.length === checkpointsPerCommand) this.nextLookMs = now;
  }

  private renewNow(id: bigint, done: RenewalDone): void {
    const { replica, lessor, clock, machine } = this.parts;
    // A restored lease may hold keys that its client deleted after the backup. They must expire.
    const { restoredIndex } = machine.restore;
    if (restoredIndex !== undefined && lessor.existedAt(id, restoredIndex)) return done(undefined, 0);
    const { leadingTerm } = replica;
    if (leadingTerm === undefined) return done(ProtocolError.of('NotLeader'), 0);
    const ttlSeconds = lessor.renew(id, clock.now());
    if (ttlSeconds === undefined) return done(undefined, 0);
    // The caller is told that the lease is gone when it is revoked.
    if (ttlSeconds === 'expired') return machine.whenRevoked(id, () => done(undefined, 0));
    if (lessor.get(id)?.checkpointSeconds === undefined && !this.underway.has(id))
      return done(undefined, ttlSeconds);
    const { appliedIndex } = machine;
    const cancelled = encodeCheckpoints({ term: leadingTerm, appliedIndex }, [{ id, remainingSeconds: 0 }]);
    replica.proposeAsLeader(CommandKind.LeaseCheckpoint, cancelled, (error) => {
      if (error === undefined) done(undefined, lessor.has(id) ? ttlSeconds : 0);
      else done(error.reason === 'LeaderChanged' ? ProtocolError.of('NotLeader') : error, 0);
    });
  }
}
