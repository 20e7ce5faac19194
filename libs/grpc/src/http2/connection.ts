import { type PreparedHeaders } from '../hpack/prepared-headers.js';
import { type Pieces } from '../pieces.js';
import { ConnectionCore, type Role } from './core.js';
import { type ConnectionEvents } from './events.js';
import { type ConnectionOptions } from './options.js';
import { Receiver } from './receiver.js';
import { Sender } from './sender.js';
import { type Lender } from './lender.js';
import { type PeerSettings } from './settings.js';
import { type ConnectionStats } from './stats.js';
import { type HeaderSource, type Stream } from './stream.js';

/**
 * One HTTP/2 connection (the part of RFC 9113 that gRPC uses), without input and output of its own. The owner
 * passes received octets to {@link receive}, which reports events. The send methods queue frames, and
 * {@link takeOutput} returns the octets to write. There is no socket, timer or promise inside.
 *
 * ```ts
 * const connection = new Connection('server', {}, events, () => runtime.now());
 * socket.on('data', (bytes) => connection.receive(bytes));
 * // In events.output(), once per tick, and again when the socket drains while connection.hasOutput:
 * for (const bytes of connection.takeOutput()) socket.write(bytes);
 * ```
 *
 * Methods with a stream do nothing when it is closed. So the application may answer a stream that the peer
 * has just reset. Do not take output while the socket is blocked. The limits of the connection then bound the
 * frames that a peer can make it queue.
 */
export class Connection {
  private readonly core: ConnectionCore;
  private readonly sender: Sender;
  private readonly receiver: Receiver;

  /**
   * @param now A monotonic clock in milliseconds, used only for rate limits.
   * @throws RangeError when an option is outside its limits.
   */
  constructor(role: Role, options: ConnectionOptions, events: ConnectionEvents, now: () => number) {
    this.core = new ConnectionCore(role, options, events, now);
    this.sender = new Sender(this.core);
    this.receiver = new Receiver(this.core, this.sender);
    this.core.begin();
  }

  /**
   * Takes octets from the transport, in chunks of any size. They are neither changed nor kept after the call.
   */
  receive(bytes: Uint8Array): void {
    this.receiver.receive(bytes);
  }

  /** The transport has ended for any reason. Reports `closed` unless that has happened. */
  transportClosed(reason: string): void {
    this.core.transportClosed(reason);
  }

  /**
   * Opens a stream with its request headers. Only for clients, and only while {@link canOpenStream}.
   *
   * @param extra Further fields behind `headers`, for example grpc-timeout behind a prepared block.
   * @throws Error when the connection cannot open a stream now.
   */
  openStream(headers: HeaderSource, endStream: boolean, extra?: readonly string[]): Stream {
    return this.sender.openStream(headers, endStream, extra);
  }

  /**
   * Sends the headers of the response. Only for servers. With `endStream` they are the whole response
   * (trailers-only in gRPC).
   */
  sendHeaders(stream: Stream, headers: HeaderSource, endStream: boolean, extra?: readonly string[]): void {
    this.sender.sendHeaders(stream, headers, endStream, extra);
  }

  /**
   * Sends or queues data, within the flow-control windows. The caller must not change `data` afterwards. If
   * there is a `lender`, it gets `data` back. `prefix` (a few octets, sent right before `data`) is copied
   * during the call and may be reused.
   *
   * @returns false when the stream has `streamQueueMark` octets or more queued; then wait for the event
   * `writable`. Also false when the stream is closed. If the connection would queue more than
   * `maxQueuedBytes`, the stream is reset, and the event `reset` is called from inside.
   */
  sendData(
    stream: Stream,
    data: Uint8Array,
    endStream: boolean,
    prefix?: Uint8Array,
    lender?: Lender,
  ): boolean {
    return this.sender.sendData(stream, data, endStream, prefix, lender);
  }

  /** True when `sendData` would accept a message of this many octets. */
  mayQueue(octets: number): boolean {
    return this.core.mayQueue(octets);
  }

  /** Sends trailers behind all queued data. This ends this side of the stream. */
  sendTrailers(stream: Stream, trailers: HeaderSource, extra?: readonly string[]): void {
    this.sender.sendTrailers(stream, trailers, extra);
  }

  /**
   * Sends a whole response at once, if the windows allow it: headers, one message and trailers. Only for
   * servers. The rules are those of `sendHeaders`, `sendData` (with `prefix` copied) and `sendTrailers`.
   */
  respondUnary(
    stream: Stream,
    headers: PreparedHeaders,
    prefix: Uint8Array,
    message: Pieces,
    trailers: PreparedHeaders,
  ): void {
    this.sender.respondUnary(stream, headers, prefix, message, trailers);
  }

  /** The application has consumed `octets` of this stream's data, so their window is returned to the peer. */
  consumed(stream: Stream, octets: number): void {
    this.core.receiveFlow.consumed(stream, octets);
  }

  /** Resets the stream and tells the peer. Queued data is dropped. No event follows. */
  reset(stream: Stream, code: number): void {
    this.core.resetStream(stream, code);
  }

  /** Sends a PING and returns its number. The event `pong` reports the same number. */
  ping(): number {
    return this.core.control.ping();
  }

  /** Asks the client to move to another server. Unlike after a GOAWAY, it can start calls here until it has. */
  askToMove(destination = 1): void {
    this.core.control.move(destination);
  }

  /** Tells the server that this client stays, so that it asks the next one. */
  declineMove(): void {
    if (!this.isClosed) this.core.control.move(0);
  }

  /**
   * Ends the connection gracefully: open streams may finish, new ones are refused. A server first announces
   * the end, and refuses streams only after one round trip, so that no request is lost (RFC 9113 section
   * 6.8). The event `drained` follows.
   */
  drain(): void {
    this.core.drain.begin();
  }

  /**
   * Ends the connection at once with a GOAWAY of this code. Reports `closed`, during which the open streams
   * are still listed.
   */
  close(code: number, reason: string): void {
    this.core.fail(code, reason);
  }

  /**
   * Returns the octets to write, in this order. Control frames come before queued data. The arrays belong to
   * the caller. When the transport has room again, call this again while {@link hasOutput}.
   */
  takeOutput(): Uint8Array[] {
    return this.sender.takeOutput();
  }

  /**
   * Tells that the arrays of the last `takeOutput` were written to the transport. `isCopied` means that the
   * transport does not use any array of `takeOutput` any more, so that their memory can be reused. A
   * transport that cannot tell need not call this.
   */
  outputWritten(isCopied: boolean): void {
    this.core.output.written(isCopied);
  }

  /** True when `takeOutput` would return something. */
  get hasOutput(): boolean {
    return this.sender.hasOutput;
  }

  /**
   * True when a part of a header block has arrived. The owner can set a timeout, because a peer may send it
   * slowly on purpose.
   */
  get isReadingHeaders(): boolean {
    return this.receiver.isReadingHeaders;
  }

  /**
   * True when a client may call `openStream`: the connection is not closed or draining, and below the peer's
   * MAX_CONCURRENT_STREAMS.
   */
  get canOpenStream(): boolean {
    return this.core.canOpenStream;
  }

  /** True when the connection has ended (`closed` was reported). */
  get isClosed(): boolean {
    return this.core.closed;
  }

  /** True when a GOAWAY was sent or received, or the connection has ended. It does not accept new streams. */
  get isDraining(): boolean {
    return this.core.closed || this.core.drain.active;
  }

  /** The number of open streams. */
  get openStreams(): number {
    return this.core.streams.size;
  }

  /** The octets of DATA that wait for a window or for `takeOutput`, over all streams. */
  get queuedBytes(): number {
    return this.core.queuedBytes;
  }

  /**
   * The peer's settings in force. Before its SETTINGS frame arrives, these are the initial values of the RFC.
   */
  get peerSettings(): PeerSettings {
    return this.core.peerSettings;
  }

  /** True when the peer has sent its SETTINGS. */
  get handshakeDone(): boolean {
    return this.core.peerSettingsReceived;
  }

  get stats(): Readonly<ConnectionStats> {
    return this.core.stats;
  }

  forEachStream(visit: (stream: Stream) => void): void {
    for (const stream of this.core.streams.all()) visit(stream);
  }
}
