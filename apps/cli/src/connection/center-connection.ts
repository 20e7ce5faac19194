import { CenterClient, type Session } from '@conclave/center-api';
import { type Terminal } from '../terminal.js';
import { CenterFailover, type failoverTimes, type Probe } from './center-failover.js';
import { defaultFetch, directFetch } from './center-fetch.js';
import { type UserCredentials } from './credentials.js';
import { type TlsMaterial } from './tls.js';

export interface CenterTarget {
  /** The centers of one cluster, in order of preference. */
  readonly urls: readonly string[];
  readonly tls?: TlsMaterial;
  readonly user?: UserCredentials;
  readonly session?: string;
  readonly author?: string;
  /** Limits each request. By default, one may take as long as its center responds to probes. */
  readonly timeoutMs?: number;
}

/** A client that fails over between the config centers of a cluster. */
export class CenterConnection {
  readonly client: CenterClient;
  private readonly failover: CenterFailover | undefined;

  constructor(
    terminal: Pick<Terminal, 'tell' | 'userName' | 'fetch'>,
    readonly target: CenterTarget,
    times?: typeof failoverTimes,
  ) {
    const { urls, user, session, author = terminal.userName } = target;
    const send = fetchFor(target, terminal.fetch);
    // A probe has no password, because each center would hash it and count a wrong one.
    const probe: Probe = async (url, signal) => {
      const client = new CenterClient({ url, session, fetch: (to, init) => send(to, { ...init, signal }) });
      const found = await client.session();
      return session === undefined || hasAccess(found);
    };
    this.failover =
      urls.length > 1 ? new CenterFailover(urls, probe, session !== undefined, times) : undefined;
    this.client = new CenterClient({
      url: this.url,
      author: { kind: 'person', name: author },
      user,
      session,
      fetch: send,
      resolveLostResponses: { failover: this.failover, onProgress: ({ message }) => terminal.tell(message) },
    });
  }

  /** The center in use. */
  get url(): string {
    return this.failover?.url ?? this.target.urls[0]!;
  }
}

function hasAccess({ needsLogin, user }: Session): boolean {
  return !needsLogin || user !== undefined;
}

function fetchFor({ urls, tls, timeoutMs }: CenterTarget, injected: typeof fetch | undefined): typeof fetch {
  // The built-in fetch cannot abort a TLS handshake, so a frozen member would delay the exit.
  const isOwn = tls !== undefined || (urls.length > 1 && urls.every((url) => url.startsWith('https://')));
  const send = isOwn ? directFetch(tls ?? {}) : (injected ?? defaultFetch());
  if (timeoutMs === undefined) return send;
  return (url, init) => {
    const limit = new AbortController();
    setTimeout(() => limit.abort(), timeoutMs).unref();
    return send(url, {
      ...init,
      signal: AbortSignal.any([limit.signal, ...(init?.signal ? [init.signal] : [])]),
    });
  };
}
