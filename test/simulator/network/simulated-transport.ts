import { type Identities } from '../world/identity.js';
import { type Removal } from '../../../apps/server/src/engine/apply/cluster-state.js';
import { newestCommandFormat } from '../../../apps/server/src/engine/apply/command.js';
import { type MemberId } from '../../../apps/server/src/engine/raft/message.js';
import { type PeerMessage } from '../../../apps/server/src/engine/replica/peer-message.js';
import {
  type MemberCondition,
  type PeerTransport,
  type SnapshotFile,
} from '../../../apps/server/src/engine/replica/peer-transport.js';
import { type Gate } from '../world/gate.js';
import { type Schedule } from '../world/schedule.js';
import { type SimulatedDisk } from '../../../apps/server/src/engine/platform/simulated-disk.js';
import { type Endpoint, type Network } from './network.js';
import { type CarriedSnapshot, readSnapshot, spoolSnapshot } from './state-transfer.js';

/** How often a member tries to connect to members that refused it or did not answer. */
const connectEveryMs = 1_000;

/** What belongs to the process of a transport. */
export interface TransportParts {
  readonly schedule: Schedule;
  readonly network: Network;
  readonly gate: Gate;
  readonly disk: SimulatedDisk;
  /** Unique among all processes. */
  readonly process: number;
  readonly member: number;
  readonly identities: Identities;
  /** The members that a process knows before it knows the cluster. */
  readonly acquainted: readonly MemberId[];
  /** Called when a snapshot at `index` has arrived. */
  readonly onSnapshot: (index: number) => void;
  /** Called before the engine gets a message. */
  readonly onArrival: (message: PeerMessage) => void;
}

/** The transport of one process on the simulated network. */
export class SimulatedTransport implements PeerTransport, Endpoint {
  onMessage: PeerTransport['onMessage'];
  onSnapshot: PeerTransport['onSnapshot'];
  onUnreachable: PeerTransport['onUnreachable'];
  onSendFailed: PeerTransport['onSendFailed'];
  onRemoved: PeerTransport['onRemoved'];

  removalOf: PeerTransport['removalOf'];
  condition: PeerTransport['condition'];

  private received = 0;
  private peers: ReadonlySet<MemberId> = new Set();
  /**
   * Members that have called, or that this process knew from the start, but that are not in the replica's
   * configuration.
   */
  private readonly strangers: Set<MemberId>;
  /** Members that were in the replica's configuration before. */
  private readonly former = new Set<MemberId>();

  constructor(private readonly parts: TransportParts) {
    this.strangers = new Set(parts.acquainted);
    parts.network.attach(this);
    this.connectLater();
  }

  get member(): number {
    return this.parts.member;
  }

  send(messages: readonly PeerMessage[]): void {
    const { network, member, identities } = this.parts;
    for (const message of messages) {
      const to = identities.numberOf(message.to);
      if (to !== undefined && this.reaches(message.to)) network.send(member, to, message);
    }
  }

  /** Members that are no longer in the configuration are refused from now on. Addresses are not simulated. */
  setPeers(peers: ReadonlyMap<MemberId, readonly string[]>): void {
    for (const id of this.peers) if (!peers.has(id)) this.former.add(id);
    this.peers = new Set(peers.keys());
    for (const id of this.peers) this.former.delete(id);
    for (const id of [...this.strangers]) {
      if (this.peers.has(id) || this.wasRemoved(id)) this.strangers.delete(id);
    }
  }

  /**
   * Transfers a snapshot. The network either transfers all of it, perhaps late, or gives up. So continuing
   * after a broken connection is not simulated here.
   */
  async sendSnapshot(to: MemberId, senderTerm: number, state: SnapshotFile): Promise<void> {
    const { network, disk, member, identities } = this.parts;
    const target = identities.numberOf(to);
    if (target === undefined || !this.reaches(to)) throw new Error(`there is no member ${to.toString(16)}`);
    const carried = await readSnapshot(disk, state, this.idOf(member), senderTerm);
    await new Promise<void>((resolve, reject) => {
      network.sendSnapshot(member, target, carried, (error) => {
        this.parts.gate.pass(() => (error === undefined ? resolve() : reject(error)));
      });
    });
  }

  commandFormatOf(): number {
    return newestCommandFormat;
  }

  /** Nobody in the simulated world asks for clients. */
  askForClients(): Promise<Uint8Array> {
    return Promise.reject(new Error('the simulated network carries no questions about clients'));
  }

  requestCondition(to: MemberId, timeoutMs: number): Promise<MemberCondition> {
    const { network, schedule, gate, member, identities } = this.parts;
    const target = identities.numberOf(to);
    return new Promise((resolve, reject) => {
      const expire = (): void => reject(new Error(`member ${to.toString(16)} did not respond`));
      schedule.after(timeoutMs, `a condition request of ${member} expires`, () => gate.pass(expire));
      if (target !== undefined && this.reaches(to))
        network.requestCondition(member, target, (condition) => gate.pass(() => resolve(condition)));
    });
  }

  reportCondition(respond: (condition: MemberCondition) => void): void {
    this.parts.gate.pass(() => this.condition && respond(this.condition()));
  }

  close(): Promise<void> {
    this.parts.network.detach(this, true);
    return Promise.resolve();
  }

  arrive(message: PeerMessage): void {
    this.parts.gate.pass(() => {
      if (!this.hears(message.from)) return;
      this.parts.onArrival(message);
      this.onMessage?.(message);
    });
  }

  introduced(member: number): void {
    this.parts.gate.pass(() => this.hears(this.idOf(member)));
  }

  toldRemoved(removal: Removal): void {
    this.parts.gate.pass(() => this.onRemoved?.(removal));
  }

  takeSnapshot(state: CarriedSnapshot, done: (error: Error | undefined) => void): void {
    const { disk, process, gate, onSnapshot } = this.parts;
    const { bytes, ...rest } = state;
    gate.pass(() => {
      const arrived = (path: string): void => {
        onSnapshot(state.index);
        this.onSnapshot?.({ ...rest, path });
        done(undefined);
      };
      // This fails when there is no room, for example.
      spoolSnapshot(disk, bytes, process * 1000 + ++this.received).then(arrived, done);
    });
  }

  sendFailed(member: number): void {
    this.parts.gate.pass(() => this.onSendFailed?.(this.idOf(member)));
  }

  unreachable(member: number): void {
    this.parts.gate.pass(() => this.onUnreachable?.(this.idOf(member)));
  }

  /**
   * Connects to the other members even without messages to send, because a learner without a leader has none.
   */
  private connectLater(): void {
    const { schedule, gate, network, member, identities } = this.parts;
    const connect = (): void => {
      for (const id of [...this.peers, ...this.strangers]) {
        const to = identities.numberOf(id);
        if (to !== undefined) network.introduce(member, to);
      }
      this.connectLater();
    };
    schedule.after(connectEveryMs, `${member} connects to the others`, () => gate.pass(connect));
  }

  /** Returns false for a removed member, which is told of its removal. */
  private hears(from: MemberId): boolean {
    const { network, member, identities } = this.parts;
    const isFormer = this.wasRemoved(from);
    const sender = identities.numberOf(from);
    if (isFormer && sender !== undefined)
      network.tellRemoved(member, sender, this.removalOf?.(from) ?? 'requested');
    if (!isFormer && !this.peers.has(from)) this.strangers.add(from);
    return !isFormer;
  }

  private reaches(id: MemberId): boolean {
    return this.peers.has(id) || this.strangers.has(id);
  }

  private wasRemoved(id: MemberId): boolean {
    return !this.peers.has(id) && (this.former.has(id) || this.removalOf?.(id) !== undefined);
  }

  private idOf(member: number): MemberId {
    return this.parts.identities.all[member - 1].id;
  }
}
