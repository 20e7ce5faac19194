import { Buffer } from 'node:buffer';
import { type Connection } from '../http2/connection.js';
import { ErrorCode } from '../http2/error-code.js';
import { type CloseReason } from '../http2/events.js';
import { type HeaderBlock } from '../http2/header-block.js';
import { type ConnectionStats } from '../http2/stats.js';
import { type Stream } from '../http2/stream.js';
import { type Runtime } from '../runtime.js';
import { type GrpcStatus } from '../status.js';
import { DrivenConnection } from '../transport/driven-connection.js';
import { type Endpoint, type Pipe, type TlsPeer } from '../transport/pipe.js';
import { type ClientMemory, type HeldMemory } from '../transport/client-memory.js';
import { type ReadingTurns } from '../transport/reading-turns.js';
import { type TurnFlusher } from '../transport/turn-flusher.js';
import { type DeadlineQueue } from './deadline-queue.js';
import { type Guest } from './gradual-drain.js';
import { ServerHttpExchange, type HttpExchange } from './http-exchange.js';
import { type IncomingCallOwner, type IncomingStream } from './incoming-stream.js';
import { type RejectRoute, type Router } from './route.js';
import { type ServerSettings } from './server-options.js';
import { type MethodStats } from './server-stats.js';
import { StreamServerCall } from './stream-server-call.js';
import { UnaryServerCall } from './unary-server-call.js';

/** What the connections of a server share. */
export interface ServerCore {
  readonly runtime: Runtime;
  readonly settings: ServerSettings;
  readonly router: Router;
  readonly flusher: TurnFlusher;
  readonly deadlines: DeadlineQueue;
  readonly memory: ClientMemory;
  readonly turns: ReadingTurns | undefined;
  readonly onHandled: ((method: MethodStats, code: GrpcStatus, durationMs: number) => void) | undefined;
  readonly onHttp2Request: ((exchange: HttpExchange) => void) | undefined;
  defect(error: unknown, where: string): void;
  connectionOver(reason: CloseReason): void;
  connectionGone(connection: ServerConnection): void;
}

const noBytes = Buffer.alloc(0);

/** One client's connection to a gRPC server. */
export class ServerConnection extends DrivenConnection implements IncomingCallOwner, Guest {
  declare readonly connection: Connection;
  declare readonly runtime: Runtime;
  readonly deadlines: DeadlineQueue;
  readonly maxSendBytes: number;
  readonly gzipMinBytes: number;
  readonly onHandled: ((method: MethodStats, code: GrpcStatus, durationMs: number) => void) | undefined;
  readonly remote: Endpoint;
  private readonly memory: HeldMemory;
  /** The part of `memory` that incomplete requests take. */
  private requestBytes = 0;
  private tlsState: TlsPeer | undefined;
  private isTlsKnown = false;

  constructor(
    private readonly core: ServerCore,
    pipe: Pipe,
  ) {
    super('server', core.runtime, pipe, core.flusher, core.settings.drive, core.turns);
    this.deadlines = core.deadlines;
    this.maxSendBytes = core.settings.maxSendBytes;
    this.gzipMinBytes = core.settings.gzipMinBytes;
    this.onHandled = core.onHandled;
    this.remote = pipe.remote;
    this.memory = core.memory.holder(
      () =>
        this.close(
          ErrorCode.ENHANCE_YOUR_CALM,
          'responses are not read or requests not finished, and memory is short',
        ),
      // `maxQueuedBytes` bounds the responses of a connection, but it can have an incomplete request on every stream.
      () => this.requestBytes <= Math.max(core.memory.maxBytes, core.settings.maxReceiveBytes),
    );
    pipe.shareReads();
  }

  /** Read only once, because reading the certificate is expensive and it does not change. */
  get tls(): TlsPeer | undefined {
    if (!this.isTlsKnown) {
      this.isTlsKnown = true;
      this.tlsState = this.pipe.tls;
    }
    return this.tlsState;
  }

  get stats(): Readonly<ConnectionStats> {
    return this.connection.stats;
  }

  /** True when no call is open. */
  get isIdle(): boolean {
    return this.openStreams === 0 && !this.connection.isClosed;
  }

  get isOpen(): boolean {
    return !this.connection.isClosed;
  }

  get canMove(): boolean {
    return this.connection.peerSettings.move === 1;
  }

  askToMove(destination?: number): void {
    if (this.isOpen) this.connection.askToMove(destination);
  }

  closeIfOnlyStreams(): void {
    let hasRequests = false;
    this.connection.forEachStream(({ context }) => (hasRequests ||= !(context instanceof StreamServerCall)));
    if (!hasRequests) this.close(ErrorCode.NO_ERROR, 'the server is closing');
  }

  queued(change: number): void {
    if (change > 0) this.memory.hold(change);
    else if (change < 0) this.memory.release(-change);
    else this.memory.goesOn();
  }

  keeps(change: number): void {
    this.requestBytes += change;
    this.queued(change);
  }

  defect(error: unknown, where = 'connection'): void {
    this.core.defect(error, where);
  }

  headers(stream: Stream, block: HeaderBlock, endStream: boolean): void {
    const route = this.core.router.routeOf(block);
    switch (route.kind) {
      case 'unary':
        stream.context = new UnaryServerCall(this, stream, block, route);
        break;
      case 'stream': {
        const call = new StreamServerCall(this, stream, block, route);
        stream.context = call;
        call.open();
        break;
      }
      case 'reject':
        this.reject(stream, route);
        return;
      case 'http':
        this.openExchange(stream, block);
        break;
    }
    if (endStream) this.data(stream, noBytes, 0, 0, true);
  }

  data(stream: Stream, buffer: Buffer, start: number, end: number, endStream: boolean): void {
    const context = stream.context as IncomingStream | undefined;
    if (context === undefined) this.connection.consumed(stream, end - start);
    else context.data(buffer, start, end, endStream);
  }

  /** Ends the request. gRPC does not define trailers of a request, so their fields are ignored. */
  trailers(stream: Stream, _block: HeaderBlock): void {
    this.data(stream, noBytes, 0, 0, true);
  }

  reset(stream: Stream, _code: number, _origin: 'peer' | 'local' | 'goaway'): void {
    (stream.context as IncomingStream | undefined)?.cancel();
  }

  writable(stream: Stream): void {
    (stream.context as IncomingStream | undefined)?.writable();
  }

  goaway(_lastStreamId: number, _code: number, _debug: Buffer): void {}

  protected override over(reason: CloseReason, _error: Error | undefined): void {
    this.core.connectionOver(reason);
    this.connection.forEachStream((stream) => (stream.context as IncomingStream | undefined)?.cancel());
  }

  protected override gone(): void {
    this.core.connectionGone(this);
  }

  private reject(stream: Stream, route: RejectRoute): void {
    this.connection.sendHeaders(stream, route.answer, true);
    if (route.stats === undefined) return;
    route.stats.started++;
    route.stats.noteHandled(route.code);
  }

  private openExchange(stream: Stream, block: HeaderBlock): void {
    const exchange = new ServerHttpExchange(this, stream, block);
    stream.context = exchange;
    try {
      this.core.onHttp2Request?.(exchange);
    } catch (error) {
      this.defect(error, `${exchange.method} ${exchange.path}`);
      if (stream.headersSent) exchange.abort();
      else this.connection.sendHeaders(stream, [':status', '500'], true);
    }
  }
}
