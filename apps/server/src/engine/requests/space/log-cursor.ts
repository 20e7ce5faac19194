import { type BackendReader, type LogPosition } from '../../backend/backend.js';
import { decodeLogRow, LogRow } from '../../mvcc/log-row.js';

/** A large row counts as several, one for each KiB. */
const rowsPerSlice = 2_000;

/** Reads the stored revisions in slices, oldest first. Writes and compactions may run between the slices. */
export class LogCursor {
  private readonly row = new LogRow();
  private next: LogPosition;

  constructor(
    private readonly backend: BackendReader,
    firstRevision: number,
  ) {
    this.next = { main: Math.max(1, firstRevision), sub: 0 };
  }

  isPast(revision: number): boolean {
    return this.next.main > revision;
  }

  /** @param visit Must not use the backend, or keep the row. */
  slice(lastRevision: number, visit: (row: LogRow) => void): void {
    if (this.isPast(lastRevision)) return;
    const from = this.next;
    let work = 0;
    this.next = { main: lastRevision + 1, sub: 0 };
    unlessDamaged(() =>
      this.backend.scanLog(from, this.next, (main, sub, bytes) => {
        if (work >= rowsPerSlice) {
          this.next = { main, sub };
          return false;
        }
        work += 1 + (bytes.length >>> 10);
        unlessDamaged(() => {
          decodeLogRow(bytes, main, sub, this.row);
          visit(this.row);
        });
        return true;
      }),
    );
  }

  /** The size of any row; 0 if it cannot be read. */
  bytesAt(main: number, sub: number): number {
    return unlessDamaged(() => this.backend.getLog(main, sub)?.length) ?? 0;
  }
}

/** An estimate must not stop the member. The readers that need a damaged row or page report it. */
function unlessDamaged<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
