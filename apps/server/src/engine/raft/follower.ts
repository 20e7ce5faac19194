import { ConflictingEntriesError, LostEntriesError } from './history-errors.js';
import {
  type Append,
  type EntryKind,
  type Heartbeat,
  type MemberId,
  type Message,
  noMember,
  type Snapshot,
} from './message.js';
import { type Raft } from './raft.js';
import { ReadForward } from './read-forward.js';
import { refuseProposal, type Role, type RoleStatus } from './role.js';
import { type ProposeResult } from './work.js';

/** Appends the leader's entries, and campaigns when no leader is heard. Learners have this role, too. */
export class Follower implements Role {
  readonly name = 'follower';
  private readonly reads: ReadForward;
  /**
   * The highest commit index in a heartbeat of this term. This member has acknowledged the entries up to it, and
   * they are committed, so an intact disk has them whatever happened since.
   */
  private acknowledged = 0;

  constructor(private readonly raft: Raft) {
    this.reads = new ReadForward(raft);
  }

  tick(): void {
    this.reads.tick();
    this.raft.tickElection();
  }

  step(message: Message): void {
    switch (message.kind) {
      case 'append':
        this.heardLeader(message);
        this.append(message);
        break;
      case 'heartbeat':
        this.heardLeader(message);
        this.heartbeat(message);
        break;
      case 'snapshot':
        this.snapshot(message);
        break;
      case 'timeout-now':
        // Only the leader that this member follows can hand over to it.
        if (message.from === this.raft.leader) this.raft.takeOver();
        else this.raft.refuseMessage();
        break;
      case 'committed':
        this.raft.learnCommit(message);
        break;
      case 'read-index': {
        const { from: to, request } = message;
        const { id: from, term, outbox } = this.raft;
        outbox.send({ kind: 'read-index-refusal', from, to, term, request });
        break;
      }
      case 'read-index-reply':
        this.reads.answered(message.request, message.index);
        break;
      case 'read-index-refusal':
        this.reads.refused(message.request);
        break;
      default:
        break;
    }
  }

  propose(_data: Uint8Array, _kind: EntryKind): ProposeResult {
    return refuseProposal(this.raft.leader);
  }

  readIndex(request: bigint | number): void {
    if (this.raft.leader === noMember) this.raft.rejectRead(request, 'no-leader');
    else this.reads.add(request);
  }

  persisted(): void {
    // Nothing to do: the acknowledgements left with the batch that became durable.
  }

  leaderUnreachable(): void {
    if (this.raft.leader === noMember) return;
    this.raft.forgetLeader();
    this.reads.rejectAll();
  }

  sendFailed(_member: MemberId): void {
    // Only a leader sends anything again.
  }

  reconfigured(): void {
    // A follower keeps nothing that depends on the configuration.
  }

  leaveJoint(): void {
    // Only a leader proposes to leave a joint configuration.
  }

  transferLeadership(): boolean {
    return false;
  }

  snapshotSent(): void {
    // Only a leader uses the report of a transfer. Another leader finds out by itself what the member holds.
  }

  hasAppliedInTerm(): boolean {
    return false;
  }

  hasPending(): boolean {
    return this.reads.isQueued;
  }

  flush(): void {
    this.reads.flush(this.raft.leader);
  }

  leave(): void {
    this.reads.rejectAll();
  }

  status(): RoleStatus {
    return { uncommittedBytes: 0, pendingReads: this.reads.size, progress: [] };
  }

  private heardLeader(message: Message): void {
    this.raft.follow(message.from);
    this.raft.electionElapsed = 0;
  }

  private heartbeat({ from: to, commit, readSequence }: Heartbeat): void {
    const { log, outbox, id: from, term } = this.raft;
    if (commit > log.lastIndex) throw new LostEntriesError(commit);
    this.acknowledged = Math.max(this.acknowledged, commit);
    // An old disk can have entries that were replaced since. Only a log that ends in this term is certainly a
    // prefix of the leader's. Any other log still gets appends, which carry the commit index.
    if (log.lastTerm === term) log.commitTo(commit);
    outbox.send({ kind: 'heartbeat-reply', from, to, term, readSequence });
  }

  private append(message: Append): void {
    const { log, unstable, outbox, id: from, term, configuration } = this.raft;
    const { from: to, previousIndex, previousTerm, entries } = message;
    // The new log begins behind the snapshot, which is not durable yet. The leader will send the append
    // again.
    if (this.raft.isInstalling) return;
    if (configuration.isEmpty) {
      const hint = { hintIndex: 0, hintTerm: 0, needsSnapshot: true };
      return outbox.send({ kind: 'append-rejection', from, to, term, previousIndex, ...hint });
    }
    this.checkCommitted(message);
    const isForgotten = previousIndex < log.firstIndex - 1;
    if (!isForgotten && !log.matches(previousIndex, previousTerm)) return this.reject(message);
    const replacedFrom = log.appendFromLeader(entries);
    if (replacedFrom > 0) unstable.truncatedFrom(replacedFrom);
    const lastSent = previousIndex + entries.length;
    log.commitTo(Math.min(message.commit, lastSent));
    // Every later leader has all committed entries in its log, so the reply to an old append may acknowledge
    // everything up to the commit index.
    outbox.send({ kind: 'append-reply', from, to, term, index: Math.max(lastSent, log.commit) });
  }

  /** Logs that agree at one entry agree at all earlier ones, so the last committed entry of an append decides. */
  private checkCommitted({ previousIndex, previousTerm, entries, commit }: Append): void {
    const { log } = this.raft;
    const index = Math.min(log.commit, previousIndex + entries.length);
    if (index < previousIndex) return;
    const term = index === previousIndex ? previousTerm : entries[index - previousIndex - 1].term;
    if (log.contradictsCommitted(index, term)) throw new ConflictingEntriesError(index, index <= commit);
  }

  private reject(message: Append): void {
    const { log, outbox, id: from, term } = this.raft;
    const { from: to, previousIndex, previousTerm } = message;
    if (previousIndex <= this.acknowledged) throw new LostEntriesError(previousIndex);
    const hintIndex = log.lastIndexAtMost(previousIndex, previousTerm);
    const hintTerm = log.termAt(hintIndex);
    const hint = { hintIndex, hintTerm, needsSnapshot: false };
    outbox.send({ kind: 'append-rejection', from, to, term, previousIndex, ...hint });
  }

  /**
   * A snapshot has arrived.
   *
   * - It says nothing about who leads: its transfer may have outlasted the sender's leadership. It still
   *   holds only committed entries, so it is valid in every later term.
   * - If the log has the snapshot's last entry, the snapshot only tells that this entry is committed.
   * - If the snapshot is older than the commit index, it is answered like any late message.
   * - While one snapshot is being installed, no other is taken. The leader learns from the reply how far the
   *   member got, and goes on from there.
   */
  private snapshot(message: Snapshot): void {
    if (this.raft.log.contradictsCommitted(message.index, message.snapshotTerm))
      throw new ConflictingEntriesError(message.index, true);
    const { log, outbox, id: from, term, isInstalling } = this.raft;
    const { from: to, index, snapshotTerm } = message;
    if (index > log.commit) {
      if (isInstalling) return;
      if (log.matches(index, snapshotTerm)) log.commitTo(index);
      else this.raft.beginInstall(message);
    }
    outbox.send({ kind: 'append-reply', from, to, term, index: log.commit });
  }
}
