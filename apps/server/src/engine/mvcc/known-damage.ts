import { type ByteString } from '../backend/backend.js';
import { isInRange, type RangeBounds } from './range-bounds.js';
import { CorruptionError, isDamage } from './storage-errors.js';

/** The parts of a store that a scan has found damaged. */
export interface DamageExtent {
  /** Keys for which the index gives a wrong result without an error, such as "not found". */
  readonly misindexed: ReadonlySet<ByteString>;
  /** True if there are too many of them to list. */
  readonly isIndexLost: boolean;
  /** Keys whose current value is damaged. They can be overwritten or deleted. */
  readonly unreadable: ReadonlySet<ByteString>;
  /** The last revision that may lack a change; 0 if the history is complete. */
  readonly historyUpTo: number;
}

/** Fails the operations that would pass over damage which no checksum shows them. All checks throw CorruptionError. */
export class KnownDamage {
  extent: DamageExtent | undefined;
  /** Notified when an operation meets damage. Returns a message that names the file and the remedy. */
  onMet: (problem: string) => string = (problem) => problem;

  checkKey(key: ByteString): void {
    const { extent } = this;
    if (extent !== undefined && (extent.isIndexLost || extent.misindexed.has(key)))
      this.fail('the index entry of a requested key is damaged');
  }

  checkRange(bounds: RangeBounds): void {
    const { extent } = this;
    if (extent !== undefined && (extent.isIndexLost || overlaps(bounds, extent.misindexed)))
      this.fail('the index entry of a requested key is damaged');
  }

  checkValues(bounds: RangeBounds): void {
    this.checkRange(bounds);
    if (this.extent !== undefined && overlaps(bounds, this.extent.unreadable))
      this.fail('the value of a requested key is damaged');
  }

  /** @param list Called only if damage is known. */
  checkKeys(list: () => Iterable<ByteString>): void {
    if (this.extent !== undefined) for (const key of list()) this.checkKey(key);
  }

  checkHistory(from: number): void {
    const { extent } = this;
    if (extent !== undefined && from <= extent.historyUpTo)
      this.fail(`the history up to revision ${extent.historyUpTo} is incomplete`);
  }

  /** Reports an error that shows damage, and returns one with the remedy. Rethrows all other errors. */
  report(error: unknown): CorruptionError {
    if (!isDamage(error)) throw error;
    return error instanceof ReportedDamage ? error : new ReportedDamage(this.onMet(error.message));
  }

  private fail(problem: string): never {
    throw new ReportedDamage(this.onMet(problem));
  }
}

class ReportedDamage extends CorruptionError {}

function overlaps(bounds: RangeBounds, keys: ReadonlySet<ByteString>): boolean {
  return bounds.single ? keys.has(bounds.from) : [...keys].some((key) => isInRange(bounds, key));
}
