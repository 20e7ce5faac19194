import { PreparedHeaders } from '../hpack/prepared-headers.js';
import { ErrorCode } from '../http2/error-code.js';
import { nodeRuntime } from '../node-runtime.js';
import { type ConnectTarget, type Runtime } from '../runtime.js';
import { GrpcStatus } from '../status.js';
import { type DriveOptions } from '../transport/driven-connection.js';
import { type Pipe } from '../transport/pipe.js';
import { TurnFlusher } from '../transport/turn-flusher.js';
import {
  type CallOptions,
  type ChannelSettings,
  type GrpcChannelOptions,
  resolveChannelOptions,
} from './channel-options.js';
import { type CallPlan, type ClientCall, type ClientCallOwner } from './client-call.js';
import { ClientConnection, type ClientConnectionOwner } from './client-connection.js';
import { type ClientStream, ClientStreamCall } from './client-stream.js';
import { acceptedEncodings } from './compression.js';
import { DeadlineQueue } from './deadline-queue.js';
import { GrpcError } from './error.js';
import { appendMetadata } from './metadata.js';
import { formatTimeout } from './timeout.js';
import { UnaryClientCall, type UnaryResult } from './unary-client-call.js';

/**
 * - `idle`: never connected. The first call connects.
 * - `connecting`: calls wait.
 * - `ready`: calls are sent at once.
 * - `disconnected`: the connection was lost, failed, or is draining. Calls fail at once until the owner calls
 *   `connect`.
 * - `closed`: the channel cannot be used any more.
 */
export type ChannelState = 'idle' | 'connecting' | 'ready' | 'disconnected' | 'closed';

const pathFormat = /^\/[!-~]+\/[!-~]+$/;

/**
 * The largest number of paths whose encoded headers are kept. A service has few methods, so this only limits
 * the memory when a caller invents paths.
 */
const preparedPathsMax = 1_024;

/**
 * A client of one gRPC server over one HTTP/2 connection. The first call connects. After a loss the channel
 * reconnects only when its owner calls `connect`, because the owner decides how long to wait and whether to
 * try another server. With `replacesDrained`, a connection that the server ends without an error is replaced
 * automatically.
 *
 * Invariant: `current` is defined exactly in the states connecting and ready, except while `nextTls` is
 * awaited; `waiting` is empty in all others.
 */
export class GrpcChannel implements ClientConnectionOwner, ClientCallOwner {
  /**
   * Called after each change of state. `error` is the reason when a connection was lost or could not be made.
   */
  onState: ((state: ChannelState, error: GrpcError | undefined) => void) | undefined = undefined;
  readonly maxReceiveBytes: number;
  readonly maxSendBytes: number;
  readonly gzipMinBytes: number;
  readonly deadlines: DeadlineQueue;
  private readonly settings: ChannelSettings;
  /** The options of new connections. */
  private drive: DriveOptions;
  private readonly flusher: TurnFlusher;
  private readonly preparedByPath = new Map<string, PreparedHeaders>();
  private currentState: ChannelState = 'idle';
  private current: ClientConnection | undefined;
  /**
   * Calls that wait for a stream, in order. This is a Set, because a cancelled call may leave from the
   * middle.
   */
  private readonly waiting = new Set<ClientCall>();
  /** All connections whose pipe is not closed yet, even those that are draining. */
  private readonly connections = new Set<ClientConnection>();
  private connectWaiters: { resolve: () => void; reject: (error: GrpcError) => void }[] = [];
  private goneWaiters: (() => void)[] = [];
  private hasDialled = false;
  private closedBytesReceived = 0;
  private closedBytesSent = 0;

  /** @throws RangeError when an option is out of range. */
  constructor(
    private readonly options: GrpcChannelOptions,
    private readonly runtime: Runtime = nodeRuntime,
  ) {
    this.settings = resolveChannelOptions(options);
    this.drive = this.settings.drive;
    this.maxReceiveBytes = this.settings.maxReceiveBytes;
    this.maxSendBytes = this.settings.maxSendBytes;
    this.gzipMinBytes = this.settings.gzipMinBytes;
    this.flusher = new TurnFlusher(runtime);
    this.deadlines = new DeadlineQueue(runtime);
  }

  get state(): ChannelState {
    return this.currentState;
  }

  /** The number of calls that run on the present connection or wait for it. */
  get openCalls(): number {
    return this.waiting.size + (this.current?.openStreams ?? 0);
  }

  /** The octets sent and received on all connections of this channel, for metrics. */
  get stats(): { readonly bytesReceived: number; readonly bytesSent: number } {
    let bytesReceived = this.closedBytesReceived;
    let bytesSent = this.closedBytesSent;
    for (const { stats } of this.connections) {
      bytesReceived += stats.bytesIn;
      bytesSent += stats.bytesOut;
    }
    return { bytesReceived, bytesSent };
  }

  /**
   * Connects, unless connected already.
   *
   * @throws GrpcError Unavailable when it fails, Canceled when the channel is closed.
   */
  connect(): Promise<void> {
    if (this.currentState === 'ready') return Promise.resolve();
    if (this.currentState === 'closed') return Promise.reject(closedError(true));
    return new Promise((resolve, reject) => {
      this.connectWaiters.push({ resolve, reject });
      if (this.currentState !== 'connecting') this.beginConnect();
    });
  }

  /**
   * Calls a method with one request and one response. The caller must not change the request's bytes until
   * the call ends.
   *
   * @throws GrpcError with the status of the response, or Unavailable, DeadlineExceeded, Canceled, Internal.
   * @throws TypeError when path or metadata is malformed.
   */
  unary(path: string, request: Uint8Array, options: CallOptions = {}): Promise<UnaryResult> {
    return new Promise((resolve, reject) => {
      this.start(new UnaryClientCall(this, this.plan(path, options), request, resolve, reject));
    });
  }

  /**
   * Calls a method of any other kind.
   *
   * @throws TypeError when path or metadata is malformed.
   */
  stream(path: string, options: CallOptions = {}): ClientStream {
    const call = new ClientStreamCall(this, this.plan(path, options), (error) => this.defect(error));
    // The caller sets its callbacks after this returns. So nothing may end the call before the next turn.
    if (this.current?.canOpenStream === true && this.waiting.size === 0) this.start(call);
    else this.runtime.defer(() => this.start(call));
    return call;
  }

  /** Ends all calls with Canceled and closes the connection. Resolves when it is closed. */
  async close(): Promise<void> {
    if (this.currentState !== 'closed') {
      const connections = [...this.connections];
      this.current = undefined;
      this.setState('closed', undefined);
      this.failWaiting(closedError(true));
      for (const connection of connections) {
        connection.endCalls(closedError(false));
        connection.close(ErrorCode.NO_ERROR, 'the channel is closed');
      }
    }
    if (this.connections.size > 0) await new Promise<void>((resolve) => this.goneWaiters.push(resolve));
    this.deadlines.close();
  }

  private plan(path: string, options: CallOptions): CallPlan {
    if (!pathFormat.test(path))
      throw new TypeError(`${path} is not a method path: use /package.Service/Method`);
    const fields: string[] = [];
    if (options.metadata !== undefined) appendMetadata(fields, options.metadata);
    if (this.settings.gzip) fields.push('grpc-encoding', 'gzip');
    const { timeoutMs, signal } = options;
    const deadline = timeoutMs === undefined ? Infinity : this.runtime.now() + timeoutMs;
    return { path, fields, deadline, timeoutMs, isGzip: this.settings.gzip, signal };
  }

  private start(call: ClientCall): void {
    if (call.isEnded) return;
    if (call.plan.signal?.aborted === true) {
      call.cancel();
      return;
    }
    if (this.currentState === 'closed' || this.currentState === 'disconnected') {
      call.end(this.currentState === 'closed' ? closedError(true) : disconnectedError());
      return;
    }
    if (this.currentState === 'ready' && this.waiting.size === 0 && this.current?.canOpenStream === true) {
      this.open(this.current, call);
      return;
    }
    this.waiting.add(call);
    if (this.currentState === 'idle') this.beginConnect();
  }

  private open(connection: ClientConnection, call: ClientCall): void {
    const { plan } = call;
    let { fields } = plan;
    if (plan.deadline !== Infinity) {
      fields = [...fields, 'grpc-timeout', formatTimeout(plan.deadline - this.runtime.now())];
    }
    call.start(connection, connection.openStream(call, this.headersOf(plan.path), fields));
  }

  private headersOf(path: string): PreparedHeaders {
    const known = this.preparedByPath.get(path);
    if (known !== undefined) return known;
    if (this.preparedByPath.size >= preparedPathsMax) this.preparedByPath.clear();
    const scheme = this.options.target.tls === undefined ? 'http' : 'https';
    const start = [
      ':method',
      'POST',
      ':scheme',
      scheme,
      ':path',
      path,
      ':authority',
      this.settings.authority,
    ];
    const rest = [
      'content-type',
      'application/grpc',
      'te',
      'trailers',
      'user-agent',
      this.settings.userAgent,
    ];
    const prepared = new PreparedHeaders(
      [...start, ...rest, 'grpc-accept-encoding', acceptedEncodings],
      true,
    );
    this.preparedByPath.set(path, prepared);
    return prepared;
  }

  private beginConnect(): void {
    this.setState('connecting', undefined);
    const { target, nextTls } = this.options;
    if (!this.hasDialled || nextTls === undefined) return this.dial(target);
    nextTls().then(
      (tls) => {
        if (this.currentState === 'connecting') this.dial(tls === undefined ? target : { ...target, tls });
      },
      (cause: unknown) => this.disconnected(cannotConnectError(cause)),
    );
  }

  private dial(target: ConnectTarget): void {
    this.hasDialled = true;
    let pipe: Pipe;
    try {
      pipe = this.runtime.connect(target);
    } catch (cause) {
      // A certificate or key is unreadable, or the port is out of range.
      this.disconnected(cannotConnectError(cause));
      return;
    }
    const connection = new ClientConnection(this, this.runtime, pipe, this.flusher, this.drive);
    this.current = connection;
    this.connections.add(connection);
  }

  private startWaiting(connection: ClientConnection): void {
    for (const call of this.waiting) {
      if (!connection.canOpenStream) return;
      this.waiting.delete(call);
      this.open(connection, call);
    }
  }

  private failWaiting(error: GrpcError): void {
    for (const call of [...this.waiting]) call.end(error);
    for (const { reject } of this.connectWaiters.splice(0)) reject(error);
  }

  private setState(state: ChannelState, error: GrpcError | undefined): void {
    this.currentState = state;
    try {
      this.onState?.(state, error);
    } catch (thrown) {
      this.defect(thrown);
    }
  }

  /** The old connection finishes its calls. A new one is opened for waiting calls, or by the next call. */
  private replace(connection: ClientConnection): void {
    connection.isReplaced = true;
    this.current = undefined;
    if (this.waiting.size > 0) this.beginConnect();
    else this.setState('idle', undefined);
  }

  private lose(connection: ClientConnection, error: GrpcError): void {
    if (connection === this.current) this.disconnected(error);
  }

  private disconnected(error: GrpcError): void {
    this.current = undefined;
    const notSent = new GrpcError(GrpcStatus.Unavailable, error.message, {
      notSent: true,
      cause: error.cause,
    });
    this.failWaiting(notSent);
    if (this.currentState !== 'closed') this.setState('disconnected', notSent);
  }

  // Methods for connections and calls.

  forget(call: ClientCall): void {
    this.waiting.delete(call);
  }

  connectionReady(connection: ClientConnection): void {
    if (connection !== this.current) return;
    this.setState('ready', undefined);
    for (const { resolve } of this.connectWaiters.splice(0)) resolve();
    this.startWaiting(connection);
  }

  get obstacle(): string {
    if (this.currentState !== 'ready' || this.current?.canOpenStream !== false) return '';
    return `all ${this.current.openStreams} streams that the server allows on a connection are in use`;
  }

  startAgain(call: ClientCall): void {
    this.start(call);
  }

  connectionPingedTooOften(): void {
    const { keepalive } = this.drive;
    this.drive = { ...this.drive, keepalive: { ...keepalive, intervalMs: keepalive.intervalMs * 2 } };
    this.options.onTooManyPings?.();
  }

  connectionAskedToMove(decline: () => void, destination: number): void {
    this.options.onAskedToMove?.(decline, destination);
  }

  connectionDraining(connection: ClientConnection, reason: string, isPeaceful: boolean): void {
    if (connection === this.current && isPeaceful && this.settings.replacesDrained) {
      return this.replace(connection);
    }
    this.lose(
      connection,
      new GrpcError(GrpcStatus.Unavailable, `the connection takes no more calls: ${reason}`),
    );
  }

  connectionHasRoom(connection: ClientConnection): void {
    if (connection === this.current && this.waiting.size > 0) this.startWaiting(connection);
  }

  connectionOver(connection: ClientConnection, error: GrpcError): void {
    this.lose(connection, error);
  }

  connectionGone(connection: ClientConnection): void {
    this.connections.delete(connection);
    this.closedBytesReceived += connection.stats.bytesIn;
    this.closedBytesSent += connection.stats.bytesOut;
    if (this.connections.size > 0) return;
    for (const resolve of this.goneWaiters.splice(0)) resolve();
  }

  defect(error: unknown): void {
    this.options.onDefect?.(error);
  }
}

function closedError(notSent: boolean): GrpcError {
  return new GrpcError(GrpcStatus.Canceled, 'the channel is closed', { notSent });
}

function cannotConnectError(cause: unknown): GrpcError {
  const message = `cannot connect: ${cause instanceof Error ? cause.message : String(cause)}`;
  return new GrpcError(GrpcStatus.Unavailable, message, { cause });
}

function disconnectedError(): GrpcError {
  return new GrpcError(GrpcStatus.Unavailable, 'there is no connection available', { notSent: true });
}
