import { etcdserverpb } from '@conclave/protocol';
import { type CommittedLog } from './checks/committed-log.js';
import { type Oracle } from './checks/oracle.js';
import { type Auditor } from './clients/auditor.js';
import { type Connection } from './clients/connection.js';
import { rangeRequest } from './clients/requests.js';
import { type WatchClient } from './clients/watch-client.js';
import { type HoldFleet } from './holds/hold-fleet.js';
import { type JobFleet } from './jobs/job-fleet.js';
import { type NetworkCounts } from './network/network-counts.js';
import { electionMs } from './world/engine-settings.js';
import { type Member } from './world/member.js';
import { type Schedule } from './world/schedule.js';
import { type Workforce } from './workers/workforce.js';
import { Violation } from './world/violation.js';

export interface FinalParts {
  readonly schedule: Schedule;
  readonly members: readonly Member[];
  readonly log: CommittedLog;
  readonly oracle: Oracle;
  readonly watchClients: readonly WatchClient[];
  readonly operator: Connection;
  readonly auditor: Auditor;
  readonly workforce: Workforce | undefined;
  readonly jobs: JobFleet | undefined;
  readonly holds: HoldFleet | undefined;
  /** The longest TTL of a lease. */
  readonly ttlMs: number;
  /** The longest flush of a store. Healing does not shorten it. */
  readonly flushMs: number;
  readonly networkCounts: NetworkCounts;
  /** True while a client waits for an answer. */
  isWaiting(): boolean;
}

/** A healthy member must serve within this time. */
const startBoundMs = 10_000;

/**
 * The checks after the last fault: everything must come to rest within bounded time. They are the liveness
 * part of a run.
 */
export class FinalChecks {
  constructor(private readonly parts: FinalParts) {}

  async run(): Promise<void> {
    const { log, watchClients, ttlMs, flushMs, holds } = this.parts;
    await this.serving();
    await this.formerMembersLeft();
    if (this.parts.workforce !== undefined) await this.turnsOf(this.parts.workforce);
    if (holds !== undefined)
      await this.within('M5', 'every caller has had its turn', 60_000, () => holds.areOver);
    await this.within('R11', 'no client waits for an answer', 12_000, () => !this.parts.isWaiting());
    const isRoomy = (): boolean => !log.model.isOutOfSpace;
    await this.within('R11', 'the alarm is disarmed', 20_000, isRoomy);
    await this.parts.jobs?.end((ms) => this.pause(ms));
    const bound = ttlMs * 1.1 + electionMs + 4_000;
    await this.within(
      'E2',
      'all leases that nobody renews have run out',
      bound,
      () => log.model.leases.size === 0,
    );
    await this.pause(2_000 + flushMs);
    for (const client of watchClients) client.checkCurrent();
    await this.converged();
    await this.compareHashes();
    await this.compareHistories();
    await this.restart();
    await this.compareHashes();
    await this.compareHistories();
  }

  async compareMembers(): Promise<void> {
    await this.serving();
    await this.compareHashes();
    await this.compareHistories();
  }

  /**
   * Checks M5 and L4: nobody waits for ever, whoever died before. The observer must also learn that nobody
   * leads any more.
   */
  private async turnsOf(workforce: Workforce): Promise<void> {
    await this.within('M5', 'every worker has had its turn', 60_000, () => workforce.areOver);
    await this.within('L2', 'the observer has seen the last leader go', 10_000, () => workforce.isObserved);
    workforce.end();
  }

  /** Checks that every member runs and answers a linearizable read. */
  private async serving(): Promise<void> {
    const areUp = (): boolean => this.areStarted && this.members.every(({ engine }) => engine !== undefined);
    await this.within('R11', 'healthy members serve', startBoundMs, areUp);
    const isLeft = (): boolean => !this.parts.log.configuration.isJoint;
    await this.within('R11', 'the joint configuration was left', startBoundMs, isLeft);
    if (this.parts.members.length === 1) return;
    const deadline = this.readDeadline();
    for (const member of this.voters) await this.answers(member, deadline);
  }

  /**
   * The leader sends one snapshot at a time, and each waits for the flush in progress and then for its own. So each
   * snapshot postpones the deadline by two flushes. A follower needs only one, so more snapshots add nothing.
   */
  private readDeadline(): () => number {
    const { schedule, networkCounts, flushMs } = this.parts;
    const end = schedule.now + startBoundMs;
    const earlier = networkCounts.states;
    return () => end + 2 * flushMs * Math.min(networkCounts.states - earlier, this.members.length - 1);
  }

  /** The present members of the cluster. */
  private get members(): readonly Member[] {
    return this.parts.members.filter(({ isMember }) => isMember);
  }

  /** The voters. Only they answer reads that need the leader. */
  private get voters(): readonly Member[] {
    return this.members.filter(({ isVoter }) => isVoter);
  }

  /** True when every added member has a machine. */
  private get areStarted(): boolean {
    const { voters, learners } = this.parts.log.configuration;
    const ids = new Set(this.parts.members.map(({ id }) => id));
    return [...voters, ...learners].every((id) => ids.has(id));
  }

  /** Checks R13: a removed member learns of its removal and ends. */
  private async formerMembersLeft(): Promise<void> {
    const { members, log } = this.parts;
    // A member that never heard of the cluster connects to nobody, so it cannot learn anything.
    const { removed } = log.configuration;
    const haveLeft = (): boolean =>
      members.every(({ id, isUp, knowsCluster }) => !isUp || !knowsCluster || !removed.has(id));
    await this.within('R13', 'removed members have ended', 20_000, haveLeft);
    for (const member of members) if (member.isUp && !member.isMember) member.retire();
  }

  /** Checks that a member answers a linearizable read before the deadline. The read is repeated until then. */
  private async answers(member: Member, deadline: () => number): Promise<void> {
    const { schedule, operator } = this.parts;
    const left = (): number => Math.max(0, deadline() - schedule.now);
    for (;;) {
      let outcome: string | undefined;
      operator.home.stay(member);
      operator.call(rangeRequest(everythingAt(0)), ({ kind }) => (outcome = kind));
      await this.within('R11', `member ${member.number} answers a read`, left(), () => outcome !== undefined);
      if (outcome === 'ok') return;
      await this.pause(50);
      if (!member.isVoter) return;
      if (left() === 0)
        throw new Violation('R11', `member ${member.number} refuses reads in a healthy cluster`);
    }
  }

  /** Checks that all members have applied the same entries. */
  private async converged(): Promise<void> {
    const { log } = this.parts;
    const areEqual = (): boolean => this.members.every((member) => member.log.applied === log.last);
    await this.within('R11', 'all members have applied all entries', 5_000, areEqual);
  }

  /** Checks K10: all voters have the same history. Learners do not return a hash, as in etcd. */
  private async compareHashes(): Promise<void> {
    const { auditor, log } = this.parts;
    for (const member of this.voters) {
      let isTold = false;
      auditor.ask(member, log.model.revision, (isIt) => (isTold = isIt));
      await this.within('K10', `member ${member.number} tells its hash`, 10_000, () => isTold);
    }
  }

  private within(property: string, what: string, ms: number, isSo: () => boolean): Promise<void> {
    return this.parts.schedule.within(property, what, ms, isSo);
  }

  private async pause(ms: number): Promise<void> {
    const { schedule } = this.parts;
    await schedule.run(schedule.now + ms, () => false);
  }

  /** Stops all members in order and starts them again. */
  private async restart(): Promise<void> {
    const { members } = this;
    let closed = 0;
    const closing = members.map((member) => member.close().then(() => closed++));
    const areClosed = (): boolean => closed === members.length;
    await this.within('R11', 'members that are told to close have closed', startBoundMs, areClosed);
    await Promise.all(closing);
    for (const member of members) member.start();
    await this.serving();
  }

  private async compareHistories(): Promise<void> {
    const { operator } = this.parts;
    for (const member of this.voters) {
      operator.home.stay(member);
      await this.compareHistory(25);
    }
  }

  /** Checks K7: every readable revision reads as in the model, and a compacted revision is refused. */
  private async compareHistory(samples: number): Promise<void> {
    const { log } = this.parts;
    const { revision, compacted } = log.model;
    const first = Math.max(1, compacted - 1);
    const step = Math.max(1, Math.floor((revision - first) / samples));
    for (let at = revision + 1; at >= first; at -= at > revision - 3 ? 1 : step) await this.readAll(at);
    await this.readAll(first);
  }

  private async readAll(revision: number): Promise<void> {
    let isAnswered = false;
    this.parts.operator.call(rangeRequest(everythingAt(revision)), (outcome) => {
      isAnswered = outcome.kind !== 'unknown';
    });
    await this.within('R11', 'a read is answered', 10_000, () => isAnswered);
  }
}

/** Reads all keys at a revision; 0 means the newest. */
function everythingAt(revision: number): etcdserverpb.RangeRequest {
  const everything = Buffer.from('\0');
  return etcdserverpb.RangeRequest.fromPartial({
    key: everything,
    range_end: everything,
    revision: BigInt(revision),
  });
}
