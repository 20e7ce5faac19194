import { type BackendReader } from '../../backend/backend.js';
import { LogCursor } from './log-cursor.js';
import { rowOverheadBytes } from './space-limits.js';

/** Finds the oldest revision at which a compaction frees enough: it sums the versions that each change has replaced. */
export class CompactionPlan {
  /** A compaction at `revision` frees about `freedBytes`. */
  revision: number;
  freedBytes = 0;
  private readonly cursor: LogCursor;

  constructor(
    backend: BackendReader,
    readonly compactRevision: number,
  ) {
    this.revision = compactRevision;
    this.cursor = new LogCursor(backend, compactRevision + 1);
  }

  isPast(revision: number): boolean {
    return this.cursor.isPast(revision);
  }

  /** Reads one slice. A plan that has reached `wantedBytes` must not be continued. */
  extend(lastRevision: number, wantedBytes: number): void {
    const changes: { main: number; prevMain: number; prevSub: number; ownBytes: number }[] = [];
    this.cursor.slice(lastRevision, ({ main, prevMain, prevSub, tombstone, created, bytes }) => {
      if (!created)
        changes.push({ main, prevMain, prevSub, ownBytes: tombstone ? bytes.length + rowOverheadBytes : 0 });
    });
    for (const { main, prevMain, prevSub, ownBytes } of changes) {
      if (this.freedBytes >= wantedBytes) return;
      this.freedBytes += ownBytes + rowOverheadBytes + this.cursor.bytesAt(prevMain, prevSub);
      // A compaction keeps the tombstones at its own revision.
      this.revision = ownBytes > 0 ? Math.min(main + 1, lastRevision) : main;
    }
  }
}
