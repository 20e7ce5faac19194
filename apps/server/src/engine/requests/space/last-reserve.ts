import { type Backend } from '../../backend/backend.js';
import { type ChangeSet } from '../../mvcc/mvcc-store.js';
import { putOverheadBytes, spaceLimits } from './space-limits.js';

/**
 * The space that is left for the config center and for other users that are not app tokens.
 *
 * It is an amount, and not the top of the quota: each deleted key takes space until it is compacted, and neither a
 * deletion nor a lease's expiry is ever rejected. What they take moves the reserve above the quota.
 */
export class LastReserve {
  private readonly from: number;
  private readonly sizeBytes: number;
  /** What those users have put since the store passed `from`, through any member. A restart forgets it. */
  private spentBytes = 0;

  constructor(
    private readonly backend: Pick<Backend, 'spaceInUse'>,
    quotaBytes: number,
  ) {
    this.from = quotaBytes > 0 ? spaceLimits.allowance * quotaBytes : Infinity;
    this.sizeBytes = (1 - spaceLimits.allowance) * quotaBytes;
  }

  hasRoomFor(cost: number): boolean {
    return this.spentBytes + cost <= this.sizeBytes;
  }

  /** Runs for every revision that no app token has written. */
  record({ changes }: ChangeSet): void {
    if (this.backend.spaceInUse <= this.from) return;
    for (const { tombstone, keyValueStart, keyValueEnd } of changes)
      if (!tombstone) this.spend(putOverheadBytes + keyValueEnd - keyValueStart);
  }

  spend(bytes: number): void {
    this.spentBytes += bytes;
  }

  /** Credits what compactions have freed. */
  tick(): void {
    this.spentBytes = Math.max(0, Math.min(this.spentBytes, this.backend.spaceInUse - this.from));
  }
}
