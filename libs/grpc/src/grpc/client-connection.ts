import { type Buffer } from 'node:buffer';
import { type Connection } from '../http2/connection.js';
import { type CloseReason } from '../http2/events.js';
import { ErrorCode, errorCodeName } from '../http2/error-code.js';
import { type HeaderBlock } from '../http2/header-block.js';
import { type ConnectionStats } from '../http2/stats.js';
import { type HeaderSource, type Stream } from '../http2/stream.js';
import { type Runtime } from '../runtime.js';
import { GrpcStatus } from '../status.js';
import { type DriveOptions, DrivenConnection } from '../transport/driven-connection.js';
import { type Pipe } from '../transport/pipe.js';
import { type TurnFlusher } from '../transport/turn-flusher.js';
import { type ClientCall } from './client-call.js';
import { errorOfReset, GrpcError } from './error.js';

/** The callbacks of a connection to its channel. */
export interface ClientConnectionOwner {
  /** The handshake is complete, so calls can start. */
  connectionReady(connection: ClientConnection): void;
  /**
   * No further calls can start on this connection; running ones may finish. `isPeaceful` means that the
   * server would accept another connection.
   */
  connectionDraining(connection: ClientConnection, reason: string, isPeaceful: boolean): void;
  /** The server ends the connection because of too many pings. */
  connectionPingedTooOften(): void;
  connectionAskedToMove(decline: () => void, destination: number): void;
  /**
   * The server has not processed the call, but did process others on this connection. The call can start
   * again elsewhere.
   */
  startAgain(call: ClientCall): void;
  /** There may be room for waiting calls, because a stream ended or the peer raised its limit. */
  connectionHasRoom(connection: ClientConnection): void;
  /** The connection has ended, and so have all its calls. */
  connectionOver(connection: ClientConnection, error: GrpcError): void;
  /** The connection's pipe is closed, too. */
  connectionGone(connection: ClientConnection): void;
  defect(error: unknown): void;
}

/** The connection accepts no new calls from this stream identifier on. The last possible one is 2^31 − 1. */
const lastStreamId = 0x7fff_0000;

/** A client's connection to one gRPC server. */
export class ClientConnection extends DrivenConnection {
  declare readonly connection: Connection;
  /** True when another connection takes the new calls. */
  isReplaced = false;
  private isReady = false;
  /** The last stream that the server processed, according to its GOAWAY. */
  private lastTaken = 0;

  constructor(
    private readonly owner: ClientConnectionOwner,
    runtime: Runtime,
    pipe: Pipe,
    flusher: TurnFlusher,
    options: DriveOptions,
  ) {
    super('client', runtime, pipe, flusher, options);
  }

  get canOpenStream(): boolean {
    return this.isReady && this.connection.canOpenStream;
  }

  get stats(): Readonly<ConnectionStats> {
    return this.connection.stats;
  }

  /** Opens a stream for a call. Allowed only while `canOpenStream`. */
  openStream(call: ClientCall, headers: HeaderSource, extra: readonly string[]): Stream {
    const stream = this.connection.openStream(headers, false, extra);
    stream.context = call;
    this.noteStreamOpened();
    if (stream.id > lastStreamId) this.retire();
    return stream;
  }

  /**
   * The stream identifiers are almost used up (RFC 9113 §5.1.1). Running calls finish here, new ones get
   * another connection.
   */
  private retire(): void {
    this.owner.connectionDraining(this, 'its stream identifiers are used up', true);
    this.drain();
  }

  /** Cancels a stream and tells the peer. */
  cancelStream(stream: Stream): void {
    this.connection.reset(stream, ErrorCode.CANCEL);
    this.owner.connectionHasRoom(this);
  }

  override onOpen(): void {
    this.pipe.shareReads();
    super.onOpen();
  }

  protected override received(): void {
    if (this.isReady) this.owner.connectionHasRoom(this);
  }

  override settings(): void {
    super.settings();
    const { move = 0 } = this.connection.peerSettings;
    if (move > 0) this.owner.connectionAskedToMove(() => this.connection.declineMove(), move);
    if (this.isReady) return;
    this.isReady = true;
    this.owner.connectionReady(this);
  }

  headers(stream: Stream, block: HeaderBlock, endStream: boolean): void {
    (stream.context as ClientCall).headers(block, endStream);
  }

  data(stream: Stream, buffer: Buffer, start: number, end: number, endStream: boolean): void {
    (stream.context as ClientCall).data(buffer, start, end, endStream);
  }

  trailers(stream: Stream, block: HeaderBlock): void {
    (stream.context as ClientCall).trailers(block);
  }

  reset(stream: Stream, code: number, origin: 'peer' | 'local' | 'goaway'): void {
    const call = stream.context as ClientCall;
    if (origin !== 'goaway') return call.end(errorOfReset(code));
    // The call starts again only if this connection processed at least one other call. So the repetition ends
    // at some time.
    if (this.isReplaced && this.lastTaken > 0 && call.letGo()) return this.owner.startAgain(call);
    const how = { notSent: true, isAlone: this.isReplaced };
    call.end(new GrpcError(GrpcStatus.Unavailable, 'the server is closing the connection', how));
  }

  writable(stream: Stream): void {
    (stream.context as ClientCall).writable();
  }

  queued(_change: number): void {}

  goaway(lastStreamId: number, code: number, debug: Buffer): void {
    this.lastTaken = lastStreamId;
    const isCalmWanted =
      code === ErrorCode.ENHANCE_YOUR_CALM && debug.toString('latin1') === 'too_many_pings';
    if (isCalmWanted) this.owner.connectionPingedTooOften();
    const isPeaceful = this.isReady && code === ErrorCode.NO_ERROR;
    const reason = isCalmWanted ? 'the server was pinged too often' : 'the server is closing it';
    this.owner.connectionDraining(this, reason, isPeaceful);
  }

  protected override over(reason: CloseReason, pipeError: Error | undefined): void {
    const text =
      reason.origin === 'local'
        ? `${reason.reason} (${errorCodeName(reason.code)})`
        : (pipeError?.message ?? reason.reason);
    const how = { isAlone: this.isReplaced, ...(pipeError === undefined ? {} : { cause: pipeError }) };
    const error = new GrpcError(GrpcStatus.Unavailable, `connection lost: ${text}`, how);
    this.endCalls(error);
    this.owner.connectionOver(this, error);
  }

  /** Ends all calls with this error. The peer is not told. */
  endCalls(error: GrpcError): void {
    const calls: ClientCall[] = [];
    this.connection.forEachStream((stream) => calls.push(stream.context as ClientCall));
    for (const call of calls) call.end(error);
  }

  protected override gone(): void {
    this.owner.connectionGone(this);
  }

  protected override defect(error: unknown): void {
    this.owner.defect(error);
  }
}
