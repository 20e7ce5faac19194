import { GrpcChannel, type ClientTlsOptions, type Runtime } from '@conclave/grpc';
import { type Logger } from '../engine/platform/logger.js';
import { type MemberId } from '../engine/raft/message.js';
import { type Lane } from './message-kinds.js';
import { type PeerMetrics } from './peer-metrics.js';
import { type RefusalLog } from './refusal-log.js';

/** Sizes and times of the network between members; see {@link defaultLimits}. */
export interface PeerLimits {
  /** The limit for messages that wait for a member, in bytes, for each lane. */
  readonly queueBytes: Readonly<Record<Lane, number>>;
  /** Messages are joined to batches of up to this size. */
  readonly batchBytes: number;
  /** The largest batch that is accepted from a member. A single message may be as large. */
  readonly receiveBytesMax: number;
  /** An attempt to connect is slow after this time. It stays open, and the next one may start. */
  readonly connectTimeoutMs: number;
  /** The most open attempts for one connection. A further attempt replaces the oldest. */
  readonly connectAttemptsMax: number;
  /** Either side closes a connection whose handshake takes longer. */
  readonly handshakeTimeoutMs: number;
  /**
   * A member that is silent for `keepaliveIntervalMs` is pinged. After further silence of
   * `keepaliveTimeoutMs` the connection counts as dead.
   */
  readonly keepaliveIntervalMs: number;
  readonly keepaliveTimeoutMs: number;
  /** The first and the longest pause between attempts to connect. */
  readonly retryFirstMs: number;
  readonly retryLongestMs: number;
  readonly probeIntervalMs: number;
  /** How long a caller waits for the process at its member's registered URL to respond, before it is accepted. */
  readonly cloneCheckMs: number;
  /** The bytes of a snapshot in one message. */
  readonly chunkBytes: number;
  /** Either side gives up a transfer that makes no progress for this long. */
  readonly snapshotStallMs: number;
}

export const defaultLimits: PeerLimits = {
  queueBytes: { urgent: 4 << 20, bulk: 64 << 20 },
  batchBytes: 1 << 20,
  receiveBytesMax: 64 << 20,
  connectTimeoutMs: 3_000,
  connectAttemptsMax: 8,
  handshakeTimeoutMs: 30_000,
  keepaliveIntervalMs: 1_000,
  keepaliveTimeoutMs: 2_000,
  retryFirstMs: 20,
  retryLongestMs: 1_000,
  probeIntervalMs: 4_000,
  cloneCheckMs: 2_000,
  chunkBytes: 256 << 10,
  snapshotStallMs: 60_000,
};

/** What all classes of a member's network share. */
export interface PeerDependencies {
  readonly runtime: Runtime;
  readonly logger: Logger;
  readonly metrics: PeerMetrics;
  readonly refusals: RefusalLog;
  readonly limits: PeerLimits;
  readonly clusterId: bigint;
  readonly memberId: MemberId;
  /** Random at each start and never stored, so that a copy of this member's disk has another one. */
  readonly processId: bigint;
  /** The URLs at which other members reach this one. */
  readonly peerUrls: readonly string[];
  /**
   * Called for each https connection, so that certificates can be replaced. @throws when they cannot be read.
   */
  readonly tls: () => ClientTlsOptions;
  /** Called with an unexpected exception. The member must stop. */
  readonly onDefect: (error: unknown, where: string) => void;
}

/**
 * A channel to one URL of a member. It is not connected yet.
 *
 * @throws TypeError when the URL is malformed; any error of `tls`.
 */
export function openPeerChannel(
  context: Pick<PeerDependencies, 'runtime' | 'limits' | 'tls' | 'onDefect'>,
  url: string,
) {
  const { runtime, limits, tls, onDefect } = context;
  const { protocol, hostname, port } = new URL(url);
  const isTls = protocol === 'https:';
  const name = hostname.replace(/^\[|\]$/g, '');
  const target = {
    // A member that is told to listen on `localhost` listens on this address.
    host: name === 'localhost' ? '127.0.0.1' : name,
    port: port === '' ? (isTls ? 443 : 80) : Number(port),
    ...(isTls ? { tls: { serverName: name, ...tls() } } : {}),
  };
  return new GrpcChannel(
    {
      target,
      connectTimeoutMs: limits.handshakeTimeoutMs,
      keepaliveIntervalMs: limits.keepaliveIntervalMs,
      keepaliveTimeoutMs: limits.keepaliveTimeoutMs,
      keepaliveWithoutStreams: true,
      keepaliveToleratesStalls: true,
      onDefect: (error) => onDefect(error, 'the network between members'),
    },
    runtime,
  );
}

/**
 * True when a connection failed because nothing listens at the port. The machine answered, so the process is
 * gone.
 */
export function isConnectionRefused(error: unknown): boolean {
  for (let cause = error, depth = 0; cause instanceof Error && depth < 8; cause = cause.cause, depth++) {
    if ('code' in cause && cause.code === 'ECONNREFUSED') return true;
  }
  return false;
}

/** A member's id in the form that people read. */
export function idText(id: MemberId): string {
  return id.toString(16);
}
