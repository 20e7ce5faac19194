import { type Backend } from '../../backend/backend.js';
import { type ChangeSet } from '../../mvcc/mvcc-store.js';
import { putOverheadBytes } from './space-limits.js';

/**
 * The space above a threshold that is kept for one group of writers.
 *
 * It is an amount, and not a part of the quota: each deleted key takes space until it is compacted, and neither a
 * deletion nor a lease's expiry is ever rejected. What they take moves the reserve up, even above the quota.
 */
export class Reserve {
  /** What those writers have put since the store passed `from`, through any member. */
  private spentBytes = 0;

  constructor(
    private readonly backend: Pick<Backend, 'spaceInUse'>,
    private readonly from: number,
  ) {}

  /** The size of the store for those writers: above the threshold, only their puts count. */
  get usedBytes(): number {
    return Math.min(this.backend.spaceInUse, this.from + this.spentBytes);
  }

  record({ changes }: ChangeSet): void {
    if (this.backend.spaceInUse <= this.from) return;
    for (const { tombstone, keyValueStart, keyValueEnd } of changes)
      if (!tombstone) this.spend(putOverheadBytes + keyValueEnd - keyValueStart);
  }

  spend(bytes: number): void {
    this.spentBytes += bytes;
  }

  /** Counts all that is above the threshold as spent, except `deletedBytes`. For writes that were not recorded. */
  reset(deletedBytes: number): void {
    this.spentBytes = Infinity;
    this.credit(deletedBytes);
  }

  /** Credits what compactions have freed, and what deletions are known to take. */
  credit(deletedBytes = 0): void {
    const excessBytes = this.backend.spaceInUse - deletedBytes - this.from;
    this.spentBytes = Math.max(0, Math.min(this.spentBytes, excessBytes));
  }
}
