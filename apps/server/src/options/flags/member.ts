import { choice, duration, text, toggle, urlList, wholeNumber } from '../flag.js';

/** Options of a single member: its name, its disk, its addresses and its limits. */
export const memberFlags = {
  name: text('name', 'default', 'Human-readable name of this member.'),
  dataDir: text('data-dir', '', 'Path to the data directory.', { defaultNote: '${name}.etcd' }),
  walDir: text('wal-dir', '', 'Path to a dedicated directory for the write-ahead log (WAL).', {
    defaultNote: 'inside the data directory',
  }),
  port: wholeNumber(
    'port',
    2379,
    { min: 1, max: 65_534 },
    'Client port; the peer port is this port plus 1. Provides the defaults for the client and peer URL flags.',
  ),
  listenClientUrls: urlList(
    'listen-client-urls',
    'http://localhost:2379',
    'URLs to listen on for client traffic (gRPC and HTTP). Use unix://path for a Unix socket.',
    { takesSockets: true },
  ),
  listenClientHttpUrls: urlList(
    'listen-client-http-urls',
    '',
    'URLs to listen on for HTTP client traffic. If set, --listen-client-urls serves gRPC only.',
  ),
  listenPeerUrls: urlList(
    'listen-peer-urls',
    'http://localhost:2380',
    'URLs to listen on for peer traffic. The host [::] means all IPv4 and IPv6 addresses.',
  ),
  heartbeatInterval: duration(
    'heartbeat-interval',
    '100',
    { min: 1, max: 10_000, plainUnit: 'ms' },
    'Interval between leader heartbeats.',
  ),
  electionTimeout: duration(
    'election-timeout',
    '1000',
    { min: 5, max: 50_000, plainUnit: 'ms' },
    'Time without a leader heartbeat before a follower starts an election. ' +
      'Must be at least five times --heartbeat-interval.',
  ),
  quotaBackendBytes: wholeNumber(
    'quota-backend-bytes',
    0,
    { min: -1, max: Number.MAX_SAFE_INTEGER, unit: 'bytes' },
    'Store size at which writes are rejected and the NOSPACE alarm is raised. 0 means 2 GiB; -1 disables the quota.',
  ),
  maxTxnOps: wholeNumber(
    'max-txn-ops',
    128,
    { min: 1, max: 1_000_000, unit: 'operations' },
    'Maximum number of operations in a transaction.',
  ),
  maxRequestBytes: wholeNumber(
    'max-request-bytes',
    1_572_864,
    { min: 1_024, max: 1_073_741_824, unit: 'bytes' },
    'Maximum size of a client request. Values above 10485760 are not recommended.',
  ),
  maxConcurrentStreams: wholeNumber(
    'max-concurrent-streams',
    16_384,
    { min: 1, max: 4_294_967_295, unit: 'streams' },
    'Maximum number of concurrent streams per client connection.',
  ),
  clientMemoryBytes: wholeNumber(
    'client-memory-bytes',
    536_870_912,
    { min: 16_777_216, max: Number.MAX_SAFE_INTEGER, unit: 'bytes' },
    'Memory limit for unread responses and incomplete requests. When it is exceeded, the slowest clients are disconnected.',
  ),
  grpcKeepaliveMinTime: duration(
    'grpc-keepalive-min-time',
    '1s',
    { min: 0, max: 86_400_000 },
    'Minimum interval between client keepalive pings. Clients that ping more often are disconnected. With 5s or more, idle SDK clients send no failover probes.',
  ),
  grpcKeepaliveInterval: duration(
    'grpc-keepalive-interval',
    '2h',
    { min: 0, max: 2_073_600_000 },
    'Idle time before the server sends a keepalive ping to a client. 0 disables pings.',
  ),
  grpcKeepaliveTimeout: duration(
    'grpc-keepalive-timeout',
    '20s',
    { min: 0, max: 86_400_000 },
    'Time to wait for a keepalive ping response before closing the connection. 0 disables the timeout.',
  ),
} as const;

const noSnapshots = 'the log is truncated whenever the store is flushed to disk';

/** Flags of etcd that are accepted without effect. */
export const inertMemberFlags = {
  snapshotCount: wholeNumber(
    'snapshot-count',
    10_000,
    { min: 1, max: Number.MAX_SAFE_INTEGER, unit: 'entries' },
    'Number of committed entries that triggers a snapshot in etcd.',
    { withoutEffect: noSnapshots },
  ),
  maxSnapshots: wholeNumber(
    'max-snapshots',
    5,
    { min: 0, max: 1_000_000, unit: 'files' },
    'Maximum number of snapshot files to retain.',
    {
      withoutEffect: noSnapshots,
    },
  ),
  maxWals: wholeNumber(
    'max-wals',
    5,
    { min: 0, max: 1_000_000, unit: 'files' },
    'Maximum number of WAL files to retain.',
    {
      withoutEffect: noSnapshots,
    },
  ),
  backendBatchInterval: text('backend-batch-interval', '', 'Maximum time between backend commits.', {
    withoutEffect: 'the store schedules its flushes automatically',
  }),
  backendBatchLimit: wholeNumber(
    'backend-batch-limit',
    0,
    { min: 0, max: Number.MAX_SAFE_INTEGER, unit: 'operations' },
    'Maximum number of operations per backend commit.',
    { withoutEffect: 'the store schedules its flushes automatically' },
  ),
  initialElectionTickAdvance: toggle(
    'initial-election-tick-advance',
    true,
    'Shorten the first election timeout after startup.',
    {
      withoutEffect: 'a single-member cluster elects its leader immediately',
    },
  ),
  logger: choice('logger', 'zap', ['zap', 'capnslog'], 'Logging library that etcd uses.', {
    withoutEffect: 'logs are always structured',
  }),
  enableV2: toggle('enable-v2', false, 'Serve the etcd v2 API.', {
    withoutEffect: 'the v2 API was removed in etcd 3.6 and is not supported',
  }),
} as const;
