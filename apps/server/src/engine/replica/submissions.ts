import { type Buffer } from 'node:buffer';
import { ProtocolError } from '@conclave/protocol';
import { type ApplyResult } from '../apply/apply-result.js';
import { type CommandKind, encodeCommand, type Proposer, renumberCommand } from '../apply/command.js';
import { confChangeOf, type MembershipCommand } from '../apply/membership.js';
import { commandTable } from '../apply/commands/command-table.js';
import { type StateMachine } from '../apply/state-machine.js';
import { type Caller, ownMember } from '../auth/caller.js';
import { type Clock } from '../platform/clock.js';
import { encodeConfChange } from '../raft/confchange/conf-change.js';
import { type Entry } from '../raft/message.js';
import { type RawNode } from '../raft/raw-node.js';
import { type Answerer, LeaderLink } from './leader-link.js';
import { type MembershipChange, MembershipChanges } from './membership-changes.js';
import { type Proposal, Proposals, type ProposalDone } from './proposals.js';

export interface SubmissionDependencies {
  readonly raft: RawNode;
  readonly proposer: Proposer;
  readonly clock: Clock;
  readonly machine: Pick<StateMachine, 'chains' | 'cluster'>;
  /** Answers questions of other members to the leader. */
  readonly answer: Answerer;
  readonly awaitsPromotion: (id: bigint) => boolean;
  /** Called when there is work for the next turn. */
  readonly wake: () => void;
}

export interface SubmissionLimits {
  /**
   * After this time a request without an outcome is answered with "timed out". It is 5 s and two election
   * timeouts.
   */
  readonly requestTimeoutMs: number;
  /** How long a question to the leader waits when there is none. */
  readonly leaderlessMs: number;
  /** The limit for the bytes of waiting proposals. Further ones are refused with "too many requests". */
  readonly proposalBytesMax: number;
}

/**
 * Takes every proposal of this member from the request to the result of its entry. A leader adds it to its
 * own log, and other members forward it to the leader. A proposal that is certainly lost is proposed again.
 *
 * Invariant: a proposal is in exactly one of `proposals`, `changes` and `link.forwarding` until it is
 * answered.
 */
export class Submissions {
  readonly link: LeaderLink;
  /** True when the store cannot keep up with the applied entries. Only alarms are accepted then. */
  isBehind = false;
  /** The number of failed proposals since the start. */
  failed = 0;
  private readonly proposals = new Proposals();
  private readonly changes: MembershipChanges;
  private sequence = 0;

  constructor(
    private readonly parts: SubmissionDependencies,
    private readonly limits: SubmissionLimits,
  ) {
    const { raft, proposer, machine, clock, wake, answer } = parts;
    this.changes = new MembershipChanges((change) => this.proposeNow(change));
    this.link = new LeaderLink(
      {
        proposer,
        recoveredTerm: raft.status().term,
        now: () => clock.now(),
        propose: (command) => raft.propose(command),
        resubmit: () => this.resubmit(),
        nextSequence: () => ++this.sequence,
        isBehind: () => this.isBehind,
        wake,
        answer,
        awaitsPromotion: parts.awaitsPromotion,
        isMember: (id) => machine.cluster.member(id) !== undefined,
        format: () => machine.chains.format,
      },
      limits,
    );
  }

  get count(): number {
    return this.proposals.count + this.link.forwarding.count;
  }

  get bytes(): number {
    return this.proposals.bytes + this.link.forwarding.bytes;
  }

  propose(caller: Caller, kind: CommandKind, payload: Uint8Array, done: ProposalDone): void {
    if (
      (this.isBehind && commandTable[kind].isUrgent !== true) ||
      this.bytes > this.limits.proposalBytesMax
    ) {
      this.failed++;
      return done(ProtocolError.of('RequestTooManyRequests'), undefined);
    }
    this.submit(this.encode(caller, kind, payload), this.deadline(), done, false);
  }

  /** Skips the backpressure of `propose`, which never ends while this member's disk is stalled or full. */
  forwardToLeader(kind: CommandKind, payload: Uint8Array): void {
    this.submit(this.encode(ownMember, kind, payload), this.deadline(), () => undefined, false);
  }

  proposeAsLeader(kind: CommandKind, payload: Uint8Array, done: ProposalDone): void {
    this.submit(this.encode(ownMember, kind, payload), this.deadline(), done, true);
  }

  proposeChange(caller: Caller, command: MembershipCommand, done: ProposalDone): void {
    this.changes.submit({ caller, command, deadline: this.deadline(), done });
  }

  /** The entry was applied. */
  settle(entry: Entry, result: ApplyResult): void {
    this.proposals.settle(entry.index, entry.term, result);
    const { forwarding } = this.link;
    if (forwarding.hasSent) forwarding.settle(entry.data, result);
  }

  /**
   * The next entry to be applied is the first of a later term. No entry of an earlier term comes after it.
   */
  termBegins(term: number): void {
    for (const lost of this.proposals.takeLost(term)) this.proposeAgain(lost);
    this.link.forwarding.retakeLost(term, () => ++this.sequence);
    this.resubmit();
  }

  /** This member lost its leadership. None of the waiting membership changes was begun. */
  abandonChanges(): void {
    this.changes.failAll(ProtocolError.of('NotLeader'));
  }

  tick(): void {
    const now = this.parts.clock.now();
    this.changes.expire(now);
    this.failed += this.proposals.expire(now) + this.link.tick();
    this.changes.retry();
  }

  /**
   * A snapshot was installed instead of applying entries. So it is unknown whether earlier proposals took
   * effect.
   */
  forgetProposed(): void {
    const error = ProtocolError.of('Timeout');
    this.failed += this.proposals.count;
    this.proposals.failAll(error);
    this.link.forwarding.failSent(error);
  }

  failAll(error: ProtocolError): void {
    this.proposals.failAll(error);
    this.changes.failAll(error);
    this.link.fail(error);
  }

  private encode(caller: Caller, kind: CommandKind, payload: Uint8Array): Buffer {
    const format = commandTable[kind].isOfFormat2 === true ? 2 : this.parts.machine.chains.format;
    return encodeCommand({ format, kind, caller, payload }, this.parts.proposer, ++this.sequence);
  }

  private deadline(): number {
    return this.parts.clock.now() + this.limits.requestTimeoutMs;
  }

  private submit(command: Uint8Array, deadline: number, done: ProposalDone, isForThisTerm: boolean): void {
    const outcome = this.parts.raft.propose(command);
    if (outcome.dropped === undefined) {
      const { index, term } = outcome;
      const lost = this.proposals.add(index, term, command, deadline, done, isForThisTerm);
      if (lost !== undefined) this.proposeAgain(lost);
      return this.parts.wake();
    }
    if (!isForThisTerm && outcome.dropped !== 'too-many-uncommitted') {
      return this.link.forward({ command, deadline, done, isForThisTerm });
    }
    this.failed++;
    done(ProtocolError.of(isForThisTerm ? 'LeaderChanged' : 'RequestTooManyRequests'), undefined);
  }

  /** Proposes the held commands. Those that cannot be proposed yet are held again. */
  private resubmit(): void {
    const { forwarding } = this.link;
    if (!forwarding.hasHeld) return;
    for (const { command, deadline, done, isForThisTerm } of forwarding.takeHeld()) {
      this.submit(command, deadline, done, isForThisTerm);
    }
  }

  /** The proposal is certainly in no log any more, so it is proposed again. */
  private proposeAgain(lost: Proposal): void {
    if (lost.isForThisTerm) return lost.done(ProtocolError.of('LeaderChanged'), undefined);
    this.link.forwarding.hold({ ...lost, command: renumberCommand(lost.command, ++this.sequence) });
  }

  private proposeNow({ caller, command, deadline, done }: MembershipChange): boolean {
    const change = confChangeOf(command, (kind, payload) => this.encode(caller, kind, payload));
    const data = encodeConfChange(change);
    const outcome = this.parts.raft.propose(data, 'config');
    if (outcome.dropped !== undefined) return false;
    this.proposals.add(outcome.index, outcome.term, data, deadline, done, true);
    this.parts.wake();
    return true;
  }
}
