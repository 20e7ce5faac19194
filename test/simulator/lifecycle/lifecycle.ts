import { type RaftCheck } from '../checks/raft-check.js';
import { type Auditor } from '../clients/auditor.js';
import { type ClientParts, Connection } from '../clients/connection.js';
import { type Request } from '../clients/invocation.js';
import { addRequest, promoteRequest, removeRequest } from '../clients/member-requests.js';
import { type Network } from '../network/network.js';
import { type Draw } from '../world/fate.js';
import { type Member } from '../world/member.js';
import { Violation } from '../world/violation.js';
import { type LifecycleCheck } from './lifecycle-check.js';
import { type LifecycleCounts, type LifecycleProfile } from './lifecycle-profile.js';

export interface LifecycleParts extends ClientParts {
  readonly profile: LifecycleProfile;
  readonly counts: LifecycleCounts;
  readonly check: LifecycleCheck;
  readonly raftCheck: RaftCheck;
  readonly auditor: Auditor;
  readonly network: Network;
  /** Ends all random faults. */
  readonly heal: () => void;
}

const retryMs = 300;
/** A step that takes longer ends the random faults. Without them, it must finish within `stepBoundMs`. */
const patienceMs = 20_000;
const stepBoundMs = 40_000;
/** After this time, the operator stops waiting for an automatic promotion. */
const promotionMs = 8_000;

/** An operator who takes a cluster from one voter to three and back, one step at a time, following the manual. */
export class Lifecycle {
  private readonly connection: Connection;
  private readonly draw: Draw;
  private additions = 0;
  private isHealed = false;

  constructor(private readonly parts: LifecycleParts) {
    this.connection = new Connection(parts, 35, true);
    this.draw = parts.fate.draw('lifecycle');
  }

  async run(): Promise<void> {
    const { draw } = this;
    const { recovers } = this.parts.profile;
    await this.growTo(2);
    // With two voters, only a recovery replaces a member with an old disk.
    if (recovers && draw.chance(0.4)) await this.restoreOldDisk();
    await this.growTo(3);
    if (draw.chance(0.7)) await this.restoreOldDisk();
    if (recovers) {
      await this.recoverFrom(await this.chooseSurvivor());
      await this.growTo(2);
    }
    while (this.voters.length > 1) await this.removeVoter(draw.pick(this.voters));
    await this.commits();
  }

  broken(member: Member): void {
    this.connection.broken(member);
  }

  private get voters(): Member[] {
    return this.parts.members.filter(({ isVoter }) => isVoter);
  }

  private async growTo(size: number): Promise<void> {
    while (this.voters.length < size) await this.addVoter();
    await this.commits();
  }

  private async addVoter(): Promise<void> {
    const { profile, log, schedule, counts } = this.parts;
    const { promotion } = profile;
    const { configuration } = log;
    const size = this.voters.length + 1;
    const isSecondVoter = promotion === 'learner-first' && size === 2;
    const isLearner = promotion !== 'at-once' && !isSecondVoter;
    const add = addRequest(`http://127.1.0.${++this.additions}:2380`, isLearner);
    const isAdded = (): boolean => configuration.voters.size + configuration.learners.size >= size;
    await this.until('a member is added', isAdded, () =>
      this.request({ ...add, allowsLearnerFirst: isSecondVoter }),
    );
    const isAutomatic = promotion === 'automatic' || isSecondVoter;
    const promoteAt = schedule.now + (isAutomatic ? promotionMs : 0);
    const hasJoined = (): boolean => this.voters.filter(({ knowsCluster }) => knowsCluster).length >= size;
    await this.until('the new member votes', hasJoined, () => {
      const [learner] = configuration.learners;
      if (learner !== undefined && schedule.now >= promoteAt) this.request(promoteRequest(learner));
    });
    counts.votersAdded++;
    if (isAutomatic && schedule.now < promoteAt) counts.automaticPromotions++;
  }

  /** The machine of a removed member may be switched off as soon as another voter has confirmed the removal. */
  private async removeVoter(leaving: Member): Promise<void> {
    const { log, counts } = this.parts;
    const { removed } = log.configuration;
    const staying = this.voters.filter((voter) => voter !== leaving);
    let isConfirmed = false;
    const confirmed = (by: Member): void => {
      isConfirmed = true;
      if (this.draw.chance(0.2)) return;
      counts.removedMembersKeptOff++;
      leaving.switchOff();
      if (this.draw.chance(0.7)) by.crash(this.draw.pick(['kill', 'power'] as const));
    };
    const isOver = (): boolean => removed.has(leaving.id) && !this.connection.isWaiting;
    await this.until(`member ${leaving.number} is removed`, isOver, () => {
      const voter = this.draw.pick(staying);
      if (voter.engine === undefined) return;
      this.connection.home.stay(voter);
      this.request(removeRequest(leaving.id), () => confirmed(voter));
    });
    counts.votersRemoved++;
    // Without a confirmation, the last voter may still need the removed member to learn of the commit.
    const isKnown = (): boolean =>
      isConfirmed || staying.length > 1 || staying[0].log.applied >= removed.get(leaving.id)!;
    await this.until('the last voter knows of the removal', isKnown, () => leaving.switchOn());
    await this.commits();
  }

  /** A voter's machine returns to a snapshot of its disk. It either catches up, or is replaced. */
  private async restoreOldDisk(): Promise<void> {
    const { check, counts, raftCheck, log } = this.parts;
    const member = this.draw.pick(this.voters);
    await this.until(`member ${member.number} runs`, () => member.engine !== undefined);
    const snapshot = member.snapshotDisk();
    await this.pause(this.draw.pick([20, 500, 3_000]));
    member.restoreDisk(snapshot);
    counts.oldDisks++;
    raftCheck.forgetTerm(member.number);
    const forgottenIndex = check.diskRestored(member);
    const { generation } = member;
    const hasCaughtUp = (): boolean =>
      member.generation > generation && member.engine !== undefined && member.log.applied > forgottenIndex;
    const isQuarantined = (): boolean => member.gone === 'quarantined';
    await this.until('the old disk is noticed or up to date', () => isQuarantined() || hasCaughtUp());
    if (!isQuarantined()) return check.caughtUp(member);
    counts.quarantines++;
    if (this.voters.length === 1) return this.recoverFrom(this.voters[0]);
    const isRemoved = (): boolean => log.configuration.removed.has(member.id);
    await this.until('the quarantined member is removed', isRemoved, () =>
      this.request(removeRequest(member.id)),
    );
    await this.commits();
  }

  /** Often the survivor was cut off, so that the others have committed entries that it lacks. */
  private async chooseSurvivor(): Promise<Member> {
    const { network } = this.parts;
    const survivor = this.draw.pick(this.voters);
    const mends = this.voters.map(({ number }) => network.cut(number, survivor.number));
    await this.pause(this.draw.pick([0, 500, 3_000]));
    survivor.switchOff();
    for (const mend of mends) mend();
    return survivor;
  }

  private async recoverFrom(survivor: Member): Promise<void> {
    const { members, check, raftCheck, oracle, auditor, counts, log } = this.parts;
    const excluded = this.voters.filter((voter) => voter !== survivor);
    for (const member of members) member.switchOff();
    await this.pause(1_000);
    oracle.floor = Math.min(oracle.floor, check.recoveryBegins(survivor));
    raftCheck.reset();
    auditor.forgetHashes();
    survivor.recover();
    const { voters, learners } = log.configuration;
    const isAlone = (): boolean =>
      voters.size + learners.size === 1 && survivor.engine?.state.leader() === survivor.id;
    await this.until('the survivor leads alone', isAlone);
    check.recoveryEnds();
    counts.recoveries++;
    const known = excluded.filter(({ id }) => log.configuration.removed.has(id));
    if (known.length > 0) await this.bringBack(this.draw.pick(known));
    await this.commits();
  }

  /** An excluded member cannot be notified while faults cut it off, or if it never learned of the survivor. */
  private async bringBack(member: Member): Promise<void> {
    const { schedule } = this.parts;
    member.isExcluded = true;
    member.switchOn();
    await schedule.run(schedule.now + 5_000, () => member.gone !== undefined);
    member.switchOff();
  }

  private commits(): Promise<void> {
    const { log } = this.parts;
    const { last } = log;
    return this.until('the cluster commits', () => log.last > last + 2);
  }

  private request(request: Request, succeeded?: () => void): void {
    this.connection.call(request, ({ kind }) => {
      if (kind === 'ok') succeeded?.();
    });
  }

  /** Repeats `act` until the condition holds. @throws Violation of R11 if that fails even without faults. */
  private async until(what: string, isDone: () => boolean, act?: () => void): Promise<void> {
    const { schedule, heal } = this.parts;
    let deadline = schedule.now + (this.isHealed ? stepBoundMs : patienceMs);
    schedule.note(`the operator waits until ${what}`);
    while (!isDone()) {
      if (schedule.now >= deadline) {
        if (this.isHealed) throw new Violation('R11', `after ${stepBoundMs} ms it is not so that ${what}`);
        this.isHealed = true;
        heal();
        deadline = schedule.now + stepBoundMs;
      }
      if (!this.connection.isWaiting) act?.();
      await schedule.run(schedule.now + retryMs, isDone);
    }
  }

  private async pause(ms: number): Promise<void> {
    const { schedule } = this.parts;
    await schedule.run(schedule.now + ms, () => false);
  }
}
