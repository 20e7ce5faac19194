import { type GrpcStatus } from '@conclave/protocol';

/** gRPC metadata: lowercase names with string values. */
export type Metadata = Readonly<Record<string, string>>;

/** A call or stream that ended with a status other than OK, or whose connection failed. */
export class TransportError extends Error {
  override readonly name = 'TransportError';

  constructor(
    readonly code: GrpcStatus,
    message: string,
    /**
     * False only when the request provably never left this process, or the server rejected it without processing it.
     */
    readonly sent: boolean,
    options?: ErrorOptions,
  ) {
    super(message, options);
  }
}

export interface UnaryOptions {
  readonly metadata: Metadata;
  /** The call fails with DeadlineExceeded after this many milliseconds. The deadline is also sent to the server. */
  readonly timeoutMs: number;
  /** Aborting fails the call with Canceled, and notifies the server. */
  readonly signal?: AbortSignal;
}

export interface StreamOptions {
  readonly metadata: Metadata;
}

/**
 * Receives the messages of a stream. `end` is called exactly once, as the last call. A cancelled stream delivers
 * nothing more, not even `end`.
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

/** A stream of responses to one request. */
export interface PausableStream {
  /**
   * Pauses delivery until `resume`. The connection's flow-control window limits how much the server can send meanwhile.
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
  /** Sends one request and receives a stream of responses. Without this method, large ranges are read in pages. */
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
  /** HTTP/2 pings that detect a half-open idle connection. */
  readonly keepalive: {
    readonly timeMs: number;
    readonly timeoutMs: number;
    /** A shorter interval, for servers that advertise that they allow it. These pings only lead to `onOverdue`. */
    readonly probeMs?: number;
  };
  readonly tls?: TlsOptions;
  /** Reads the current certificates, for a connection that replaces one that a proxy has closed routinely. */
  readonly nextTls?: () => Promise<TlsOptions | undefined>;
  /** The `User-Agent` header, by which servers distinguish clients. */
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
   * Called when the member is about to stop. The connection stays usable. `decline` notifies the member that the client
   * stays connected, and `destination` is a hash of the address that the member suggests.
   */
  readonly onAskedToMove?: (decline: () => void, destination?: number) => void;
  /** Called at most once, when the connection closes without a call of `close`. */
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

/** Marks the transport of a test's own member, whose clients default to the environment `dev`. */
export const testTransport = Symbol.for('@conclave/client/test-transport');
