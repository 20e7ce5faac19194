import { type LeaseId } from './entry.js';

/** The keys of one claim of a lock or an election, with their full names in the store. */
export interface HandoverClaim {
  readonly clusterId: bigint;
  readonly leaseId: LeaseId;
  readonly keys: readonly string[];
}

/** A claim whose keys other processes delete if this process ends. No method throws. */
export interface Listing {
  /** Resolves when the keys may be created. Never rejects. */
  readonly ready: Promise<void>;
  /** Records the create revision of the keys. It ignores 0n. */
  setRevision(revision: bigint): void;
  /** Takes effect at once. Call it before another claim can use the same keys. Idempotent. */
  remove(): void;
}

/** Lets the other processes of this machine release this client's claims after any end of its process. */
export interface Handover {
  list(claim: HandoverClaim): Listing;
}
