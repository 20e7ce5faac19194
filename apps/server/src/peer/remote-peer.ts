import { type GrpcChannel, type Timer } from '@conclave/grpc';
import { type MemberId } from '../engine/raft/message.js';
import { type Removal } from '../engine/replica/peer-transport.js';
import { ConnectFailures } from './connect-failures.js';
import { isPassing, metadataOf, peerPaths, processIdIn, type RefusalCause } from './introduction.js';
import { laneOf, type WireMessage } from './message-kinds.js';
import { type LinkOwner, MessageLink } from './message-link.js';
import { idText, type PeerDependencies } from './peer-dependencies.js';
import { type PeerInstruments } from './peer-metrics.js';

/** Events of the connections to another member. */
export interface PeerEvents {
  unreachable(peer: MemberId): void;
  sendFailed(peer: MemberId): void;
  /** That member says that this member was removed from the cluster. */
  removedBy(peer: MemberId, removal: Removal): void;
}

const noBytes = new Uint8Array(0);

/** The connections to one other member: a link for each lane, and a probe that measures the round trip. */
export class RemotePeer implements LinkOwner {
  private readonly urgent: MessageLink;
  private readonly bulk: MessageLink;
  private readonly instruments: PeerInstruments;
  private readonly failures: ConnectFailures;
  private currentUrls: readonly string[];
  private probeTimer: Timer | undefined;
  private isFailureTold = false;
  /** The process that responded to the last probe. It is valid only for the connection of that probe. */
  private responder: { readonly channel: GrpcChannel; readonly processId: bigint } | undefined;
  /** The newest command format that the member has said it reads. */
  commandFormat = 1;

  constructor(
    private readonly context: PeerDependencies,
    readonly id: MemberId,
    urls: readonly string[],
    private readonly events: PeerEvents,
  ) {
    this.currentUrls = urls;
    this.instruments = context.metrics.of(id);
    this.failures = new ConnectFailures(idText(id), context.logger, context.runtime);
    this.urgent = new MessageLink(context, id, 'urgent', urls, this);
    this.bulk = new MessageLink(context, id, 'bulk', urls, this);
  }

  get urls(): readonly string[] {
    return this.currentUrls;
  }

  /** True from the report that the member is unreachable until there is a sign that it is back. */
  get isDown(): boolean {
    return this.urgent.isDown;
  }

  get isConnected(): boolean {
    return this.urgent.isReady && this.bulk.isReady;
  }

  get queuedBytes(): number {
    return this.urgent.queuedBytes + this.bulk.queuedBytes;
  }

  /** Queues a message; `flush` sends. */
  push(message: WireMessage): void {
    if (laneOf(message.kind) === 'bulk') this.bulk.push(message);
    else this.urgent.push(message);
  }

  flush(): void {
    this.urgent.flush();
    this.bulk.flush();
  }

  setUrls(urls: readonly string[]): void {
    if (urls.length === this.currentUrls.length && urls.every((url, i) => url === this.currentUrls[i]))
      return;
    this.currentUrls = urls;
    this.urgent.setUrls(urls);
    this.bulk.setUrls(urls);
  }

  /** The member has called this one, and said which command format it reads. */
  heard(commandFormat: number): void {
    this.commandFormat = commandFormat;
    this.urgent.heard();
    this.bulk.heard();
  }

  /** Asks over the connection for large messages. @throws Error (rejects) when there is no answer in time. */
  async call(path: string, request: Uint8Array, timeoutMs: number): Promise<Uint8Array> {
    const { channel } = this.bulk;
    if (channel === undefined) throw new Error(`member ${idText(this.id)} is not connected`);
    const { clusterId, memberId: from, peerUrls } = this.context;
    const metadata = metadataOf({ clusterId, from, to: this.id, peerUrls, lane: 'bulk' });
    return (await channel.unary(path, request, { metadata, timeoutMs })).message;
  }

  /** True if another process than this one has responded on the open connection. It may have died since. */
  knowsOtherProcess(processId: bigint): boolean {
    const { responder } = this;
    if (responder === undefined || responder.channel !== this.urgent.channel) return false;
    return responder.processId !== processId;
  }

  /** Resolves with true only if another process than this one responds now. */
  async confirmOtherProcess(processId: bigint): Promise<boolean> {
    const { channel } = this.urgent;
    if (channel === undefined) return false;
    try {
      await this.identify(channel, this.context.limits.cloneCheckMs);
      return this.knowsOtherProcess(processId);
    } catch {
      return false;
    }
  }

  close(): void {
    this.probeTimer?.cancel();
    this.urgent.close();
    this.bulk.close();
    this.instruments.active.set(0);
  }

  linkReady(link: MessageLink): void {
    const { logger, refusals } = this.context;
    this.countActive();
    refusals.forget(idText(this.id));
    if (link !== this.urgent) return;
    this.failures.connected();
    logger.info('connected to a member', { 'remote-peer-id': idText(this.id) });
    this.probe();
  }

  linkLost(link: MessageLink, reason: string): void {
    this.countActive(link);
    this.instruments.disconnected.add(1);
    if (link === this.urgent) {
      this.probeTimer?.cancel();
      this.context.logger.warn('lost the connection to a member', {
        'remote-peer-id': idText(this.id),
        reason,
      });
    }
    this.events.sendFailed(this.id);
  }

  linkUnreachable(link: MessageLink): void {
    if (link !== this.urgent) return;
    this.context.logger.warn('a member is down: nothing listens at its peer URLs', {
      'remote-peer-id': idText(this.id),
      urls: this.currentUrls,
    });
    this.events.unreachable(this.id);
  }

  linkFailed(link: MessageLink, url: string, error: Error): void {
    if (link === this.urgent) this.failures.failed(url, error);
  }

  linkRemoved(removal: Removal): void {
    this.events.removedBy(this.id, removal);
  }

  linkRefused(_link: MessageLink, cause: RefusalCause, message: string): void {
    if (isPassing(cause)) return;
    const said = `a member rejects connections from this one: ${message}`;
    // Two processes with one id are an error, because the problem remains until somebody acts.
    const level = cause === 'twin' ? 'error' : 'warn';
    this.context.refusals.say(idText(this.id), cause, said, { urls: this.currentUrls }, level);
  }

  /**
   * Reports once a turn that messages were dropped. Raft then continues from the last entry that the member
   * acknowledged.
   */
  messageDropped(message: WireMessage): void {
    this.instruments.sendFailures.add(1);
    if (message.kind === 'heartbeat') this.context.metrics.heartbeatSendFailures.add(1);
    if (message.kind !== 'append' || this.isFailureTold) return;
    this.isFailureTold = true;
    this.context.runtime.defer(() => {
      this.isFailureTold = false;
      this.events.sendFailed(this.id);
    });
  }

  /** @param lost A link that is reporting its loss. Its state changes only afterward. */
  private countActive(lost?: MessageLink): void {
    const active = [this.urgent, this.bulk].filter((link) => link !== lost && link.isReady);
    this.instruments.active.set(active.length);
  }

  private async identify(channel: GrpcChannel, timeoutMs: number): Promise<void> {
    const { message } = await channel.unary(peerPaths.probe, noBytes, { timeoutMs });
    this.responder = { channel, processId: processIdIn(message) };
  }

  private probe(): void {
    const { runtime, limits } = this.context;
    const channel = this.urgent.channel;
    if (channel === undefined) return;
    const sentAt = runtime.now();
    const again = (): void => {
      this.probeTimer?.cancel();
      if (channel === this.urgent.channel)
        this.probeTimer = runtime.after(limits.probeIntervalMs, () => this.probe());
    };
    this.identify(channel, limits.probeIntervalMs).then(
      () => {
        this.instruments.roundTrip.observe((runtime.now() - sentAt) / 1_000);
        again();
      },
      // A failed probe needs no reaction, because the link notices a lost connection.
      again,
    );
  }
}
