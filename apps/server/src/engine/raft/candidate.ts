import { assert } from '../platform/assert.js';
import { type EntryKind, type MemberId, type Message } from './message.js';
import { quorumVote, type Electorate } from './quorum/joint.js';
import { type Raft } from './raft.js';
import { refuseProposal, type Role, type RoleStatus } from './role.js';
import { type ProposeResult } from './work.js';

const idle: RoleStatus = { uncommittedBytes: 0, pendingReads: 0, progress: [] };

/**
 * Campaigns for leadership. It first holds a pre-vote, which has no consequences (thesis 9.6), and then the
 * vote for the next term. A member to which the leader hands over skips the pre-vote. One object is one of
 * these rounds, so what it asks for never changes.
 *
 * Invariant: the candidate's own vote counts at once in a pre-vote, and in a real vote only when it is
 * durable.
 */
export class Candidate implements Role {
  readonly name: 'pre-candidate' | 'candidate';
  private readonly isPreVote: boolean;
  private readonly isTransfer: boolean;
  private readonly electorate: Electorate;
  private readonly votes = new Map<MemberId, boolean>();

  constructor(
    private readonly raft: Raft,
    asks: 'pre-vote' | 'vote' | 'transfer',
  ) {
    this.isPreVote = asks === 'pre-vote';
    this.isTransfer = asks === 'transfer';
    this.electorate = raft.configuration.electorate;
    this.name = this.isPreVote ? 'pre-candidate' : 'candidate';
  }

  get wasRejected(): boolean {
    return [...this.votes.values()].includes(false);
  }

  start(): void {
    this.requestVotes();
    if (this.isPreVote) this.count(this.raft.id, true);
  }

  /** Sends the request to every voter that has not responded. */
  requestVotes(): void {
    const { id, term, log, outbox, configuration } = this.raft;
    const { lastIndex, lastTerm } = log;
    for (const to of configuration.members) {
      if (to === id || !configuration.isVoter(to) || this.votes.has(to)) continue;
      if (this.isPreVote)
        outbox.send({ kind: 'pre-vote', from: id, to, term: term + 1, lastIndex, lastTerm });
      else {
        const transfer = this.isTransfer;
        outbox.send({ kind: 'vote', from: id, to, term, lastIndex, lastTerm, transfer });
      }
    }
  }

  tick(): void {
    this.raft.tickElection();
  }

  step(message: Message): void {
    switch (message.kind) {
      case 'append':
      case 'heartbeat':
        this.raft.becomeFollower(message.term, message.from);
        this.raft.role.step(message);
        break;
      case 'pre-vote-reply':
        if (this.isPreVote && this.answersThisRound(message.granted, message.term)) {
          this.count(message.from, message.granted);
        }
        break;
      case 'vote-reply':
        if (!this.isPreVote) this.count(message.from, message.granted);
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
      default:
        break;
    }
  }

  propose(_data: Uint8Array, _kind: EntryKind): ProposeResult {
    return refuseProposal(this.raft.leader);
  }

  readIndex(request: bigint | number): void {
    this.raft.rejectRead(request, 'no-leader');
  }

  persisted(): void {
    const { id, term, unstable } = this.raft;
    const isVoteDurable = unstable.durableHardState.term === term && unstable.durableHardState.vote === id;
    if (!this.isPreVote && isVoteDurable) this.count(id, true);
  }

  leaderUnreachable(): void {
    // A candidate campaigns already.
  }

  sendFailed(_member: MemberId): void {
    // Only a leader sends anything again.
  }

  reconfigured(): void {
    assert(false, 'no one campaigns with a membership change to apply or a state to install');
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
    return false;
  }

  flush(): void {
    // `start` sends the requests at once.
  }

  leave(): void {
    // No caller waits for a candidate.
  }

  status(): RoleStatus {
    return idle;
  }

  /** A granted pre-vote carries the term that was asked for, a refused one the voter's own term. */
  private answersThisRound(granted: boolean, term: number): boolean {
    return term === (granted ? this.raft.term + 1 : this.raft.term);
  }

  private count(voter: MemberId, granted: boolean): void {
    if (!this.votes.has(voter)) this.votes.set(voter, granted);
    switch (quorumVote(this.electorate, (member) => this.votes.get(member))) {
      case 'won':
        if (this.isPreVote) this.raft.campaignForTerm();
        else this.raft.becomeLeader();
        break;
      case 'lost':
        this.raft.becomeFollower(this.raft.term, 0n);
        break;
      case 'pending':
        break;
    }
  }
}
