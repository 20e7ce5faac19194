import { type AppId, type ConnectionUrl, formatConnectionUrl } from '@conclave/config-model';
import { type CenterClient } from './center-client.js';
import { CenterError } from './failure.js';
import { type NewAppToken, type StoreAddress } from './securing.js';

export interface TokenUrlOptions extends Pick<ConnectionUrl, 'namespaces' | 'prefix' | 'vars' | 'varsFile'> {
  /** The address at which the caller reaches the config center. */
  readonly centerUrl: string;
  /** The app key, from {@link revealKeyForUrl}. */
  readonly key: string | undefined;
  /** Replaces the advertised client URLs, for clients behind a proxy or port mapping. */
  readonly endpoints?: readonly string[] | undefined;
  /** The CA certificates (PEM) that the caller trusts. They take precedence over those of the center. */
  readonly ca?: readonly string[];
}

export interface TokenUrl {
  /** The value for `CONCLAVE_URL`. */
  readonly url: string;
  /** True if the URL uses TLS without a CA, and the certificates are not known to be publicly trusted. */
  readonly isCaMissing: boolean;
  /** True if the caller came through localhost, as with a port mapping, and the URL has only other hosts. */
  readonly mayBeUnreachable: boolean;
}

/** Enough for replacing a CA. A longer list is a system's bundle, which does not fit into a variable. */
const certificatesMax = 4;
const localHost = /^https?:\/\/(localhost|127(\.\d+){3}|0\.0\.0\.0|\[::1?\]):/;

/** Reveals an app key. Undefined if the app does not exist, or the center has no keyring: a token needs neither. */
export async function revealKeyForUrl(center: CenterClient, owner: AppId): Promise<string | undefined> {
  try {
    return (await center.secrets.revealAppKey(owner)).value;
  } catch (error) {
    const hasNone =
      error instanceof CenterError && (error.code === 'not-found' || error.reason === 'no-master-key');
    if (hasNone) return undefined;
    throw error;
  }
}

/** The connection URL of a new token. Its scope is `app`, because that is what every token permits. */
export function tokenUrl({ env, app, token, store }: NewAppToken, options: TokenUrlOptions): TokenUrl {
  const { centerUrl, key, namespaces, prefix, vars, varsFile } = options;
  const endpoints = options.endpoints ?? defaultEndpoints(store, centerUrl);
  const own = options.ca?.length ? options.ca : undefined;
  // Other endpoints may be a proxy with a certificate from another CA.
  const known = options.endpoints === undefined ? store.ca : undefined;
  const ca = endpoints.some(isEncrypted)
    ? [own, known].find((list) => list !== undefined && list.length <= certificatesMax)
    : [];
  const contents = { endpoints, env, app, namespaces, prefix, vars, varsFile, token, ca };
  return {
    url: formatConnectionUrl({ ...contents, scope: 'app', key: key === undefined ? undefined : [key] }),
    isCaMissing: ca === undefined,
    mayBeUnreachable:
      options.endpoints === undefined &&
      localHost.test(endpointOf(centerUrl)) &&
      !endpoints.some((endpoint) => localHost.test(endpoint)),
  };
}

function defaultEndpoints(store: StoreAddress, centerUrl: string): readonly string[] {
  const advertised = store.endpoints.filter((url) => /^https?:\/\//.test(url)).map(endpointOf);
  const remote = advertised.filter((url) => !localHost.test(url));
  const used = endpointOf(centerUrl);
  const isLocalCluster = advertised.length > 1 && localHost.test(used);
  // A member in a container often advertises localhost. The caller's own address for it is known to work.
  const isMapped = remote.length === 0 && !store.isStandalone && !isLocalCluster;
  if (isMapped || advertised.length === 0) return [used];
  const local = advertised.filter((url) => localHost.test(url));
  // Members on one host, as with Compose, each advertise another local port.
  const isPublished = isLocalCluster && local.length > 1 && new Set(local).size === local.length;
  const usable = isPublished ? local : remote.length > 0 ? remote : advertised;
  return [...new Set(usable.some(isEncrypted) ? usable.filter(isEncrypted) : usable)].sort();
}

/** The default port of an endpoint is 2379, so the port that a URL omits has to be written out. */
function endpointOf(url: string): string {
  const { protocol, hostname, port } = new URL(url);
  return `${protocol}//${hostname}:${port || (protocol === 'https:' ? 443 : 80)}`;
}

function isEncrypted(endpoint: string): boolean {
  return endpoint.startsWith('https://');
}
