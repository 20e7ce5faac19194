import { type Duration, durationMs } from '../base/duration.js';
import { type LeaseId } from '../base/entry.js';
import { InvalidArgumentError } from '../base/errors.js';
import { type CallOptions } from '../base/kv-store.js';
import { type Lease } from './lease.js';

export interface LeaseOptions {
  /**
   * The time to live (TTL), at least 2 s, because servers count in seconds and raise shorter TTLs to about 2 s.
   * Default: 15 s.
   */
  readonly ttl?: Duration;
  /**
   * How long before the end of the TTL this process treats the lease as lost; default: 500 ms or 10 % of the
   * TTL, whichever is more.
   */
  readonly margin?: Duration;
}

export interface LeaseInfo {
  readonly id: LeaseId;
  /** The remaining time in whole seconds; -1n when the lease does not exist. */
  readonly remainingSeconds: bigint;
  readonly grantedSeconds: bigint;
  /** The keys attached to the lease, without the client's key prefix. Empty unless you requested them. */
  readonly keys: readonly string[];
}

const defaultTtlMs = 15_000;
const leastTtlMs = 2_000;
/** The greatest TTL that etcd accepts. */
const greatestTtlMs = 9e12;

export function defaultMarginMs(ttlMs: number): number {
  return Math.max(500, ttlMs / 10);
}

/**
 * Checks TTL and margin, and returns them in milliseconds. @throws InvalidArgumentError when they leave no
 * time to hold anything.
 */
export function leaseTimes(options: LeaseOptions): { readonly ttlMs: number; readonly marginMs: number } {
  const ttlMs = durationMs(options.ttl ?? defaultTtlMs, 'ttl');
  if (ttlMs < leastTtlMs || ttlMs > greatestTtlMs) {
    throw new InvalidArgumentError(
      `ttl: ${ttlMs} ms is outside ${leastTtlMs} ms to ${greatestTtlMs} ms; the default is 15s`,
    );
  }
  const marginMs = durationMs(options.margin ?? defaultMarginMs(ttlMs), 'margin');
  if (marginMs >= ttlMs / 2) {
    throw new InvalidArgumentError(
      `margin: ${marginMs} ms is half of the ttl of ${ttlMs} ms or more; the default is 10 % of it, at least 500ms`,
    );
  }
  return { ttlMs, marginMs };
}

/** Grants leases and keeps them alive: `client.leases`. A key that is attached to a lease exists as long as the lease. */
export interface Leases {
  /**
   * Grants a lease and keeps it alive until it is revoked or lost.
   *
   * @example
   * ```ts
   * import { hostname } from 'node:os';
   * import { createClient } from '@conclave/client';
   *
   * const client = createClient();
   *
   * // If this process crashes, the lease expires and the store deletes the key.
   * const lease = await client.leases.grant({ ttl: '10s' });
   * await client.kv.put(`workers/${hostname()}`, 'ready', { lease: lease.id });
   * lease.signal.addEventListener('abort', () => console.error('lease ended:', lease.lossReason));
   * ```
   */
  grant(options?: LeaseOptions & CallOptions): Promise<Lease>;
  /**
   * Takes over an existing lease, which this or another process was granted earlier, and keeps it alive from now on.
   *
   * @throws ConclaveError (rejects) with code `lease-not-found` when it has expired or was revoked.
   */
  adopt(id: LeaseId, options?: Pick<LeaseOptions, 'margin'> & CallOptions): Promise<Lease>;
  /** Grants a lease that is never renewed. The keys attached to it are deleted after the TTL. */
  grantOnce(ttl: Duration, options?: CallOptions): Promise<LeaseId>;
  /**
   * Revokes a lease by its ID, which deletes its keys.
   *
   * @throws ConclaveError (rejects) with code `lease-not-found`.
   */
  revoke(id: LeaseId, options?: CallOptions): Promise<void>;
  timeToLive(id: LeaseId, options?: { readonly keys?: boolean } & CallOptions): Promise<LeaseInfo>;
  list(options?: CallOptions): Promise<readonly LeaseId[]>;
}
