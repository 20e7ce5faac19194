import { type Backend, type ByteString } from '../backend/backend.js';
import { assert } from '../platform/assert.js';
import { decodeHead, Head } from './head-row.js';
import { keyOfKeyValue } from './key-value.js';
import { decodeLogRow, LogRow } from './log-row.js';
import { ReplacedRowSearch } from './replaced-row-search.js';
import { saveState, type StoreState } from './state-row.js';
import { CorruptionError, UnknownFormatError } from './storage-errors.js';

/** A tombstone to remove, and its key. */
interface DeadTombstone {
  readonly main: number;
  readonly sub: number;
  readonly key: ByteString;
}

/**
 * Removes what a compaction to C makes unreachable: every version that another one up to C replaced, and
 * every tombstone below C. Changes at exactly C stay until the next compaction, tombstones included, so that
 * a watch from C sees all of them (etcd #18089, #19179).
 *
 * The compaction reads the log from the last compaction on, and never the index. A row up to C has replaced
 * its previous version, so that version is removed. A tombstone below C is removed itself, and its head row,
 * too, unless the key was written again. The rows at the revision of the last compaction are read once more,
 * because what was kept there is now below C.
 *
 *     put a (2)   delete a (3)   put b (4)   put b (5)
 *     compact 3:  row 3 replaced row 2, which is removed; tombstone 3 is exactly at 3 and stays
 *     compact 4:  tombstone 3 is removed, and the head row of a; row 4 replaced nothing
 *
 * The progress of the compaction is part of the store's state and lies in the same applied boundary as the
 * deletions, so after a crash it continues from there. Every deletion may be repeated, and none depends on
 * where a slice begins. A later compact revision may be set before the compaction has finished.
 */
export class Compaction {
  /** The number of log rows removed since the start of the process. */
  removedRows = 0;
  private readonly row = new LogRow();
  private readonly head = new Head();
  /** The positions of replaced rows, as main and sub revisions in turn. */
  private readonly replaced: number[] = [];
  private readonly tombstones: DeadTombstone[] = [];
  /** The position of the row that was read last. */
  private readonly last = { main: 0, sub: 0 };
  private search: ReplacedRowSearch | undefined;

  constructor(
    private readonly backend: Backend,
    private readonly state: StoreState,
    private readonly onDamage: (error: Error) => void,
  ) {}

  get pending(): boolean {
    return this.state.finishedRevision < this.state.compactRevision;
  }

  /**
   * Processes at most `rows` log rows.
   * @returns true while there is more to do. @throws CorruptionError
   */
  slice(rows: number): boolean {
    assert(rows > 0, 'a slice has at least one row');
    if (!this.pending) return false;
    let isLast: boolean;
    try {
      isLast = this.collect(rows);
    } catch (error) {
      if (!(error instanceof CorruptionError || error instanceof UnknownFormatError)) throw error;
      this.removeIfReplaced(error, rows);
      return true;
    }
    this.search = undefined;
    const { replaced, tombstones, backend, state } = this;
    this.removedRows += replaced.length / 2 + tombstones.length;
    for (let at = 0; at < replaced.length; at += 2) backend.deleteLog(replaced[at], replaced[at + 1]);
    for (const tombstone of tombstones) this.bury(tombstone);
    if (isLast) {
      state.finishedRevision = state.compactRevision;
      state.resumeMain = state.compactRevision;
      state.resumeSub = 0;
    }
    saveState(backend, state);
    return !isLast;
  }

  /**
   * Does one slice of the search for the damaged row that was read last. Skipping that row would leave the version
   * before it for ever, so the compaction makes no other progress until both are removed.
   */
  private removeIfReplaced(damage: Error, rows: number): void {
    const { backend, last } = this;
    if (this.search?.damaged.main !== last.main || this.search.damaged.sub !== last.sub) {
      this.search = new ReplacedRowSearch(backend, { ...last });
      this.onDamage(damage);
    }
    const result = this.search.slice(this.state.compactRevision, rows);
    if (result === 'current') throw damage;
    if (result === 'searching') return;
    for (const { main, sub } of result) backend.deleteLog(main, sub);
  }

  /** Reads the next rows and notes what to remove. @returns true when the end was reached. */
  private collect(rows: number): boolean {
    const { row, replaced, tombstones, state } = this;
    const target = state.compactRevision;
    replaced.length = 0;
    tombstones.length = 0;
    let visited = 0;
    const from = { main: state.resumeMain, sub: state.resumeSub };
    this.backend.scanLog(from, { main: target + 1, sub: 0 }, (main, sub, bytes) => {
      if (visited === rows) {
        state.resumeMain = main;
        state.resumeSub = sub;
        visited++;
        return false;
      }
      this.last.main = main;
      this.last.sub = sub;
      visited++;
      decodeLogRow(bytes, main, sub, row);
      if (row.prevMain > 0 && row.prevMain < target) replaced.push(row.prevMain, row.prevSub);
      if (row.tombstone && main < target) {
        tombstones.push({ main, sub, key: keyOfKeyValue(bytes, row.keyValueStart, row.keyValueEnd) });
      }
      return true;
    });
    return visited <= rows;
  }

  private bury({ main, sub, key }: DeadTombstone): void {
    const { backend, head, state } = this;
    backend.deleteLog(main, sub);
    const stored = backend.get('head', key);
    if (stored === undefined) return;
    decodeHead(stored, head);
    if (head.mod !== main || head.sub !== sub) return;
    backend.delete('head', key);
    state.tombstoneHeads--;
  }
}
