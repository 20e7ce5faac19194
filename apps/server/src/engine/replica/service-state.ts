import { type Logger } from '../platform/logger.js';
import { type ConfState } from '../raft/message.js';
import { type Fault, FaultDetector } from './fault-detector.js';
import { heirOf } from './leadership-transfer.js';
import { type KnownCondition, PeerConditions } from './peer-conditions.js';
import { type DataCondition, type MemberCondition, type PeerTransport } from './peer-transport.js';
import { type Replica } from './replica.js';
import { causeDetails, outOfServiceText, type ServiceCause } from './service-cause.js';

export interface ServiceOptions {
  readonly name: string;
  readonly heartbeatMs: number;
  readonly electionMs: number;
}

export interface ServiceDependencies {
  readonly replica: Replica;
  readonly transport: PeerTransport;
  readonly logger: Logger;
  readonly damage: { readonly condition: DataCondition | undefined };
  /** This member has left service. Its clients must be sent away. */
  readonly left: () => void;
  /** Called repeatedly while {@link ServiceState.needsSpaceAlarm} holds because of the other members. */
  readonly noSpace: () => void;
}

// All durations are in the detector's periods.
const pollEvery = 0.5;
const pollTimeout = 2;
/** Disks that fill up together are noticed at different flushes. This is the time for the others to notice theirs. */
const faultAgeMin = 3;
/** Outlasts an election among the others. */
const uncoveredMax = 3;
/** A transfer blocks writes, so one that has failed is not repeated at once. */
const handOverEvery = 5;
const probationMin = 3;
const probationMax = 48;
/** A fault within this time after a return doubles the probation. */
const relapseWithin = 300;
/** A wait proves a fault only if it is this many times longer than the slowest writes of the others. */
const slownessFactor = 6;

/**
 * Decides whether this member serves clients. It never affects Raft, except that a leader hands over first.
 *
 * A member cannot tell by itself whether leaving helps: its disk may be as slow or as full as all others. So a
 * member with a fault polls the other voters, and is out of service only while a quorum of them works.
 *
 * Invariants: `isOut` implies `suspected`. A suspected member never reports that it works, so two members cannot
 * stay out by relying on each other.
 */
export class ServiceState {
  private readonly detector: FaultDetector;
  private readonly peers: PeerConditions;
  private readonly ticksPerPeriod: number;
  /** The cause of the last fault, until the member has kept up for the whole probation. */
  private suspected: Fault['cause'] | undefined;
  private isOut = false;
  private probation = probationMin;
  private ticks = 0;
  /** The tick of the last occurrence of each event. */
  private readonly last = {
    behind: Number.NEGATIVE_INFINITY,
    covered: Number.NEGATIVE_INFINITY,
    polled: Number.NEGATIVE_INFINITY,
    handedOver: Number.NEGATIVE_INFINITY,
    returned: Number.NEGATIVE_INFINITY,
  };

  constructor(
    private readonly parts: ServiceDependencies,
    private readonly options: ServiceOptions,
  ) {
    const periodMs = Math.max(1_000, options.electionMs);
    this.ticksPerPeriod = Math.ceil(periodMs / options.heartbeatMs);
    this.detector = new FaultDetector(this.ticksPerPeriod);
    this.peers = new PeerConditions(parts.replica.status.id, parts.transport, pollTimeout * periodMs);
    parts.transport.condition = () => this.condition();
  }

  /** Undefined while this member serves. A diverged member is out whatever the others can do. */
  get cause(): ServiceCause | undefined {
    if (this.parts.replica.isDiverged) return 'damaged';
    return this.isOut ? this.suspected : undefined;
  }

  /** Names the member, the cause and the next step. Undefined while this member serves. */
  get explanation(): string | undefined {
    const { cause } = this;
    return cause && outOfServiceText(this.options.name, cause);
  }

  /**
   * True if this member's disk is full, and no quorum has space without it. An unreachable member is assumed to have
   * space: the alarm would outlast its restart, and stop a cluster that could work again.
   */
  get needsSpaceAlarm(): boolean {
    const { replica } = this.parts;
    return replica.progress.isDiskFull && !this.peers.areQuorum(replica.status.confState, mayHaveSpace);
  }

  tick(): void {
    const { replica } = this.parts;
    this.ticks++;
    this.detector.tick(replica.progress);
    const { fault, isCaughtUp } = this.detector;
    if (!isCaughtUp) this.last.behind = this.ticks;
    if (fault !== undefined) this.suspect(fault.cause);
    if (this.suspected === undefined) return;
    if (this.since(this.last.behind) >= this.probation) return this.recover();
    const { confState } = replica.status;
    // In a cluster of one or two, every voter is needed.
    if (this.peers.areQuorum(confState, () => true)) this.poll(confState);
    this.decide(fault, confState);
  }

  /** The member has caught up after its start, and announces that it is ready. That lag needs no probation. */
  started(): void {
    if (this.suspected !== 'lagging') return;
    this.detector.tick(this.parts.replica.progress);
    this.recover();
  }

  private suspect(cause: Fault['cause']): void {
    if (cause === this.suspected) return;
    if (this.suspected === undefined) {
      const isRelapse = this.since(this.last.returned) < relapseWithin;
      this.probation = isRelapse ? Math.min(2 * this.probation, probationMax) : probationMin;
    }
    this.suspected = cause;
    this.parts.logger.warn(`member ${this.options.name} has a fault: ${causeDetails[cause]}`, { cause });
  }

  private poll(confState: ConfState): void {
    if (this.since(this.last.polled) < pollEvery) return;
    this.last.polled = this.ticks;
    if (this.needsSpaceAlarm) this.parts.noSpace();
    this.peers.refresh(confState);
  }

  private decide(fault: Fault | undefined, confState: ConfState): void {
    if (!this.peers.areQuorum(confState, works)) {
      if (this.since(this.last.covered) >= uncoveredMax) this.resume('the others cannot commit without it');
      return;
    }
    this.last.covered = this.ticks;
    if (!this.isOut && (fault === undefined || !this.isOwnFault(fault, confState))) return;
    if (this.parts.replica.leads) this.handOver();
    else if (!this.isOut) this.leave();
  }

  /** True if the others demonstrably do not share the fault. */
  private isOwnFault({ age, blocksApply }: Fault, confState: ConfState): boolean {
    const { applied } = this.parts.replica.progress;
    const isAhead = (peer: KnownCondition): boolean =>
      works(peer) && peer.appliedIndex > applied && age >= slownessFactor * peer.slowestWrite;
    return age >= faultAgeMin && (!blocksApply || this.peers.areQuorum(confState, isAhead));
  }

  private handOver(): void {
    if (this.since(this.last.handedOver) < handOverEvery) return;
    const { replica } = this.parts;
    const { status } = replica;
    const unfit = status.confState.voters.filter((voter) => !works(this.peers.of(voter)));
    const heir = heirOf(status, unfit);
    if (heir !== undefined && replica.transferLeadership(heir)) this.last.handedOver = this.ticks;
  }

  private leave(): void {
    this.isOut = true;
    this.parts.logger.error(`${this.explanation}. It returns by itself.`, { cause: this.cause });
    this.parts.left();
  }

  private recover(): void {
    this.resume('it has recovered');
    this.suspected = undefined;
    this.peers.clear();
  }

  private resume(reason: string): void {
    if (!this.isOut) return;
    this.isOut = false;
    this.last.returned = this.ticks;
    if (this.cause === undefined)
      this.parts.logger.info(`member ${this.options.name} is back in service`, { reason });
  }

  private condition(): MemberCondition {
    const { leader, refusal, progress } = this.parts.replica;
    const { seesCommits, isFlushOverdue, slowestWrite } = this.detector;
    const { isDiskFull, applied: appliedIndex } = progress;
    const isSound = this.suspected === undefined && refusal === undefined && !isDiskFull;
    const isWorking = isSound && leader !== 0n && seesCommits && !isFlushOverdue;
    return { isWorking, isDiskFull, appliedIndex, slowestWrite, data: this.parts.damage.condition };
  }

  private since(tick: number): number {
    return (this.ticks - tick) / this.ticksPerPeriod;
  }
}

function works(peer: KnownCondition): peer is MemberCondition {
  return peer?.isWorking === true;
}

function mayHaveSpace(peer: KnownCondition): boolean {
  return peer?.isDiskFull !== true;
}
