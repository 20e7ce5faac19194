import { etcdserverpb, GrpcStatus, protocolErrorNamed } from '@conclave/protocol';
import { abortable, throwIfCancelled } from '../../base/cancellation.js';
import { ClosedError, UnavailableError } from '../../base/errors.js';
import { type ClientWarning } from '../../base/host.js';
import { type Runtime } from '../../base/runtime.js';
import { Stop, type StopSignal } from '../../base/stop.js';
import {
  type Metadata,
  TransportError,
  type TransportFactory,
  type TransportOptions,
} from '../../base/transport.js';
import { canHang, isAheadOf, statusUnlessHanging } from '../auth/hanging-token.js';
import { type Tokens } from '../auth/tokens.js';
import { tlsFailure } from '../tls/tls-failure.js';
import { type TlsSource } from '../tls/tls-source.js';
import { isEncrypted, parseEndpoint } from './endpoint.js';
import { Link } from './link.js';
import { type StoreIdentity } from './store-identity.js';

export interface DialerOptions {
  readonly runtime: Runtime;
  readonly transports: TransportFactory;
  /** How long one member may take to answer the first question, in milliseconds. */
  readonly dialTimeoutMs: number;
  readonly keepalive: TransportOptions['keepalive'];
  readonly tls: TlsSource;
  readonly tokens: Tokens;
  readonly warn: (warning: ClientWarning) => void;
}

/** The kinds of members, from the most to the least useful one. */
const kinds = ['usable', 'leaderless', 'learner', 'foreign'] as const;

/**
 * A connection to a member that answered. `leaderless`: the member knows no leader now. `learner`: it has no
 * vote and serves serializable reads only. `foreign`: it belongs to another cluster than the one that was
 * seen before.
 */
export interface Dialled {
  readonly kind: (typeof kinds)[number];
  readonly link: Link;
  /** Undefined when the member refuses its status to this user. */
  readonly status: etcdserverpb.StatusResponse | undefined;
}

/** What a member knows about the cluster. */
export interface MemberView extends Pick<etcdserverpb.StatusResponse, 'header' | 'raftTerm'> {
  /** 0n if the member has no leader. Undefined if it has one, but does not name it to this user. */
  readonly leader: bigint | undefined;
}

export interface DialLimits {
  readonly timeoutMs: number;
  readonly signal: StopSignal;
}

/** What can happen to a link while it is in use. */
export interface LinkEvents {
  lost(link: Link, error: Error): void;
  overdue(link: Link): void;
  askedToMove(link: Link, decline: () => void, destination?: number): void;
  /** The attempt to connect fails, because the member responds only to requests without the token. */
  tokenHangs(link: Link): void;
}

export function isBetter(a: Dialled, b: Dialled | undefined): boolean {
  return b === undefined || kinds.indexOf(a.kind) < kinds.indexOf(b.kind);
}

/** 0n if the member shows no cluster ID without a login. */
export function clusterIdOf({ link, status }: Pick<Dialled, 'link' | 'status'>): bigint {
  return (status?.header ?? link.header)?.cluster_id ?? 0n;
}

const txnPath = '/etcdserverpb.KV/Txn';

/** Loopback addresses, where no other machine can listen. */
const ownMachine = /^(localhost|127\.\d+\.\d+\.\d+|::1)$/;

/** Connects to members and finds out what they can do. */
export class Dialer {
  private readonly warnings = new Set<string>();
  private readonly closed = new Stop();
  /** The interval between pings. It doubles whenever a server complains (gRPC's proposal A8). */
  private pingEveryMs: number;

  constructor(private readonly options: DialerOptions) {
    this.pingEveryMs = options.keepalive.timeMs;
  }

  /** @throws TlsError, CancelledError, ClosedError, UnavailableError if the token hangs, or else TransportError (rejects). */
  async dial(
    endpoint: string,
    identity: StoreIdentity,
    events: LinkEvents,
    { timeoutMs, signal }: DialLimits,
  ): Promise<Dialled> {
    let link: Link | undefined;
    try {
      link = await this.open(endpoint, {
        onLost: (error) => link && events.lost(link, error),
        onOverdue: () => link && events.overdue(link),
        onAskedToMove: (decline, to) =>
          link === undefined ? decline() : events.askedToMove(link, decline, to),
      });
      throwIfCancelled(signal);
      const status = await abortable(this.firstProbe(link, timeoutMs), signal);
      if (status !== 'hanging') return { kind: kindOf(link, status, identity), link, status };
      events.tokenHangs(link);
      const message = `${endpoint} does not respond to the login token; it lags, or was restored`;
      throw new UnavailableError(message, { endpoint });
    } catch (caught) {
      link?.close();
      throw this.explained(caught, endpoint);
    }
  }

  /** Closes every link, including separate ones and retired ones with running calls, and opens no more. */
  close(): void {
    this.closed.abort(new ClosedError());
  }

  /** Opens a separate connection for the duration of `use`. @throws as {@link dial} */
  async withLink<T>(endpoint: string, use: (link: Link) => Promise<T>): Promise<T> {
    let link: Link | undefined;
    try {
      link = await this.open(endpoint, { onLost: () => undefined });
      return await use(link);
    } catch (caught) {
      throw this.explained(caught, endpoint);
    } finally {
      link?.close();
    }
  }

  /**
   * Asks the member for a sign of life. The result is undefined when the member is alive but refuses its
   * status to this user.
   */
  probe(
    link: Link,
    timeoutMs: number = this.options.dialTimeoutMs,
  ): Promise<etcdserverpb.StatusResponse | undefined> {
    return statusOf(link, timeoutMs, this.options.tokens.metadata);
  }

  /** As {@link probe}, but returns `hanging` if the member responds only to a request without the token. */
  probeToken(
    link: Link,
    timeoutMs: number = this.options.dialTimeoutMs,
    onRejected?: (error: TransportError) => void,
  ): Promise<etcdserverpb.StatusResponse | undefined | 'hanging'> {
    const { tokens, runtime, dialTimeoutMs } = this.options;
    const withToken = (): Promise<etcdserverpb.StatusResponse | undefined> =>
      statusOf(link, timeoutMs, tokens.metadata, onRejected);
    if (!canHang(tokens.now())) return withToken();
    return statusUnlessHanging({
      clock: runtime.clock,
      // Both waits together leave half of the dial timeout for the network.
      graceMs: dialTimeoutMs / 4,
      withToken,
      withoutToken: () => statusOf(link, timeoutMs, tokens.anonymous.metadata),
    });
  }

  /**
   * Requests the member's view of the cluster. A client with a password logs in over this link if necessary, because the
   * token of an idle client may have expired. The result is undefined when the token was rejected; the next call renews it.
   */
  async viewOf(link: Link): Promise<MemberView | undefined> {
    const { dialTimeoutMs, tokens } = this.options;
    const used = tokens.hasPassword ? await tokens.on(link) : undefined;
    const { metadata } = used ?? tokens;
    try {
      return await link.probe(dialTimeoutMs, metadata);
    } catch (error) {
      if (!(error instanceof TransportError)) throw error;
      if (protocolErrorNamed(error.message) === 'PermissionDenied')
        return this.viewWithoutStatus(link, metadata);
      if (used === undefined ? isRefused(error) : tokens.judge(used, error) === 'renewable') return undefined;
      throw error;
    }
  }

  /** True if the member of the link is a voter with a leader. Never rejects. */
  async hasLeader(link: Link): Promise<boolean> {
    const { dialTimeoutMs: timeoutMs, tokens } = this.options;
    try {
      const status = await this.probe(link);
      if (status !== undefined) return status.leader !== 0n && !status.isLearner;
      // A login needs a leader, so it cannot come first. Members check `hasleader` before the token.
      await headerOf(link, timeoutMs, { ...tokens.metadata, hasleader: 'true' });
      return true;
    } catch (error) {
      return error instanceof TransportError && isRefused(error);
    }
  }

  /**
   * A restarted member knows no token, and a restored one lets it hang. Discarding it now spares each stream a rejection
   * and a retry delay. It does not log in, because the member may lack a leader or belong to another cluster.
   */
  private async firstProbe(
    link: Link,
    timeoutMs: number,
  ): Promise<etcdserverpb.StatusResponse | undefined | 'hanging'> {
    const { tokens } = this.options;
    const used = tokens.now();
    let isDenied = false;
    const status = await this.probeToken(link, timeoutMs, (error) => {
      if (used !== undefined && tokens.hasPassword) tokens.judge(used, error);
      isDenied = protocolErrorNamed(error.message) === 'PermissionDenied';
    });
    if (used !== undefined && status !== 'hanging' && isAheadOf(status, used)) tokens.discard(used);
    if (isDenied) await this.identify(link, timeoutMs);
    return status;
  }

  /** For a member that reports its status only to root. The result is undefined while it has no leader. */
  private async viewWithoutStatus(link: Link, metadata: Metadata): Promise<MemberView | undefined> {
    try {
      const header = await headerOf(link, this.options.dialTimeoutMs, { ...metadata, hasleader: 'true' });
      return { header, leader: undefined, raftTerm: header?.raft_term ?? 0n };
    } catch (error) {
      if (error instanceof TransportError && protocolErrorNamed(error.message) === 'NoLeader')
        return undefined;
      throw error;
    }
  }

  /** Finds the cluster of a member that reports its status only to root. */
  private async identify(link: Link, timeoutMs: number): Promise<void> {
    const { metadata } = this.options.tokens;
    try {
      link.noteHeader(await headerOf(link, timeoutMs, metadata));
    } catch (error) {
      // A member that rejects the request is still alive.
      if (!(error instanceof TransportError) || protocolErrorNamed(error.message) === undefined) throw error;
    }
  }

  private async open(
    endpoint: string,
    events: Pick<TransportOptions, 'onLost' | 'onOverdue' | 'onAskedToMove'>,
  ): Promise<Link> {
    const { transports, keepalive, tls, tokens, runtime } = this.options;
    const { host, scheme } = parseEndpoint(endpoint);
    const options = scheme === 'http' ? undefined : await tls.next();
    throwIfCancelled(this.closed);
    const isClear = !isEncrypted(endpoint, options !== undefined);
    if (isClear && tokens.areUsed && !ownMachine.test(host)) {
      const message = `auth: the connection to ${endpoint} is not encrypted, so others can read the credentials; use https://`;
      this.warnOnce({ code: 'credentials-in-clear', message });
    }
    const transportOptions: TransportOptions = {
      keepalive: { ...keepalive, timeMs: this.pingEveryMs },
      onTooManyPings: () => this.pingLess(endpoint),
      ...events,
      ...(options === undefined ? {} : { tls: options, nextTls: () => tls.next() }),
    };
    return new Link(endpoint, transports, transportOptions, runtime.clock, this.closed);
  }

  private pingLess(endpoint: string): void {
    this.pingEveryMs *= 2;
    const message = `${endpoint} closed the connection because it was pinged too often; now every ${this.pingEveryMs} ms: set keepalive.time to that`;
    this.warnOnce({ code: 'too-many-pings', message });
  }

  private explained(caught: unknown, endpoint: string): Error {
    const failure = tlsFailure(caught, endpoint);
    if (failure !== undefined) {
      this.warnOnce({ code: 'tls-failed', message: failure.message });
      return failure;
    }
    return caught instanceof Error ? caught : new TransportError(GrpcStatus.Unknown, String(caught), true);
  }

  private warnOnce(warning: ClientWarning): void {
    if (this.warnings.has(warning.message)) return;
    this.warnings.add(warning.message);
    this.options.warn(warning);
  }
}

function kindOf(
  link: Link,
  status: etcdserverpb.StatusResponse | undefined,
  identity: StoreIdentity,
): Dialled['kind'] {
  if (!identity.matches(clusterIdOf({ link, status }))) return 'foreign';
  if (status === undefined) return 'usable';
  if (status.isLearner) return 'learner';
  return status.leader === 0n ? 'leaderless' : 'usable';
}

/** Requests a response header with an empty transaction, which needs no permission. */
async function headerOf(
  link: Link,
  timeoutMs: number,
  metadata: Metadata,
): Promise<etcdserverpb.ResponseHeader | undefined> {
  const bytes = await link.unary(txnPath, new Uint8Array(), { metadata, timeoutMs });
  return etcdserverpb.TxnResponse.decode(bytes).header;
}

async function statusOf(
  link: Link,
  timeoutMs: number,
  metadata: Metadata,
  onRejected?: (error: TransportError) => void,
): Promise<etcdserverpb.StatusResponse | undefined> {
  try {
    return await link.probe(timeoutMs, metadata);
  } catch (error) {
    if (!(error instanceof TransportError) || !isRefused(error)) throw error;
    onRejected?.(error);
    return undefined;
  }
}

/**
 * The member rejects the token, so it is alive. The next call renews the token. Without a token, etcd takes the name in
 * a client certificate for the user, who need not exist.
 */
function isRefused(error: TransportError): boolean {
  const reason = protocolErrorNamed(error.message);
  return (
    reason === 'InvalidAuthToken' ||
    reason === 'AuthOldRevision' ||
    reason === 'UserEmpty' ||
    reason === 'UserNotFound' ||
    reason === 'PermissionDenied'
  );
}
