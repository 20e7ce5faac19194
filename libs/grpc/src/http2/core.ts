import { HpackEncoder } from '../hpack/encoder.js';
import { ClosedStreams } from './closed-streams.js';
import { ControlFrames } from './control-frames.js';
import { Drain } from './drain.js';
import { ErrorCode } from './error-code.js';
import { type CloseReason, type ConnectionEvents } from './events.js';
import { defaultWindow, uint31Max } from './frame.js';
import { type ConnectionOptions, type ResolvedOptions, resolveOptions } from './options.js';
import { Output } from './output.js';
import { PingStrikes } from './ping-strikes.js';
import { type Rate, Rate as Rates, RateLimits } from './rate-limits.js';
import { ReceiveFlow } from './receive-flow.js';
import { initialPeerSettings, type PeerSettings } from './settings.js';
import { createStats } from './stats.js';
import { type Stream } from './stream.js';
import { StreamTable } from './stream-table.js';

export type Role = 'server' | 'client';

/**
 * The state that sending and receiving share: the streams, the peer's settings, and the methods that end a
 * stream or the connection.
 *
 * Invariants: `streams` holds exactly the streams that are not closed (except during the event `closed`).
 * `queuedBytes` is the sum of their queues. On a server, every identifier up to `lastPeerId` was used or
 * skipped.
 */
export class ConnectionCore {
  readonly isClient: boolean;
  readonly options: ResolvedOptions;
  readonly stats = createStats();
  readonly output: Output;
  readonly control: ControlFrames;
  readonly receiveFlow: ReceiveFlow;
  readonly drain: Drain;
  readonly rates: RateLimits;
  readonly strikes: PingStrikes;
  readonly encoder: HpackEncoder;
  readonly streams = new StreamTable();
  readonly closedStreams = new ClosedStreams();

  closed = false;
  peerSettings: PeerSettings = initialPeerSettings;
  peerSettingsReceived = false;
  /** The octets of DATA that this side may send on the connection. */
  sendWindow = defaultWindow;
  /** The octets of DATA that all streams have queued. */
  queuedBytes = 0;
  /** The highest stream identifier that the peer has used. Only on a server. */
  lastPeerId = 0;
  /** The highest stream identifier that the application has received. Only on a server. GOAWAY names it. */
  lastAcceptedId = 0;
  /** The identifier of the next stream. Only on a client. */
  nextStreamId = 1;
  /**
   * The number of streams that this side ended since the output was last taken. The peer cannot know of these
   * ends yet, so the streams still count as open. That limits the responses that a peer can make this side
   * queue without reading them.
   */
  untakenEnds = 0;

  constructor(
    role: Role,
    options: ConnectionOptions,
    readonly events: ConnectionEvents,
    now: () => number,
  ) {
    this.isClient = role === 'client';
    this.options = resolveOptions(options);
    this.output = new Output(this.stats, () => events.output());
    this.control = new ControlFrames(this.options, this.output, () =>
      this.fail(ErrorCode.ENHANCE_YOUR_CALM, 'too many responses wait for a peer that does not read'),
    );
    this.receiveFlow = new ReceiveFlow(this.options, this.control);
    this.drain = new Drain(this);
    this.rates = new RateLimits(this.options, now);
    this.strikes = new PingStrikes(this.options, now);
    this.encoder = new HpackEncoder(this.options.encoderTableSize);
  }

  /** Queues the first frames of this side. */
  begin(): void {
    if (this.isClient) this.control.preface();
    this.control.settings(this.isClient);
    this.receiveFlow.begin();
  }

  /**
   * True when so much more may be queued. A single huge message is accepted, and small ones always are, because the
   * number of streams limits them.
   */
  mayQueue(octets: number): boolean {
    if (octets <= this.options.smallMessage || this.queuedBytes === 0) return true;
    return this.queuedBytes + octets <= this.options.maxQueuedBytes;
  }

  get canOpenStream(): boolean {
    return (
      this.isClient &&
      !this.closed &&
      !this.drain.active &&
      this.nextStreamId <= uint31Max &&
      this.streams.size < this.peerSettings.maxConcurrentStreams
    );
  }

  /** True when no stream with this identifier was ever opened (RFC 9113 section 5.1, "idle"). */
  isIdle(id: number): boolean {
    if ((id & 1) === 0) return true;
    return this.isClient ? id >= this.nextStreamId : id > this.lastPeerId;
  }

  /** This side has sent HEADERS or DATA. */
  sentFrame(): void {
    this.rates.sentFrame();
    this.strikes.sentFrame();
  }

  /** Counts an event of the peer. Returns false when it exceeded a limit and ended the connection. */
  count(rate: Rate): boolean {
    const excess = this.rates.hit(rate);
    if (excess === undefined) return true;
    this.fail(ErrorCode.ENHANCE_YOUR_CALM, excess);
    return false;
  }

  /**
   * END_STREAM was written to the output. A server then resets the stream if the request is not complete,
   * because it has answered it.
   */
  localEnded(stream: Stream): void {
    stream.localOpen = false;
    if (!this.isClient && stream.remoteOpen) this.resetStream(stream, ErrorCode.NO_ERROR);
    else this.closeIfDone(stream);
  }

  /**
   * The peer's END_STREAM was delivered. A client then resets its own half of the stream if that is still
   * open, because the response is complete.
   */
  remoteEnded(stream: Stream): void {
    if (stream.closed) return;
    if (this.isClient && stream.localOpen) this.resetStream(stream, ErrorCode.NO_ERROR);
    else this.closeIfDone(stream);
  }

  /** Closes the stream when both sides have ended it. */
  closeIfDone(stream: Stream): void {
    if (stream.closed || stream.localOpen || stream.remoteOpen) return;
    this.closedStreams.addEnded(stream.id);
    this.untakenEnds++;
    this.removeStream(stream);
  }

  /** Resets a stream for the application: sends RST_STREAM and reports no event. */
  resetStream(stream: Stream, code: number): void {
    if (stream.closed) return;
    this.sendReset(stream.id, code);
    this.untakenEnds++;
    this.receiveFlow.release(stream);
    this.removeStream(stream);
  }

  /**
   * The peer broke a rule on one stream (RFC 9113 section 5.4.2). Sends RST_STREAM and tells the application.
   */
  streamError(stream: Stream, code: number): void {
    if (stream.closed) return;
    this.resetStream(stream, code);
    this.events.reset(stream, code, 'local');
    this.count(Rates.LOCAL_RESET);
  }

  /** Sends RST_STREAM for a stream that the application does not know. */
  refuse(id: number, code: number): void {
    this.sendReset(id, code);
    this.count(Rates.LOCAL_RESET);
  }

  /** The peer ended the stream abnormally, with RST_STREAM or with a GOAWAY that excludes it. */
  abandoned(stream: Stream, code: number, origin: 'peer' | 'goaway'): void {
    this.closedStreams.addEnded(stream.id);
    this.receiveFlow.release(stream);
    this.removeStream(stream);
    this.events.reset(stream, code, origin);
  }

  /** Ends the connection with GOAWAY (RFC 9113 section 5.4.1). Further calls do nothing. */
  fail(code: number, reason: string): void {
    if (this.closed) return;
    this.closed = true;
    this.control.goaway(this.lastAcceptedId, code, reason);
    this.closeAll({ code, reason, origin: 'local' });
  }

  /** The transport has ended, so nothing can be sent any more. */
  transportClosed(reason: string): void {
    if (this.closed) return;
    this.closed = true;
    this.closeAll({ code: ErrorCode.NO_ERROR, reason, origin: 'transport' });
  }

  /**
   * Sends RST_STREAM. The stream is remembered, because the peer may send frames before it learns of the
   * reset.
   */
  sendReset(id: number, code: number): void {
    this.control.rstStream(id, code);
    this.closedStreams.addReset(id);
    this.stats.localResets++;
  }

  private removeStream(stream: Stream): void {
    this.streams.delete(stream.id);
    this.markClosed(stream);
    if (this.drain.active) this.drain.check();
  }

  private markClosed(stream: Stream): void {
    stream.closed = true;
    stream.localOpen = false;
    stream.remoteOpen = false;
    stream.pendingTrailers = undefined;
    stream.pendingTrailerFields = undefined;
    if (stream.queue.bytes === 0) return;
    this.queuedBytes -= stream.queue.bytes;
    this.events.queued(-stream.queue.heldBytes);
    stream.queue.clear();
  }

  private closeAll(reason: CloseReason): void {
    for (const stream of this.streams.all()) this.markClosed(stream);
    this.events.closed(reason);
    this.streams.clear();
  }
}
