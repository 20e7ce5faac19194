import { type CloseReason } from '../http2/events.js';
import { ErrorCode } from '../http2/error-code.js';
import { nodeRuntime } from '../node-runtime.js';
import { type Runtime } from '../runtime.js';
import { type Pipe } from '../transport/pipe.js';
import { ClientMemory } from '../transport/client-memory.js';
import { ReadingTurns } from '../transport/reading-turns.js';
import { TurnFlusher } from '../transport/turn-flusher.js';
import { DeadlineQueue } from './deadline-queue.js';
import { type DrainCounts, drainGradually, type GradualDrainOptions } from './gradual-drain.js';
import { Router } from './route.js';
import { ServerConnection, type ServerCore } from './server-connection.js';
import {
  type GrpcServerOptions,
  positive,
  resolveServerOptions,
  type ServerSettings,
} from './server-options.js';
import { type ServerStats } from './server-stats.js';
import { type ServerMethod } from './service.js';

/** The limits of a method that differ from those of the server. */
export interface MethodOptions {
  readonly maxReceiveBytes?: number;
}

/** The memory for slow clients of a server whose owner sets no limit. */
const memoryBytes = 512 * 1024 * 1024;
/** How many connections are looked at to find an idle one. The next search begins behind them. */
const searchMax = 64;

const noBytes = new Uint8Array(0);

/**
 * A gRPC server without a port of its own. A port (`openPort`), another listener or a test passes connections
 * to {@link serve}.
 *
 * ```ts
 * const server = new GrpcServer({});
 * server.register('/echo.Echo/Say', { kind: 'unary', handle: (request, call) => call.respond(request.slice()) });
 * await openPort(nodeRuntime, { port: 2379 }, { http2: (pipe, head) => server.serve(pipe, head) });
 * ```
 */
export class GrpcServer {
  private readonly settings: ServerSettings;
  private readonly router: Router;
  private readonly deadlines: DeadlineQueue;
  private readonly core: ServerCore;
  /** All connections whose pipe is not closed yet. */
  private readonly connections = new Set<ServerConnection>();
  private connectionsAccepted = 0;
  private connectionsDisplaced = 0;
  private readonly connectionsFailed = new Map<number, number>();
  private closedBytesReceived = 0;
  private closedBytesSent = 0;
  private draining = false;
  /** True when no call may run any more. */
  private isClosed = false;
  private onEmpty: (() => void)[] = [];

  /** @throws RangeError when an option is out of range. */
  constructor(
    options: GrpcServerOptions = {},
    private readonly runtime: Runtime = nodeRuntime,
  ) {
    this.settings = resolveServerOptions(options);
    this.router = new Router(options.onHttp2Request !== undefined, options.countCallsBy);
    this.deadlines = new DeadlineQueue(runtime);
    this.core = {
      runtime,
      settings: this.settings,
      router: this.router,
      flusher: new TurnFlusher(runtime),
      deadlines: this.deadlines,
      memory: options.memory ?? new ClientMemory(memoryBytes, runtime),
      turns: options.takesTurns === true ? new ReadingTurns(runtime) : undefined,
      onHandled: options.onHandled,
      onHttp2Request: options.onHttp2Request,
      defect: (error, where) => options.onDefect?.(error, where),
      connectionOver: (reason) => this.connectionOver(reason),
      connectionGone: (connection) => this.connectionGone(connection),
    };
  }

  /**
   * Serves `method` at `/package.Service/Method`.
   *
   * @throws TypeError when the path is malformed.
   * @throws RangeError when the path is already registered, or a limit is out of range.
   */
  register(path: string, method: ServerMethod, options: MethodOptions = {}): void {
    const maxReceiveBytes = options.maxReceiveBytes ?? this.settings.maxReceiveBytes;
    this.router.register(path, method, positive('maxReceiveBytes', maxReceiveBytes));
  }

  /** Serves a connection of a client. `firstBytes` were read from it before. */
  serve(pipe: Pipe, firstBytes: Uint8Array = noBytes): void {
    if (this.isClosed) {
      pipe.destroy();
      return;
    }
    if (this.connections.size >= this.settings.connectionsMax) this.endIdle();
    const connection = new ServerConnection(this.core, pipe);
    this.connections.add(connection);
    this.connectionsAccepted++;
    if (firstBytes.length > 0) connection.onBytes(firstBytes);
    if (this.draining) connection.drain();
  }

  /** True after the first call of `drain` or `close`. */
  get isDraining(): boolean {
    return this.draining;
  }

  /** Sends most clients away at a pace that other servers can absorb. Call it before {@link drain}. */
  drainGradually(options: GradualDrainOptions): Promise<DrainCounts> {
    return drainGradually([...this.connections], this.runtime, options);
  }

  /**
   * Refuses new calls (GOAWAY), lets running calls finish, and then closes. Calls that still run after
   * `graceMs` are cut. Resolves when every connection is closed.
   */
  async drain(graceMs: number): Promise<void> {
    this.draining = true;
    for (const connection of this.connections) connection.drain();
    const timer = this.runtime.after(graceMs, () => this.closeAll());
    await this.whenEmpty();
    timer.cancel();
    await this.close();
  }

  /** Ends all calls and closes every connection. Resolves when that is done. */
  async close(): Promise<void> {
    this.draining = true;
    this.closeAll();
    await this.whenEmpty();
    this.deadlines.close();
  }

  get stats(): ServerStats {
    let bytesReceived = this.closedBytesReceived;
    let bytesSent = this.closedBytesSent;
    for (const { stats } of this.connections) {
      bytesReceived += stats.bytesIn;
      bytesSent += stats.bytesOut;
    }
    return {
      methods: this.router.stats,
      unknownMethods: this.router.unknownMethods,
      callsByHeader: this.router.headerCounts.all,
      connectionsOpen: this.connections.size,
      connectionsAccepted: this.connectionsAccepted,
      connectionsDisplaced: this.connectionsDisplaced,
      connectionsResting: this.core.turns?.count ?? 0,
      connectionsFailed: this.connectionsFailed,
      bytesReceived,
      bytesSent,
    };
  }

  /** Ends an idle connection for a new one: rather one that never had a call, and rather an old one. */
  private endIdle(): void {
    let idle: ServerConnection | undefined;
    let searched = 0;
    for (const connection of this.connections) {
      if (++searched > searchMax) break;
      if (connection.isIdle) idle ??= connection;
      if (connection.isIdle && connection.stats.streamsOpened === 0) {
        idle = connection;
        break;
      }
      this.connections.delete(connection);
      this.connections.add(connection);
    }
    if (idle === undefined) return;
    this.connectionsDisplaced++;
    idle.close(ErrorCode.NO_ERROR, 'idle, and others need the room');
  }

  private closeAll(): void {
    this.isClosed = true;
    for (const connection of this.connections) connection.close(ErrorCode.NO_ERROR, 'the server is closing');
  }

  private connectionOver(reason: CloseReason): void {
    if (reason.origin !== 'local' || reason.code === ErrorCode.NO_ERROR) return;
    this.connectionsFailed.set(reason.code, (this.connectionsFailed.get(reason.code) ?? 0) + 1);
  }

  private connectionGone(connection: ServerConnection): void {
    if (!this.connections.delete(connection)) return;
    this.closedBytesReceived += connection.stats.bytesIn;
    this.closedBytesSent += connection.stats.bytesOut;
    if (this.connections.size > 0) return;
    for (const resolve of this.onEmpty.splice(0)) resolve();
  }

  private whenEmpty(): Promise<void> {
    if (this.connections.size === 0) return Promise.resolve();
    return new Promise((resolve) => this.onEmpty.push(resolve));
  }
}
