import { type Backend } from '../backend/backend.js';
import { ScratchRow } from './scratch-row.js';
import { CorruptionError, UnknownFormatError } from './storage-errors.js';
import { VarintReader, writeVarint } from './varint.js';

/**
 * The store's revisions and counters, in one row of table `meta`. The row is written with every change, in
 * the same applied boundary. So revisions never have to be guessed from the keys that are left (etcd
 * #17780).
 *
 *     byte 0    format: 1, or 2 with the same fields while the revision is provisional
 *     varints   current revision, compact revision + 1, finished compact revision + 1, where compaction goes on
 *               (main, sub), live keys, tombstone heads
 */
const rowName = 'mvcc';
const format = 1;
const provisionalFormat = 2;
const fields = 7;

/**
 * Invariants: finishedRevision <= compactRevision <= currentRevision. Compaction has processed every log row
 * before (resumeMain, resumeSub), and resumeMain <= max(compactRevision, 0). A compaction is in progress
 * while finishedRevision is below compactRevision.
 */
export class StoreState {
  /** The revision of the newest change. It is 1 in a fresh store, so the first change has revision 2. */
  currentRevision = 1;
  /** Reads below this revision are refused; -1 before the first compaction. */
  compactRevision = -1;
  /** The revision of the last compaction that has removed all its rows; -1 before the first. */
  finishedRevision = -1;
  /** The first log row that compaction has not processed yet. */
  resumeMain = 0;
  resumeSub = 0;
  /** The number of keys that exist at the current revision. */
  liveKeys = 0;
  /** The number of head rows whose key is deleted and not compacted yet. */
  tombstoneHeads = 0;
  /** True from a restore until the revision is raised. Releases that cannot raise it reject the row. */
  isProvisional = false;
}

const scratch = new ScratchRow(1 + fields * 8);

/** @throws CorruptionError, UnknownFormatError */
export function loadState(backend: Pick<Backend, 'get'>): StoreState {
  const state = new StoreState();
  const row = backend.get('meta', rowName);
  if (row === undefined) return state;
  if (row.length === 0) throw new CorruptionError('the row of revisions is empty');
  state.isProvisional = row[0] === provisionalFormat;
  if (row[0] !== format && !state.isProvisional)
    throw new UnknownFormatError('the row of revisions', row[0], provisionalFormat);
  const reader = new VarintReader();
  reader.reset(row, 1, row.length);
  state.currentRevision = reader.next();
  state.compactRevision = reader.next() - 1;
  state.finishedRevision = reader.next() - 1;
  state.resumeMain = reader.next();
  state.resumeSub = reader.next();
  state.liveKeys = reader.next();
  state.tombstoneHeads = reader.next();
  if (!reader.done) throw new CorruptionError('the row of revisions is too long');
  const isOrdered =
    state.finishedRevision <= state.compactRevision && state.compactRevision <= state.currentRevision;
  if (state.currentRevision < 1 || !isOrdered) {
    throw new CorruptionError('the row of revisions contradicts itself');
  }
  return state;
}

export function saveState(backend: Backend, state: StoreState): void {
  const { buffer } = scratch;
  buffer[0] = state.isProvisional ? provisionalFormat : format;
  let at = writeVarint(buffer, 1, state.currentRevision);
  at = writeVarint(buffer, at, state.compactRevision + 1);
  at = writeVarint(buffer, at, state.finishedRevision + 1);
  at = writeVarint(buffer, at, state.resumeMain);
  at = writeVarint(buffer, at, state.resumeSub);
  at = writeVarint(buffer, at, state.liveKeys);
  at = writeVarint(buffer, at, state.tombstoneHeads);
  backend.put('meta', rowName, scratch.row(at));
}
