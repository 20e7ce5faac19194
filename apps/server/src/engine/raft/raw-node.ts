import { assert } from '../platform/assert.js';
import { type ConfChange } from './confchange/conf-change.js';
import { type RaftConfig, type RecoveredState } from './config.js';
import { type ConfState, type EntryKind, type MemberId, type Message, noMember } from './message.js';
import { Raft } from './raft.js';
import { entriesToRetain } from './replication.js';
import { type RaftStatus } from './status.js';
import {
  type PersistBatch,
  type ProposeResult,
  type ReadResult,
  type RoleChange,
  type SnapshotInstall,
  type SnapshotRequest,
  type Work,
} from './work.js';

const noReads: readonly ReadResult[] = [];
const noSnapshots: readonly SnapshotRequest[] = [];

/**
 * The consensus core of one member, as its host drives it. It only computes: ticks, messages, proposals and
 * acknowledgements go in, {@link Work} comes out. It never reads a clock, never does I/O, never calls back.
 *
 * The host's loop, once per turn, after everything that arrived in the turn was handed in:
 *
 *     while (node.hasWork()) {
 *       const work = node.takeWork();
 *       // persist: write work.persist in order; when it is durable, send its messages and call persisted(id)
 *       // send: work.messages, at once, in any order, or never (loss, repetition and reordering are tolerated)
 *       // apply: work.committed in order, then applied(last index)
 *     }
 *
 * Not reentrant: no method is called from within another. Throws `AssertionError` when an invariant of Raft
 * does not hold; the host must stop the member then, because its state cannot be explained any more.
 */
export class RawNode {
  protected readonly raft: Raft;
  private reported: RoleChange;
  /**
   * True when a tick has passed since the commit index moved. The commit index is then written even if
   * nothing else is.
   */
  private isCommitDue = false;

  constructor(config: RaftConfig, recovered: RecoveredState) {
    this.raft = new Raft(config, recovered);
    this.reported = this.roleNow();
  }

  /** One unit of time passed. */
  tick(): void {
    this.isCommitDue = this.raft.log.commit > this.raft.unstable.handedCommit;
    this.raft.role.tick();
  }

  /** Campaigns now, with a pre-vote first. Without effect on a leader and on a member that may not vote. */
  campaign(): void {
    this.raft.campaign();
  }

  /**
   * Takes a message from another member. Malformed ones are dropped and counted
   * (`RaftStatus.refusedMessages`).
   *
   * @throws LostEntriesError, ConflictingEntriesError when the message shows that this member's disk does not
   * have the cluster's history. The host must stop the member.
   */
  step(message: Message): void {
    this.raft.step(message);
  }

  /**
   * The leader's process is gone: it closed its connection and refuses a new one. A time-out is no such
   * evidence. This member forgets the leader, which ends the leader's lease on its vote, and starts an early
   * election, which `fastTick` drives. That is safe, because no read relies on a leader's lease.
   */
  leaderUnreachable(): void {
    this.raft.role.leaderUnreachable();
  }

  /** A fraction of a tick passed (`fastTicksPerTick`). Returns true while an early election needs more. */
  fastTick(): boolean {
    this.raft.tickEarlyElection();
    return this.raft.earlyElection.isActive;
  }

  /**
   * Messages to this member may have been lost, because its connection broke. A leader then asks what arrived
   * before it sends on. Without this call it notices the loss after the next heartbeats.
   */
  sendFailed(member: MemberId): void {
    this.raft.role.sendFailed(member);
  }

  /**
   * Hands leadership to another voter: brings it up to date, then tells it to campaign at once (thesis 3.10).
   * Proposals are dropped meanwhile. The attempt is given up after an election timeout. Returns false and
   * does nothing when this member does not lead, or when `to` is no voter or will stop being one. Does
   * nothing, too, when `to` is this member.
   */
  transferLeadership(to: MemberId): boolean {
    return this.raft.role.transferLeadership(to);
  }

  /**
   * Makes a leader step down without a successor, in the same term. Its host calls this when it cannot do its
   * work in time (a slow disk, a blocked event loop), so that another member can lead. Does nothing on a
   * member that does not lead.
   */
  stepDown(): void {
    if (this.raft.role.name === 'leader') this.raft.becomeFollower(this.raft.term, noMember);
  }

  /**
   * Appends a command to the log, on the leader only. A dropped proposal never takes effect. An accepted one
   * is decided when an entry is handed out at its index: if the term is the same, it is committed, otherwise
   * it is lost for good. Data of kind `config` is an encoded {@link ConfChange}; only one of these is under
   * way at a time.
   *
   * @throws MalformedConfChangeError when data of kind `config` is something else.
   */
  propose(data: Uint8Array, kind: EntryKind = 'normal'): ProposeResult {
    return this.raft.role.propose(data, kind);
  }

  /**
   * Asks for a read index, which covers every write acknowledged anywhere before this call. The answer comes
   * in `Work.reads` under the same `request`, exactly once, as an index or a rejection. Reads of one turn
   * share one round.
   */
  readIndex(request: bigint | number): void {
    this.raft.role.readIndex(request);
  }

  /**
   * True when a read of the applied state is linearizable without a round. That is so when this member is the
   * only voter and has applied an entry of its own term: it has then applied every acknowledged write.
   */
  canReadLocally(): boolean {
    const { configuration, id, role } = this.raft;
    return role.hasAppliedInTerm() && configuration.isSoleVoter(id);
  }

  /** Whether `takeWork` has anything to return. O(members). */
  hasWork(): boolean {
    const { role, reads, outbox, log, unstable, snapshots, install, term, isInstalling } = this.raft;
    return (
      role.hasPending() ||
      reads.length > 0 ||
      outbox.hasLeaving(term, unstable, isInstalling) ||
      log.hasCommitted(unstable.applyLimit(log)) ||
      this.mustPersist() ||
      this.isRoleNews() ||
      snapshots.length > 0 ||
      install !== undefined
    );
  }

  /** All that the host has to do since the last call. Nothing is handed out twice. */
  takeWork(): Work {
    const { raft } = this;
    const { log, unstable } = raft;
    raft.role.flush();
    const { now, afterPersist } = raft.outbox.take(raft.term, unstable, raft.isInstalling);
    let persist: PersistBatch | undefined;
    if (afterPersist.length > 0 || this.mustPersist()) {
      persist = unstable.takeBatch(log, raft.term, raft.vote, afterPersist);
      this.isCommitDue = false;
    }
    const committed = log.takeCommitted(unstable.applyLimit(log));
    return {
      persist,
      messages: now,
      committed,
      reads: this.takeReads(),
      roleChange: this.takeRoleChange(),
      snapshots: this.takeSnapshots(),
      install: this.takeInstall(),
    };
  }

  /**
   * The host reports that this batch is durable, and so is every batch before it.
   *
   * @throws AssertionError when the batch is not the oldest outstanding one.
   */
  persisted(persistId: number): void {
    this.raft.unstable.acknowledge(persistId);
    this.raft.role.persisted();
  }

  /**
   * The state machine has applied everything up to `index`. `applyConfChange` was called for the membership
   * changes.
   */
  applied(index: number): void {
    this.raft.log.appliedTo(index);
    if (this.raft.configuration.confState.autoLeave) this.raft.role.leaveJoint();
  }

  /**
   * The state machine has decided on the oldest undecided `config` entry. The host calls this exactly once
   * for each of them, in order, before it calls `applied` with the entry's index. It passes undefined when
   * the state machine refuses the change. A change that does not fit the configuration has no effect;
   * `applyChange` tells that beforehand.
   *
   * @returns the configuration in force from now on.
   * @throws AssertionError when no `config` entry is undecided.
   */
  applyConfChange(change: ConfChange | undefined): ConfState {
    return this.raft.applyConfChange(change);
  }

  /**
   * Replaces `applyConfChange` for the oldest `count` undecided `config` entries, when the host has their result
   * from a snapshot and keeps its log.
   */
  skipConfChanges(count: number, result: ConfState): void {
    this.raft.skipConfChanges(count, result);
  }

  /**
   * The transfer that `Work.snapshots` asked for has ended. The member then holds a snapshot up to `mark`;
   * undefined means that the transfer failed. In both cases the leader asks the member what it has as soon as
   * that answers again, and requests another snapshot if need be. Harmless when the leader changed meanwhile.
   */
  snapshotSent(to: MemberId, mark: { readonly index: number; readonly term: number } | undefined): void {
    this.raft.role.snapshotSent(to, mark);
  }

  /**
   * True when a snapshot at `index`, whose last entry has `term`, would be installed. From any other snapshot
   * the core only learns what is committed.
   */
  lacks(index: number, term: number): boolean {
    const { log, isInstalling } = this.raft;
    return !isInstalling && index > log.commit && !log.matches(index, term);
  }

  /**
   * The snapshot of `Work.install` is installed and durable, and the log begins behind `index`. The
   * snapshot's configuration comes into force, and the leader gets its reply.
   *
   * @throws AssertionError when no snapshot with this index is being installed.
   */
  installed(index: number): void {
    this.raft.installed(index);
  }

  /**
   * Drops entries up to `upTo` from memory. It keeps those that are unapplied, not durable, or retained for
   * members that lag (`RaftConfig.retainedEntries`).
   */
  compact(upTo: number): void {
    const { log, config, unstable, isInstalling } = this.raft;
    if (isInstalling) return;
    assert(log.applied <= unstable.persisted, 'only durable entries are applied');
    log.compact(upTo, entriesToRetain(this.raft), config.maxRetainedBytes);
  }

  /**
   * Drops entries up to `upTo` from memory even if other members need them. For a member whose own copies are
   * not to be trusted.
   */
  forget(upTo: number): void {
    this.raft.log.compact(upTo, 0, 0);
  }

  /** The last entry that is no longer in memory, or index 0. The durable log may be cut up to there. */
  get logStart(): { readonly index: number; readonly term: number } {
    const { log } = this.raft;
    const index = log.firstIndex - 1;
    return { index, term: log.termAt(index) };
  }

  status(): RaftStatus {
    const { raft } = this;
    return {
      id: raft.id,
      role: raft.role.name,
      term: raft.term,
      vote: raft.vote,
      leader: raft.leader,
      commit: raft.log.commit,
      applied: raft.log.applied,
      firstIndex: raft.log.firstIndex,
      lastIndex: raft.log.lastIndex,
      persisted: raft.unstable.persisted,
      refusedMessages: raft.refusedMessages,
      confState: raft.configuration.confState,
      ...raft.role.status(),
    };
  }

  /**
   * True when a batch must be written. A commit index that covers no new membership change waits for the next
   * batch or the next tick, because losing it does no harm.
   */
  private mustPersist(): boolean {
    const { log, unstable, term, vote, isInstalling } = this.raft;
    if (isInstalling) return false;
    if (unstable.needsSync(log, term, vote)) return true;
    return this.isCommitDue && log.commit > unstable.handedCommit;
  }

  private takeReads(): readonly ReadResult[] {
    const { reads } = this.raft;
    if (reads.length === 0) return noReads;
    this.raft.reads = [];
    return reads;
  }

  private takeSnapshots(): readonly SnapshotRequest[] {
    const { snapshots } = this.raft;
    if (snapshots.length === 0) return noSnapshots;
    this.raft.snapshots = [];
    return snapshots;
  }

  private takeInstall(): SnapshotInstall | undefined {
    const { install } = this.raft;
    this.raft.install = undefined;
    return install;
  }

  private isRoleNews(): boolean {
    const { role, term, leader } = this.reported;
    return role !== this.raft.role.name || term !== this.raft.term || leader !== this.raft.leader;
  }

  private takeRoleChange(): RoleChange | undefined {
    if (!this.isRoleNews()) return undefined;
    this.reported = this.roleNow();
    return this.reported;
  }

  private roleNow(): RoleChange {
    return { role: this.raft.role.name, term: this.raft.term, leader: this.raft.leader };
  }
}

export { applyChange, type ConfChangeRefusal, type ConfChangeResult } from './confchange/apply-change.js';
export {
  type ConfChange,
  type ConfChangeType,
  type ConfTransition,
  decodeConfChange,
  encodeConfChange,
  MalformedConfChangeError,
  type SingleChange,
} from './confchange/conf-change.js';
export { type RaftConfig, type RaftRandom, type RecoveredState } from './config.js';
export { type MemberProgress, type RaftStatus } from './status.js';
export {
  type DropReason,
  type PersistBatch,
  type ProposeResult,
  type ReadRejection,
  type ReadResult,
  type RoleChange,
  type RoleName,
  type SnapshotInstall,
  type SnapshotRequest,
  type Work,
} from './work.js';
export type { MemberId };
