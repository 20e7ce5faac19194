import { type BackendReader, type ByteString, type LogPosition } from '../backend/backend.js';
import { keyOfKeyValue } from './key-value.js';
import { decodeLogRow, LogRow } from './log-row.js';
import { isDamage } from './storage-errors.js';

/**
 * Finds what a compaction removes for a damaged row, without trusting any of its bytes. A sound later row must name it
 * as its previous version, and provides the key. Every earlier row of that key is then replaced too.
 *
 * It reads up to the whole log, in slices. Log rows never change, so writes may run between them.
 */
export class ReplacedRowSearch {
  private readonly row = new LogRow();
  private readonly found: LogPosition[] = [];
  /** Undefined while the search goes forward, for the row that has replaced the damaged one. */
  private key: ByteString | undefined;
  private next: LogPosition;

  constructor(
    private readonly backend: BackendReader,
    readonly damaged: LogPosition,
  ) {
    this.next = damaged;
  }

  /**
   * @returns the rows to remove; `searching` if more slices are needed; `current` if nothing up to the revision `target`
   * has replaced the row. The search can then continue with a later target.
   */
  slice(target: number, rows: number): readonly LogPosition[] | 'searching' | 'current' {
    const { damaged, key } = this;
    if (key !== undefined) {
      const isComplete = this.read(damaged, rows, (row) => {
        if (keyOf(row) === key) this.found.push({ main: row.main, sub: row.sub });
      });
      return isComplete ? [...this.found, damaged] : 'searching';
    }
    // The changes at the compacted revision itself stay.
    if (damaged.main >= target) return 'current';
    const isComplete = this.read({ main: target + 1, sub: 0 }, rows, (row) => {
      if (row.prevMain === damaged.main && row.prevSub === damaged.sub) this.key = keyOf(row);
    });
    if (this.key !== undefined) this.next = { main: 0, sub: 0 };
    return isComplete && this.key === undefined ? 'current' : 'searching';
  }

  /** Visits the next sound rows before `end`. @returns true when it has reached `end`. */
  private read(end: LogPosition, rows: number, visit: (row: LogRow) => void): boolean {
    let left = rows;
    let resume = end;
    this.backend.scanLog(this.next, end, (main, sub, bytes) => {
      try {
        decodeLogRow(bytes, main, sub, this.row);
      } catch (error) {
        if (isDamage(error)) return true;
        throw error;
      }
      // Only a sound row is a place to resume, because the position of a damaged one may be wrong.
      if (left-- === 0) resume = { main, sub };
      else visit(this.row);
      return resume === end;
    });
    this.next = resume;
    return resume === end;
  }
}

function keyOf({ bytes, keyValueStart, keyValueEnd }: LogRow): ByteString {
  return keyOfKeyValue(bytes, keyValueStart, keyValueEnd);
}
