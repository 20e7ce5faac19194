/**
 * A flag of etcd without a counterpart here. A member starts with it if the value has no effect, or if the
 * missing effect does no harm. A value that restricts access, or selects another cluster, is refused.
 */
export interface EtcdOnlyFlag {
  /** The name of the flag, and its older names. */
  readonly names: readonly string[];
  readonly isToggle: boolean;
  /**
   * The value that asks for nothing: etcd's default, or the behaviour that is always the case here. An empty
   * value asks for nothing too.
   */
  readonly idle: string;
  /** What happens with any other value. */
  readonly otherwise: 'ignored' | 'refused';
  /** The reason why there is nothing to set, or the option to use instead. It ends a sentence. */
  readonly reason: string;
}

type Row = readonly [names: string, idle: string | boolean];

function flags(otherwise: 'ignored' | 'refused', reason: string, rows: readonly Row[]): EtcdOnlyFlag[] {
  return rows.map(([names, idle]) => ({
    names: names.split(' '),
    isToggle: typeof idle === 'boolean',
    idle: String(idle),
    otherwise,
    reason,
  }));
}

/** Adds the name that a flag had before etcd 3.6. */
const graduated = (name: string): string => `${name} experimental-${name}`;

const ignored: readonly EtcdOnlyFlag[] = [
  ...flags(
    'ignored',
    'members always check each other for corruption, about once per second; see also --data-scan-interval',
    [
      [graduated('corrupt-check-time'), '0s'],
      [graduated('compact-hash-check-time'), '1m'],
      [graduated('compact-hash-check-enabled'), false],
      [graduated('initial-corrupt-check'), false],
    ],
  ),
  ...flags('ignored', 'distributed tracing is not supported', [
    [graduated('enable-distributed-tracing'), false],
    [graduated('distributed-tracing-address'), 'localhost:4317'],
    [graduated('distributed-tracing-service-name'), 'etcd'],
    [graduated('distributed-tracing-instance-id'), ''],
    [graduated('distributed-tracing-sampling-rate'), '0'],
  ]),
  ...flags('ignored', 'use node --cpu-prof or node --inspect for profiling', [['enable-pprof', false]]),
  ...flags('ignored', 'Conclave has no feature gates', [['feature-gates', '']]),
  ...flags('ignored', 'remaining lease TTLs are always preserved across leader changes', [
    [graduated('enable-lease-checkpoint'), false],
    [graduated('enable-lease-checkpoint-persist'), false],
  ]),
  ...flags('ignored', 'the store reuses free pages automatically while online', [
    [graduated('bootstrap-defrag-threshold-megabytes'), '0'],
    ['experimental-stop-grpc-service-on-defrag', false],
    ['backend-bbolt-freelist-type experimental-backend-bbolt-freelist-type', 'map'],
    ['experimental-txn-mode-write-with-shared-buffer', true],
  ]),
  ...flags('ignored', 'the log always retains 5000 entries for slow followers', [
    [graduated('snapshot-catchup-entries'), '5000'],
  ]),
  ...flags('ignored', 'dead peer connections are detected automatically within seconds', [
    ['raft-read-timeout', '5s'],
    ['raft-write-timeout', '5s'],
  ]),
  ...flags('ignored', 'memory locking is not supported; disable swap instead', [
    [graduated('memory-mlock'), false],
  ]),
  ...flags('ignored', 'SO_REUSEADDR is always enabled', [['socket-reuse-address', false]]),
  ...flags('ignored', 'SO_REUSEPORT is not supported', [['socket-reuse-port', false]]),
  ...flags('ignored', 'downgrades are not supported', [[graduated('downgrade-check-time'), '5s']]),
  ...flags('ignored', 'the v2 API is not supported', [
    ['v2-deprecation', 'write-only'],
    ['experimental-enable-v2v3', ''],
  ]),
  ...flags('ignored', 'proxy mode is not supported', [
    ['proxy-failure-wait', '5000'],
    ['proxy-refresh-interval', '30000'],
    ['proxy-dial-timeout', '1000'],
    ['proxy-write-timeout', '5000'],
    ['proxy-read-timeout', '0'],
  ]),
  ...flags('ignored', 'discovery is not supported', [
    ['discovery-fallback', 'exit'],
    ['discovery-proxy', ''],
    ['discovery-srv-name', ''],
    ['discovery-dial-timeout', '2s'],
    ['discovery-request-timeout', '5s'],
    ['discovery-keepalive-time', '2s'],
    ['discovery-keepalive-timeout', '6s'],
    ['discovery-insecure-transport', true],
    ['discovery-insecure-skip-tls-verify', false],
    ['discovery-cert', ''],
    ['discovery-key', ''],
    ['discovery-cacert', ''],
    ['discovery-user', ''],
    ['discovery-password', ''],
  ]),
  ...flags('ignored', 'the JSON API runs inside the member and needs no client certificate', [
    ['client-cert-file', ''],
    ['client-key-file', ''],
  ]),
  ...flags('ignored', "a connecting peer's address is never checked against its certificate", [
    [graduated('peer-skip-client-san-verification'), false],
  ]),
  ...flags('ignored', '--log-level applies to all components', [['log-package-levels', '']]),
  ...flags('ignored', 'log rotation is not supported', [
    [
      'log-rotation-config-json',
      '{"maxsize": 100, "maxage": 0, "maxbackups": 0, "localtime": false, "compress": false}',
    ],
  ]),
];

const initialCluster = 'discovery is not supported; list the members in --initial-cluster';

const refused: readonly EtcdOnlyFlag[] = [
  ...flags('refused', initialCluster, [
    ['discovery', ''],
    ['discovery-srv', ''],
    ['discovery-endpoints', ''],
    ['discovery-token', ''],
  ]),
  ...flags(
    'refused',
    'proxy mode is not supported; remove the flag and connect clients directly to the members',
    [['proxy', 'off']],
  ),
  ...flags(
    'refused',
    'self-signed certificates cannot authenticate peers; generate certificates with `conclave certs`',
    [['peer-auto-tls', false]],
  ),
  ...flags(
    'refused',
    'the JSON API is always enabled; use --listen-client-http-urls to serve it on a separate address',
    [['enable-grpc-gateway', true]],
  ),
  ...flags('refused', 'log rotation is not supported; use logrotate with copytruncate', [
    ['enable-log-rotation', false],
  ]),
  ...flags('refused', 'use --log-level=debug', [['debug', false]]),
];

export const etcdOnlyFlags: readonly EtcdOnlyFlag[] = [...ignored, ...refused];
