/** Conclave's own method. The request is empty, and the response is a {@link ClusterTime} as JSON. */
export const clusterTimePath = '/conclave.Monitoring/Time';

/**
 * The median of the voters' clocks, in milliseconds since the Unix epoch. An even number of clocks has two middle
 * ones, of which either may be wrong.
 */
export interface MedianTime {
  readonly kind: 'median';
  readonly earliest: number;
  readonly latest: number;
  /** How many clocks were compared. */
  readonly clocks: number;
}

/** `pending`: the member has not reached a majority yet. `unknown`: the store reports no time, as with etcd. */
export type ClusterTime = MedianTime | { readonly kind: 'pending' | 'unknown' };

/** Never throws: what it cannot read is `unknown`. */
export function decodeClusterTime(bytes: Uint8Array): ClusterTime {
  try {
    const time = JSON.parse(new TextDecoder().decode(bytes)) as ClusterTime;
    if (time.kind === 'pending') return time;
    if (time.kind === 'median' && [time.earliest, time.latest].every(Number.isSafeInteger)) return time;
  } catch {
    // A proxy may respond to a method that it does not know.
  }
  return { kind: 'unknown' };
}
