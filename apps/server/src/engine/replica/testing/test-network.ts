import { newestCommandFormat } from '../../apply/command.js';
import { type Clock } from '../../platform/clock.js';
import { type SimulatedDisk } from '../../platform/simulated-disk.js';
import { type MemberId } from '../../raft/message.js';
import { type PeerMessage } from '../peer-message.js';
import { type MemberCondition, type PeerTransport, type SnapshotFile } from '../peer-transport.js';

const latencyMs = 1;

/**
 * The fate of a message: its delays in milliseconds, one for each arrival. No delay means that it is lost,
 * two mean that it arrives twice.
 */
export type Fate = readonly number[];

export const delivered: Fate = [latencyMs];
export const lost: Fate = [];

interface Port {
  readonly transport: TestTransport;
  readonly disk: SimulatedDisk;
}

/** A network between members, in memory and with one clock. The test decides the fate of each message. */
export class TestNetwork {
  /** Decides the fate of each message. Without it every message arrives. */
  fateOf: ((message: PeerMessage) => Fate) | undefined;
  /** Replaces an arriving message. Without it messages arrive unchanged. */
  alter: ((message: PeerMessage) => PeerMessage) | undefined;
  /** All messages that were sent, in order. */
  readonly sent: PeerMessage[] = [];
  private readonly ports = new Map<MemberId, Port>();
  private states = 0;
  private readonly cutOff = new Set<MemberId>();

  constructor(readonly clock: Clock) {}

  attach(member: MemberId, disk: SimulatedDisk): TestTransport {
    const transport = new TestTransport(this, member);
    this.ports.set(member, { transport, disk });
    return transport;
  }

  detach(transport: TestTransport): void {
    if (this.ports.get(transport.member)?.transport === transport) this.ports.delete(transport.member);
  }

  /** Stops all messages to and from this member until `rejoin`. */
  isolate(member: MemberId): void {
    this.cutOff.add(member);
  }

  rejoin(member: MemberId): void {
    this.cutOff.delete(member);
  }

  carry(sent: PeerMessage): void {
    this.sent.push(sent);
    const message = this.alter?.(sent) ?? sent;
    for (const delayMs of this.fateOf?.(message) ?? delivered) {
      this.clock.after(delayMs, () => {
        if (this.isConnected(message.from, message.to))
          this.ports.get(message.to)?.transport.onMessage?.(message);
      });
    }
  }

  async carrySnapshot(from: MemberId, to: MemberId, senderTerm: number, state: SnapshotFile): Promise<void> {
    const source = this.ports.get(from);
    const target = this.ports.get(to);
    if (source === undefined || target === undefined || !this.isConnected(from, to)) {
      throw new Error(`member ${to.toString(16)} cannot be reached`);
    }
    const path = `/incoming/${++this.states}`;
    await target.disk.makeDirectory('/incoming');
    const file = await source.disk.open(state.path, 'read');
    const bytes = await file.read(0, await file.size());
    await file.close();
    const copy = await target.disk.open(path, 'create');
    await copy.write(0, bytes);
    await copy.sync();
    await copy.close();
    const { index, term, confState } = state;
    target.transport.onSnapshot?.({ index, term, confState, path, from, senderTerm });
  }

  /** Carries a question and its answer. An isolated member never gets it. */
  async ask<T>(
    from: MemberId,
    to: MemberId,
    timeoutMs: number,
    respond: (target: TestTransport) => T | undefined,
  ): Promise<T> {
    const target = this.ports.get(to)?.transport;
    const isHeard = target !== undefined && this.isConnected(from, to);
    await new Promise<void>((resolve) => this.clock.after(isHeard ? 2 * latencyMs : timeoutMs, resolve));
    const answer = isHeard ? respond(target) : undefined;
    if (answer === undefined) throw new Error(`member ${to.toString(16)} does not answer`);
    return answer;
  }

  private isConnected(from: MemberId, to: MemberId): boolean {
    return !this.cutOff.has(from) && !this.cutOff.has(to);
  }
}

export class TestTransport implements PeerTransport {
  onMessage: PeerTransport['onMessage'];
  onSnapshot: PeerTransport['onSnapshot'];
  onUnreachable: PeerTransport['onUnreachable'];
  onSendFailed: PeerTransport['onSendFailed'];
  onRemoved: PeerTransport['onRemoved'];
  onAskedForClients: PeerTransport['onAskedForClients'];
  /** Unset it to simulate a member that does not respond to polls. */
  condition: PeerTransport['condition'];
  /** The argument of the last call of `setPeers`. */
  peers: ReadonlyMap<MemberId, readonly string[]> = new Map();
  /** What the other members say about the command formats that they read. */
  readFormat = newestCommandFormat;

  constructor(
    private readonly network: TestNetwork,
    readonly member: MemberId,
  ) {}

  send(messages: readonly PeerMessage[]): void {
    for (const message of messages) this.network.carry(message);
  }

  setPeers(peers: ReadonlyMap<MemberId, readonly string[]>): void {
    this.peers = peers;
  }

  commandFormatOf(): number {
    return this.readFormat;
  }

  askForClients(to: MemberId, request: Uint8Array, timeoutMs: number): Promise<Uint8Array> {
    return this.network.ask(this.member, to, timeoutMs, (target) => target.onAskedForClients?.(request));
  }

  requestCondition(to: MemberId, timeoutMs: number): Promise<MemberCondition> {
    return this.network.ask(this.member, to, timeoutMs, (target) => target.condition?.());
  }

  sendSnapshot(to: MemberId, senderTerm: number, state: SnapshotFile): Promise<void> {
    return this.network.carrySnapshot(this.member, to, senderTerm, state);
  }

  close(): Promise<void> {
    this.network.detach(this);
    return Promise.resolve();
  }
}
