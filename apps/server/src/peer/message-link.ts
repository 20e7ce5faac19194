import { type ClientStream, type GrpcChannel, type GrpcError, type Timer } from '@conclave/grpc';
import { type MemberId } from '../engine/raft/message.js';
import { type Removal } from '../engine/replica/peer-transport.js';
import { MalformedMessageError } from './byte-fields.js';
import {
  decodeGreeting,
  isPassing,
  metadataOf,
  peerPaths,
  type RefusalCause,
  refusalCauseOf,
  removalIn,
} from './introduction.js';
import { encodeBatch } from './message-codec.js';
import { type Lane, type WireMessage } from './message-kinds.js';
import { OutgoingQueue } from './outgoing-queue.js';
import { isConnectionRefused, type PeerDependencies } from './peer-dependencies.js';
import { type PeerConnection, PeerDialer } from './peer-dialer.js';
import { RetryDelay } from './retry-delay.js';

/** The owner's callbacks. None is called after `close`. */
export interface LinkOwner {
  linkReady(link: MessageLink): void;
  /** A link that was ready broke. Messages on their way may be lost. */
  linkLost(link: MessageLink, reason: string): void;
  /** A link that was ready broke, and nothing listens at any URL of the member. Called once per loss. */
  linkUnreachable(link: MessageLink): void;
  /** An attempt to connect failed before the member responded. */
  linkFailed(link: MessageLink, url: string, error: Error): void;
  linkRefused(link: MessageLink, cause: RefusalCause, message: string): void;
  /** The member reports that this one was removed from the cluster. */
  linkRemoved(removal: Removal): void;
  messageDropped(message: WireMessage): void;
}

/** A link that broke sooner than this after it was ready waits before its next attempt. */
const provenAfterMs = 1_000;

/**
 * One stream of messages to one member, on its own connection. The link reconnects as long as it is open.
 * Messages leave in order. When an attempt to connect fails, the waiting messages are dropped; raft sends
 * newer ones later.
 *
 * Invariant: `stream` and `channel` are defined from the dialer's success until the stream ends. There is one
 * stream at a time, because the member replaces an older one. `timer` measures the pause before the next attempt, or
 * the time for a member to send its greeting.
 */
export class MessageLink {
  private readonly queue: OutgoingQueue;
  private readonly delay: RetryDelay;
  private readonly dialer: PeerDialer;
  private state: 'waiting' | 'connecting' | 'ready' | 'closed' = 'waiting';
  private openChannel: GrpcChannel | undefined;
  private stream: ClientStream | undefined;
  private timer: Timer | undefined;
  private isBlocked = false;
  private readyAt = 0;
  private url = 0;
  /** Consecutive attempts since the link broke that found no listener at their URL. */
  private refusedInRow = 0;
  /**
   * `open`: the link was ready and broke, and the owner does not know yet whether the member is gone.
   * `reported`: the owner knows that it is gone.
   */
  private loss: 'none' | 'open' | 'reported' = 'none';

  constructor(
    private readonly context: PeerDependencies,
    readonly to: MemberId,
    readonly lane: Lane,
    private urls: readonly string[],
    private readonly owner: LinkOwner,
  ) {
    const { runtime, limits } = context;
    this.queue = new OutgoingQueue(lane, limits.queueBytes[lane]);
    this.delay = new RetryDelay(runtime, limits.retryFirstMs, limits.retryLongestMs);
    this.dialer = new PeerDialer(context);
    this.connectLater();
  }

  get isReady(): boolean {
    return this.state === 'ready';
  }

  /** True when the member was reported as unreachable, and the last attempt found no listener either. */
  get isDown(): boolean {
    return this.loss === 'reported' && this.refusedInRow > 0;
  }

  /** The channel, while the link is ready. */
  get channel(): GrpcChannel | undefined {
    return this.isReady ? this.openChannel : undefined;
  }

  get queuedBytes(): number {
    return this.queue.bytes;
  }

  /** Queues a message; `flush` sends what is queued. */
  push(message: WireMessage): void {
    if (this.state === 'closed') return;
    this.queue.push(message, (dropped) => this.owner.messageDropped(dropped));
  }

  flush(): void {
    while (this.isReady && !this.isBlocked && this.queue.length > 0) {
      const batch = encodeBatch(this.queue.take(this.context.limits.batchBytes));
      this.context.metrics.of(this.to).sentBytes.add(batch.length);
      this.isBlocked = this.stream?.send(batch) === false;
    }
  }

  /** Sets new URLs of the member. The link keeps a connection to a URL that the member still has. */
  setUrls(urls: readonly string[]): void {
    if (this.state === 'closed') return;
    const current = this.urls[this.url];
    this.dialer.cancel(urls);
    this.urls = urls;
    this.url = current === undefined ? -1 : urls.indexOf(current);
    if (this.url >= 0) return;
    this.url = 0;
    if (this.stream !== undefined) this.stream.cancel();
    this.delay.succeeded();
    this.connectLater();
  }

  /**
   * The member has called, so it is back. The link ends the pause before its next attempt. A link that is
   * connected already forgets its failures, too: their long pause would delay noticing the next loss.
   */
  heard(): void {
    this.delay.heard();
    if (this.state === 'waiting') this.connectLater();
  }

  close(): void {
    if (this.state === 'closed') return;
    this.state = 'closed';
    this.dialer.cancel();
    this.release();
    this.queue.clear();
  }

  private connectLater(): void {
    this.state = 'waiting';
    this.timer?.cancel();
    this.timer = this.context.runtime.after(this.delay.next(), () => this.connect());
  }

  private connect(): void {
    this.state = 'connecting';
    this.dialer.dial(this.urls[this.url] ?? '', (result) =>
      result instanceof Error ? this.ended(result) : this.introduce(result),
    );
  }

  private introduce({ url, channel }: PeerConnection): void {
    const { context, lane, to } = this;
    const { clusterId, memberId: from, processId, peerUrls, limits, runtime } = context;
    this.url = this.urls.indexOf(url);
    this.openChannel = channel;
    this.timer = runtime.after(limits.handshakeTimeoutMs, () => this.stream?.cancel());
    try {
      const metadata = metadataOf({ clusterId, from, to, peerUrls, lane, processId });
      this.attach(channel.stream(peerPaths.messages, { metadata }));
    } catch (error) {
      // A peer URL of this member is not valid as metadata.
      this.ended(error instanceof Error ? error : new Error(String(error)));
    }
  }

  private attach(stream: ClientStream): void {
    this.stream = stream;
    stream.onMessage = (bytes) => this.answered(stream, bytes);
    stream.onDrain = () => {
      this.isBlocked = false;
      this.flush();
    };
    stream.onEnd = (error) => {
      if (stream === this.stream) this.ended(error);
    };
  }

  /** The first answer names the member. Messages are sent only after it was checked. */
  private answered(stream: ClientStream, bytes: Uint8Array): void {
    if (stream !== this.stream || this.state !== 'connecting') return;
    const { clusterId, runtime } = this.context;
    let problem: string | undefined;
    try {
      const greeting = decodeGreeting(bytes);
      if (greeting.clusterId !== clusterId) problem = `cluster ${greeting.clusterId.toString(16)}`;
      else if (greeting.memberId !== this.to) problem = `member ${greeting.memberId.toString(16)}`;
    } catch (error) {
      if (!(error instanceof MalformedMessageError)) throw error;
      problem = error.message;
    }
    if (problem !== undefined) {
      this.owner.linkRefused(
        this,
        'receiver',
        `${this.urls[this.url]} is not this member: ${problem} responds there`,
      );
      this.delay.refused();
      stream.cancel();
      return;
    }
    this.timer?.cancel();
    this.timer = undefined;
    this.dialer.cancel();
    this.state = 'ready';
    this.isBlocked = false;
    this.readyAt = runtime.now();
    this.loss = 'none';
    this.owner.linkReady(this);
    this.flush();
  }

  private ended(error: Error | GrpcError | undefined): void {
    const wasReady = this.state === 'ready';
    this.release();
    if (this.isClosed()) return;
    const trailers = error !== undefined && 'metadata' in error ? error.metadata : undefined;
    const cause = refusalCauseOf(trailers);
    if (!wasReady && cause === undefined && error !== undefined)
      this.owner.linkFailed(this, this.urls[this.url] ?? '', error);
    if (wasReady) this.lost(cause, error?.message ?? 'the member ended the stream');
    else this.failed(error);
    if (this.isClosed()) return;
    if (cause !== undefined) {
      if (cause === 'removed') this.owner.linkRemoved(removalIn(trailers));
      else this.owner.linkRefused(this, cause, error?.message ?? cause);
      if (!isPassing(cause)) this.delay.refused();
    }
    if (!this.isClosed()) this.connectLater();
  }

  private lost(cause: RefusalCause | undefined, reason: string): void {
    const { runtime } = this.context;
    if (cause === undefined && runtime.now() - this.readyAt >= provenAfterMs) this.delay.succeeded();
    this.loss = 'open';
    this.refusedInRow = 0;
    this.owner.linkLost(this, reason);
  }

  private failed(error: Error | undefined): void {
    for (const message of this.queue.take(Infinity)) this.owner.messageDropped(message);
    this.refusedInRow = isConnectionRefused(error) ? this.refusedInRow + 1 : 0;
    this.url = (this.url + 1) % Math.max(1, this.urls.length);
    if (this.loss !== 'open' || this.refusedInRow < this.urls.length) return;
    this.loss = 'reported';
    this.owner.linkUnreachable(this);
  }

  /** True when the link is closed. The owner may close it from within a callback. */
  private isClosed(): boolean {
    return this.state === 'closed';
  }

  private release(): void {
    this.timer?.cancel();
    this.timer = undefined;
    const channel = this.openChannel;
    this.openChannel = undefined;
    this.stream = undefined;
    void channel?.close();
  }
}
