import { isObservable, type Observable } from 'rxjs';
import { isMainThread } from 'node:worker_threads';
import { type BackoffOptions } from '../base/backoff.js';
import { abortable } from '../base/cancellation.js';
import { type Duration, durationMs } from '../base/duration.js';
import { classify } from '../base/error-mapping.js';
import { InvalidArgumentError } from '../base/errors.js';
import { type ExitRoute, txnPath } from '../base/exit/exit-thread.js';
import { sendAtExit } from '../base/exit/process-exit.js';
import { type Host, type OnExit } from '../base/host.js';
import { type Runtime } from '../base/runtime.js';
import { type TlsOptions, type TransportFactory, type TransportOptions } from '../base/transport.js';
import { LocalHandover } from '../handover/local-handover.js';
import { TmpfsFolder } from '../handover/tmpfs-folder.js';
import { methodLabel, observedTransports } from '../telemetry/observed-transport.js';
import { type Credentials, credentialsOf } from './auth/credentials.js';
import { Tokens } from './auth/tokens.js';
import { clientName, type ReadsConfiguration } from './client-name.js';
import { type ClientNetwork } from './client-network.js';
import { requestClusterTime } from './cluster/cluster-time.js';
import { RemoteCluster } from './cluster/cluster.js';
import { Discovery } from './cluster/discovery.js';
import { Caller } from './connection/caller.js';
import { ClusterConnection } from './connection/connection.js';
import { parseEndpoint } from './connection/endpoint.js';
import { RetryBudget } from './connection/retry-budget.js';
import { exitRoute } from './exit-route.js';
import { grpcTransport } from './grpc-transport.js';
import { RemoteKvStore } from './remote-kv-store.js';
import { type TlsFiles } from './tls/tls-options.js';
import { tlsSource } from './tls/tls-source.js';

/** How a client finds the members, and how it connects to them. */
export interface NetworkOptions {
  /**
   * Member URLs, or `host:port`, which uses TLS if `tls` is set. Setting this option disables all of
   * `CONCLAVE_URL`, including its credentials, CA, scope, app, environment and app key. Default: from
   * `CONCLAVE_URL`.
   */
  readonly endpoints?: readonly string[] | Observable<readonly string[]>;
  /** Time limit of a call with all its retries; default 5 s. */
  readonly requestTimeout?: Duration;
  /** How long to wait for a connection to one member before also trying the next. Default: 2 s. */
  readonly dialTimeout?: Duration;
  /** HTTP/2 pings that detect dead connections. */
  readonly keepalive?: {
    /** The interval between HTTP/2 pings. Setting it disables the failover probes of an idle client. Default: 10 s. */
    readonly time?: Duration;
    /** How long to wait for a ping response before closing the connection. Default: 3 s. */
    readonly timeout?: Duration;
  };
  /** Members without a leader reject this client's watches and leases. Default: true. */
  readonly requireLeader?: boolean;
  /**
   * `{ username, password }`, or `{ token }` with an async function. `none` sends no credentials. Default:
   * from `CONCLAVE_URL`, or else `CONCLAVE_TOKEN` (`<user>:<password>`).
   */
  readonly auth?: Credentials | 'none';
  /** Certificates, as content or files. Default: for `https://`, the CA in `CONCLAVE_URL`, or else system CAs. */
  readonly tls?: TlsOptions | TlsFiles;
  /**
   * Follows the cluster's member list, with `endpoints` as the fallback. Leave it off behind a proxy or port
   * mapping, where advertised addresses are unreachable. Default: off; with `CONCLAVE_URL`, the members are
   * the fallback.
   */
  readonly discovery?: {
    /** The refresh interval, with ±20% jitter. Default: 30 s. */
    readonly every?: Duration;
  };
  /** Retries a serializable read through the leader if it is older than what the client has seen. Default: true. */
  readonly monotonicReads?: boolean;
  /**
   * Retries per second for the whole client; 0 disables them. Unused retries accumulate for 10 s. First
   * attempts are not limited. Default: 10.
   */
  readonly retryBudget?: number;
}

/** Marks endpoints that come from a connection URL, which may be older than the cluster's member list. */
export const fromUrl: unique symbol = Symbol.for('conclave.endpointsFromUrl');

/** The network options of a client, and the transport. */
export interface RemoteOptions extends NetworkOptions {
  readonly endpoints: NonNullable<NetworkOptions['endpoints']>;
  /** The CA certificates (PEM) to trust unless `tls` names others. */
  readonly defaultCa?: string | undefined;
  readonly [fromUrl]?: boolean;
  readonly retry?: { readonly max?: Duration };
  readonly transport?: TransportFactory;
  readonly config?: ReadsConfiguration | undefined;
}

export const defaultRequestTimeoutMs = 5_000;

const metadata = { 'client-api-version': '3.6' } as const;

/** Connects to remote members and returns the store on top. @throws InvalidArgumentError */
export function remoteNetwork(
  options: RemoteOptions,
  runtime: Runtime,
  backoff: BackoffOptions,
  host: Host,
  leaseRemainingMs: () => number,
): { readonly store: RemoteKvStore; readonly network: ClientNetwork } {
  checkEncryption(options);
  const { clock } = runtime;
  const warn = host.warn.bind(host);
  const requestTimeoutMs = positive(options.requestTimeout ?? defaultRequestTimeoutMs, 'requestTimeout');
  const credentials = credentialsOf(options.auth);
  const tokens = new Tokens({
    credentials,
    metadata,
    clock,
    timeoutMs: requestTimeoutMs,
    warn,
    unanswered: (link, error) => connection.report(link, classify(error)),
  });
  const given = options.transport ?? grpcTransport;
  const background = host.hold !== undefined;
  const userAgent = clientName(options.config, runtime.random);
  const transport: TransportFactory = (endpoint, rest) => given(endpoint, { ...rest, background, userAgent });
  const tls = tlsSource(options.tls, { clock, warn, defaultCa: options.defaultCa });
  const connection: ClusterConnection = new ClusterConnection({
    endpoints: options.endpoints,
    hasTlsOptions: options.tls !== undefined || options.defaultCa !== undefined,
    transports: observedTransports(transport, host.telemetry, clock),
    runtime,
    backoff,
    hasExplicitMax: options.retry?.max !== undefined,
    leaseRemainingMs,
    dialTimeoutMs: positive(options.dialTimeout ?? '2s', 'dialTimeout'),
    keepalive: keepaliveOf(options),
    tls,
    tokens,
    warn,
  });
  connection.state$.subscribe(({ kind }) => {
    const link = connection.current();
    if (kind === 'connected' && link !== undefined)
      void connection.introduce(link).then(() => store.revisionCheck.link(link));
  });
  const caller = new Caller(connection, {
    runtime,
    requestTimeoutMs,
    retry: backoff,
    tokens,
    budget: budgetOf(options.retryBudget ?? 10, runtime),
    monotonicReads: options.monotonicReads ?? true,
    onRetry: (path) =>
      host.telemetry?.meter?.count('conclave_client_retries_total', { method: methodLabel(path) }),
  });
  const cluster = new RemoteCluster(connection, caller, tokens);
  const discovery = discoveryOf(options, runtime, connection, cluster);
  const route = (): ExitRoute => exitRoute(connection, tokens, tls);
  const onExit: OnExit = (abandon) =>
    sendAtExit((obstacle) => ({
      ...route(),
      sequences: abandon(obstacle).map((message) => [{ path: txnPath, message }]),
    }));
  const requireLeader = options.requireLeader ?? true;
  const store = new RemoteKvStore(connection, caller, tokens, { requireLeader, clock });
  const isReal = background && given === grpcTransport;
  // The end of a worker thread would look like the end of its process.
  const handover =
    isReal && isMainThread ? new LocalHandover({ folder: new TmpfsFolder(), store, clock, warn }) : undefined;
  const network: ClientNetwork = {
    connection$: connection.state$,
    cluster,
    requestTimeoutMs,
    // Only a client with the system clock has holds. A simulated clock differs from the members' on purpose.
    time: background ? () => requestClusterTime(caller) : undefined,
    username: credentials !== undefined && 'username' in credentials ? credentials.username : undefined,
    ...(isReal && { onExit, exitRoute: route, handover }),
    ready: async (signal) => {
      await abortable(connection.acquire(), signal);
    },
    close: () => {
      discovery?.stop();
      handover?.close();
      connection.close();
      tokens.close();
    },
  };
  return { store, network };
}

function discovers(options: RemoteOptions): boolean {
  return options.discovery !== undefined || options[fromUrl] === true;
}

function keepaliveOf(options: RemoteOptions): TransportOptions['keepalive'] {
  const { keepalive, endpoints } = options;
  const canFailOver = discovers(options) || isObservable(endpoints) || endpoints.length > 1;
  return {
    timeMs: positive(keepalive?.time ?? '10s', 'keepalive.time'),
    timeoutMs: positive(keepalive?.timeout ?? '3s', 'keepalive.timeout'),
    ...(canFailOver && keepalive?.time === undefined ? { probeMs: 2_000 } : {}),
  };
}

function discoveryOf(
  options: RemoteOptions,
  runtime: Runtime,
  connection: ClusterConnection,
  cluster: RemoteCluster,
): Discovery | undefined {
  if (!discovers(options)) return undefined;
  const { discovery } = options;
  return new Discovery({
    cluster,
    connection$: connection.state$,
    runtime,
    everyMs: positive(discovery?.every ?? '30s', 'discovery.every'),
    found: (members) =>
      discovery === undefined ? connection.fallBackTo(members) : connection.discover(members),
  });
}

/** Refuses certificates together with only unencrypted endpoints, which must be a mistake. */
function checkEncryption({ endpoints, tls, discovery }: RemoteOptions): void {
  if (tls === undefined || discovery !== undefined || isObservable(endpoints)) return;
  const areClear =
    endpoints.length > 0 && endpoints.every((endpoint) => parseEndpoint(endpoint).scheme === 'http');
  if (!areClear) return;
  throw new InvalidArgumentError(
    'tls: no endpoint is encrypted; use https://, or host:port without a scheme',
  );
}

function budgetOf(perSecond: number, { clock }: Runtime): RetryBudget {
  if (!Number.isFinite(perSecond) || perSecond < 0) {
    throw new InvalidArgumentError(
      `retryBudget: ${perSecond} is not a non-negative number of retries per second`,
    );
  }
  return new RetryBudget(perSecond, clock);
}

/** @throws InvalidArgumentError for a duration that is malformed or not positive. */
export function positive(value: Duration, option: string): number {
  const ms = durationMs(value, option);
  if (ms <= 0) throw new InvalidArgumentError(`${option}: ${String(value)} must be greater than 0`);
  return ms;
}
