import { get as getHttp, type IncomingMessage } from 'node:http';
import { get as getHttps } from 'node:https';
import { json } from 'node:stream/consumers';
import { type TlsMaterial } from '../connection/tls.js';

const probeTimeoutMs = 2_000;

export const quorumRemedy =
  'start a majority of the members, or follow "Recover from quorum loss" in the troubleshooting guide';

/**
 * Explains why reachable members did not serve a request. It uses `/health`, which needs no credentials: a
 * password cannot be checked without quorum. Undefined if no member reports a cause, or if one is healthy.
 */
export async function findOutage(
  endpoints: readonly string[],
  tls: TlsMaterial | undefined,
): Promise<string | undefined> {
  const reasons = await Promise.all(
    endpoints.map((endpoint) => healthReason(endpoint, tls).catch(() => undefined)),
  );
  if (reasons.includes('')) return undefined;
  const restoring = endpoints.find((_, at) => reasons[at]?.startsWith('RESTORING'));
  if (restoring !== undefined)
    return `${restoring} is reachable, but the cluster is restoring; start a majority of the members, and retry after --restore-grace has passed`;
  const leaderless = endpoints.find((_, at) => reasons[at] === 'RAFT NO LEADER');
  return leaderless && `${leaderless} is reachable, but has no quorum; ${quorumRemedy}`;
}

/** Empty for a healthy member. */
async function healthReason(endpoint: string, tls: TlsMaterial | undefined): Promise<string | undefined> {
  const base = endpoint.includes('://') ? endpoint : `${tls === undefined ? 'http' : 'https'}://${endpoint}`;
  // An alarm would hide the other reasons.
  const url = new URL('/health?exclude=NOSPACE', base);
  // As in the SDK, the default port is etcd's.
  if (!/:\d+\/?$/.test(endpoint)) url.port = '2379';
  const get = url.protocol === 'https:' ? getHttps : getHttp;
  const options = { ...tls, agent: false, signal: AbortSignal.timeout(probeTimeoutMs) };
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    get(url, options, resolve).on('error', reject);
  });
  const { health, reason } = (await json(response)) as { health?: unknown; reason?: unknown };
  if (health === 'true') return '';
  return typeof reason === 'string' && reason !== '' ? reason : undefined;
}
