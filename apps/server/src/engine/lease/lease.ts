import { type Queued } from './lease-queue.js';

/**
 * One lease. The first four fields are replicated. The times exist only on a leader, which measures them.
 *
 * Invariants: `expiresAtMs` never decreases while the clock runs; `dueAtMs <= expiresAtMs` until the lease
 * was handed out as expired; `place` is -1 exactly while no time is measured for the lease.
 */
export interface Lease extends Queued {
  readonly id: bigint;
  readonly ttlSeconds: number;
  readonly grantedAt: number;
  checkpointSeconds: number;
  keysVersion: number;
  expiresAtMs: number;
  checkpointedAtMs: number;
  wasHandedOut: boolean;
}

export type LeaseEnd = Readonly<Pick<Lease, 'id' | 'expiresAtMs'>>;
