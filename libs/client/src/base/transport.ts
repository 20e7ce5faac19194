import { type GrpcStatus } from '@conclave/protocol';

/** gRPC metadata: lower-case names, text values. */
export type Metadata = Readonly<Record<string, string>>;

/** A call or stream that ended with a status other than OK, or whose connection failed. */
export class TransportError extends Error {
  override readonly name = 'TransportError';

  constructor(
    readonly code: GrpcStatus,
    message: string,
    /** False only when the request provably never left this process, or the server refused it unprocessed. */
    readonly sent: boolean,
    options?: ErrorOptions,
  ) {
    super(message, options);
  }
}

export interface UnaryOptions {
  readonly metadata: Metadata;
  /**
   * The call fails with DeadlineExceeded after this many milliseconds. The server is told the limit as well.
   */
  readonly timeoutMs: number;
  /** Aborting ends the call with Canceled and tells the server. */
  readonly signal?: AbortSignal;
}

export interface StreamOptions {
  readonly metadata: Metadata;
}

/**
 * Receives what a stream delivers. `end` is called exactly once, as the last call, unless the stream was
 * cancelled: then nothing is delivered any more.
 */
export interface TransportObserver {
  /** The bytes are valid only during the call. */
  message(bytes: Uint8Array): void;
  /** `undefined` when the server ended the stream with OK. */
  end(error: TransportError | undefined): void;
}

/**
 * A bidirectional stream. Messages are sent in the order of the calls; sending on an ended stream does
 * nothing.
 */
export interface TransportStream {
  send(message: Uint8Array): void;
  cancel(): void;
}

/** A stream of answers to one request. */
export interface PausableStream {
  /**
   * Stops and restarts the delivery. What arrives meanwhile is bounded by the flow-control window of the
   * connection, which then closes for the server.
   */
  pause(): void;
  resume(): void;
  cancel(): void;
}

/**
 * One connection to one member, reduced to what the SDK needs. It never reconnects to hide a failure: when
 * the connection is lost its calls and streams fail, and the SDK decides what to do next.
 */
export interface Transport {
  /** @throws TransportError (rejects) for every status other than OK. */
  unary(path: string, request: Uint8Array, options: UnaryOptions): Promise<Uint8Array>;
  stream(path: string, options: StreamOptions, observer: TransportObserver): TransportStream;
  /** Sends one request and receives many answers. Optional: without it large ranges are read in pages. */
  serverStream?(
    path: string,
    request: Uint8Array,
    options: StreamOptions,
    observer: TransportObserver,
  ): PausableStream;
  /** Fails the running calls and streams with Unavailable and closes the connection. Idempotent. */
  close(): void;
}

export interface TransportOptions {
  /** HTTP/2 pings on an idle connection, which find half-open connections. */
  readonly keepalive: {
    readonly timeMs: number;
    readonly timeoutMs: number;
    /** A shorter interval, for servers that advertise that they allow it. These pings only lead to `onOverdue`. */
    readonly probeMs?: number;
  };
  readonly tls?: TlsOptions;
  /** The value of the header `User-Agent`, by which servers tell clients apart. */
  readonly userAgent?: string;
  /**
   * When true, the connection alone does not keep the process running. The client does, as long as the
   * application waits.
   */
  readonly background?: boolean;
  /** Called when the server closed the connection because of too many pings. */
  readonly onTooManyPings?: () => void;
  /** Called when a response is late. The connection stays open. */
  readonly onOverdue?: () => void;
  /**
   * Called when the member will stop soon. The connection stays usable. `decline` tells it that the client stays, and
   * `destination` is a hash of the address that it suggests.
   */
  readonly onAskedToMove?: (decline: () => void, destination?: number) => void;
  /** Called at most once, when the connection ends by itself. */
  readonly onLost: (error: TransportError) => void;
}

/** Certificates in PEM. Used for endpoints that start with `https://` or have no scheme. */
export interface TlsOptions {
  /** The CAs to trust. Default: from `CONCLAVE_URL`, or else system CAs. */
  readonly ca?: string | Uint8Array;
  /** The client certificate. Default: none. */
  readonly cert?: string | Uint8Array;
  /** The client private key. Default: none. */
  readonly key?: string | Uint8Array;
  /** The expected name in the server certificate. Default: the endpoint's host. */
  readonly serverName?: string;
}

/**
 * Opens the connection to one endpoint (`http://host:port`, `https://host:port`, or `host:port`, which is
 * encrypted when there are TLS options).
 *
 * @throws InvalidArgumentError when the endpoint is not an address.
 */
export type TransportFactory = (endpoint: string, options: TransportOptions) => Transport;
