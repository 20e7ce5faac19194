import { type Removal } from '../../../apps/server/src/engine/apply/cluster-state.js';
import { type PeerMessage } from '../../../apps/server/src/engine/replica/peer-message.js';
import { type MemberCondition } from '../../../apps/server/src/engine/replica/peer-transport.js';
import { type Fate } from '../world/fate.js';
import { type Schedule } from '../world/schedule.js';
import { messageText } from './message-text.js';
import { type NetworkCounts } from './network-counts.js';
import { type NetworkProfile } from './network-profile.js';
import { type CarriedSnapshot } from './state-transfer.js';

/** A running process as the network sees it. */
export interface Endpoint {
  readonly member: number;
  arrive(message: PeerMessage): void;
  /** Another member connects to this one. */
  introduced(member: number): void;
  sendFailed(member: number): void;
  unreachable(member: number): void;
  /** Another member says that this one was removed. */
  toldRemoved(removal: Removal): void;
  reportCondition(respond: (condition: MemberCondition) => void): void;
  takeSnapshot(state: CarriedSnapshot, done: (error: Error | undefined) => void): void;
}

/** One direction between two members. */
interface Link {
  readonly id: number;
  /** The number of messages so far. It selects the fate of each message. */
  messages: number;
  states: number;
  /** The number of reasons why nothing passes. */
  cuts: number;
  clogs: number;
  /** The number of the present connection. Messages of earlier connections are lost. */
  connection: number;
  lastArrival: number;
  readonly held: (() => void)[];
}

export interface NetworkParts {
  readonly fate: Fate;
  readonly schedule: Schedule;
  readonly profile: NetworkProfile;
  readonly counts: NetworkCounts;
  /** Called for every message when it is sent. */
  readonly onSent: (from: number, message: PeerMessage) => void;
}

/**
 * The network between members 1 to n. It delays, loses, repeats and reorders messages, and it can be cut,
 * clogged and reset.
 */
export class Network {
  isCalm = false;
  private readonly links = new Map<number, Link>();
  private readonly endpoints = new Map<number, Endpoint>();
  private readonly withoutEntries = new Set<number>();

  constructor(
    private readonly parts: NetworkParts,
    private members: number,
  ) {}

  /** Adds one more member, which has the next number. */
  grow(): void {
    this.members++;
  }

  /** The snapshots on their way to each process. They are broken off when it ends. */
  private readonly receptions = new Map<Endpoint, Set<() => void>>();

  attach(endpoint: Endpoint): void {
    this.endpoints.set(endpoint.member, endpoint);
  }

  /**
   * The process has ended. With `tells`, its machine refuses connections from now on. Without power, nobody
   * answers at all.
   */
  detach(endpoint: Endpoint, tells: boolean): void {
    const { member } = endpoint;
    if (this.endpoints.get(member) === endpoint) this.endpoints.delete(member);
    for (const broken of this.receptions.get(endpoint) ?? []) broken();
    this.receptions.delete(endpoint);
    for (let other = 1; other <= this.members; other++) {
      if (other === member) continue;
      this.breakConnection(other, member);
      if (tells) this.refuse(other, member);
    }
  }

  send(from: number, to: number, message: PeerMessage): void {
    const { fate, schedule, counts, profile } = this.parts;
    this.parts.onSent(from, message);
    const link = this.link(from, to);
    const number = ++link.messages;
    counts.messages++;
    const isLost = !this.isCalm && fate.chance(profile.lossShare, 'loss', link.id, number);
    const text = `${from} to ${to}: ${messageText(message)}`;
    if (isLost || link.cuts > 0 || (message.kind === 'append' && this.withoutEntries.has(to))) {
      if (isLost) counts.losses++;
      schedule.note(`lost, ${text}`);
      return;
    }
    this.deliverLater(link, to, message, text, number);
    if (this.isCalm || !fate.chance(profile.duplicateShare, 'duplicate', link.id, number)) return;
    counts.duplicates++;
    this.deliverLater(link, to, message, `again, ${text}`, -number);
  }

  /** A member connects to another one, whether or not it has a message to send. */
  introduce(from: number, to: number): void {
    if (this.link(from, to).cuts + this.link(to, from).cuts === 0) this.endpoints.get(to)?.introduced(from);
  }

  /** `respond` is not called if the request or the response meets a link that is cut or clogged. */
  requestCondition(from: number, to: number, respond: (condition: MemberCondition) => void): void {
    const carry = (sender: number, receiver: number, text: string, arrive: () => void): void =>
      this.later('condition', sender, receiver, `${sender} to ${receiver}: ${text}`, () => {
        const { cuts, clogs } = this.link(sender, receiver);
        if (cuts + clogs === 0) arrive();
      });
    carry(from, to, 'condition request', () =>
      this.endpoints
        .get(to)
        ?.reportCondition((condition) =>
          carry(to, from, JSON.stringify(condition), () => respond(condition)),
        ),
    );
  }

  /** A removed member learns of its removal when it connects to another one. */
  tellRemoved(from: number, to: number, removal: Removal): void {
    this.later('removal', from, to, `${from} tells ${to} that it was removed`, () => {
      if (this.link(from, to).cuts + this.link(to, from).cuts === 0)
        this.endpoints.get(to)?.toldRemoved(removal);
    });
  }

  /**
   * Transfers a snapshot. `done` is called once, with an error if the transfer failed. It is not called when
   * the sender dies.
   */
  sendSnapshot(
    from: number,
    to: number,
    state: CarriedSnapshot,
    done: (error: Error | undefined) => void,
  ): void {
    const { fate, schedule, profile, counts } = this.parts;
    const link = this.link(from, to);
    const number = ++link.states;
    counts.states++;
    const took =
      1 + fate.below(1_000 * (20 + 10 * profile.latencyMs), 'time of a state', link.id, number) / 1000;
    const isBroken = !this.isCalm && fate.chance(profile.brokenStateShare, 'broken state', link.id, number);
    // The snapshot has arrived, but its sender believes that it has not, and sends another one.
    const isUnheard =
      !this.isCalm && fate.chance(profile.brokenStateShare / 2, 'unheard state', link.id, number);
    schedule.after(took, `${from} to ${to}: state at ${state.index}@${state.term}`, () => {
      const target = this.endpoints.get(to);
      if (
        isBroken ||
        this.withoutEntries.has(to) ||
        link.cuts > 0 ||
        link.clogs > 0 ||
        target === undefined
      ) {
        counts.brokenStates++;
        return done(new Error(`the state did not reach member ${to}`));
      }
      const broken = (): void => answered(new Error(`member ${to} ended while it took the state`));
      const receptions = this.receptions.get(target) ?? new Set();
      this.receptions.set(target, receptions.add(broken));
      const answered = (error: Error | undefined): void => {
        if (!receptions.delete(broken)) return;
        const text =
          error === undefined ? `${to} has the state of ${from}` : `${to} cannot take the state of ${from}`;
        schedule.after(profile.latencyMs, text, () => done(error));
      };
      target.takeSnapshot(state, (error) => {
        if (isUnheard) counts.unheardStates++;
        answered(isUnheard ? new Error(`member ${to} has the state, but its answer was lost`) : error);
      });
    });
  }

  /** Stops everything from one member to another, until the returned function is called. */
  cut(from: number, to: number): () => void {
    const link = this.link(from, to);
    link.cuts++;
    return () => link.cuts--;
  }

  /** Only small messages reach the member, and no entries or snapshots, until the returned function is called. */
  withholdEntries(to: number): () => void {
    this.withoutEntries.add(to);
    return () => this.withoutEntries.delete(to);
  }

  /** Holds messages back until the returned function is called. */
  clog(from: number, to: number): () => void {
    const link = this.link(from, to);
    link.clogs++;
    return () => {
      if (--link.clogs > 0) return;
      for (const deliver of link.held.splice(0)) deliver();
    };
  }

  /** Breaks the connection and makes a new one. The sender learns that messages may be lost. */
  reset(from: number, to: number): void {
    this.breakConnection(from, to);
    this.later('reset', from, to, `${from} notices that its connection to ${to} broke`, () =>
      this.endpoints.get(from)?.sendFailed(to),
    );
  }

  /** Something on the way refuses connections, although the member is running. */
  reject(from: number, to: number): void {
    this.breakConnection(from, to);
    this.later('rejection', from, to, `connections of ${from} to ${to} are refused`, () => {
      const endpoint = this.endpoints.get(from);
      endpoint?.sendFailed(to);
      endpoint?.unreachable(to);
    });
  }

  private breakConnection(from: number, to: number): void {
    const link = this.link(from, to);
    link.connection++;
    link.held.length = 0;
  }

  private refuse(from: number, to: number): void {
    this.later('refusal', from, to, `${to} refuses the connection of ${from}`, () => {
      const link = this.link(from, to);
      if (this.endpoints.has(to) || link.cuts + link.clogs + this.link(to, from).cuts > 0) return;
      this.parts.counts.refusals++;
      const endpoint = this.endpoints.get(from);
      endpoint?.sendFailed(to);
      endpoint?.unreachable(to);
    });
  }

  private later(kind: string, from: number, to: number, label: string, run: () => void): void {
    const { fate, schedule } = this.parts;
    const link = this.link(from, to);
    const delay = 0.2 + fate.below(20_000, kind, link.id, link.connection) / 1000;
    schedule.after(delay, label, run);
  }

  private deliverLater(link: Link, to: number, message: PeerMessage, text: string, number: number): void {
    const { connection } = link;
    const arrive = (): void => {
      if (link.clogs > 0) {
        link.held.push(arrive);
        return;
      }
      // Messages of an earlier connection are lost. A link without order is like one of datagrams and has no
      // connections.
      const isStale = this.parts.profile.isOrdered && link.connection !== connection;
      if (link.cuts === 0 && !isStale) this.endpoints.get(to)?.arrive(message);
    };
    this.parts.schedule.after(this.delay(link, number), text, arrive);
  }

  private delay(link: Link, number: number): number {
    const { fate, profile, schedule, counts } = this.parts;
    let delay = 0.05 + fate.below(2_000 * profile.latencyMs, 'latency of a message', link.id, number) / 1000;
    if (!this.isCalm && fate.chance(profile.slowShare, 'slow message', link.id, number)) {
      counts.slowMessages++;
      delay += fate.below(profile.slowMs, 'slowness of a message', link.id, number);
    }
    if (!profile.isOrdered) return delay;
    link.lastArrival = Math.max(link.lastArrival, schedule.now + delay);
    return link.lastArrival - schedule.now;
  }

  private link(from: number, to: number): Link {
    const id = from * 16 + to;
    let link = this.links.get(id);
    if (link === undefined) {
      link = { id, messages: 0, states: 0, cuts: 0, clogs: 0, connection: 0, lastArrival: 0, held: [] };
      this.links.set(id, link);
    }
    return link;
  }
}
