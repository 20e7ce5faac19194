import { assert } from '../platform/assert.js';
import { Candidate } from './candidate.js';
import { applyChange } from './confchange/apply-change.js';
import { type ConfChange } from './confchange/conf-change.js';
import { Configuration } from './confchange/configuration.js';
import { assertConfig, type RaftConfig, type RecoveredState } from './config.js';
import { EarlyElection } from './early-election.js';
import { Follower } from './follower.js';
import { Leader } from './leader.js';
import { RaftLog } from './log.js';
import {
  type Committed,
  type ConfState,
  type MemberId,
  type Message,
  noMember,
  type PreVote,
  type Snapshot,
  type Vote,
} from './message.js';
import { Outbox } from './outbox.js';
import { type Role } from './role.js';
import { Unstable } from './unstable.js';
import { isAcceptable, isAnswer } from './validate-message.js';
import { type ReadRejection, type ReadResult, type SnapshotInstall, type SnapshotRequest } from './work.js';

/** The number before the first forwarded read is drawn from [0, this). */
const readRequestRange = 2 ** 48;

/**
 * The state that all roles share (term, vote, log, timers), the rules for terms and votes, and the change
 * from role to role.
 *
 * Invariants:
 * - `term` never decreases.
 * - Within a term, `vote` changes only from none to a member, and `leader` only between none and one member.
 * - A leader's vote for itself in this term is durable.
 * - The configuration in force is that of the last membership change applied, or of the last snapshot
 *   installed.
 */
export class Raft {
  readonly log: RaftLog;
  readonly unstable: Unstable;
  readonly outbox = new Outbox();
  readonly earlyElection: EarlyElection;
  reads: ReadResult[] = [];
  /** Members that need a snapshot, until `takeWork` tells the host. */
  snapshots: SnapshotRequest[] = [];
  /** The snapshot to install, until `takeWork` tells the host. */
  install: SnapshotInstall | undefined;
  /**
   * Ticks since this member last heard a leader or granted a vote; on a leader, since it last confirmed its
   * quorum.
   */
  electionElapsed = 0;
  private activeConfiguration: Configuration;
  /** The received snapshot that replaces log and state machine, from its arrival until it is durable. */
  private installing: SnapshotInstall | undefined;
  private currentTerm: number;
  private votedFor: MemberId;
  private currentLeader: MemberId = noMember;
  private currentRole: Role;
  private electionTimeout = 0;
  private refusedCount = 0;
  private lastReadRequest: number;
  /**
   * The leader of the current term once it was known, even if it is unreachable now. It serves to notice two
   * leaders of one term.
   */
  private leaderOfTerm: MemberId = noMember;

  /** @throws AssertionError when the recovered state contradicts itself. */
  constructor(
    readonly config: RaftConfig,
    recovered: RecoveredState,
  ) {
    assertConfig(config);
    const { hardState, applied } = recovered;
    const commit = Math.max(hardState.commit, applied);
    this.activeConfiguration = new Configuration(recovered.confState);
    this.log = new RaftLog(
      recovered.snapshotIndex,
      recovered.snapshotTerm,
      recovered.entries,
      commit,
      applied,
    );
    // A crash may have kept the entries of a batch without its hard state, which is written after them. No
    // vote of that term has left then.
    const isTorn = this.log.lastTerm > hardState.term;
    this.currentTerm = isTorn ? this.log.lastTerm : hardState.term;
    this.votedFor = isTorn ? noMember : hardState.vote;
    this.unstable = new Unstable(this.log.lastIndex, { ...hardState, commit });
    this.lastReadRequest = config.random.below(readRequestRange);
    this.earlyElection = new EarlyElection(config.electionTicks);
    this.currentRole = new Follower(this);
    this.restartElectionTimer();
  }

  get id(): MemberId {
    return this.config.id;
  }
  get term(): number {
    return this.currentTerm;
  }
  get vote(): MemberId {
    return this.votedFor;
  }
  get leader(): MemberId {
    return this.currentLeader;
  }
  get configuration(): Configuration {
    return this.activeConfiguration;
  }
  get isInstalling(): boolean {
    return this.installing !== undefined;
  }
  get role(): Role {
    return this.currentRole;
  }
  get refusedMessages(): number {
    return this.refusedCount;
  }

  step(message: Message): void {
    if (!isAcceptable(message, this.id)) return this.refuseMessage();
    // This member only asked members of its configuration, so an answer from anybody else is refused. A
    // request may come from a member that this configuration does not name yet.
    if (isAnswer(message) && !this.configuration.isMember(message.from)) return this.refuseMessage();
    const isOfEveryTerm = message.kind === 'snapshot' || message.kind === 'committed';
    if (message.term < this.currentTerm && !isOfEveryTerm) return this.answerLowerTerm(message);
    if (message.term > this.currentTerm && !this.admitHigherTerm(message)) return;
    if (message.kind === 'vote' || message.kind === 'pre-vote') this.answerVote(message);
    else this.currentRole.step(message);
  }

  /** Starts a pre-vote, unless this member leads or may not campaign. */
  campaign(): void {
    if (!this.mayCampaign()) return;
    this.currentLeader = noMember;
    const candidate = new Candidate(this, 'pre-vote');
    this.enter(candidate);
    candidate.start();
  }

  /** The pre-vote was won. Campaigns in the next term. */
  campaignForTerm(): void {
    assert(this.currentRole.name === 'pre-candidate', 'a pre-vote precedes every campaign');
    this.earlyElection.postpone();
    this.campaignWith(new Candidate(this, 'vote'));
  }

  /** The leader hands over to this member. Campaigns in the next term without a pre-vote (thesis 3.10). */
  takeOver(): void {
    if (this.mayCampaign()) this.campaignWith(new Candidate(this, 'transfer'));
  }

  /**
   * The state machine has decided on a membership change; `undefined` means that it refused the change. A
   * change that does not fit the configuration is refused here. Both decisions are the same on every member.
   */
  applyConfChange(change: ConfChange | undefined): ConfState {
    this.log.configDecided();
    const { confState } = this.activeConfiguration;
    const result = change === undefined ? undefined : applyChange(confState, change);
    if (result === undefined || result.refused !== undefined) return confState;
    this.activeConfiguration = new Configuration(result.confState);
    this.currentRole.reconfigured();
    return result.confState;
  }

  skipConfChanges(count: number, result: ConfState): void {
    for (let skipped = 0; skipped < count; skipped++) this.log.configDecided();
    this.activeConfiguration = new Configuration(result);
    this.currentRole.reconfigured();
  }

  /**
   * The snapshot holds more than the log and replaces it. Nothing of the new log counts as durable before
   * `installed`.
   */
  beginInstall({ index, snapshotTerm: term, confState }: Snapshot): void {
    assert(this.installing === undefined, 'states are installed one after the other');
    this.log.restartAt(index, term);
    this.unstable.restartAt(index);
    this.outbox.clear();
    this.installing = { index, term, confState };
    this.install = this.installing;
  }

  /**
   * The snapshot is durable, and so is the empty log behind it. The snapshot's configuration comes into
   * force.
   */
  installed(index: number): void {
    const state = this.installing;
    assert(state !== undefined && state.index === index, `a state at ${index} is being installed`);
    assert(this.install === undefined, 'the host was told what to install');
    this.log.restarted();
    this.unstable.restarted();
    this.activeConfiguration = new Configuration(state.confState);
    this.installing = undefined;
    this.outbox.release();
    this.currentRole.reconfigured();
  }

  becomeLeader(): void {
    assert(this.currentRole.name === 'candidate', 'only a candidate becomes leader');
    assert(this.leaderOfTerm === noMember, 'a term has one leader');
    const { durableHardState } = this.unstable;
    assert(durableHardState.term === this.currentTerm, 'the leader of a term has it on disk');
    assert(durableHardState.vote === this.id, 'the leader has its own vote on disk');
    this.currentLeader = this.id;
    this.leaderOfTerm = this.id;
    const leader = new Leader(this);
    this.enter(leader);
    leader.start();
  }

  /** Follows `leader` (0n when unknown) in `term`, which is not below the current one. */
  becomeFollower(term: number, leader: MemberId): void {
    assert(term >= this.currentTerm, 'the term never decreases');
    // A new leader that a slower candidate deposes continues its early election, because its followers now
    // ignore all other candidates. One that steps down by itself leaves the election to the others.
    if (term > this.currentTerm) this.beginTerm(term);
    else if (this.currentRole.name === 'leader') this.earlyElection.stop();
    this.currentLeader = noMember;
    if (leader !== noMember) this.follow(leader);
    this.enter(new Follower(this));
  }

  /** Sets the leader of the current term, from which a message came. */
  follow(leader: MemberId): void {
    const isConsistent = this.leaderOfTerm === noMember || this.leaderOfTerm === leader;
    assert(isConsistent, 'a term has one leader');
    this.leaderOfTerm = leader;
    this.currentLeader = leader;
    this.earlyElection.stop();
  }

  /**
   * Learns that an entry is committed, provided that this log has it. If a membership change is committed by
   * that, this member stops campaigning: its configuration is over.
   */
  learnCommit({ index, entryTerm }: Committed): void {
    if (this.isInstalling || !this.log.matches(index, entryTerm)) return;
    this.log.commitTo(index);
    const isFollower = this.currentRole.name === 'follower';
    if (!isFollower && this.log.hasCommittedConfig) this.becomeFollower(this.currentTerm, noMember);
  }

  /** The leader's process is gone, so its lease on this member's vote ends and an early election starts. */
  forgetLeader(): void {
    const { configuration, currentLeader, id } = this;
    const isAhead = (member: MemberId): boolean =>
      member < id && member !== currentLeader && configuration.isVoter(member);
    this.earlyElection.start(configuration.members.filter(isAhead).length);
    this.currentLeader = noMember;
  }

  /** Counts a fast tick of an early election. */
  tickEarlyElection(): void {
    if (!this.earlyElection.tick()) return;
    const role = this.currentRole;
    if (role instanceof Candidate && role.name === 'candidate') {
      // Without a rejection the vote may only be slow, and a new term would discard it.
      if (!role.wasRejected) return role.requestVotes();
      this.earlyElection.backOff();
    }
    this.campaign();
  }

  /** Counts a tick on a member that does not lead. It campaigns when the election timeout is over. */
  tickElection(): void {
    this.electionElapsed += 1;
    if (this.electionElapsed < this.electionTimeout) return;
    this.electionElapsed = 0;
    if (this.mayCampaign()) this.campaign();
    else if (this.currentLeader !== noMember) this.becomeFollower(this.currentTerm, noMember);
  }

  /**
   * Returns a number for a forwarded read, which is never used twice. The first number after a start is drawn
   * by chance, because an answer to a read from before the restart may still be on its way.
   */
  nextReadRequest(): number {
    this.lastReadRequest += 1;
    return this.lastReadRequest;
  }

  /** Counts a dropped message that no correct member sends. */
  refuseMessage(): void {
    this.refusedCount += 1;
  }

  rejectRead(request: bigint | number, reason: ReadRejection): void {
    this.reads.push({ kind: 'rejected', request, reason });
  }

  /**
   * False for a leader, for a member that is no voter, for one with a committed membership change to apply,
   * and for one that installs a snapshot.
   */
  private mayCampaign(): boolean {
    if (this.currentRole.name === 'leader' || !this.activeConfiguration.isVoter(this.id)) return false;
    return this.installing === undefined && !this.log.hasCommittedConfig;
  }

  private campaignWith(candidate: Candidate): void {
    this.beginTerm(this.currentTerm + 1);
    this.votedFor = this.id;
    this.enter(candidate);
    candidate.start();
  }

  private beginTerm(term: number): void {
    this.currentTerm = term;
    this.votedFor = noMember;
    this.currentLeader = noMember;
    this.leaderOfTerm = noMember;
  }

  private enter(role: Role): void {
    const former = this.currentRole;
    this.currentRole = role;
    this.outbox.clear();
    this.restartElectionTimer();
    former.leave();
  }

  private restartElectionTimer(): void {
    const { electionTicks, random } = this.config;
    this.electionElapsed = 0;
    this.electionTimeout = electionTicks + random.below(electionTicks);
  }

  /**
   * Answers a request of a past term, so that its sender learns of the current one. Other messages of a past
   * term are void.
   */
  private answerLowerTerm(message: Message): void {
    switch (message.kind) {
      case 'append':
      case 'heartbeat':
      case 'vote':
      case 'pre-vote':
      case 'read-index':
        this.outbox.send({ kind: 'stale-term', from: this.id, to: message.from, term: this.currentTerm });
        break;
      default:
        break;
    }
  }

  /**
   * Adopts the higher term of a message where the rules allow it. Returns false when the message is to be
   * ignored.
   */
  private admitHigherTerm(message: Message): boolean {
    switch (message.kind) {
      case 'pre-vote':
        return !this.isInLease(message.from);
      case 'vote':
        if (this.isInLease(message.from) && !this.isHandedOver(message)) return false;
        this.becomeFollower(message.term, noMember);
        return true;
      case 'pre-vote-reply':
        if (!message.granted) this.becomeFollower(message.term, noMember);
        return message.granted;
      case 'append':
      case 'heartbeat':
      case 'timeout-now':
        this.becomeFollower(message.term, message.from);
        return true;
      default:
        this.becomeFollower(message.term, noMember);
        return true;
    }
  }

  /**
   * True while this member's leader holds a lease on its vote: a member that heard its leader within an
   * election timeout does not help to depose it (thesis 4.2.3). Check-quorum is the leader's half of this
   * rule. A leader that campaigns for a later term has given its lease up.
   */
  private isInLease(candidate: MemberId): boolean {
    if (candidate === this.currentLeader) return false;
    return this.currentLeader !== noMember && this.electionElapsed < this.config.electionTicks;
  }

  /**
   * True when the leader itself asked the sender to campaign. Only a voter can be asked, so a removed member
   * cannot disturb the cluster this way.
   */
  private isHandedOver(message: Vote): boolean {
    return message.transfer && this.activeConfiguration.isVoter(message.from);
  }

  /**
   * Answers a vote request by Raft 5.2 and 5.4.1. A pre-vote follows the same rules, but binds this member to
   * nothing.
   */
  private answerVote(message: Vote | PreVote): void {
    const isPreVote = message.kind === 'pre-vote';
    const isFree = this.votedFor === noMember && this.currentLeader === noMember;
    const mayVote =
      this.votedFor === message.from || isFree || (isPreVote && message.term > this.currentTerm);
    const granted = mayVote && this.log.isUpToDate(message.lastIndex, message.lastTerm);
    if (!granted) this.tellCommit(message.from, message.lastIndex);
    if (isPreVote) {
      if (granted) this.earlyElection.postpone();
      const term = granted ? message.term : this.currentTerm;
      this.outbox.send({ kind: 'pre-vote-reply', from: this.id, to: message.from, term, granted });
      return;
    }
    if (granted) {
      this.votedFor = message.from;
      this.electionElapsed = 0;
      // If this vote fails, its candidate repeats it.
      this.earlyElection.stop();
    } else {
      // The candidate can win without this vote.
      this.earlyElection.postpone();
    }
    this.outbox.send({
      kind: 'vote-reply',
      from: this.id,
      to: message.from,
      term: this.currentTerm,
      granted,
    });
  }

  /**
   * Tells a refused candidate the last committed entry, at `lastIndex` at the highest. {@link Committed} says
   * why.
   */
  private tellCommit(to: MemberId, lastIndex: number): void {
    const index = Math.min(this.log.commit, lastIndex);
    if (index === 0 || !this.log.knows(index)) return;
    const entryTerm = this.log.termAt(index);
    this.outbox.send({ kind: 'committed', from: this.id, to, term: this.currentTerm, index, entryTerm });
  }
}
