import { SeededRandom } from '../../platform/seeded-random.js';
import { noFigures } from './run-figures.js';
import { encodeConfChange } from '../confchange/conf-change.js';
import { type RaftConfig } from '../config.js';
import { type ConfState, type MemberId, type Message } from '../message.js';
import { Checker, type Property, Violation } from './checker.js';
import { randomChange } from './random-change.js';
import { type HostFlaws, SimulatedMember } from './simulated-member.js';
import { SimulatedNetwork, type SnapshotTransfer } from './simulated-network.js';

export interface ClusterOptions {
  readonly seed: number;
  readonly members: number;
  readonly steps: number;
  readonly flaws?: HostFlaws;
  /** Properties that are not checked, to see whether the others find the flaw. */
  readonly ignored?: readonly Property[];
}

/**
 * How often each kind of event happens. Drawn anew for every seed, so that runs differ in kind (swarm
 * testing).
 */
interface Weights {
  readonly turn: number;
  readonly persist: number;
  readonly deliver: number;
  readonly tick: number;
  readonly propose: number;
  readonly read: number;
  readonly fault: number;
  readonly apply: number;
  readonly state: number;
  readonly operate: number;
}

/** Ten times the longest election timeout: 5 to 10 ticks, plus as many again by chance. */
const quietRounds = 200;
/** The highest number of ids that a run uses. */
const maxMembers = 8;
const empty: ConfState = { voters: [], learners: [], outgoing: [], learnersNext: [], autoLeave: false };

/**
 * A cluster in one process, run from one seed. In the first phase messages are lost, repeated and reordered,
 * members crash with half-written disks, links are cut, members are added and removed, and leadership is
 * handed over. The checker looks at every step. Then the faults stop, and the cluster must elect a leader,
 * commit, bring every member up to date and answer its reads.
 */
export class SimulatedCluster {
  readonly figures = noFigures();
  private readonly random: SeededRandom;
  private readonly checker: Checker;
  private readonly members: SimulatedMember[] = [];
  private readonly network: SimulatedNetwork;
  private readonly weights: Weights;
  private readonly steps: number;
  private readonly flaws: HostFlaws;
  /** True when members handle messages soon, so that the protocol makes progress between two faults. */
  private readonly isPrompt: boolean;
  /** The member whose clock runs at a quarter of the others' speed. */
  private readonly slowClock: MemberId;
  private nextRequest = 1;
  private nextCommand = 1;

  constructor({ seed, members, steps, flaws = {}, ignored = [] }: ClusterOptions) {
    this.random = new SeededRandom(seed);
    const voters = Array.from({ length: members }, (_, at) => BigInt(at + 1));
    const confState: ConfState = { ...empty, voters };
    this.checker = new Checker(confState, ignored);
    this.steps = steps;
    this.flaws = flaws;
    this.network = new SimulatedNetwork(this.random);
    this.isPrompt = !this.random.oneIn(4);
    this.slowClock = BigInt(1 + this.random.below(2 * members));
    this.weights = drawWeights(this.random);
    for (const _ of voters) this.addMember(confState);
  }

  /** @throws Violation or AssertionError at the first step that breaks a property. */
  run(): void {
    for (let step = 0; step < this.steps; step += 1) this.step();
    this.figures.leaders = this.checker.leaderTerms;
    this.figures.readsAnswered = this.checker.readsAnswered;
    this.figures.committed = this.checker.committed.length;
    this.figures.changes = this.checker.configs.changes;
    this.settle();
  }

  private addMember(confState: ConfState): SimulatedMember {
    const config = drawConfig(BigInt(this.members.length + 1), this.random);
    const member = new SimulatedMember(config, confState, this.checker, this.flaws);
    this.members.push(member);
    return member;
  }

  private step(): void {
    const member = this.random.pick(this.members);
    const { turn, persist, deliver, tick, propose, read, fault, apply, state, operate } = this.weights;
    const total = turn + persist + deliver + tick + propose + read + fault + apply + state + operate;
    let dice = this.random.below(total);
    if ((dice -= deliver) < 0) return this.deliverOne();
    if ((dice -= fault) < 0) return this.fault(this.random.oneIn(2) ? member : this.someLeader(member));
    if ((dice -= state) < 0) return this.moveSnapshot(member);
    if ((dice -= operate) < 0) return this.operate(this.someLeader(member));
    if (!member.isUp) return;
    if ((dice -= turn) < 0) this.turn(member);
    else if ((dice -= persist) < 0) this.send(member, member.persist());
    else if ((dice -= tick) < 0) this.tick(member);
    else if ((dice -= propose) < 0) this.propose(member);
    else if ((dice -= apply) < 0) member.apply();
    else member.read(this.nextRequest++);
    this.checkMember(member);
  }

  private tick(member: SimulatedMember): void {
    if (member.id !== this.slowClock || this.random.oneIn(4)) member.node.tick();
    member.node.fastTick();
  }

  private fault(member: SimulatedMember): void {
    switch (this.random.below(10)) {
      case 0:
        if (member.isUp) this.crash(member);
        break;
      case 1:
      case 2:
      case 3:
        if (!member.isUp) member.restart();
        break;
      case 4:
        this.network.cut(member.id);
        for (const other of this.members) {
          if (other.isUp && other !== member && this.random.oneIn(2)) other.node.leaderUnreachable();
        }
        break;
      case 5:
      case 6:
        this.network.heal();
        break;
      case 7:
        if (member.isUp) member.node.leaderUnreachable();
        break;
      case 8:
        if (member.isUp) member.node.sendFailed(this.random.pick(this.members).id);
        break;
      default:
        member.machine.flush(this.random.below(8));
        if (this.random.oneIn(2)) member.cut();
        break;
    }
    if (member.isUp) this.checkMember(member);
  }

  /** Picks a leader more often than other members, because faults do most harm there. */
  private someLeader(otherwise: SimulatedMember): SimulatedMember {
    const leaders = this.members.filter(({ core, isUp }) => isUp && core.role.name === 'leader');
    return leaders.length === 0 ? otherwise : this.random.pick(leaders);
  }

  private crash(member: SimulatedMember): void {
    this.figures.crashes += 1;
    member.crash((batches) => member.disk.crash(batches, this.random));
    if (this.random.oneIn(2)) member.restart();
  }

  /** An operator changes the membership, or makes a leader hand over or step down. */
  private operate(member: SimulatedMember): void {
    if (!member.isUp) return;
    switch (this.random.below(4)) {
      case 0:
        if (member.node.transferLeadership(this.random.pick(this.members).id)) this.figures.transfers += 1;
        break;
      case 1:
        if (this.random.oneIn(4)) member.node.stepDown();
        break;
      default:
        this.change(member);
        break;
    }
    this.checkMember(member);
  }

  /** Ids are not used again: a former member never joins anew. */
  private change(member: SimulatedMember): void {
    const { confState, isEmpty } = member.core.configuration;
    if (isEmpty) return;
    let strangers = this.members.filter(({ id }) => !this.checker.configs.wasMember(id));
    if (strangers.length === 0 && this.members.length < maxMembers) strangers = [this.addMember(empty)];
    const ids = strangers.map(({ id }) => id);
    member.node.propose(encodeConfChange(randomChange(confState, ids, this.random)), 'config');
  }

  /** Snapshots are sent, arrive and are installed independently of the turns. */
  private moveSnapshot(member: SimulatedMember): void {
    switch (this.random.below(4)) {
      case 0:
        if (member.isUp) this.sendSnapshots(member);
        break;
      case 1:
        if (member.isUp) this.install(member);
        break;
      default: {
        const transfer = this.network.takeSnapshot();
        if (transfer !== undefined) this.arrive(transfer, this.random.oneIn(5));
        break;
      }
    }
  }

  private sendSnapshots(member: SimulatedMember): void {
    for (const to of member.wanted.splice(0)) {
      this.network.sendSnapshot({ ...member.capture(to), senderLife: member.life });
    }
  }

  /** A snapshot arrives or is lost. Its sender is told which, unless it has restarted or was removed. */
  private arrive(transfer: SnapshotTransfer, isLost: boolean): void {
    const { message, senderLife } = transfer;
    const receiver = this.member(message.to);
    const sender = this.member(message.from);
    const hasArrived = !isLost && receiver.isUp && message.index > 0;
    if (hasArrived) {
      receiver.receive(transfer);
      this.checkMember(receiver);
    }
    if (!sender.isUp || sender.life !== senderLife) return;
    const mark = { index: message.index, term: message.snapshotTerm };
    sender.node.snapshotSent(message.to, hasArrived ? mark : undefined);
    this.checkMember(sender);
  }

  private install(member: SimulatedMember): void {
    if (member.install()) this.figures.installs += 1;
    this.checkMember(member);
  }

  private turn(member: SimulatedMember): void {
    this.send(member, member.turn());
  }

  private propose(member: SimulatedMember): void {
    const data = new Uint8Array(4);
    new DataView(data.buffer).setUint32(0, this.nextCommand++);
    member.node.propose(data);
  }

  private send(member: SimulatedMember, messages: readonly Message[]): void {
    this.figures.messages += messages.length;
    this.network.send(member.id, messages);
  }

  private deliverOne(): void {
    const message = this.network.take();
    if (message !== undefined) this.deliver(message);
  }

  private deliver(message: Message): void {
    const member = this.member(message.to);
    if (!member.isUp || this.network.isCut(member.id)) return;
    member.node.step(message);
    this.checkMember(member);
    if (this.isPrompt && this.random.oneIn(2)) {
      this.turn(member);
      if (this.random.oneIn(2)) this.send(member, member.persist());
      this.checkMember(member);
    }
  }

  private member(id: MemberId): SimulatedMember {
    return this.members[Number(id) - 1]!;
  }

  private checkMember(member: SimulatedMember): void {
    this.checker.check(member, this.members);
  }

  /**
   * Runs without faults: the cluster must have a leader within bounded time, all members up to date, and
   * every read answered.
   */
  private settle(): void {
    this.network.heal();
    for (const member of this.members) if (!member.isUp) member.restart();
    for (const transfer of this.network.drain().states) this.arrive(transfer, true);
    this.quietRounds(quietRounds);
    let leader = this.leader();
    const { outgoing, autoLeave } = leader.core.configuration.confState;
    if (outgoing.length > 0 && !autoLeave) {
      const leave = encodeConfChange({ changes: [], transition: 'auto', context: new Uint8Array(0) });
      leader.node.propose(leave, 'config');
      this.quietRounds(quietRounds);
      leader = this.leader();
    }
    this.propose(leader);
    const { configuration } = leader.core;
    const members = this.members.filter(({ id }) => configuration.isMember(id));
    for (const member of members) member.read(this.nextRequest++);
    this.quietRounds(2);
    for (const member of members) {
      const { log } = member.core;
      const isCurrent = log.applied === leader.core.log.lastIndex && log.lastIndex === log.applied;
      if (!isCurrent) throw new Violation('R11', `member ${member.id} does not catch up`);
      if (member.reads.size > 0) throw new Violation('R11', `member ${member.id} waits for a read`);
    }
  }

  private leader(): SimulatedMember {
    const leaders = this.members.filter(({ core }) => core.role.name === 'leader');
    const leader = leaders.sort((left, right) => right.core.term - left.core.term)[0];
    if (leader === undefined)
      throw new Violation('R11', 'there is no leader although nothing is wrong any more');
    if (leader.core.configuration.confState.autoLeave) {
      throw new Violation('R11', 'the joint configuration is not left');
    }
    return leader;
  }

  private quietRounds(count: number): void {
    for (let round = 0; round < count; round += 1) {
      for (const member of this.members) {
        member.node.tick();
        member.node.fastTick();
        this.checkMember(member);
      }
      this.exchange();
    }
  }

  /**
   * Lets turns, disks, state machines and the network run, in order and without loss, until nothing moves.
   */
  private exchange(): void {
    for (let isMoving = true; isMoving;) {
      isMoving = false;
      for (const member of this.members) {
        while (member.node.hasWork() || member.isBusy) {
          this.turn(member);
          this.send(member, member.persist());
          this.checkMember(member);
          member.apply();
          this.install(member);
          this.checkMember(member);
          isMoving = true;
        }
        member.machine.flush(1000);
        this.sendSnapshots(member);
      }
      const { messages, states } = this.network.drain();
      for (const message of messages) this.deliver(message);
      for (const transfer of states) this.arrive(transfer, false);
      if (messages.length + states.length > 0) isMoving = true;
    }
  }
}

function drawWeights(random: SeededRandom): Weights {
  const isChanging = random.oneIn(2);
  return {
    turn: 20 + random.below(40),
    persist: 10 + random.below(30),
    deliver: 40 + random.below(80),
    tick: 15 + random.below(60),
    propose: 1 + random.below(15),
    read: 1 + random.below(random.oneIn(3) ? 60 : 10),
    fault: 1 + random.below(5),
    apply: 5 + random.below(30),
    state: 2 + random.below(20),
    operate: isChanging ? 2 + random.below(14) : 0,
  };
}

function drawConfig(id: MemberId, random: SeededRandom): RaftConfig {
  return {
    id,
    electionTicks: 5 + random.below(6),
    heartbeatTicks: 1 + random.below(2),
    random,
    maxInflightMessages: 1 + random.below(8),
    maxInflightBytes: random.oneIn(3) ? 50 : 100_000,
    maxMessageBytes: random.oneIn(3) ? 1 : 100_000,
    maxUncommittedBytes: random.oneIn(3) ? 20 : 100_000,
    retainedEntries: random.below(4),
    maxRetainedBytes: 100_000,
  };
}
