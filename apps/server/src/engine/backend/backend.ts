/**
 * The contract of a backend: an ordered store of applied state, held as an in-memory generation over a file.
 *
 * Keys are byte strings: JavaScript strings with one character (0 to 255) per byte, so that string order is
 * byte order and strings serve as map keys without copies. Values are bytes that the backend does not look
 * into.
 *
 * A backend is not a source of durability; the write-ahead log is. After a crash the backend holds exactly
 * the state at some `setApplied` boundary T with `flushed <= T <= applied`, and the log is replayed from T.
 * The applied index is stored in the same transaction as the rows it covers.
 *
 * All reads and writes are synchronous, on one thread, and see everything written before them.
 */
export type ByteString = string;

/**
 * - `head`: from a key to its newest version.
 * - `lease`: from a lease id to its grant.
 * - `leaseKey`: a row without a value for each lease id followed by a key that is attached to it.
 * - `meta`: from names to counters, formats and hash chains.
 *
 * The log has methods of its own, because its keys are revisions.
 */
export type Table = 'head' | 'lease' | 'leaseKey' | 'meta';

/** The key of a log row: the revision of a transaction, and the position of the change within it. */
export interface LogPosition {
  /** Revision of the transaction, at least 1. */
  readonly main: number;
  /** Position within the transaction, from 0. */
  readonly sub: number;
}

/** The last applied entry. The backend holds the effects of exactly the entries up to `index`. */
export interface AppliedMark {
  /** Raft index of the last applied entry; 0 before the first. */
  readonly index: number;
  /** Raft term of that entry. */
  readonly term: number;
}

export interface ScanOptions {
  /** True for descending order. The range stays [from, to). */
  readonly reverse?: boolean;
}

/**
 * Rows that were read are valid until the next call into the backend. The caller copies what must live
 * longer, and never writes into them.
 */
export interface BackendReader {
  get(table: Table, key: ByteString): Uint8Array | undefined;
  /**
   * Visits the rows with `from <= key < to` in key order; `to` undefined means no upper bound. `visit`
   * returns false to stop. It must not write into the backend, and only the current row is valid in it.
   */
  scan(
    table: Table,
    from: ByteString,
    to: ByteString | undefined,
    options: ScanOptions,
    visit: (key: ByteString, value: Uint8Array) => boolean | void,
  ): void;
  /** The number of rows with `from <= key < to`. The implementation must not read values for it. */
  count(table: Table, from: ByteString, to: ByteString | undefined): number;
  getLog(main: number, sub: number): Uint8Array | undefined;
  /** Visits the log rows with `from <= (main, sub) < to` in ascending order, under the rules of `scan`. */
  scanLog(
    from: LogPosition,
    to: LogPosition | undefined,
    visit: (main: number, sub: number, row: Uint8Array) => boolean | void,
  ): void;
}

export interface Backend extends BackendReader {
  /** The file in use, for messages. */
  readonly path: string;

  /** Sets a row; `value` is copied. Keys may have any length from 0 on, even longer than LMDB allows. */
  put(table: Table, key: ByteString, value: Uint8Array): void;
  /** Deletes a row. Does nothing when there is none. */
  delete(table: Table, key: ByteString): void;
  /** Adds a log row, which is copied. Positions must strictly ascend over the whole life of the store. */
  appendLog(main: number, sub: number, row: Uint8Array): void;
  deleteLog(main: number, sub: number): void;
  /**
   * Marks the end of an entry: everything written since the last call is its effect. Generations close only
   * at such a boundary. `mark.index` never decreases.
   */
  setApplied(mark: AppliedMark): void;
  readonly applied: AppliedMark;
  /** The last entry whose effects are durable in the file. The write-ahead log may be cut up to its index. */
  readonly flushed: AppliedMark;
  /** Called with the new `flushed` after each flush became durable. There is one listener. */
  onFlushed: ((mark: AppliedMark) => void) | undefined;
  /**
   * Called when a flush is postponed for lack of disk space, and again after each further attempt that fails.
   * There is one listener.
   */
  onNoSpace: (() => void) | undefined;
  /** Called once when a flush failed for good. The member must stop. There is one listener. */
  onFailure: ((error: Error) => void) | undefined;
  /**
   * Closes the open generation now. Resolves when everything applied so far is durable. Never settles when
   * the backend is closed, or fails, before that.
   */
  flush(): Promise<void>;
  /**
   * Writes a snapshot into one sealed file (see snapshot/snapshot-seal.ts), durably. It holds the state at
   * the newest boundary that is flushed when the copy begins, or at a later one. Call `flush` before to
   * include everything applied. Writes to the backend go on meanwhile, and several copies may be made at
   * once. An existing file at `path` is replaced; its directory must exist.
   *
   * @throws BackendError, DiskError; Then there is no new file at `path`.
   */
  copyTo(path: string): Promise<SnapshotCopy>;
  /**
   * Replaces the state of this backend by a snapshot that another member's `copyTo` wrote, durably. A crash
   * at any time leaves the old state or the new one, complete.
   *
   * Until the switch, reads and writes go to the old state. Writes made meanwhile are lost with it, but
   * everything that `flush` made durable is in the snapshot, which is newer. The switch must not come between
   * the writes of one entry. `onFlushed` is not called. Installs run one after the other. The file at `path`
   * is only read; the caller removes it.
   *
   * @param wanted What the sender said that the file holds. It must be ahead of `applied`.
   * @param onInstalled Called at the moment of the switch. Components that keep parts of the state in memory
   * read them again here.
   * @param isWanted Asked when the copy, its checks and the disk space for it have succeeded, and nothing has
   * changed yet. When it returns false or throws, the install is given up.
   * @throws SnapshotError when the file is damaged, has a newer format, or is not the wanted snapshot (any
   * more); BackendError, DiskError. The old state then stays in use. If even that is uncertain, `onFailure`
   * is called, too.
   */
  install(
    path: string,
    wanted: AppliedMark,
    onInstalled: () => void,
    isWanted?: () => boolean,
  ): Promise<void>;
  /**
   * The mark of the last snapshot installed, even by an earlier process; undefined when there never was one.
   */
  readonly installed: AppliedMark | undefined;
  /**
   * The bytes of the state: those in the file, and rows that are not in the file yet. Read before each write,
   * so it must be cheap.
   */
  readonly spaceInUse: number;
  readonly stats: BackendStats;
  /** Waits for copies and installs, and releases files and threads. Does not flush. Idempotent. */
  close(): Promise<void>;
}

/** The result of `copyTo`. */
export interface SnapshotCopy {
  /** The last entry that the snapshot includes. */
  readonly mark: AppliedMark;
  /** Size of the file. */
  readonly bytes: number;
}

/** Figures for metrics and Status. */
export interface BackendStats {
  /** Size of the file in bytes. */
  readonly fileBytes: number;
  /** The bytes of the file that are in use. */
  readonly usedBytes: number;
  /** Open read transactions of the file: one for all requests, and one for each copy under way. */
  readonly openReads: number;
  readonly generationRows: number;
  readonly generationBytes: number;
  /** The number of applied entries that are not durable in the file yet. */
  readonly flushLagEntries: number;
  /**
   * True while flushing cannot keep up with writing, or cannot go on. The owner then accepts no new
   * proposals. Committed entries may still be applied.
   */
  readonly mustPushBack: boolean;
  /**
   * Why the flush is postponed for lack of disk space; undefined when it is not. Nothing is lost, and the
   * flush is tried again.
   */
  readonly noSpace: string | undefined;
  /** Duration of the last flush in milliseconds; 0 before the first. */
  readonly lastFlushMs: number;
}
