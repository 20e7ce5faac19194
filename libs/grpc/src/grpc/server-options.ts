import { type ConnectionOptions, resolveOptions } from '../http2/options.js';
import { type GrpcStatus } from '../status.js';
import { type ClientMemory } from '../transport/client-memory.js';
import { type DriveOptions } from '../transport/driven-connection.js';
import { type HttpExchange } from './http-exchange.js';
import { type MethodStats } from './server-stats.js';

/** The options of a server. All are optional. The defaults are safe with untrusted clients. */
export interface GrpcServerOptions {
  /** The largest request message in octets, even after decompression. Default 4 MiB. */
  readonly maxReceiveBytes?: number;
  /** The largest response message in octets. Default 2^31 − 1. */
  readonly maxSendBytes?: number;
  /** The number of streams that a client may have open on one connection. Default 16,384. */
  readonly maxConcurrentStreams?: number;
  /**
   * Responses of at least this size are compressed for clients that compress their requests. Default 1,024.
   */
  readonly gzipMinBytes?: number;
  /** A client is pinged after this much silence. Default 2 hours; Infinity turns pings off. */
  readonly keepaliveIntervalMs?: number;
  /** A client counts as dead after this much further silence. Default 20 s. */
  readonly keepaliveTimeoutMs?: number;
  /** The time limit for a client's preface and SETTINGS. Default 10 s. */
  readonly handshakeTimeoutMs?: number;
  /** The time limit for one header block. Default 10 s. */
  readonly headersTimeoutMs?: number;
  /**
   * The shortest time between a client's pings. Default 5 s. After each DATA or HEADERS frame of the server,
   * two pings may come too early.
   */
  readonly minPingIntervalMs?: number;
  /** True to send `minPingIntervalMs` to the peer as a setting. Default false. */
  readonly advertisePingInterval?: boolean;
  /**
   * How many connections may be open before the idle ones give way: for each further one, one without an open call is
   * ended. Clients open a new one when they need it. Default: there is no limit.
   */
  readonly connectionsMax?: number;
  /**
   * True when connections that send much take turns, so that the requests of others need not wait for theirs. Members
   * of a cluster trust each other, and need none. Default false.
   */
  readonly takesTurns?: boolean;
  /** The memory for clients that read or send slowly. Servers can share it. Default 512 MiB for this server. */
  readonly memory?: ClientMemory;
  /** Further limits of the HTTP/2 core: windows, rates, header sizes. */
  readonly http2?: ConnectionOptions;
  /** Handles HTTP/2 requests that are not gRPC. Without it they are answered with 415. */
  readonly onHttp2Request?: (exchange: HttpExchange) => void;
  /**
   * Called when a method or the transport threw, which is a bug. The call was ended with INTERNAL, or its
   * connection was closed.
   */
  readonly onDefect?: (error: unknown, where: string) => void;
  /** The name of a header. `stats.callsByHeader` counts calls by its value. */
  readonly countCallsBy?: string;
  /** Called after each call. Calls are timed only if this is set. */
  readonly onHandled?: (method: MethodStats, code: GrpcStatus, durationMs: number) => void;
}

/** The options with their defaults. */
export interface ServerSettings {
  readonly maxReceiveBytes: number;
  readonly maxSendBytes: number;
  readonly gzipMinBytes: number;
  readonly connectionsMax: number;
  readonly drive: DriveOptions;
}

/** How long a closed connection waits for the peer to read the last frames. */
const lingerMs = 1_000;

/** @throws RangeError when a number is out of range. */
export function resolveServerOptions(options: GrpcServerOptions): ServerSettings {
  return {
    maxReceiveBytes: positive('maxReceiveBytes', options.maxReceiveBytes ?? 4 * 1024 * 1024),
    maxSendBytes: positive('maxSendBytes', options.maxSendBytes ?? 0x7fff_ffff),
    gzipMinBytes: options.gzipMinBytes ?? 1_024,
    connectionsMax: positive('connectionsMax', options.connectionsMax ?? Number.POSITIVE_INFINITY),
    drive: {
      // Checked when the server is created, so that a wrong value is not found only by the first connection.
      http2: resolveOptions({
        minPingIntervalMs: options.minPingIntervalMs ?? 5_000,
        advertisePingInterval: options.advertisePingInterval ?? false,
        maxConcurrentStreams: options.maxConcurrentStreams ?? 16_384,
        ...options.http2,
      }),
      keepalive: {
        intervalMs: positive('keepaliveIntervalMs', options.keepaliveIntervalMs ?? 2 * 3_600_000),
        timeoutMs: positive('keepaliveTimeoutMs', options.keepaliveTimeoutMs ?? 20_000),
        withoutStreams: true,
        toleratesStalls: true,
      },
      handshakeTimeoutMs: positive('handshakeTimeoutMs', options.handshakeTimeoutMs ?? 10_000),
      headersTimeoutMs: positive('headersTimeoutMs', options.headersTimeoutMs ?? 10_000),
      lingerMs,
    },
  };
}

/** @throws RangeError */
export function positive(name: string, value: number): number {
  if (value > 0) return value;
  throw new RangeError(`${name} is ${value}; it must be more than 0`);
}
