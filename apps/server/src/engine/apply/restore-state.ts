import { Buffer } from 'node:buffer';
import { type Backend } from '../backend/backend.js';
import { BackendError } from '../backend/backend-error.js';
import { loadState, saveState } from '../mvcc/state-row.js';

/** A store that went back in time, and must not serve before its revision is raised. */
export interface PendingRestore {
  /** The last log entry from before the restore. */
  readonly index: number;
  /** The amount to add to the revision. Default: the revision becomes the Unix time in microseconds. */
  readonly bump?: number | undefined;
  /** When the backup was taken, in Unix milliseconds. Undefined for a forced new cluster. */
  readonly backupAt?: number | undefined;
}

/** Both rows are JSON objects in the table `meta`. */
const pendingKey = 'restore/pending';
const completedKey = 'restore/completed';
const version = 1;

/**
 * The replicated state of restores. A restore is prepared offline, and completed by one `Restore` command.
 *
 * Invariant: the row of revisions is provisional exactly while a restore is pending. Releases that do not
 * know the command reject that row, so they never serve the old revisions and never receive the command.
 */
export class RestoreState {
  private pendingRow: PendingRestore | undefined;
  private completedIndex: number | undefined;

  /** @throws BackendError */
  constructor(private readonly backend: Backend) {
    this.reload();
  }

  /** Marks a store that no engine has open. The caller ends the backend boundary. */
  static prepare(backend: Backend, restore: PendingRestore): void {
    writeRow(backend, pendingKey, restore);
    const state = loadState(backend);
    state.isProvisional = true;
    saveState(backend, state);
  }

  get pending(): PendingRestore | undefined {
    return this.pendingRow;
  }

  /**
   * The last log entry from before the latest completed restore. Leases granted up to this entry cannot be
   * renewed. Undefined when the store was never restored.
   */
  get restoredIndex(): number | undefined {
    return this.completedIndex;
  }

  /** @throws BackendError */
  reload(): void {
    this.pendingRow = readRow(this.backend, pendingKey);
    this.completedIndex = readRow(this.backend, completedKey)?.index;
  }

  /** A later pending restore stays: a forced new cluster can replay the command of an earlier one. */
  complete(index: number): void {
    this.completedIndex = index;
    writeRow(this.backend, completedKey, { index });
    if (this.pendingRow === undefined || this.pendingRow.index > index) return;
    this.pendingRow = undefined;
    this.backend.delete('meta', pendingKey);
  }
}

function writeRow(backend: Backend, key: string, row: PendingRestore): void {
  backend.put('meta', key, Buffer.from(JSON.stringify({ version, ...row })));
}

function readRow(backend: Backend, key: string): PendingRestore | undefined {
  const bytes = backend.get('meta', key);
  if (bytes === undefined) return undefined;
  const row = JSON.parse(Buffer.from(bytes).toString()) as PendingRestore & { readonly version: number };
  if (row.version === version) return row;
  throw new BackendError(
    'newer-format',
    `The restore state is stored in format ${row.version}, but this version reads formats up to ${version}. ` +
      'Start the version that wrote it, or a newer one.',
  );
}
