import { type CachedState } from './cache-store.js';

/** What a client knows about its cluster. */
export interface CacheOwner {
  /** 0n until the store has responded. */
  readonly clusterId: bigint;
  /** As `host:port`. Undefined until an Observable has emitted any. */
  readonly endpoints?: readonly string[] | undefined;
}

/** Clients of one cluster can know different members, so a state collects their endpoints. */
const endpointsMax = 32;

/**
 * Completes "the cached state …" with the reason why a client must not use it; undefined if it may. The cluster ID
 * decides once it is known. Until then, only endpoints can tell two clusters apart.
 */
export function whyForeign(state: CachedState, { clusterId, endpoints }: CacheOwner): string | undefined {
  if (clusterId !== 0n) {
    if (state.clusterId === clusterId) return undefined;
    return `belongs to cluster ${state.clusterId.toString(16)}, not ${clusterId.toString(16)}, and is ignored`;
  }
  const listed = state.endpoints ?? [];
  if (listed.length === 0 || endpoints === undefined || endpoints.some((one) => listed.includes(one)))
    return undefined;
  return `was saved for the endpoints ${listed.join(', ')}, not ${endpoints.join(', ')}, and is ignored; if that is the same cluster, add one of its earlier endpoints to this client's, or start once while the store is reachable`;
}

/** True if another cluster responds at an address from which the state was saved. Its store was then replaced. */
export function isFromReplacedStore(state: CachedState, { clusterId, endpoints = [] }: CacheOwner): boolean {
  const isOther = clusterId !== 0n && state.clusterId !== clusterId;
  return isOther && endpoints.some((one) => state.endpoints?.includes(one));
}

/** The endpoints to save with a state that replaces `earlier`. */
export function endpointsAfter(
  earlier: CachedState | undefined,
  { clusterId, endpoints = [] }: CacheOwner,
): Pick<CachedState, 'endpoints'> {
  // A list without this client's endpoints would lock it out of its own state.
  if (endpoints.length === 0) return {};
  const known = earlier?.clusterId === clusterId ? (earlier.endpoints ?? []) : [];
  return {
    endpoints: [...new Set([...endpoints, ...known])].slice(0, Math.max(endpointsMax, endpoints.length)),
  };
}
