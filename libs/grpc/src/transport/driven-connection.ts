import { type Buffer } from 'node:buffer';
import { Connection } from '../http2/connection.js';
import { ErrorCode } from '../http2/error-code.js';
import { type CloseReason, type ConnectionEvents } from '../http2/events.js';
import { type HeaderBlock } from '../http2/header-block.js';
import { type ConnectionOptions } from '../http2/options.js';
import { type Stream } from '../http2/stream.js';
import { type Runtime, type Timer } from '../runtime.js';
import { Keepalive, type KeepaliveOptions, type KeepaliveTarget, type ProbeOptions } from './keepalive.js';
import { type Pipe, type PipeHandler } from './pipe.js';
import { type Reader, type ReadingTurns, restAfter } from './reading-turns.js';
import { type Flushable, type TurnFlusher } from './turn-flusher.js';

/** Options for both roles of a connection. */
export interface DriveOptions {
  readonly http2: ConnectionOptions;
  readonly keepalive: KeepaliveOptions;
  readonly probe?: ProbeOptions | undefined;
  /** The time limit for the peer's preface and SETTINGS. */
  readonly handshakeTimeoutMs: number;
  /** The time limit for a header block, from its first octet on. */
  readonly headersTimeoutMs: number;
  /** How long the peer may take to read the last frames before the pipe is destroyed. */
  readonly lingerMs: number;
}

/**
 * Connects the HTTP/2 core, which does no I/O, to a pipe. It passes received bytes to the core, writes the
 * core's output once per turn, and adds back-pressure, timeouts and keepalive. The subclasses are the two
 * sides of a gRPC connection.
 *
 * Back-pressure: while the pipe is blocked, no output is taken from the core. So the core's limits apply to
 * all frames that the peer makes it queue. A server also stops reading then, so that a peer must read its
 * responses before it can send more requests. A client continues to read, because otherwise both sides could
 * wait for each other for ever.
 */
export abstract class DrivenConnection
  implements PipeHandler, ConnectionEvents, KeepaliveTarget, Flushable, Reader
{
  protected readonly connection: Connection;
  /** Starts after the handshake, which has its own time limit. */
  private keepalive: Keepalive | undefined;
  private probe: Keepalive | undefined;
  private isPipeBlocked = false;
  /** True while other connections have their turn, so that nothing is read. Only on a server. */
  private isResting = false;
  private octetsSinceRest = 0;
  private isPipeClosed = false;
  /** True when the core has reported its end. It gets no further input. */
  private isOver = false;
  /** True when the core's output holds the last frames. */
  private isEnding = false;
  private handshakeTimer: Timer | undefined;
  private headersTimer: Timer | undefined;
  private lingerTimer: Timer | undefined;
  private pipeError: Error | undefined;

  protected constructor(
    private readonly role: 'client' | 'server',
    protected readonly runtime: Runtime,
    protected readonly pipe: Pipe,
    private readonly flusher: TurnFlusher,
    private readonly options: DriveOptions,
    /** Only for servers: the connections of a server take turns. */
    private readonly turns?: ReadingTurns | undefined,
  ) {
    this.handshakeTimer = runtime.after(options.handshakeTimeoutMs, () => {
      this.close(ErrorCode.SETTINGS_TIMEOUT, 'no preface and SETTINGS in time');
    });
    this.connection = new Connection(role, options.http2, this, () => runtime.now());
    pipe.handler = this;
  }

  abstract headers(stream: Stream, block: HeaderBlock, endStream: boolean): void;
  abstract trailers(stream: Stream, block: HeaderBlock): void;
  abstract data(stream: Stream, buffer: Buffer, start: number, end: number, endStream: boolean): void;
  abstract reset(stream: Stream, code: number, origin: 'peer' | 'local' | 'goaway'): void;
  abstract writable(stream: Stream): void;
  abstract queued(change: number): void;
  abstract goaway(lastStreamId: number, code: number, debug: Buffer): void;
  /**
   * The connection has ended. `connection.forEachStream` lists the streams that were open. `error` is the
   * error of the pipe, if there was one.
   */
  protected abstract over(reason: CloseReason, error: Error | undefined): void;
  /** The pipe is closed, too. This is the last call. */
  protected abstract gone(): void;
  /** The core or the layer above threw, which is a bug. The connection is closed. */
  protected abstract defect(error: unknown): void;

  get openStreams(): number {
    return this.connection.openStreams;
  }

  /** Ends the connection gracefully. Open streams may finish. */
  drain(): void {
    if (!this.isOver) this.connection.drain();
  }

  /** Ends the connection now, with GOAWAY. */
  close(code: number, reason: string): void {
    if (!this.isOver) this.connection.close(code, reason);
  }

  protected noteStreamOpened(): void {
    this.keepalive?.noteStreamOpened();
    this.probe?.noteStreamOpened();
  }

  sendPing(): void {
    this.connection.ping();
  }

  peerIsSilent(): void {
    this.pipeError = new Error('keepalive: the peer is silent');
    this.pipe.destroy(this.pipeError);
    this.transportClosed('keepalive timeout');
  }

  // Callbacks of the pipe.

  onOpen(): void {
    this.flush();
  }

  onBytes(chunk: Uint8Array): void {
    if (this.isOver) return;
    this.keepalive?.noteReceived();
    this.probe?.noteReceived();
    try {
      this.connection.receive(chunk);
    } catch (error) {
      this.fail(error);
    }
    if (this.connection.isReadingHeaders) this.armHeadersTimer();
    else if (this.headersTimer !== undefined) this.cancelHeadersTimer();
    this.received();
    this.octetsSinceRest += chunk.length;
    if (this.octetsSinceRest >= restAfter && this.turns !== undefined) this.rest(this.turns);
  }

  private rest(turns: ReadingTurns): void {
    this.octetsSinceRest = 0;
    if (this.isResting || this.isOver) return;
    this.isResting = true;
    this.pipe.pause();
    turns.rest(this);
  }

  goOn(): void {
    this.isResting = false;
    if (!this.isPipeBlocked && !this.isPipeClosed) this.pipe.resume();
  }

  /** Called after a chunk was processed with all its events. Streams that ended in it are closed by now. */
  protected received(): void {}

  onDrain(): void {
    this.isPipeBlocked = false;
    this.flush();
    if (!this.isPipeBlocked && !this.isResting && this.role === 'server') this.pipe.resume();
  }

  onEnd(): void {
    this.transportClosed('the peer closed the connection');
    this.pipe.end();
  }

  onClose(error: Error | undefined): void {
    if (this.isPipeClosed) return;
    this.isPipeClosed = true;
    this.pipeError ??= error;
    this.lingerTimer?.cancel();
    this.transportClosed(error === undefined ? 'the connection was closed' : error.message);
    this.gone();
  }

  // Callbacks of the core.

  output(): void {
    this.flusher.schedule(this);
  }

  settings(): void {
    this.handshakeTimer?.cancel();
    this.handshakeTimer = undefined;
    if (this.isOver) return;
    this.keepalive ??= new Keepalive(this.runtime, this.options.keepalive, this);
    this.probe ??= this.startProbe();
  }

  private startProbe(): Keepalive | undefined {
    const { connection } = this;
    const { probe, keepalive } = this.options;
    if (probe === undefined) return undefined;
    const intervalMs = Math.max(
      probe.intervalMs,
      2 * (connection.peerSettings.minPingIntervalMs ?? Infinity),
    );
    if (intervalMs >= keepalive.intervalMs) return undefined;
    return new Keepalive(
      this.runtime,
      { intervalMs, timeoutMs: probe.timeoutMs, withoutStreams: false },
      {
        get openStreams(): number {
          return connection.openStreams;
        },
        sendPing: () => this.sendPing(),
        peerIsSilent: probe.onOverdue,
      },
    );
  }

  pong(_id: number): void {}

  drained(): void {
    this.isEnding = true;
    this.flush();
  }

  closed(reason: CloseReason): void {
    this.isOver = true;
    this.keepalive?.stop();
    this.probe?.stop();
    this.handshakeTimer?.cancel();
    this.cancelHeadersTimer();
    this.over(reason, this.pipeError);
    if (reason.origin !== 'local' || this.isPipeClosed) return;
    this.isEnding = true;
    this.armLingerTimer();
    this.flush();
  }

  /** Writes the core's output, as far as the pipe accepts it. */
  flush(): void {
    if (this.isPipeClosed) return;
    while (!this.isPipeBlocked && this.connection.hasOutput) {
      const chunks = this.connection.takeOutput();
      if (chunks.length === 0) break;
      this.isPipeBlocked = !this.pipe.write(chunks);
      this.connection.outputWritten(this.pipe.isDrained);
    }
    if (this.isEnding) this.finish();
    else if (this.isPipeBlocked && this.role === 'server') this.pipe.pause();
  }

  /**
   * Ends this direction after the last frames are written, and gives the peer a moment to read them before
   * the pipe is destroyed. Bytes that the peer still sends are read and dropped. Unread bytes would turn the
   * FIN into a reset, and the peer's kernel would then discard the GOAWAY.
   */
  private finish(): void {
    this.pipe.resume();
    if (this.isPipeBlocked || this.connection.hasOutput) return;
    this.pipe.end();
    this.armLingerTimer();
  }

  private armLingerTimer(): void {
    this.lingerTimer ??= this.runtime.after(this.options.lingerMs, () => this.pipe.destroy());
  }

  private transportClosed(reason: string): void {
    if (!this.isOver) this.connection.transportClosed(reason);
  }

  private fail(error: unknown): void {
    this.defect(error);
    this.close(ErrorCode.INTERNAL_ERROR, 'internal error');
  }

  private armHeadersTimer(): void {
    if (this.headersTimer !== undefined || this.isOver) return;
    this.headersTimer = this.runtime.after(this.options.headersTimeoutMs, () => {
      this.headersTimer = undefined;
      this.close(ErrorCode.ENHANCE_YOUR_CALM, 'header block not complete in time');
    });
  }

  private cancelHeadersTimer(): void {
    this.headersTimer?.cancel();
    this.headersTimer = undefined;
  }
}
