import { etcdserverpb } from '@conclave/protocol';
import { type ChainValues, type Integrity } from '../apply/chains.js';
import { CommandKind } from '../apply/command.js';
import { type StateMachine } from '../apply/state-machine.js';
import { type Backend } from '../backend/backend.js';
import { type Clock } from '../platform/clock.js';
import { type Logger } from '../platform/logger.js';
import { type MemberId } from '../raft/message.js';
import { type RawNode } from '../raft/raw-node.js';
import { ChainRounds, judge, type Round } from './chain-rounds.js';
import { type ChainReport, type PeerMessage } from './peer-message.js';
import { type ProposalDone } from './proposals.js';

/** How often the leader starts a comparison, and how often a member in doubt requests a snapshot. */
const everyMs = 1_000;
/** How long to wait for silent members, which may still decide who is right. */
const undecidedMs = 10_000;

/** What the check needs from its member. */
export interface IntegrityDependencies {
  readonly memberId: MemberId;
  readonly raft: RawNode;
  readonly machine: StateMachine;
  readonly backend: Backend;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly send: (messages: readonly PeerMessage[]) => void;
  /** 0n when no leader is known. */
  readonly leader: () => MemberId;
  readonly proposeAsLeader: (kind: CommandKind, payload: Uint8Array, done: ProposalDone) => void;
  /**
   * Requests a snapshot from the leader. Calls back when it has answered, and when it has not answered in
   * time.
   */
  readonly askForSnapshot: (done: () => void) => void;
  /** True while a snapshot is being installed. Its transfer has ended, so the leader would send another. */
  readonly isInstalling: () => boolean;
  /**
   * Called when this member's state is in doubt. It must then serve nobody and apply nothing, until a
   * snapshot from the leader has replaced its state.
   */
  readonly doubted: () => void;
}

/**
 * Detects corruption. The members compare the hash chains of their logs and results at the same index. About
 * once a second, the leader chooses an index and sends its values to all. Every member sends its own values
 * to all others as soon as it has applied that entry. The majority of the voters is right.
 *
 * - A member whose results differ serves nobody and does not campaign. It still appends and votes, because
 *   its log is correct. It requests snapshots from the leader until one has replaced its state.
 * - A member whose log differs does not vote or acknowledge either.
 * - A leader whose own results or log differ steps down.
 * - When no value has a majority, nobody knows who is right, and the leader raises the CORRUPT alarm.
 *
 * Invariant: `machine.chains.integrity` is durable, so that a member in doubt is still in doubt after a
 * restart.
 */
export class IntegrityCheck {
  /** The highest index that another member has reported as applied. Reports arrive even when entries do not. */
  highestReported = 0;
  /** True while a damaged member acts as if its results differed. A restart forgets this, and finds the damage again. */
  isRepairing = false;
  private readonly rounds: ChainRounds;
  /** The next index for which this member must report. */
  private awaited = Number.POSITIVE_INFINITY;
  private dueAt = 0;
  private undecidedSince: number | undefined;
  private isAsking = false;

  constructor(private readonly host: IntegrityDependencies) {
    this.rounds = new ChainRounds(host.memberId);
  }

  get integrity(): Integrity {
    const { integrity } = this.host.machine.chains;
    return integrity === 'sound' && this.isRepairing ? 'results-differ' : integrity;
  }

  /** Starts the check. An earlier result is still valid after a restart. */
  start(): void {
    if (this.integrity === 'sound') return;
    this.host.logger.error('this member was marked as diverged before it started', {
      integrity: this.integrity,
    });
    this.host.doubted();
  }

  tick(leads: boolean): void {
    const now = this.host.clock.now();
    if (!leads) this.undecidedSince = undefined;
    if (now < this.dueAt) return;
    this.dueAt = now + everyMs;
    if (this.integrity !== 'sound') return this.ask();
    if (!leads) return;
    if (this.undecidedSince !== undefined && now - this.undecidedSince >= undecidedMs) this.raiseAlarm();
    this.begin();
  }

  /** The entries up to `index` were applied. */
  applied(index: number): void {
    while (this.awaited <= index && this.integrity === 'sound') {
      const values = this.host.machine.chains.at(this.awaited);
      if (values === undefined) this.rounds.delete(this.awaited);
      else this.report(this.awaited, values);
      this.awaited = this.rounds.nextOpen();
    }
  }

  received({ from, index, log, results }: ChainReport): void {
    if (this.integrity !== 'sound' || !this.members().includes(from)) return;
    this.highestReported = Math.max(this.highestReported, index);
    const round = this.rounds.add(from, index, { log, results });
    if (round === undefined) return;
    const own = round.reports.get(this.host.memberId);
    // The leader asks again when an answer was lost, so it gets the answer again.
    if (own !== undefined && from === this.host.leader()) this.send(index, own);
    this.awaited = this.rounds.nextOpen();
    this.applied(this.host.backend.applied.index);
    if (own !== undefined) this.consider(round);
  }

  /**
   * Removes messages that this member must not send. A member in doubt does not campaign, and if its log is
   * in doubt it acknowledges nothing and gives no vote.
   */
  filter<T extends PeerMessage>(messages: readonly T[]): readonly T[] {
    const { integrity } = this;
    if (integrity === 'sound') return messages;
    return messages.filter(({ kind }) => {
      switch (kind) {
        case 'pre-vote':
        case 'vote':
          return false;
        case 'pre-vote-reply':
        case 'vote-reply':
        case 'append-reply':
          return integrity !== 'log-differs';
        default:
          return true;
      }
    });
  }

  /**
   * False for messages that the consensus core must not get: a member in doubt must not take over leadership.
   */
  mayStep({ kind }: PeerMessage): boolean {
    return kind !== 'timeout-now' || this.integrity === 'sound';
  }

  beginRepair(): void {
    if (this.integrity !== 'sound') return;
    this.host.logger.warn('this member rejects requests until a snapshot has replaced its damaged data');
    this.isRepairing = true;
    this.dueAt = 0;
    this.host.raft.stepDown();
    this.host.doubted();
  }

  /** A snapshot from the leader replaced this member's state. */
  restored(): void {
    this.isRepairing = false;
    this.rounds.clear();
    this.awaited = Number.POSITIVE_INFINITY;
  }

  private begin(): void {
    const { machine, backend, memberId } = this.host;
    const { index } = backend.applied;
    const values = machine.chains.at(index);
    const members = this.members();
    if (values === undefined || members.length < 2) return;
    const reports = this.rounds.get(index)?.reports;
    if (
      reports !== undefined &&
      members.every((member) => isEqual(reports.get(member), reports.get(memberId)))
    )
      return;
    this.report(index, values);
  }

  /** Sends this member's values for an index, and evaluates the round. */
  private report(index: number, values: ChainValues): void {
    const round = this.rounds.add(this.host.memberId, index, values);
    this.send(index, values);
    if (round !== undefined) this.consider(round);
  }

  private send(index: number, values: ChainValues): void {
    const { raft, memberId: from, send } = this.host;
    const { term } = raft.status();
    const others = this.members().filter((member) => member !== from);
    send(others.map((to) => ({ kind: 'chains', from, to, term, index, ...values })));
  }

  private consider(round: Round): void {
    const { raft, memberId, clock } = this.host;
    const { confState, role } = raft.status();
    // In a joint configuration there are two majorities, so there is no verdict.
    if (confState.outgoing.length > 0) return;
    const { differing, isUndecided, isComplete } = judge(round, confState);
    const own = differing.get(memberId);
    if (own !== undefined) return this.doubt(own, round.index);
    if (role !== 'leader') return;
    if (!isUndecided) this.undecidedSince = undefined;
    else if (isComplete) this.raiseAlarm();
    else this.undecidedSince ??= clock.now();
  }

  private doubt(integrity: Integrity, index: number): void {
    const { raft, machine, logger, doubted } = this.host;
    logger.error(
      'this member diverged from the majority; it rejects requests until it has a snapshot from the leader',
      { integrity, index },
    );
    machine.judge(integrity);
    raft.stepDown();
    doubted();
  }

  private ask(): void {
    if (this.isAsking || this.host.isInstalling() || this.host.leader() === 0n) return;
    this.isAsking = true;
    this.host.askForSnapshot(() => (this.isAsking = false));
  }

  private raiseAlarm(): void {
    const { machine, logger, proposeAsLeader } = this.host;
    this.undecidedSince = undefined;
    if (machine.cluster.isRaised(etcdserverpb.AlarmType.CORRUPT)) return;
    logger.error('members diverged and no state has a majority: raising the CORRUPT alarm');
    const alarm = etcdserverpb.AlarmRequest.fromPartial({
      action: etcdserverpb.AlarmRequest_AlarmAction.ACTIVATE,
      alarm: etcdserverpb.AlarmType.CORRUPT,
    });
    proposeAsLeader(CommandKind.Alarm, etcdserverpb.AlarmRequest.encode(alarm).finish(), () => undefined);
  }

  /** All members that apply the log. */
  private members(): readonly MemberId[] {
    const { voters, learners, outgoing } = this.host.raft.status().confState;
    return [...new Set([...voters, ...outgoing, ...learners])];
  }
}

function isEqual(a: ChainValues | undefined, b: ChainValues | undefined): boolean {
  return a !== undefined && b !== undefined && a.log === b.log && a.results === b.results;
}
