import {
  type ClientTlsOptions,
  type Pipe,
  type Runtime,
  type StreamCall,
  type StreamHandler,
} from '@conclave/grpc';
import { type Disk } from '../engine/platform/disk.js';
import { type Logger } from '../engine/platform/logger.js';
import { type Meter } from '../engine/platform/meter.js';
import { type Random } from '../engine/platform/random.js';
import { type MemberId } from '../engine/raft/message.js';
import { type PeerMessage } from '../engine/replica/peer-message.js';
import {
  type MemberCondition,
  type PeerTransport,
  type Removal,
  type SnapshotFile,
} from '../engine/replica/peer-transport.js';
import { decodeCondition } from './condition-codec.js';
import { type Introduction, peerPaths } from './introduction.js';
import { askMembers } from './member-list.js';
import { type WireMessage } from './message-kinds.js';
import { defaultLimits, idText, type PeerDependencies, type PeerLimits } from './peer-dependencies.js';
import { PeerMetrics } from './peer-metrics.js';
import { type ListMembers, type PeerReceiver, PeerService } from './peer-service.js';
import { requestIdentity } from './process-identity.js';
import { RefusalLog } from './refusal-log.js';
import { RemotePeer } from './remote-peer.js';
import { SnapshotReceiver } from './snapshot-receiver.js';
import { SnapshotSender, SnapshotTransferError } from './snapshot-sender.js';
import { clearSpools } from './snapshot-spool.js';

export interface GrpcPeerTransportOptions {
  readonly runtime: Runtime;
  readonly disk: Disk;
  readonly random: Random;
  readonly logger: Logger;
  readonly meter: Meter;
  readonly clusterId: bigint;
  readonly memberId: MemberId;
  /** The URLs at which other members reach this one. */
  readonly peerUrls: readonly string[];
  /**
   * Members that are known before the replica names the configuration. This member takes their messages and
   * answers them.
   */
  readonly acquaintances?: ReadonlyMap<MemberId, readonly string[]>;
  /** The directory for snapshots of other members. It must hold nothing else. */
  readonly spoolDirectory: string;
  readonly tls?: () => ClientTlsOptions;
  readonly limits?: Partial<PeerLimits>;
  readonly onDefect: (error: unknown, where: string) => void;
}

/**
 * The largest number of members that are answered although the configuration does not have them. The newest
 * replaces the oldest.
 */
const strangersMax = 16;

/**
 * The network of a member over gRPC. Each member calls every other one, with two streams for messages and one
 * stream for each snapshot.
 *
 * A caller of the same cluster is accepted even if this member does not know it. A member that lags behind
 * must get the entries that add a new member from this very member (thesis 4.1). The caller says at which
 * URLs it can be answered. Only members that were removed are refused because of their id.
 *
 * Invariant: a member is in at most one of `peers` (members of the configuration), `strangers` and `removed`.
 */
export class GrpcPeerTransport implements PeerTransport, PeerReceiver {
  onMessage: PeerTransport['onMessage'];
  onUnreachable: PeerTransport['onUnreachable'];
  onSendFailed: PeerTransport['onSendFailed'];
  onRemoved: PeerTransport['onRemoved'];
  onAskedForClients: PeerTransport['onAskedForClients'];
  condition: PeerTransport['condition'];
  report: PeerReceiver['report'];
  removalOf: PeerTransport['removalOf'];
  /** Set by the replica. Returns the command format of the cluster. */
  commandFormat: (() => number) | undefined;
  private readonly context: PeerDependencies;
  private readonly service: PeerService;
  private readonly receiver: SnapshotReceiver;
  private readonly peers = new Map<MemberId, RemotePeer>();
  private readonly strangers = new Map<MemberId, RemotePeer>();
  private readonly removed = new Set<MemberId>();
  private readonly sending = new Map<MemberId, SnapshotSender>();
  private isClosed = false;
  private isRemovalTold = false;

  private constructor(private readonly options: GrpcPeerTransportOptions) {
    const { runtime, logger, meter, clusterId, memberId, peerUrls, onDefect, tls } = options;
    this.context = {
      runtime,
      logger,
      metrics: new PeerMetrics(meter, memberId),
      refusals: new RefusalLog(logger),
      limits: { ...defaultLimits, ...options.limits },
      clusterId,
      memberId,
      processId: options.random.uint64(),
      peerUrls,
      tls: tls ?? (() => ({})),
      onDefect,
    };
    this.receiver = new SnapshotReceiver(this.context, options.disk, options.spoolDirectory);
    this.service = new PeerService(this.context, this);
    for (const [id, urls] of options.acquaintances ?? []) {
      this.strangers.set(id, new RemotePeer(this.context, id, urls, this));
    }
  }

  /** Opens the transport. Removes the files of interrupted transfers. @throws DiskError */
  static async open(options: GrpcPeerTransportOptions): Promise<GrpcPeerTransport> {
    const cleared = await clearSpools(options.disk, options.spoolDirectory);
    if (cleared > 0) options.logger.info('removed incomplete snapshots', { files: cleared });
    return new GrpcPeerTransport(options);
  }

  get onSnapshot(): PeerTransport['onSnapshot'] {
    return this.receiver.onSnapshot;
  }

  set onSnapshot(callback: PeerTransport['onSnapshot']) {
    this.receiver.onSnapshot = callback;
  }

  /** The number of members that are answered although the configuration does not have them. */
  get strangerCount(): number {
    return this.strangers.size;
  }

  /** True when this member and the peers that are connected in both directions are a majority, counting learners. */
  get reachesMajority(): boolean {
    const peers = [...this.peers.values()];
    const connected = peers.filter((peer) => peer.isConnected && this.service.hasStreamFrom(peer.id));
    return 2 * (connected.length + 1) > peers.length + 1;
  }

  /** Sets what other members, and members that join, are told about the cluster. */
  set listMembers(list: ListMembers) {
    this.service.listMembers = list;
  }

  /** Takes a connection of another member. */
  serve(pipe: Pipe, head: Uint8Array): void {
    this.service.serve(pipe, head);
  }

  send(messages: readonly PeerMessage[]): void {
    if (this.isClosed) return;
    for (const message of messages) {
      if (message.kind === 'snapshot') continue;
      this.reach(message.to)?.push(message);
    }
    for (const peer of this.peers.values()) peer.flush();
    if (this.strangers.size > 0) for (const peer of this.strangers.values()) peer.flush();
  }

  setPeers(peers: ReadonlyMap<MemberId, readonly string[]>): void {
    if (this.isClosed) return;
    for (const [id, peer] of this.peers) {
      if (peers.has(id)) continue;
      this.peers.delete(id);
      this.removed.add(id);
      this.sending.get(id)?.cancel();
      peer.close();
    }
    for (const [id, urls] of peers) {
      if (id !== this.options.memberId) this.setPeer(id, urls);
    }
    for (const [id, peer] of this.strangers) {
      if (this.knownRemovalOf(id) === undefined) continue;
      this.strangers.delete(id);
      peer.close();
    }
    this.service.refuseRemoved();
  }

  commandFormatOf(member: MemberId): number {
    return this.reach(member)?.commandFormat ?? 1;
  }

  askForClients(member: MemberId, request: Uint8Array, timeoutMs: number): Promise<Uint8Array> {
    return this.call(member, peerPaths.clients, request, timeoutMs);
  }

  /** Requests another member's {@link report}. */
  requestReport(member: MemberId, request: Uint8Array, timeoutMs: number): Promise<Uint8Array> {
    return this.call(member, peerPaths.report, request, timeoutMs);
  }

  async requestCondition(member: MemberId, timeoutMs: number): Promise<MemberCondition> {
    return decodeCondition(await this.call(member, peerPaths.condition, new Uint8Array(0), timeoutMs));
  }

  async respondsAt(member: MemberId, urls: readonly string[], timeoutMs: number): Promise<boolean> {
    const { context } = this;
    const responders = await Promise.all(
      urls.map((url) => requestIdentity(context, url, timeoutMs).catch(() => undefined)),
    );
    const processIds = responders.flatMap((responder) =>
      responder?.clusterId === context.clusterId && responder.memberId === member
        ? [responder.processId]
        : [],
    );
    return processIds.length > 0 && !processIds.some((processId) => this.isClone(member, processId));
  }

  async requestOwnUrls(timeoutMs: number): Promise<readonly string[] | undefined> {
    const { context } = this;
    const urls = [...this.peers.values()].flatMap((peer) => peer.urls);
    const views = await Promise.all(
      urls.map((url) => askMembers(context, url, timeoutMs).catch(() => undefined)),
    );
    const view = views.find((each) => each?.clusterId === context.clusterId);
    return view?.members.find(({ ID }) => ID === context.memberId)?.peerURLs;
  }

  private isClone(member: MemberId, processId: bigint): boolean {
    if (member === this.context.memberId) return processId !== this.context.processId;
    return this.peers.get(member)?.knowsOtherProcess(processId) === true;
  }

  private async call(
    member: MemberId,
    path: string,
    request: Uint8Array,
    timeoutMs: number,
  ): Promise<Uint8Array> {
    const peer = this.peers.get(member);
    if (peer === undefined) throw new Error(`there is no member ${idText(member)}`);
    return peer.call(path, request, timeoutMs);
  }

  async sendSnapshot(to: MemberId, senderTerm: number, state: SnapshotFile): Promise<void> {
    const { metrics } = this.context;
    if (this.isClosed || this.reach(to) === undefined) {
      throw new SnapshotTransferError(`there is no member ${idText(to)} to send a snapshot to`);
    }
    if (this.sending.has(to))
      throw new SnapshotTransferError(`a snapshot is already being sent to member ${idText(to)}`);
    const urls = (): readonly string[] => this.reach(to)?.urls ?? [];
    const sender = new SnapshotSender(
      this.context,
      this.options.disk,
      to,
      urls,
      this.options.random.uint64(),
    );
    this.sending.set(to, sender);
    try {
      await sender.send(senderTerm, state);
      metrics.snapshotsSent.add(1);
    } catch (error) {
      metrics.snapshotsFailed.add(1);
      throw error;
    } finally {
      this.sending.delete(to);
    }
  }

  async close(): Promise<void> {
    if (this.isClosed) return;
    this.isClosed = true;
    for (const sender of this.sending.values()) sender.cancel();
    for (const peer of [...this.peers.values(), ...this.strangers.values()]) peer.close();
    await this.receiver.close();
    await this.service.close();
  }

  // Methods for the service.

  get isRunning(): boolean {
    return this.onMessage !== undefined && !this.isClosed;
  }

  knownRemovalOf(member: MemberId): Removal | undefined {
    if (this.peers.has(member)) return undefined;
    return this.removalOf?.(member) ?? (this.removed.has(member) ? 'requested' : undefined);
  }

  registeredPeer(member: MemberId): RemotePeer | undefined {
    return this.peers.get(member);
  }

  get neededCommandFormat(): number {
    return this.commandFormat?.() ?? 1;
  }

  introduced({ from, peerUrls, commandFormat }: Introduction): boolean {
    const urls = peerUrls.filter((url) => URL.canParse(url));
    const stranger = this.strangers.get(from);
    if (!this.peers.has(from) && urls.length === 0) return false;
    if (!this.peers.has(from) && stranger === undefined) this.welcome(from, urls);
    stranger?.setUrls(urls);
    // The caller is back after an absence. It must be answered soon, because an election may depend on this.
    this.reach(from)?.heard(commandFormat);
    return true;
  }

  take(message: WireMessage): void {
    if (!this.isClosed) this.onMessage?.(message);
  }

  streamEnded(member: MemberId): void {
    // The last messages of a dead leader can arrive after the report, and make it look alive again.
    if (this.reach(member)?.isDown === true) this.unreachable(member);
  }

  answerAboutClients(request: Uint8Array): Uint8Array | undefined {
    return this.onAskedForClients?.(request);
  }

  openSnapshot(call: StreamCall, introduction: Introduction): StreamHandler {
    return this.receiver.open(call, introduction);
  }

  // Methods for the connections to other members.

  unreachable(member: MemberId): void {
    if (!this.isClosed) this.onUnreachable?.(member);
  }

  sendFailed(member: MemberId): void {
    if (!this.isClosed) this.onSendFailed?.(member);
  }

  removedBy(member: MemberId, removal: Removal): void {
    if (this.isClosed || this.isRemovalTold) return;
    this.isRemovalTold = true;
    this.context.logger.warn('this member was removed from the cluster', { 'told-by': idText(member) });
    this.onRemoved?.(removal);
  }

  private reach(member: MemberId): RemotePeer | undefined {
    return this.peers.get(member) ?? this.strangers.get(member);
  }

  private setPeer(id: MemberId, urls: readonly string[]): void {
    this.removed.delete(id);
    const known = this.reach(id);
    if (known === undefined) {
      this.peers.set(id, new RemotePeer(this.context, id, urls, this));
      return;
    }
    this.strangers.delete(id);
    this.peers.set(id, known);
    known.setUrls(urls);
  }

  private welcome(id: MemberId, urls: readonly string[]): void {
    this.context.logger.info('received a message from a member that this one does not know yet', {
      'remote-peer-id': idText(id),
      urls,
    });
    for (const [oldest, peer] of this.strangers) {
      if (this.strangers.size < strangersMax) break;
      this.strangers.delete(oldest);
      peer.close();
    }
    this.strangers.set(id, new RemotePeer(this.context, id, urls, this));
  }
}
