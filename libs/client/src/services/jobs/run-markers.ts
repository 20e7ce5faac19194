import { pause } from '../../base/cancellation.js';
import { type LeaseId } from '../../base/entry.js';
import { isConclaveError } from '../../base/errors.js';
import { type Clock } from '../../base/runtime.js';
import { type Lease } from '../../lease/lease.js';

/** The store's operations for the markers of a job with `waitForCompletion`. */
export interface MarkerStore {
  /** Null while another run is marked. */
  mark(ttlMs: number): Promise<Lease | null>;
  revoke(id: LeaseId): Promise<void>;
}

/** A running marker must survive a failover of the store, even if claims are short-lived. */
const ttlMinMs = 15_000;
/** A new cluster leader adds its election timeout to every lease, and deletes an expired one a little later. */
const expiryMarginMs = 5_000;
const retryMs = 2_000;

/** Sets the marker of each run. An outage at the end of a run leaves its marker behind, which must not count as a run. */
export class RunMarkers {
  readonly ttlMs: number;
  /** The marker of this instance's last run, which the store may still have. */
  private ended: LeaseId | undefined;

  constructor(
    private readonly store: MarkerStore,
    private readonly clock: Clock,
    claimTtlMs: number,
  ) {
    this.ttlMs = Math.max(claimTtlMs, ttlMinMs);
  }

  /** Null while another run is marked. @throws any ConclaveError of the store (rejects). */
  async set(): Promise<Lease | null> {
    const marker = await this.store.mark(this.ttlMs);
    if (marker !== null || this.ended === undefined) return marker;
    await this.store.revoke(this.ended).catch((error: unknown) => {
      if (!isConclaveError(error) || error.code !== 'lease-not-found') throw error;
    });
    this.ended = undefined;
    return this.store.mark(this.ttlMs);
  }

  /**
   * Like {@link set}, but it outwaits the marker of another instance's ended run. Only a run in progress renews its marker.
   * Undefined if the run stops being wanted meanwhile.
   */
  async setAfterExpiry(isWanted: () => boolean, stopping: AbortSignal): Promise<Lease | null | undefined> {
    const untilMs = this.clock.monotonic() + this.ttlMs + expiryMarginMs;
    for (;;) {
      const marker = await this.set();
      if (marker !== null || this.clock.monotonic() >= untilMs) return marker;
      await pause(this.clock, retryMs, stopping).catch(() => undefined);
      if (stopping.aborted || !isWanted()) return undefined;
    }
  }

  /** Call it when the run has ended. Never rejects. */
  remove(marker: Lease): Promise<void> {
    this.ended = marker.id;
    return marker.revoke();
  }
}
