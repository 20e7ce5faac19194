import { ProtocolError } from '@conclave/protocol';
import {
  type CommandFormat,
  CommandKind,
  commandKind,
  decodeCommand,
  type Proposer,
} from '../apply/command.js';
import { commandTable, isUrgent } from '../apply/commands/command-table.js';
import { nobody } from '../auth/caller.js';
import { assert } from '../platform/assert.js';
import { type MemberId } from '../raft/message.js';
import { type ProposeResult, type RoleChange } from '../raft/raw-node.js';
import { ForwardWindow } from './forward-window.js';
import { Forwarding, type KnownLeader } from './forwarding.js';
import {
  type ForwardedProposal,
  type PeerMessage,
  type ProposalRefusal,
  type Query,
  type QueryReply,
} from './peer-message.js';
import { Queries, type Question, type QueryDone } from './queries.js';

/** What the link needs from its member. */
export interface LeaderLinkDependencies {
  readonly proposer: Proposer;
  /** The term in which the member was started. */
  readonly recoveredTerm: number;
  readonly now: () => number;
  /** Appends a command to the log that another member forwarded. */
  readonly propose: (command: Uint8Array) => ProposeResult;
  /** Proposes all held commands, with their original deadlines. */
  readonly resubmit: () => void;
  readonly nextSequence: () => number;
  /** Called when there is a message to send, so that a turn follows. */
  readonly wake: () => void;
  /** Answers questions of other members while this one leads. */
  readonly answer: Answerer;
  /** Returns the command format of the cluster. */
  readonly format: () => CommandFormat;
  /** True when the other member is in this member's configuration. Nobody else may propose or ask. */
  readonly isMember: (id: MemberId) => boolean;
  /** True when this member accepts no more work, because its store cannot keep up. */
  readonly isBehind: () => boolean;
  /** True for a learner that this member will promote once it has caught up. */
  readonly awaitsPromotion: (id: MemberId) => boolean;
}

export interface LinkLimits {
  readonly requestTimeoutMs: number;
  /** How long a question waits when there is no leader. */
  readonly leaderlessMs: number;
}

/** Answers a question to the leader. The body is the part of the response behind its header. */
export type Answerer = (question: Question, reply: QueryDone) => void;

/**
 * Connects the leader with its followers for everything beside Raft: forwarded proposals, and questions to
 * the leader. {@link Forwarding} and {@link Queries} are the follower's half. This class is the leader's
 * half, and sends the messages of both.
 *
 * Invariants: a leader accepts only messages for its own term, and each (member, boot, number) once in that
 * term. It never accepts a message later that it has refused.
 */
export class LeaderLink {
  readonly forwarding: Forwarding;
  readonly queries: Queries;
  private readonly proposals = new ForwardWindow();
  private readonly changes = new ForwardWindow();
  private outgoing: PeerMessage[] = [];
  private known: KnownLeader = { leader: 0n, term: 0 };

  constructor(
    private readonly host: LeaderLinkDependencies,
    limits: LinkLimits,
  ) {
    const { proposer } = host;
    this.forwarding = new Forwarding(proposer);
    this.queries = new Queries(
      proposer.member,
      proposer.boot,
      { timeoutMs: limits.requestTimeoutMs, leaderlessMs: limits.leaderlessMs },
      // Releases that read only format 1 know questions without a caller.
      (query) => this.push(host.format() === 1 ? { ...query, caller: nobody } : query),
    );
  }

  get hasOutgoing(): boolean {
    return this.outgoing.length > 0;
  }

  /** True when this member knows another one as leader. */
  get hasOtherLeader(): boolean {
    return this.known.leader !== 0n && !this.leads;
  }

  takeOutgoing(): readonly PeerMessage[] {
    const { outgoing } = this;
    this.outgoing = [];
    return outgoing;
  }

  roleChanged({ leader, term }: RoleChange): void {
    if (term !== this.known.term) {
      this.proposals.clear();
      this.changes.clear();
    }
    this.known = { leader, term };
    if (this.leads) this.answerOwn();
    else this.queries.leaderChanged(this.known, this.host.now());
    if (leader !== 0n && this.forwarding.hasHeld) this.host.resubmit();
  }

  tick(): number {
    const now = this.host.now();
    const expired = this.forwarding.expire(now);
    if (this.forwarding.hasHeld && this.known.leader !== 0n) this.host.resubmit();
    this.queries.tick(this.known, now);
    if (this.leads && this.queries.count > 0) this.answerOwn();
    return expired;
  }

  /** Forwards a proposal to the leader, or holds it until there is one. */
  forward(proposal: Parameters<Forwarding['hold']>[0]): void {
    if (this.hasOtherLeader) this.push(this.forwarding.send(proposal, this.known));
    else this.forwarding.hold(proposal);
  }

  /** Asks the leader. If this member leads, it answers itself. */
  ask(question: Question, done: QueryDone): void {
    const elsewhere = (): void => this.queries.ask(question, this.known, this.host.now(), done);
    if (!this.leads) return elsewhere();
    this.host.answer(question, (error, body) => {
      // This member lost its leadership before the question had any effect.
      if (error?.reason === 'NotLeader') elsewhere();
      else done(error, body);
    });
  }

  receive(message: ForwardedProposal | ProposalRefusal | Query | QueryReply): void {
    switch (message.kind) {
      case 'propose':
        return this.takeProposal(message);
      case 'propose-refused':
        this.forwarding.refused(message, this.host.nextSequence);
        // A former leader refused the proposal, and its successor is known. So the proposal is sent again
        // now, not only at the next tick.
        if (message.term < this.known.term && this.known.leader !== 0n) this.host.resubmit();
        return;
      case 'query':
        return this.takeQuery(message);
      case 'query-reply':
        this.queries.answered(message, this.known, this.host.now());
        if (this.leads && this.queries.count > 0) this.answerOwn();
        return;
    }
  }

  fail(error: ProtocolError): void {
    this.forwarding.failAll(error);
    this.queries.failAll(error);
  }

  /** Answers the questions that this member asked while it did not lead. */
  private answerOwn(): void {
    for (const { done, ...question } of this.queries.takeWaiting(this.host.now())) this.ask(question, done);
  }

  private push(message: PeerMessage): void {
    this.outgoing.push(message);
    this.host.wake();
  }

  private get leads(): boolean {
    return this.known.leader === this.host.proposer.member;
  }

  /**
   * True when this member knows every message that it accepted in that term. It does not know those of other
   * terms, or of the term in which it was started. So it cannot say that it accepted nothing, and gives no
   * answer.
   */
  private isWatched(term: number): boolean {
    return term === this.known.term && term > this.host.recoveredTerm;
  }

  private takeProposal({ from, term, command }: ForwardedProposal): void {
    const identity = forwardable(command, from);
    if (identity === undefined || !this.host.isMember(from)) return;
    const { boot, sequence } = identity;
    const refuse = (reason: ProposalRefusal['reason']): void => {
      const { member } = this.host.proposer;
      this.push({ kind: 'propose-refused', from: member, to: from, term, boot, sequence, reason });
    };
    if (!this.isWatched(term) || !this.proposals.take(from, boot, sequence)) return;
    if (!this.leads) return refuse('not-leader');
    if (this.host.isBehind() && !isUrgent(command)) return refuse('too-many-uncommitted');
    // A member is ready once it has published its name, and one that was added as a voter must vote by then. All
    // releases retry a proposal after this reason.
    if (commandKind(command) === CommandKind.MemberAttributes && this.host.awaitsPromotion(from))
      return refuse('transferring');
    const outcome = this.host.propose(command);
    if (outcome.dropped === undefined)
      assert(outcome.term === term, 'a command is taken in the term it was meant for');
    else refuse(refusalOf(outcome.dropped));
  }

  private takeQuery({ from, term, request, boot, caller, method, payload }: Query): void {
    if (!this.host.isMember(from)) return;
    const reply: QueryDone = (error, body) => {
      // A renewal was dropped for its age. If its client still waits, a retry with the same number follows.
      if (method === 'lease-keep-alive' && error?.reason === 'Canceled') return;
      const { member } = this.host.proposer;
      const name = error === undefined ? undefined : (error.reason ?? 'NotLeader');
      const answer = {
        kind: 'query-reply',
        from: member,
        to: from,
        term,
        request,
        boot,
        error: name,
      } as const;
      this.push({ ...answer, payload: body ?? new Uint8Array(0) });
    };
    const isChange = method !== 'lease-keep-alive' && method !== 'lease-time-to-live';
    if (isChange && !(this.isWatched(term) && this.changes.take(from, boot, request))) return;
    if (!this.leads || term !== this.known.term) return reply(ProtocolError.of('NotLeader'), undefined);
    this.host.answer({ caller, method, payload }, reply);
  }
}

/**
 * Identifies a forwarded command. Returns undefined when the command is damaged, was made by another member
 * than the sender, or must not be forwarded.
 */
function forwardable(command: Uint8Array, from: MemberId): { boot: bigint; sequence: number } | undefined {
  try {
    const { kind, member, boot, sequence } = decodeCommand(command);
    return member === from && commandTable[kind].proposer === 'any member' ? { boot, sequence } : undefined;
  } catch {
    return undefined;
  }
}

function refusalOf(dropped: NonNullable<ProposeResult['dropped']>): ProposalRefusal['reason'] {
  switch (dropped) {
    case 'too-many-uncommitted':
    case 'transferring':
      return dropped;
    default:
      return 'not-leader';
  }
}
