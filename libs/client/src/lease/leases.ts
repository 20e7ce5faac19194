import { type Duration, durationMs } from '../base/duration.js';
import { type LeaseId } from '../base/entry.js';
import { InvalidArgumentError } from '../base/errors.js';
import { type CallOptions } from '../base/kv-store.js';
import { type Lease } from './lease.js';

export interface LeaseOptions {
  /**
   * The time to live; default 15 s. Servers count in whole seconds and raise short TTLs to about two, so less
   * than 2 s is refused.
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
  /**
   * The keys that are bound to the lease, without the client's key prefix. Empty unless the call asked for
   * them.
   */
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
  /** Grants a lease and keeps it alive until it is revoked or lost. */
  grant(options?: LeaseOptions & CallOptions): Promise<Lease>;
  /**
   * Takes over an existing lease, which this or another process was granted earlier, and keeps it alive from
   * now on.
   *
   * @throws ConclaveError (rejects) with code `lease-not-found` when it has ended.
   */
  adopt(id: LeaseId, options?: Pick<LeaseOptions, 'margin'> & CallOptions): Promise<Lease>;
  /** Grants a lease that is never renewed. The keys that are bound to it are deleted after the TTL. */
  grantOnce(ttl: Duration, options?: CallOptions): Promise<LeaseId>;
  /** @throws ConclaveError (rejects) with code `lease-not-found`. */
  revoke(id: LeaseId, options?: CallOptions): Promise<void>;
  timeToLive(id: LeaseId, options?: { readonly keys?: boolean } & CallOptions): Promise<LeaseInfo>;
  list(options?: CallOptions): Promise<readonly LeaseId[]>;
  /** @deprecated Internal to the SDK. Use `remainingMs()` of a lease. */
  shortestRemainingMs(): number;
  /** @deprecated Use `client.close()`. */
  close(): Promise<void>;
}
