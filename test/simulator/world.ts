import { Administrator } from './clients/administrator.js';
import { RightsClient } from './clients/rights-client.js';
import { Auditor } from './clients/auditor.js';
import { Configuration } from './checks/configuration.js';
import { CommittedLog } from './checks/committed-log.js';
import { HistoryCheck } from './checks/history-check.js';
import { LeaseCheck } from './checks/lease-check.js';
import { Oracle } from './checks/oracle.js';
import { RaftCheck } from './checks/raft-check.js';
import { Connection, type ClientParts } from './clients/connection.js';
import { KvClient } from './clients/kv-client.js';
import { LeaseBook, LeaseClient } from './clients/lease-client.js';
import { WatchClient } from './clients/watch-client.js';
import { WitnessClient } from './clients/witness-client.js';
import { type PeerMessage } from '../../apps/server/src/engine/replica/peer-message.js';
import { BehaviorSubject } from 'rxjs';
import { judgeStore, type StoreCall } from '../linearizability/store-checker.js';
import { FinalChecks } from './final-checks.js';
import { HoldFleet } from './holds/hold-fleet.js';
import { drawHolds } from './holds/hold-profile.js';
import { JobFleet } from './jobs/job-fleet.js';
import { drawJobs } from './jobs/job-profile.js';
import { Lifecycle } from './lifecycle/lifecycle.js';
import { LifecycleCheck, UndetectedOldDisk } from './lifecycle/lifecycle-check.js';
import { drawLifecycle, noLifecycleEvents } from './lifecycle/lifecycle-profile.js';
import { DamagedMember } from './liveness/damaged-member.js';
import { SickMember } from './liveness/sick-member.js';
import { Network } from './network/network.js';
import { noNetworkFaults } from './network/network-counts.js';
import { Trouble } from './network/trouble.js';
import { type RunOptions } from './run.js';
import { SdkLeases } from './workers/sdk-leases.js';
import { noWork, Workforce, type WorkforceParts } from './workers/workforce.js';
import { electionMs } from './world/engine-settings.js';
import { Fate } from './world/fate.js';
import { clientUrlOf, Identities, type Identity } from './world/identity.js';
import { MachineTrouble } from './world/machine-trouble.js';
import { Member } from './world/member.js';
import { drawClusterProfile, drawProfile, type Profile } from './world/profile.js';
import { Schedule } from './world/schedule.js';
import { noFaults } from './world/storage-faults.js';
import { Trace } from './world/trace.js';
import { Violation } from './world/violation.js';

/** The limit for a run in virtual time. A run that has not ended by then hangs. */
const virtualLimitMs = 900_000;

/** One small world: members, their clients, and everything that goes wrong for them. */
export class World {
  readonly trace: Trace;
  readonly log: CommittedLog;
  readonly raftCheck: RaftCheck;
  readonly oracle: Oracle;
  readonly counts = noFaults();
  readonly networkCounts = noNetworkFaults();
  readonly lifecycleCounts = noLifecycleEvents();
  readonly schedule: Schedule;
  /** All members that ever existed, by number. */
  readonly members: Member[];
  readonly leaseCheck: LeaseCheck;
  readonly book = new LeaseBook();
  readonly watchClients: WatchClient[];
  readonly workforce: Workforce | undefined;
  readonly jobs: JobFleet | undefined;
  readonly holds: HoldFleet | undefined;
  /** What has happened to workers, with or without jobs. */
  readonly workerCounts = noWork();
  /** The calls of the witnesses. */
  readonly history: StoreCall[] = [];
  /** True when the checker could not decide within its budget whether these calls are linearizable. */
  isUndecided = false;
  private readonly fate: Fate;
  private readonly profile: Profile;
  private readonly network: Network | undefined;
  private readonly sickMember: SickMember | undefined;
  private readonly damage: DamagedMember | undefined;
  private readonly lifecycleCheck: LifecycleCheck | undefined;
  private readonly lifecycle: Lifecycle | undefined;
  private trouble: Trouble | undefined;
  private readonly kvClients: KvClient[];
  private readonly leaseClients: LeaseClient[];
  private readonly witnesses: WitnessClient[];
  private readonly operator: Connection;
  readonly auditor: Auditor;
  private readonly rights: RightsClient;
  private readonly administrators: readonly Administrator[];
  private readonly identities: Identities;
  /** The addresses of all members that have a machine. */
  private readonly endpoints = new BehaviorSubject<readonly string[]>([]);
  /** The number of members that were added and have no machine yet. */
  private added = 0;
  private isCalm = false;
  /** The operations taken from the budget. It is one too high after the budget is used up. */
  private taken = 0;

  constructor(
    seed: number,
    private readonly options: RunOptions,
  ) {
    const fate = (this.fate = new Fate(seed));
    const { members: count = 1 } = options;
    const drawn = count === 1 ? drawProfile(fate) : drawClusterProfile(fate, count);
    const life = options.profile?.hasLifecycle === true ? drawLifecycle(fate) : undefined;
    const profile = (this.profile = { ...drawn, ...life, ...options.profile });
    this.identities = new Identities(life === undefined ? count : 1);
    const { founders } = this.identities;
    const log = (this.log = new CommittedLog(new Configuration(founders.map(({ id }) => id))));
    this.raftCheck = new RaftCheck(log);
    this.lifecycleCheck = life && new LifecycleCheck(log, this.lifecycleCounts);
    this.trace = new Trace(options.print);
    const schedule = (this.schedule = new Schedule(fate, this.trace, profile.shufflesTies));
    log.compactsByItself = profile.autoCompactionMs > 0;
    if (profile.quotaBytes !== undefined)
      log.historyCheck = new HistoryCheck(schedule, profile.network.clockDrift);
    log.term = () => this.raftCheck.term;
    this.oracle = new Oracle(log, count === 1);
    this.network = count === 1 ? undefined : this.makeNetwork(founders.length);
    this.members = founders.map((identity) => this.makeMember(identity, true));
    const { network } = profile;
    this.leaseCheck = new LeaseCheck(schedule, slackOf(profile), electionMs, network.clockDrift);
    this.leaseCheck.isLenient = count > 1;
    log.leaseWatcher = this.leaseCheck;
    const takeOperation = (): boolean => !this.isCalm && this.taken++ < profile.operations;
    const { oracle, members } = this;
    const parts: ClientParts = { fate, schedule, members, log, oracle, takeOperation };
    const range = (length: number): number[] => Array.from({ length }, (_, at) => at + 1);
    const around = this.surroundings();
    this.kvClients = range(profile.kvClients).map((at) => new KvClient(parts, profile, around, at));
    this.leaseClients = range(profile.leaseClients).map(
      (at) => new LeaseClient(parts, profile, this.book, this.leaseCheck, 10 + at),
    );
    const resume = options.planted?.resumeRevision ?? ((next: number): number => next);
    this.watchClients = range(profile.watchClients).map(
      (at) => new WatchClient(parts, profile, 20 + at, resume),
    );
    this.witnesses = this.makeWitnesses(parts);
    this.operator = new Connection(parts, 30);
    this.damage = profile.hasDamage === true ? new DamagedMember(parts, this.operator) : undefined;
    this.auditor = new Auditor(parts, profile.auditEveryMs, 33);
    this.rights = new RightsClient(parts, profile.rightsEveryMs, 34);
    this.administrators = this.makeAdministrators(parts);
    this.lifecycle = this.makeLifecycle(parts);
    const workerParts = this.workerParts(parts);
    this.workforce = profile.workers.workers > 0 ? new Workforce(workerParts) : undefined;
    const holds = profile.hasHolds === true ? drawHolds(fate) : undefined;
    this.holds = holds && new HoldFleet(workerParts, holds, options.planted);
    const jobs = profile.hasJobs === true ? drawJobs(fate) : holds?.jobs;
    this.jobs = jobs && new JobFleet({ ...workerParts, profile: jobs.instances }, jobs);
    this.sickMember =
      profile.hasSickMember === true ? this.network && new SickMember(workerParts, this.network) : undefined;
    this.tellEndpoints();
  }

  async play(): Promise<void> {
    try {
      await this.playToEnd();
    } catch (error) {
      if (!(error instanceof UndetectedOldDisk)) throw error;
      this.lifecycleCounts.undetectedOldDisks++;
    }
  }

  private async playToEnd(): Promise<void> {
    const { members, schedule, profile } = this;
    for (const member of members) this.begin(member);
    const { configuration } = this.log;
    configuration.onAdded = (id) => this.addLater(id);
    configuration.onPromoted = (id) => this.checkPromoted(id);
    this.raftCheck.appliedBy = (member) => members[member - 1].log.applied;
    this.raftCheck.onLeader = () => this.leaseCheck.disturbed();
    for (const client of this.clients) client.start();
    this.workforce?.start();
    this.jobs?.start();
    this.holds?.start();
    this.damage?.watchForFalseAlarms();
    const machines = new MachineTrouble({ ...this, fate: this.fate, profile, operator: this.operator });
    // These faults are scheduled in advance, and could strike a second member while one is sick.
    if (this.sickMember === undefined) machines.start();
    const trouble = (this.trouble = this.makeTrouble());
    trouble?.start();
    configuration.onJoint = (leaving) =>
      trouble?.ambush(members.filter(({ id }) => leaving.has(id)).map(({ number }) => number));
    for (const each of this.administrators) each.start();
    const isWorkDone = (): boolean => this.taken > profile.operations || schedule.now >= profile.lastsMs;
    await (this.lifecycle?.run() ?? this.until('the operations are done', isWorkDone));
    this.heal();
    for (const each of [...this.administrators, this.auditor, this.rights]) each.stop();
    if (this.sickMember !== undefined) await this.sickMember.run();
    this.isCalm = true;
    this.leaseCheck.isLenient = false;
    this.leaseCheck.disturbed();
    for (const client of [...this.leaseClients, ...this.watchClients]) client.stop();
    this.workforce?.finish();
    this.jobs?.finish();
    this.holds?.finish();
    const ttlMs = profile.leaseTtlSecondsMax * 1000;
    const isWaiting = (): boolean =>
      [
        ...[...this.kvClients, ...this.leaseClients, ...this.witnesses],
        ...[...this.administrators, this.rights],
      ].some((client) => client.isWaiting);
    const { flushMs } = profile.faults;
    const checks = new FinalChecks({ ...this, operator: this.operator, ttlMs, flushMs, isWaiting });
    await checks.run();
    this.holds?.check.end();
    this.hearWitnesses();
    this.log.historyCheck?.finish();
    if (this.damage === undefined) return;
    await this.damage.damageOne();
    await checks.compareMembers();
    // No member can serve a watch across a row that all of them have lost.
    for (const client of this.watchClients) client.end();
    await this.damage.damageAll();
  }

  private heal(): void {
    this.schedule.note('nothing breaks any more');
    this.trouble?.stop();
    if (this.network !== undefined) this.network.isCalm = true;
    for (const member of this.members) member.calmDown();
  }

  /** Checks K1 a second time, only from the calls and answers of clients. */
  private hearWitnesses(): void {
    const { verdict, ordered, stuck } = judgeStore(this.history);
    this.isUndecided = verdict === 'undecided';
    if (verdict !== 'violated') return;
    const calls = stuck.map((call) => JSON.stringify(call)).join('\n  ');
    throw new Violation(
      'K1',
      `no order explains the answers; ${ordered} calls have a place, then one of\n  ${calls}`,
    );
  }

  /** The number of requests of key-value clients and witnesses. */
  get operations(): number {
    return Math.min(this.taken, this.profile.operations);
  }

  private get clients(): readonly { start(): void; broken(member: Member): void }[] {
    return [
      ...this.kvClients,
      ...this.leaseClients,
      ...this.watchClients,
      ...this.witnesses,
      ...this.administrators,
      this.auditor,
      this.rights,
    ];
  }

  private makeNetwork(count: number): Network {
    const { fate, schedule, networkCounts: counts, raftCheck } = this;
    const onSent = (from: number, message: PeerMessage): void => {
      const member = this.members[from - 1];
      if (member.isExcluded) return;
      try {
        this.lifecycleCheck?.sent(member, message);
        raftCheck.sent(from, message);
      } catch (error) {
        schedule.fail(error);
      }
    };
    return new Network({ fate, schedule, profile: this.profile.network, counts, onSent }, count);
  }

  private begin(member: Member): void {
    member.onDown = () => this.connectionsBreak(member);
    member.onServing = () => this.serves();
    member.start();
  }

  /** An operator notices that the cluster has one more member, and starts it with an empty disk. */
  private addLater(id: bigint): void {
    const { fate, schedule, members, network } = this;
    const number = members.length + ++this.added;
    const delay = fate.draw('time to a first start', number).pick([5, 300, 2_500]);
    schedule.after(delay, `member ${id.toString(16)} gets a machine`, () => {
      this.added--;
      network?.grow();
      const member = this.makeMember(this.identities.add(id), false);
      members.push(member);
      this.tellEndpoints();
      if (this.isCalm || (this.lifecycle !== undefined && network?.isCalm === true)) member.calmDown();
      this.begin(member);
    });
  }

  /** Checks etcd #15097: a learner that becomes a voter must have caught up. */
  private checkPromoted(id: bigint): void {
    const member = this.members.find((each) => each.id === id);
    if (member?.knowsCluster === true) return;
    throw new Violation('R9', `learner ${id.toString(16)} was promoted, and has nothing`);
  }

  private makeMember(identity: Identity, isFounder: boolean): Member {
    const { fate, schedule, profile, network, counts, options, log } = this;
    const draw = fate.draw('clock', identity.number);
    const { clockDrift } = profile.network;
    const clock =
      network === undefined
        ? { offsetMs: 0, rate: 1 }
        : { offsetMs: draw.below(1_000_000), rate: 1 + clockDrift * (draw.next() - 0.5) };
    return new Member({
      fate,
      schedule,
      profile,
      identity,
      identities: this.identities,
      isFounder,
      network,
      clock,
      log,
      lifecycleCheck: this.lifecycleCheck,
      counts,
      planted: options.planted,
      crashAt: options.crashAt,
    });
  }

  private makeWitnesses(parts: ClientParts): WitnessClient[] {
    const { fate, profile, history, network } = this;
    const isWide = fate.chance(0.5, 'wide witnesses', 0, 0);
    // Their checker cannot follow a history that is cut back.
    const clients = network === undefined || profile.lifecycle?.recovers === true ? [] : [41, 42, 43];
    return clients.map((client) => new WitnessClient(parts, profile.thinkMs, client, isWide, history));
  }

  private makeAdministrators(parts: ClientParts): Administrator[] {
    const { profile, networkCounts: counts, raftCheck } = this;
    const given = { ...parts, profile, counts, leader: () => raftCheck.leader };
    const all = [31, 32].map((client) => new Administrator(given, client));
    for (const each of all) each.all = all;
    return all;
  }

  private makeLifecycle(parts: ClientParts): Lifecycle | undefined {
    const { network, lifecycleCheck: check, lifecycleCounts: counts, raftCheck, auditor } = this;
    const profile = this.profile.lifecycle;
    if (profile === undefined || check === undefined) return undefined;
    if (network === undefined) throw new Error('a lifecycle needs a network; pass --members=3');
    const heal = (): void => this.heal();
    return new Lifecycle({ ...parts, profile, counts, check, raftCheck, auditor, network, heal });
  }

  private workerParts(parts: ClientParts): WorkforceParts {
    const { profile, book, leaseCheck, endpoints, log, options } = this;
    return {
      ...parts,
      profile: profile.workers,
      clockDrift: profile.network.clockDrift,
      counts: this.workerCounts,
      leases: new SdkLeases(book, leaseCheck, log),
      endpoints,
      wrapTransport: (transports, clock) => options.planted?.transports?.(transports, clock) ?? transports,
    };
  }

  private tellEndpoints(): void {
    this.endpoints.next(this.members.map(({ number }) => clientUrlOf(number)));
  }

  private makeTrouble(): Trouble | undefined {
    const { network, fate, schedule, networkCounts: counts, members, raftCheck } = this;
    if (network === undefined) return undefined;
    return new Trouble({
      fate,
      schedule,
      profile: this.profile.network,
      network,
      counts,
      members,
      leader: () => raftCheck.leader,
      // Scheduled, because the callback must not run within the engine's own call.
      onCommit: (run) => (this.log.onCommit = () => schedule.after(0, 'an entry is committed', run)),
    });
  }

  private surroundings(): ConstructorParameters<typeof KvClient>[2] {
    const { log, book } = this;
    return {
      get revision() {
        return log.model.revision;
      },
      leases: book.ids,
      lives: { isAlive: (id, index) => log.isAlive(id, index), ids: book.ids, ttlOf: (id) => book.ttlOf(id) },
    };
  }

  private connectionsBreak(member: Member): void {
    for (const client of this.clients) client.broken(member);
    this.operator.broken(member);
    this.lifecycle?.broken(member);
    this.workforce?.broken(member);
    this.jobs?.broken(member);
    this.holds?.broken(member);
    this.leaseCheck.disturbed();
  }

  private serves(): void {
    this.leaseCheck.disturbed();
    for (const client of this.watchClients) client.reconnect();
  }

  private async until(what: string, isDone: () => boolean): Promise<void> {
    const isReached = await this.schedule.run(virtualLimitMs, isDone);
    if (!isReached) throw new Violation('R11', `after ${virtualLimitMs} ms it is not so that ${what}`);
  }
}

/** How much later a lease may expire because of the disks and event loops of this world. */
function slackOf({ faults, network, members }: Profile): number {
  const disk = faults.slowEffectChance > 0 ? 6 * faults.slowEffectMs : 0;
  const stalls = faults.stallChance > 0 ? 10 * faults.stallMs : 0;
  return 500 + disk + stalls + (members > 1 ? 20 * network.latencyMs : 0);
}
