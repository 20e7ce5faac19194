import { get as getHttp, type IncomingMessage } from 'node:http';
import { get as getHttps } from 'node:https';
import { json } from 'node:stream/consumers';
import { type TlsMaterial } from '../connection/tls.js';

const probeTimeoutMs = 2_000;

/** Members that the command does not know may have a leader, and a recovery would then split the cluster. */
const quorumRemedy =
  'start a majority of the members; only if no member has a leader, follow "Recover from quorum loss" in the manual';

/**
 * Explains why reachable members did not serve a request. It uses `/health`, which needs no credentials: a
 * password cannot be checked without quorum. Undefined if no member reports a cause, or if one is healthy.
 *
 * @param others further members, which show whether the cluster has a leader.
 */
export async function findOutage(
  endpoints: readonly string[],
  tls: TlsMaterial | undefined,
  others: readonly string[],
): Promise<string | undefined> {
  const reasonsOf = (urls: readonly string[]): Promise<(string | undefined)[]> =>
    Promise.all(urls.map((url) => healthReason(url, tls).catch(() => undefined)));
  const reasons = await reasonsOf(endpoints);
  if (reasons.includes('')) return undefined;
  const restoring = endpoints.find((_, at) => reasons[at]?.startsWith('RESTORING'));
  if (restoring !== undefined)
    return `${restoring} is reachable, but the cluster is restoring; start a majority of the members, and retry after --restore-grace has passed`;
  const [departure] = reasons.flatMap((reason) => departureIn(reason)?.cause ?? []);
  if (departure !== undefined) return `${departure}; use another member meanwhile`;
  const leaderless = endpoints.find((_, at) => reasons[at] === 'RAFT NO LEADER');
  if (leaderless === undefined) return undefined;
  const healthy = others[(await reasonsOf(others)).indexOf('')];
  return healthy === undefined
    ? `${leaderless} is reachable, but has no quorum; ${quorumRemedy}`
    : `${leaderless} has no leader, but ${healthy} has one; check the network between the members`;
}

/** Why a member does not serve clients. */
export interface Departure {
  readonly cause: string;
  /** True if its data may differ from that of the majority. */
  readonly isInDoubt: boolean;
}

/** Undefined if the member is in service or unreachable. Needs no credentials. */
export async function findDeparture(
  endpoint: string,
  tls: TlsMaterial | undefined,
): Promise<Departure | undefined> {
  return departureIn(await healthReason(endpoint, tls).catch(() => undefined));
}

function departureIn(reason = ''): Departure | undefined {
  const match = /^(OUT OF SERVICE|IN DOUBT):(.*)/.exec(reason);
  return match === null ? undefined : { cause: match[2], isInDoubt: match[1] === 'IN DOUBT' };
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
