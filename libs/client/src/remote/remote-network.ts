import { isObservable, type Observable } from 'rxjs';
import { type BackoffOptions } from '../base/backoff.js';
import { abortable } from '../base/cancellation.js';
import { type Duration, durationMs } from '../base/duration.js';
import { classify } from '../base/error-mapping.js';
import { InvalidArgumentError } from '../base/errors.js';
import { type Host } from '../base/host.js';
import { type Runtime } from '../base/runtime.js';
import { type TlsOptions, type TransportFactory, type TransportOptions } from '../base/transport.js';
import { methodLabel, observedTransports } from '../telemetry/observed-transport.js';
import { type Credentials, credentialsOf } from './auth/credentials.js';
import { Tokens } from './auth/tokens.js';
import { clientName, type ReadsConfiguration } from './client-name.js';
import { type ClientNetwork } from './client-network.js';
import { RemoteCluster } from './cluster/cluster.js';
import { Discovery } from './cluster/discovery.js';
import { Caller } from './connection/caller.js';
import { ClusterConnection } from './connection/connection.js';
import { parseEndpoint } from './connection/endpoint.js';
import { RetryBudget } from './connection/retry-budget.js';
import { grpcTransport } from './grpc-transport.js';
import { RemoteKvStore } from './remote-kv-store.js';
import { type TlsFiles } from './tls/tls-options.js';
import { tlsSource } from './tls/tls-source.js';

/** How a client finds the members, and how it connects to them. */
export interface NetworkOptions {
  /**
   * The addresses of members (`http://host:port`, `https://host:port`, or `host:port`, which is encrypted
   * when `tls` is given), as a fixed or a changing list. Default: those in the variable `CONCLAVE_URL`, which
   * then also supplies the defaults for credentials, CA, scope, app, environment and app key.
   */
  readonly endpoints?: readonly string[] | Observable<readonly string[]>;
  /** Time limit of a call with all its retries; default 5 s. */
  readonly requestTimeout?: Duration;
  /** How long one member may take to answer when connecting; default 2 s. */
  readonly dialTimeout?: Duration;
  /** HTTP/2 pings that find dead connections; default 10 s and 3 s. */
  readonly keepalive?: { readonly time?: Duration; readonly timeout?: Duration };
  /** When true, the default, members without a leader refuse watches and leases of this client. */
  readonly requireLeader?: boolean;
  /**
   * The credentials of the client. Default: the token in `CONCLAVE_URL`, or else the variable `CONCLAVE_TOKEN`,
   * `<user>:<password>`. Without any, or with `none`, a server with authentication refuses calls with UnauthorizedError.
   */
  readonly auth?: Credentials | 'none';
  /**
   * Certificates, as content or as files. Default: the CA in `CONCLAVE_URL`, or else the authorities of the
   * system, for endpoints that begin with `https://`.
   */
  readonly tls?: TlsOptions | TlsFiles;
  /**
   * Finds further members through the member list of the cluster, every `every` (default 30 s, ±20 %), and
   * stops using members that left. `endpoints` are used until the first list arrives, and when none of the
   * listed members answers. Default off: behind a proxy or a port mapping, members advertise addresses that
   * this process cannot reach.
   */
  readonly discovery?: { readonly every?: Duration };
  /**
   * Reads never go back in time, whichever member answers. When a serializable answer is older than what the
   * client has seen, the read is made again through the leader. Default true.
   */
  readonly monotonicReads?: boolean;
  /**
   * The number of retries per second for all calls of the client together. Unused retries are kept for ten
   * seconds. Beyond the budget a failed call is not retried. First attempts are never held back. Default 10;
   * 0 disables retries.
   */
  readonly retryBudget?: number;
}

/** The network options of a client, and the transport. */
export interface RemoteOptions extends NetworkOptions {
  readonly endpoints: NonNullable<NetworkOptions['endpoints']>;
  /** The CA certificates (PEM) to trust unless `tls` names others. */
  readonly defaultCa?: string | undefined;
  readonly transport?: TransportFactory;
  readonly config?: ReadsConfiguration | undefined;
}

const metadata = { 'client-api-version': '3.6' } as const;

/** Connects to remote members and returns the store on top. @throws InvalidArgumentError */
export function remoteNetwork(
  options: RemoteOptions,
  runtime: Runtime,
  backoff: BackoffOptions,
  host: Host,
): { readonly store: RemoteKvStore; readonly network: ClientNetwork } {
  checkEncryption(options);
  const { clock } = runtime;
  const warn = host.warn.bind(host);
  const requestTimeoutMs = positive(options.requestTimeout ?? '5s', 'requestTimeout');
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
  const connection: ClusterConnection = new ClusterConnection({
    endpoints: options.endpoints,
    transports: observedTransports(transport, host.telemetry, clock),
    runtime,
    backoff,
    dialTimeoutMs: positive(options.dialTimeout ?? '2s', 'dialTimeout'),
    keepalive: keepaliveOf(options),
    tls: tlsSource(options.tls, { clock, warn, defaultCa: options.defaultCa }),
    tokens,
    warn,
  });
  connection.state$.subscribe(({ kind }) => {
    const link = connection.current();
    if (kind === 'connected' && link !== undefined) void tokens.introduce(link);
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
  const cluster = new RemoteCluster(connection, caller, requestTimeoutMs);
  const discovery = discoveryOf(options, runtime, connection, cluster);
  const network: ClientNetwork = {
    connection$: connection.state$,
    cluster,
    username: credentials !== undefined && 'username' in credentials ? credentials.username : undefined,
    ready: async (signal) => {
      await abortable(connection.acquire(), signal);
    },
    close: () => {
      discovery?.stop();
      connection.close();
    },
  };
  const requireLeader = options.requireLeader ?? true;
  return { store: new RemoteKvStore(connection, caller, tokens, { requireLeader, clock }), network };
}

function keepaliveOf({ keepalive, endpoints, discovery }: RemoteOptions): TransportOptions['keepalive'] {
  const canFailOver = discovery !== undefined || isObservable(endpoints) || endpoints.length > 1;
  return {
    timeMs: positive(keepalive?.time ?? '10s', 'keepalive.time'),
    timeoutMs: positive(keepalive?.timeout ?? '3s', 'keepalive.timeout'),
    ...(canFailOver && keepalive?.time === undefined ? { probeMs: 2_000 } : {}),
  };
}

function discoveryOf(
  options: NetworkOptions,
  runtime: Runtime,
  connection: ClusterConnection,
  cluster: RemoteCluster,
): Discovery | undefined {
  if (options.discovery === undefined) return undefined;
  return new Discovery({
    cluster,
    connection$: connection.state$,
    runtime,
    everyMs: positive(options.discovery.every ?? '30s', 'discovery.every'),
    found: (members) => connection.discover(members),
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
