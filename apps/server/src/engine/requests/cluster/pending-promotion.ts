import { type etcdserverpb, GrpcStatus, joined, ProtocolError } from '@conclave/protocol';
import { CommandKind } from '../../apply/command.js';
import { type StateMachine } from '../../apply/state-machine.js';
import { type Caller, ownMember } from '../../auth/caller.js';
import { type Clock } from '../../platform/clock.js';
import { type Disk } from '../../platform/disk.js';
import { type Logger } from '../../platform/logger.js';
import { type MemberHealth } from '../../replica/member-health.js';
import { type QueryDone } from '../../replica/queries.js';
import { type Replica } from '../../replica/replica.js';
import { PromotionFile } from './promotion-file.js';

/** A learner has caught up when it has everything that the leader had at most this long ago. */
const lagMaxMs = 1_000;

export interface PromotionDependencies {
  readonly replica: Replica;
  readonly machine: StateMachine;
  readonly health: MemberHealth;
  readonly clock: Clock;
  readonly disk: Disk;
  readonly logger: Logger;
}

/**
 * Adds a voter in two steps: as a learner, and by a promotion once it has caught up.
 *
 * Invariant: the ID is durable before the learner is proposed. A crash in between leaves an ID that no member has.
 */
export class PendingPromotion {
  private readonly file: PromotionFile;
  private isAdding = false;
  private isPromoting = false;
  private target = { index: 0, expiresAt: -Infinity };

  constructor(
    private readonly parts: PromotionDependencies,
    path: string | undefined,
  ) {
    this.file = new PromotionFile(parts.disk, path, parts.logger);
  }

  /** The member that awaits its promotion. */
  get learner(): etcdserverpb.Member | undefined {
    const id = this.file.learnerId;
    const member = id === undefined ? undefined : this.parts.machine.cluster.member(id);
    return member?.isLearner === true ? member : undefined;
  }

  get isBusy(): boolean {
    return this.isAdding || this.learner !== undefined;
  }

  /** Must not be called while `isBusy`, because the file has one ID. */
  add(caller: Caller, member: etcdserverpb.Member, reply: QueryDone): void {
    this.isAdding = true;
    const finish: QueryDone = (error, body) => {
      this.isAdding = false;
      reply(error, body);
    };
    const propose = (): void =>
      this.parts.replica.proposeChange(caller, { kind: CommandKind.MemberAdd, member }, (error, result) =>
        finish(error, result && joined(result.body)),
      );
    void this.file.save(member.ID).then(propose, (error: unknown) => finish(notSaved(error), undefined));
  }

  tick(): void {
    const id = this.file.learnerId;
    if (id === undefined) return;
    const { machine, replica } = this.parts;
    const member = machine.cluster.member(id);
    // An unknown ID is kept: after a restart, its addition may not have been replayed yet.
    if (machine.cluster.wasRemoved(id) || member?.isLearner === false) return this.file.clear();
    if (member !== undefined && replica.leads && !this.isPromoting && this.hasCaughtUp(id))
      this.promote(member);
  }

  /** Resolves when the file has been read, and all writes have finished. */
  idle(): Promise<void> {
    return this.file.idle();
  }

  /** Stricter than etcd's 90% of the log, because every write waits for the second voter. */
  private hasCaughtUp(id: bigint): boolean {
    const { progress, lastIndex } = this.parts.replica.status;
    const now = this.parts.clock.now();
    if (now >= this.target.expiresAt) this.target = { index: lastIndex, expiresAt: now + lagMaxMs };
    const learner = progress.find(({ member }) => member === id);
    return learner !== undefined && learner.recentActive && learner.match >= this.target.index;
  }

  private promote(member: etcdserverpb.Member): void {
    const { replica, health, logger } = this.parts;
    this.isPromoting = true;
    // Its silence before its first start would block the next membership change as "unhealthy cluster".
    health.forgetSilence(member.ID);
    replica.proposeChange(ownMember, { kind: CommandKind.MemberPromote, member }, (error) => {
      this.isPromoting = false;
      if (error === undefined)
        logger.info('the new member has caught up, and is now a voter', { voter: member.ID.toString(16) });
    });
  }
}

function notSaved(cause: unknown): ProtocolError {
  return ProtocolError.unnamed(
    GrpcStatus.FailedPrecondition,
    `conclave: cannot save the new member's ID (${String(cause)}); nothing was changed; ` +
      "check the voter's data directory and retry, or pass --learner and promote the member yourself",
  );
}
