import { Buffer } from 'node:buffer';
import {
  type Arrival,
  type Listener,
  type ListenHandler,
  type Runtime,
  type ServerTlsOptions,
  type Timer,
} from '../runtime.js';
import { type Endpoint, type Pipe, type PipeHandler } from './pipe.js';
import { sniff } from './sniff.js';
import { UndecidedConnections } from './undecided-connections.js';

/** Where to listen, and how many connections to admit. */
export interface PortOptions {
  /** Default 127.0.0.1. `::` is dual-stack, and falls back to 0.0.0.0 on a machine without IPv6. */
  readonly host?: string;
  /** Default 0, which means any free port. */
  readonly port?: number;
  /** The path of a unix socket, instead of host and port. */
  readonly path?: string;
  readonly tls?: ServerTlsOptions;
  /** With `tls`: true to serve clients without TLS on the same port, too. */
  readonly alsoPlain?: boolean;
  /**
   * True to choose HTTP/1.1 for TLS clients that offer both HTTP/2 and HTTP/1.1, such as browsers, curl, and
   * proxies that forward gRPC. They get HTTP/2 by default. So the taker of `http2` must also answer requests
   * that are not gRPC (`onHttp2Request` of the gRPC server).
   */
  readonly prefersHttp1?: boolean;
  /** The most open connections of the port. Further ones are closed at once. Default 65,536. */
  readonly connectionsMax?: number;
  /**
   * The most connections whose protocol is not known yet. The oldest one gives way to the next. Default 4,096 in
   * total, but at most half of `connectionsMax`, and 1,024 from one address.
   */
  readonly pendingMax?: number;
  readonly pendingPerAddressMax?: number;
  /** The time limit for the TLS handshake, and again for the first bytes. Default 10,000. */
  readonly handshakeTimeoutMs?: number;
  /** While this returns true, TLS handshakes wait in a throttled queue. Later ones wait until that is empty. */
  readonly throttlesHandshakes?: (() => boolean) | undefined;
}

/**
 * The functions that take over connections. They set `pipe.handler`, which then gets everything behind
 * `head`.
 */
export interface PortTakers {
  /** The peer speaks HTTP/2. `head` begins with the connection preface, or is empty when ALPN chose h2. */
  http2(pipe: Pipe, head: Uint8Array): void;
  /**
   * The peer speaks HTTP/1.x. `head` begins with its request. Without this function, such connections are
   * closed.
   */
  http1?(pipe: Pipe, head: Uint8Array): void;
  /** The listener has a problem, such as no free file descriptors. It goes on listening. */
  failed?(error: Error): void;
  /** A TLS handshake failed. Connections that sent nothing, such as TCP probes, are not reported. */
  handshakeFailed?(remote: Endpoint, reason: string): void;
}

/** Counters of a port, for metrics. */
export interface PortStats {
  /** Open connections whose protocol is not known yet. */
  readonly pending: number;
  readonly accepted: number;
  /** Connections closed as they came, because the port had as many as it may have. */
  readonly refused: number;
  /** Connections that said nothing, and were closed to make room for others. */
  readonly displaced: number;
  /** Connections closed because their first bytes did not arrive in time. */
  readonly timedOut: number;
  /** Connections closed because their first bytes were neither HTTP/2 nor HTTP/1. */
  readonly garbage: number;
}

/** A listening port; see {@link openPort}. */
export interface Port {
  readonly local: Endpoint;
  readonly stats: PortStats;
  /**
   * New TLS handshakes use these options. @throws OpenSSL's error when certificate and key do not fit. The
   * old options then stay.
   */
  replaceTls(options: ServerTlsOptions): void;
  /**
   * Stops listening and closes connections whose protocol is not known yet. Those that were taken over go on.
   */
  close(): Promise<void>;
}

const noBytes = new Uint8Array(0);

/**
 * Listens on one port for gRPC, HTTP/2 and HTTP/1.1 together. With TLS the protocol is chosen by ALPN: `h2`
 * for clients that offer both, unless `prefersHttp1` is set. Without TLS the first bytes decide.
 *
 * @throws the system's error (EADDRINUSE, EACCES, …) or OpenSSL's when certificate and key do not fit.
 */
export async function openPort(runtime: Runtime, options: PortOptions, takers: PortTakers): Promise<Port> {
  const port = new ListeningPort(runtime, options, takers);
  await port.listen();
  return port;
}

class ListeningPort implements Port, ListenHandler {
  readonly undecided: UndecidedConnections;
  private readonly counts = { accepted: 0, refused: 0, timedOut: 0, garbage: 0 };
  private listener: Listener | undefined;
  private readonly handshakeTimeoutMs: number;
  private readonly connectionsMax: number;

  constructor(
    private readonly runtime: Runtime,
    private readonly options: PortOptions,
    private readonly takers: PortTakers,
  ) {
    this.handshakeTimeoutMs = options.handshakeTimeoutMs ?? 10_000;
    this.connectionsMax = options.connectionsMax ?? 65_536;
    // Half of the connections at most, so that silent ones never fill the port: nobody would give way then.
    const half = Math.max(1, this.connectionsMax >>> 1);
    this.undecided = new UndecidedConnections(
      Math.min(half, options.pendingMax ?? 4_096),
      options.pendingPerAddressMax ?? 1_024,
    );
  }

  async listen(): Promise<void> {
    const { host = '127.0.0.1' } = this.options;
    this.listener = await this.bind(host).catch((error: unknown) => {
      if (host === '::' && lacksIpv6(error)) return this.bind('0.0.0.0');
      throw error;
    });
  }

  private bind(host: string): Promise<Listener> {
    const { port, path, tls, alsoPlain = false, throttlesHandshakes } = this.options;
    return this.runtime.listen(
      {
        ...(path !== undefined ? { path } : { host, port: port ?? 0 }),
        ...(tls === undefined ? {} : { tls, alsoPlain, throttlesHandshakes }),
        alpn: this.protocols(),
        handshakeTimeoutMs: this.handshakeTimeoutMs,
        connectionsMax: this.connectionsMax,
      },
      this,
    );
  }

  private protocols(): readonly string[] {
    if (this.takers.http1 === undefined) return ['h2'];
    return this.options.prefersHttp1 === true ? ['http/1.1', 'h2'] : ['h2', 'http/1.1'];
  }

  get local(): Endpoint {
    return this.requireListener().local;
  }

  get stats(): PortStats {
    const { count, displaced } = this.undecided;
    return { ...this.counts, pending: count, displaced };
  }

  replaceTls(options: ServerTlsOptions): void {
    this.requireListener().replaceTls(options);
  }

  async close(): Promise<void> {
    const closed = this.requireListener().close();
    this.undecided.cutAll();
    await closed;
  }

  private requireListener(): Listener {
    if (this.listener === undefined) throw new Error('the port does not listen yet');
    return this.listener;
  }

  arrived(remote: Endpoint, cut: () => void): Arrival {
    const connection = new UndecidedConnection(this, remote.address, cut);
    this.undecided.add(connection);
    return connection;
  }

  refused(): void {
    this.counts.refused++;
  }

  failed(error: Error): void {
    this.takers.failed?.(error);
  }

  handshakeFailed(remote: Endpoint, reason: string): void {
    this.takers.handshakeFailed?.(remote, reason);
  }

  /** The connection is ready. Returns a timer for its first bytes. */
  accepted(connection: UndecidedConnection): Timer {
    this.counts.accepted++;
    return this.runtime.after(this.handshakeTimeoutMs, () => {
      this.counts.timedOut++;
      connection.cut();
    });
  }

  /** The protocol of a connection is known, or it has closed before. */
  decided(connection: UndecidedConnection, kind: Decision, pipe: Pipe | undefined, head: Uint8Array): void {
    const isPresent = this.undecided.remove(connection);
    if (kind === 'garbage') this.counts.garbage++;
    if (pipe === undefined || kind === 'gone') return;
    if (isPresent && kind === 'http2') this.takers.http2(pipe, head);
    else if (isPresent && kind === 'http1' && this.takers.http1 !== undefined) this.takers.http1(pipe, head);
    else pipe.destroy();
  }
}

function lacksIpv6(error: unknown): boolean {
  const code = error instanceof Error && 'code' in error ? error.code : undefined;
  return code === 'EAFNOSUPPORT' || code === 'EPROTONOSUPPORT' || code === 'EADDRNOTAVAIL';
}

type Decision = 'http2' | 'http1' | 'garbage' | 'gone';

/** A connection from its arrival until its first bytes, or ALPN, have told its protocol. */
class UndecidedConnection implements Arrival, PipeHandler {
  private pipe: Pipe | undefined;
  private timer: Timer | undefined;
  private head: Uint8Array = noBytes;
  private isDecided = false;

  constructor(
    private readonly port: ListeningPort,
    readonly address: string,
    private readonly cutEarly: () => void,
  ) {}

  cut(): void {
    if (this.pipe === undefined) this.cutEarly();
    else this.pipe.destroy();
  }

  accepted(pipe: Pipe): void {
    this.pipe = pipe;
    pipe.handler = this;
    this.timer = this.port.accepted(this);
    const protocol = pipe.tls?.alpnProtocol;
    if (protocol === 'h2') this.decide('http2');
    else if (protocol === 'http/1.1') this.decide('http1');
  }

  dropped(): void {
    this.decide('gone');
  }

  onBytes(chunk: Uint8Array): void {
    if (this.isDecided) return;
    this.head = this.head.length === 0 ? chunk : Buffer.concat([this.head, chunk]);
    const kind = sniff(this.head);
    if (kind !== 'undecided') this.decide(kind);
  }

  onOpen(): void {}

  onDrain(): void {}

  onEnd(): void {
    this.pipe?.destroy();
  }

  onClose(): void {
    this.decide('gone');
  }

  private decide(kind: Decision): void {
    if (this.isDecided) return;
    this.isDecided = true;
    this.timer?.cancel();
    this.port.decided(this, kind, this.pipe, this.head);
  }
}
