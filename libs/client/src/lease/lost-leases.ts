import { type Subscription } from 'rxjs';
import { pause } from '../base/cancellation.js';
import { type LeaseId } from '../base/entry.js';
import { asConclaveError } from '../base/error-mapping.js';
import { type KvStore } from '../base/kv-store.js';
import { type Clock } from '../base/runtime.js';
import { type LiveLease } from './live-lease.js';

const retryMs = 500;

/**
 * Revokes leases that this process has lost by its own clock. A new cluster leader restarts every TTL, so their keys
 * would otherwise outlast an outage by a full TTL.
 *
 * Invariant: a lease is revoked only after the store was allowed to expire it, and only in the store that granted it.
 * Nothing here keeps the process running.
 */
export class LostLeases {
  private stop = new AbortController();
  private replacements: Subscription | undefined;

  constructor(
    private readonly store: KvStore,
    private readonly clock: Clock,
  ) {}

  /**
   * Call this at the moment of the loss. It never rejects, because the lease expires if the revocation fails.
   *
   * @param idle resolves when no work relies on the lease.
   */
  async revoke(lease: LiveLease, idle: () => Promise<void>): Promise<void> {
    const { signal } = this.stop;
    const mayExist = lease.lossReason === 'lease-expired-local' || lease.lossReason === 'clock-jump';
    if (!mayExist || signal.aborted) return;
    this.replacements ??= this.store.replaced$.subscribe(() => {
      this.stop.abort();
      this.stop = new AbortController();
    });
    // Other processes wait for the keys of this lease.
    const release = this.store.expediteReconnection?.();
    try {
      for (let delayMs = lease.graceMs(); ; delayMs = retryMs) {
        await pause(this.clock, delayMs, signal).catch(() => undefined);
        await idle();
        if (signal.aborted || (await this.attempt(lease.id, signal)) === 'done') return;
      }
    } finally {
      release?.();
    }
  }

  close(): void {
    this.replacements?.unsubscribe();
    this.stop.abort();
  }

  private async attempt(id: LeaseId, signal: AbortSignal): Promise<'done' | 'retry'> {
    try {
      await this.store.leaseRevoke({ ID: id }, { signal });
      return 'done';
    } catch (error) {
      return asConclaveError(error).retryable ? 'retry' : 'done';
    }
  }
}
