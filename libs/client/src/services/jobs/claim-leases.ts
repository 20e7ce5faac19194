import { type LeaseId } from '../../base/entry.js';
import { type Clock } from '../../base/runtime.js';
import { type Leases } from '../../lease/leases.js';

/** A claim expires at most this much before its TTL. */
const sharedForMs = 250;
/** With authentication, the store checks all keys of a lease at each put. */
const claimsMax = 50;

/** The leases that end claims. Jobs that are due together share one, so it costs most runs no write. */
export class ClaimLeases {
  private readonly newest = new Map<
    number,
    { readonly id: Promise<LeaseId>; readonly until: number; claims: number }
  >();

  constructor(
    private readonly leases: Leases,
    private readonly clock: Clock,
  ) {}

  get(ttlMs: number): Promise<LeaseId> {
    const now = this.clock.monotonic();
    let lease = this.newest.get(ttlMs);
    if (lease === undefined || now >= lease.until || lease.claims === claimsMax) {
      lease = { id: this.leases.grantOnce(ttlMs), until: now + sharedForMs, claims: 0 };
      this.newest.set(ttlMs, lease);
    }
    lease.claims += 1;
    return lease.id;
  }
}
