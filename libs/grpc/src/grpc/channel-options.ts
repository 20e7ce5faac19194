import { type ConnectionOptions } from '../http2/options.js';
import { type ClientTlsOptions, type ConnectTarget } from '../runtime.js';
import { type DriveOptions } from '../transport/driven-connection.js';
import { type ProbeOptions } from '../transport/keepalive.js';
import { type MetadataEntries } from './metadata.js';
import { positive } from './server-options.js';

/** The server of a channel, and how to talk to it. */
export interface GrpcChannelOptions {
  readonly target: ConnectTarget;
  /** The value of `:authority` in requests. Default: host and port of the target. */
  readonly authority?: string;
  /** The limit for TCP, TLS and the HTTP/2 handshake together. Default 5 s. */
  readonly connectTimeoutMs?: number;
  /** The server is pinged after this much silence. Default 10 s; Infinity turns pings off. */
  readonly keepaliveIntervalMs?: number;
  /** The connection counts as dead after this much further silence. Default 3 s. */
  readonly keepaliveTimeoutMs?: number;
  /** Default: no probes. */
  readonly probe?: ProbeOptions;
  /**
   * True to ping even while no call is open. Default false, because etcd closes connections of clients that
   * do so.
   */
  readonly keepaliveWithoutStreams?: boolean;
  /** True to extend a keepalive timeout that expired while this process was stalled. Default: false. */
  readonly keepaliveToleratesStalls?: boolean;
  /**
   * True to replace a connection that the server ends without an error (GOAWAY with NO_ERROR). It finishes
   * its calls, and the next call opens a new connection. Default false: the owner gets the state
   * `disconnected` and decides.
   */
  readonly replacesDrained?: boolean;
  /**
   * Provides the TLS options of each connection after the first, because certificates are renewed. Calls wait for it.
   * With undefined, those of `target` apply.
   */
  readonly nextTls?: (() => Promise<ClientTlsOptions | undefined>) | undefined;
  /**
   * Called when the server closed a connection because of too many pings. New connections of this channel
   * ping half as often.
   */
  readonly onTooManyPings?: () => void;
  /** Called when the server will stop soon. The connection stays usable until the owner has found another, or declines. */
  readonly onAskedToMove?: ((decline: () => void, destination: number) => void) | undefined;
  /**
   * The largest response message in octets, even after decompression. Default 2^31 − 1, as in etcd's client.
   */
  readonly maxReceiveBytes?: number;
  /** The largest request message in octets. Default 2^31 − 1. The server has its own limit. */
  readonly maxSendBytes?: number;
  /** True to compress requests of at least `gzipMinBytes` (default 1,024). Default false. */
  readonly gzip?: boolean;
  readonly gzipMinBytes?: number;
  readonly userAgent?: string;
  /** Further limits of the HTTP/2 core: windows, rates, header sizes. */
  readonly http2?: ConnectionOptions;
  /** Called when a callback of a stream or the transport threw, which is a bug. */
  readonly onDefect?: (error: unknown) => void;
}

/** The options of one call. */
export interface CallOptions {
  readonly metadata?: MetadataEntries;
  /** The call ends with DeadlineExceeded after this time. By default there is no limit. */
  readonly timeoutMs?: number;
  /** Cancels the call when it fires. */
  readonly signal?: AbortSignal;
}

/** The options with their defaults. */
export interface ChannelSettings {
  readonly authority: string;
  readonly maxReceiveBytes: number;
  readonly maxSendBytes: number;
  readonly gzip: boolean;
  readonly gzipMinBytes: number;
  readonly userAgent: string;
  readonly replacesDrained: boolean;
  readonly drive: DriveOptions;
}

const messageBytesMax = 0x7fff_ffff;

/** @throws RangeError when a number is out of range. */
export function resolveChannelOptions(options: GrpcChannelOptions): ChannelSettings {
  return {
    authority: options.authority ?? authorityOf(options.target),
    maxReceiveBytes: positive('maxReceiveBytes', options.maxReceiveBytes ?? messageBytesMax),
    maxSendBytes: positive('maxSendBytes', options.maxSendBytes ?? messageBytesMax),
    gzip: options.gzip ?? false,
    gzipMinBytes: options.gzipMinBytes ?? 1_024,
    userAgent: options.userAgent ?? 'conclave-grpc',
    replacesDrained: options.replacesDrained ?? false,
    drive: {
      http2: { ...options.http2, canMove: options.onAskedToMove !== undefined },
      probe: options.probe,
      keepalive: {
        intervalMs: positive('keepaliveIntervalMs', options.keepaliveIntervalMs ?? 10_000),
        timeoutMs: positive('keepaliveTimeoutMs', options.keepaliveTimeoutMs ?? 3_000),
        withoutStreams: options.keepaliveWithoutStreams ?? false,
        toleratesStalls: options.keepaliveToleratesStalls ?? false,
      },
      handshakeTimeoutMs: positive('connectTimeoutMs', options.connectTimeoutMs ?? 5_000),
      headersTimeoutMs: 10_000,
      lingerMs: 1_000,
    },
  };
}

function authorityOf(target: ConnectTarget): string {
  if (target.path !== undefined) return 'localhost';
  const host = target.host ?? 'localhost';
  // An IPv6 address needs brackets (RFC 3986 §3.2.2).
  return `${host.includes(':') ? `[${host}]` : host}:${target.port ?? 0}`;
}
