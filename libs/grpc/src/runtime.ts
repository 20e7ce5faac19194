import { type Endpoint, type Pipe, type TlsCertificate } from './transport/pipe.js';

/** A timer that is set. `cancel` is idempotent. */
export interface Timer {
  cancel(): void;
}

/** PEM text or DER bytes. One PEM may hold several certificates. */
export type Pem = string | Uint8Array;

/** What one side of a TLS connection accepts of the protocol. */
export interface TlsProtocolOptions {
  /** Default TLS 1.2. */
  readonly minVersion?: 'TLSv1.2' | 'TLSv1.3';
  readonly maxVersion?: 'TLSv1.2' | 'TLSv1.3';
  /** OpenSSL names, separated by colons. Default: Node's list. */
  readonly cipherSuites?: string;
}

/** The TLS options of a client. ALPN always offers only `h2`. */
export interface ClientTlsOptions extends TlsProtocolOptions {
  /** The trusted authorities. Default: those of the system. */
  readonly ca?: Pem;
  /** The client's own certificate and key, for servers that require one. */
  readonly cert?: Pem;
  readonly key?: Pem;
  /** The name to verify in the server's certificate. Default: the host of the target. */
  readonly serverName?: string;
  /** Decides whether to accept a server whose certificate was verified. Accepts all by default. */
  readonly admits?: Admission;
  /**
   * Asks to be called when `admits` may decide otherwise. The connection is then closed if its certificate is
   * not accepted any more. Returns a function that ends this.
   */
  readonly onAdmissionChange?: (recheck: () => void) => () => void;
  /** True to accept any certificate. Anybody on the way can then read and change the traffic. */
  readonly insecureSkipVerify?: boolean;
}

/**
 * Decides whether to accept a peer whose certificate was verified. `serialNumbers` are those of the
 * certificate and of all certificates between it and the root, as {@link TlsCertificate.serialNumber}.
 */
export type Admission = (certificate: TlsCertificate, serialNumbers: readonly string[]) => boolean;

/** The TLS options of a listener. They can be replaced while it runs ({@link Listener.replaceTls}). */
export interface ServerTlsOptions extends TlsProtocolOptions {
  readonly cert: Pem;
  readonly key: Pem;
  /** The authorities that sign client certificates. */
  readonly ca?: Pem;
  /** True to reject clients without a certificate. One that `ca` did not sign is always rejected. */
  readonly requireClientCertificate?: boolean;
  /** Decides whether to serve a client whose certificate was verified. Accepts all by default. */
  readonly admits?: Admission;
}

/** The server to connect to: either `host` and `port`, or the path of a unix socket. */
export interface ConnectTarget {
  readonly host?: string;
  readonly port?: number;
  readonly path?: string;
  readonly tls?: ClientTlsOptions;
  /** True when the connection alone must not keep the process running. */
  readonly background?: boolean;
}

export interface ListenTarget {
  readonly host?: string;
  /** 0 means any free port. */
  readonly port?: number;
  readonly path?: string;
  readonly tls?: ServerTlsOptions;
  /**
   * With `tls`: true to accept connections without TLS on the same port, too. The first byte tells them
   * apart.
   */
  readonly alsoPlain?: boolean;
  /**
   * The protocols that TLS clients may choose by ALPN. When a client offers several, the first in this list
   * is chosen. Default `h2`.
   */
  readonly alpn?: readonly string[];
  /** A TLS handshake that takes longer is aborted, and so is a connection whose first byte is late. */
  readonly handshakeTimeoutMs: number;
  /** While this returns true, TLS handshakes wait in a throttled queue. Later ones wait until that is empty. */
  readonly throttlesHandshakes?: (() => boolean) | undefined;
  /** The most open connections. Further ones are closed as they arrive. */
  readonly connectionsMax: number;
}

/** A connection that has arrived and is not ready yet. One of the two functions is called, once. */
export interface Arrival {
  /**
   * The connection is ready: with TLS after the handshake, otherwise at once, or, with `alsoPlain`, when its
   * first byte has arrived.
   */
  accepted(pipe: Pipe): void;
  /** The connection closed, or its TLS handshake failed, before it was ready. */
  dropped(): void;
}

/** The callbacks of a listener to its owner. */
export interface ListenHandler {
  /**
   * A connection has arrived. Nothing was read from it yet. `cut` closes it, as long as it is not ready;
   * `dropped` follows in a later turn.
   */
  arrived(remote: Endpoint, cut: () => void): Arrival;
  /** A socket was closed at once, because `connectionsMax` are open or the process is short of descriptors. */
  refused(): void;
  /** A TLS handshake failed, or the client's certificate was rejected. */
  handshakeFailed?(remote: Endpoint, reason: string): void;
  /** The listener has a problem, such as no free file descriptors. It goes on listening. */
  failed(error: Error): void;
}

export interface Listener {
  readonly local: Endpoint;
  /**
   * New handshakes use these options. Open connections are cut if `admits` refuses their certificates now.
   * All others keep the options that they began with.
   */
  replaceTls(options: ServerTlsOptions): void;
  /** Stops accepting connections. Open ones go on. */
  close(): Promise<void>;
}

/**
 * Everything that this library needs from outside: time, chance and sockets. Production uses `nodeRuntime`
 * (node-runtime.ts); the simulator and tests have their own.
 */
export interface Runtime {
  /** Monotonic milliseconds, with a fraction. */
  now(): number;
  /** Calls back once, after at least `delayMs`. A timer does not keep the process alive. */
  after(delayMs: number, callback: () => void): Timer;
  /** Calls back once at the end of the current turn, after everything that is ready now was handled. */
  defer(callback: () => void): void;
  /** A uniform number in [0, 1). */
  random(): number;
  /** Starts to connect. The pipe then calls `onOpen` or `onClose`. */
  connect(target: ConnectTarget): Pipe;
  /**
   * Starts to listen. Resolves when the port is bound.
   * @throws the system's error (EADDRINUSE, EACCES, …) or OpenSSL's when certificate and key do not fit.
   */
  listen(target: ListenTarget, handler: ListenHandler): Promise<Listener>;
}
