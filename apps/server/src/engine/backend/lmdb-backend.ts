import { assert } from '../platform/assert.js';
import { type Clock, type Timer } from '../platform/clock.js';
import { type Disk, joinPath } from '../platform/disk.js';
import { type Logger } from '../platform/logger.js';
import { SnapshotDirectory } from '../snapshot/snapshot-directory.js';
import { chunkBytes, ChunkPool } from './arena.js';
import {
  type AppliedMark,
  type Backend,
  type BackendStats,
  type ByteString,
  type LogPosition,
  type ScanOptions,
  type SnapshotCopy,
  type Table,
} from './backend.js';
import { type BackendError } from './backend-error.js';
import { type FlushListener, type UnopenedFlushThread } from './flush-thread.js';
import { Generation } from './generation.js';
import { LayeredReader } from './layered-reader.js';
import { OpenedFile } from './lmdb-opened-file.js';
import { type LmdbOwner, LmdbSnapshots } from './lmdb-snapshots.js';
import { type FileFigures } from './lmdb-tables.js';
import { assertLogPosition, tableNumber } from './schema.js';

export interface LmdbBackendOptions {
  /** The directory of the file and its lock file. No other backend may use it. */
  readonly directory: string;
  /**
   * The address space that is reserved for the file. It costs nothing until it is used, and may differ from
   * start to start. Twice the quota plus 1 GiB is enough, because a flush writes new pages before it frees
   * the old ones. A larger file still works, but the map then grows, which costs resident memory.
   */
  readonly mapBytes: number;
  /** Snapshots record this id and their time. Default: they record neither. */
  readonly clusterId?: bigint | undefined;
  readonly clock: Clock;
  /** Must stay open as long as the backend is. */
  readonly disk: Disk;
  readonly logger: Logger;
  /** A thread that was started ahead. Default: a new one. */
  readonly flushThread?: UnopenedFlushThread;
  /** Default 50,000. */
  readonly generationRowsMax?: number;
  /** Default 32 MiB. */
  readonly generationBytesMax?: number;
  /** Default 2,000. */
  readonly generationAgeMs?: number;
  /** The owner must push back when the open generation is larger than this. Default 128 MiB. */
  readonly pushBackBytes?: number;
}

const mebibyte = 1024 * 1024;
const retryMs = 1_000;
/** The name of the file on a member that never installed a snapshot. */
const firstName = 'state.lmdb';

/**
 * A backend over an LMDB file. The newest changes are in the open generation. Those before may be in a closed
 * generation, which the flush thread is writing. Everything older is in the file.
 *
 *     reads    open generation  >  flushing generation  >  file, at the snapshot before the flushing one
 *     writes   open generation only
 *
 * A generation closes after 50,000 rows, 32 MiB or 2 seconds, but only at a `setApplied` boundary and when no
 * other is being flushed. The flush thread writes it in one durable transaction together with its mark. Then
 * the main thread moves the reader to the new state of the file and drops the generation, in one step. The
 * main thread never waits for a transaction.
 *
 * While flushing falls behind, the open generation grows. Above `pushBackBytes`, `stats.mustPushBack` tells
 * the owner to accept no proposals. A generation can address 2 GiB; when it is full, an error stops the
 * member.
 *
 * When disk space is short, the flush is postponed: both generations stay in memory, the flush is tried again
 * every second, and `stats.noSpace` tells the reason. Nothing is lost, because the write-ahead log has it
 * all. Any other failure is final and goes to `onFailure`.
 *
 * Invariants: `flushed.index <= flushing.mark.index <= open.mark.index`; the reader's snapshot holds exactly
 * the state at `flushed`; a closed generation is never written again; `completeRows <= open.rows`.
 */
export class LmdbBackend implements Backend, LmdbOwner {
  onFlushed: ((mark: AppliedMark) => void) | undefined = undefined;
  onNoSpace: (() => void) | undefined = undefined;
  onFailure: ((error: Error) => void) | undefined = undefined;

  private readonly pool: ChunkPool;
  private readonly rowsMax: number;
  private readonly bytesMax: number;
  private readonly ageMs: number;
  private readonly pushBackBytes: number;
  private layers: LayeredReader;
  private flushedMark: AppliedMark;
  /** The number of rows in the open generation that belong to complete entries. */
  private completeRows = 0;
  /** True when the open generation includes at least one complete entry. */
  private hasBoundary = false;
  /** True when the open generation is to be closed as soon as possible, whatever its size. */
  private wantsClose = false;
  private readonly snapshots: LmdbSnapshots;
  private ageTimer: Timer | undefined = undefined;
  private retryTimer: Timer | undefined = undefined;
  private noSpace: string | undefined = undefined;
  private lastFlushMs = 0;
  private readonly waiting = new Map<Generation, (() => void)[]>();
  private lastMain = -1;
  private lastSub = -1;
  private isClosed = false;
  private hasFailed = false;

  private constructor(
    private readonly options: LmdbBackendOptions,
    snapshots: SnapshotDirectory,
    private file: OpenedFile,
    listener: FlushListener,
  ) {
    this.rowsMax = options.generationRowsMax ?? 50_000;
    this.bytesMax = options.generationBytesMax ?? 32 * mebibyte;
    this.ageMs = options.generationAgeMs ?? 2_000;
    this.pushBackBytes = options.pushBackBytes ?? 128 * mebibyte;
    this.pool = new ChunkPool(Math.ceil((2 * this.bytesMax) / chunkBytes));
    this.flushedMark = file.reader.readMark();
    this.layers = new LayeredReader(new Generation(this.pool, this.flushedMark), file.reader);
    const { disk, logger, mapBytes } = options;
    this.snapshots = new LmdbSnapshots({ snapshots, disk, logger, listener, mapBytes }, this);
    this.noteLastLog();
  }

  /**
   * Opens or creates the file, and starts the flush thread.
   *
   * @throws BackendError, DiskError
   */
  static async start(options: LmdbBackendOptions): Promise<LmdbBackend> {
    const { directory, disk, mapBytes, logger } = options;
    const snapshots = await SnapshotDirectory.open({ disk, directory, logger, firstName: firstName });
    const path = joinPath(directory, snapshots.currentName ?? firstName);
    const listener: FlushListener = {
      onFlushed: (figures, milliseconds) => backend.finishFlush(figures, milliseconds),
      onFlushFailed: (error) => backend.failFlush(error),
    };
    const file = await OpenedFile.open({ path, mapBytes }, disk, listener, options.flushThread);
    let backend: LmdbBackend;
    try {
      backend = new LmdbBackend(options, snapshots, file, listener);
    } catch (error) {
      await file.close();
      throw error;
    }
    return backend;
  }

  get path(): string {
    return this.file.options.path;
  }

  get applied(): AppliedMark {
    return this.layers.open.mark;
  }

  get flushed(): AppliedMark {
    return this.flushedMark;
  }

  /** True when the flush thread has a generation to write, or will get it back for another attempt. */
  get isFlushing(): boolean {
    return this.layers.flushing !== undefined;
  }

  get spaceInUse(): number {
    return this.file.reader.figures.usedBytes + this.layers.bytes;
  }

  get stats(): BackendStats {
    const { open, rows, bytes } = this.layers;
    const { fileBytes, usedBytes } = this.file.reader.figures;
    return {
      fileBytes,
      usedBytes,
      openReads: 1 + this.snapshots.copying,
      generationRows: rows,
      generationBytes: bytes,
      flushLagEntries: open.mark.index - this.flushedMark.index,
      mustPushBack: open.bytes >= (this.noSpace === undefined ? this.pushBackBytes : this.bytesMax),
      noSpace: this.noSpace,
      lastFlushMs: this.lastFlushMs,
    };
  }

  put(table: Table, key: ByteString, value: Uint8Array): void {
    this.beginWrite();
    this.layers.open.put(tableNumber(table), key, value);
  }

  delete(table: Table, key: ByteString): void {
    this.beginWrite();
    this.layers.open.delete(tableNumber(table), key);
  }

  appendLog(main: number, sub: number, row: Uint8Array): void {
    this.beginWrite();
    assertLogPosition(main, sub);
    const follows = main > this.lastMain || (main === this.lastMain && sub > this.lastSub);
    if (!follows)
      assert(false, `log position ${main}/${sub} does not follow ${this.lastMain}/${this.lastSub}`);
    this.lastMain = main;
    this.lastSub = sub;
    this.layers.open.appendLog(main, sub, row);
  }

  deleteLog(main: number, sub: number): void {
    this.beginWrite();
    assertLogPosition(main, sub);
    this.layers.open.deleteLog(main, sub);
  }

  setApplied(mark: AppliedMark): void {
    this.beginWrite();
    const { open } = this.layers;
    assert(mark.index >= open.mark.index, 'the applied index never decreases');
    assert(mark.term >= open.mark.term, 'the applied term never decreases');
    open.mark = { index: mark.index, term: mark.term };
    this.completeRows = open.rows;
    this.hasBoundary = true;
    if (this.ageTimer === undefined) this.ageTimer = this.options.clock.after(this.ageMs, () => this.onAge());
    this.closeIfDue();
  }

  get(table: Table, key: ByteString): Uint8Array | undefined {
    this.beginRead();
    return this.layers.get(table, key);
  }

  scan(
    table: Table,
    from: ByteString,
    to: ByteString | undefined,
    options: ScanOptions,
    visit: (key: ByteString, value: Uint8Array) => boolean | void,
  ): void {
    this.beginRead();
    this.layers.scan(table, from, to, options, visit);
  }

  count(table: Table, from: ByteString, to: ByteString | undefined): number {
    this.beginRead();
    return this.layers.count(table, from, to);
  }

  getLog(main: number, sub: number): Uint8Array | undefined {
    this.beginRead();
    return this.layers.getLog(main, sub);
  }

  scanLog(
    from: LogPosition,
    to: LogPosition | undefined,
    visit: (main: number, sub: number, row: Uint8Array) => boolean | void,
  ): void {
    this.beginRead();
    this.layers.scanLog(from, to, visit);
  }

  flush(): Promise<void> {
    assert(!this.isClosed, 'a closed backend does not flush');
    const { open, flushing } = this.layers;
    const last = this.hasBoundary ? open : flushing;
    if (last === undefined) return Promise.resolve();
    const durable = new Promise<void>((resolve) => {
      const others = this.waiting.get(last) ?? [];
      this.waiting.set(last, [...others, resolve]);
    });
    this.wantsClose = this.hasBoundary;
    this.closeIfDue();
    return durable;
  }

  get installed(): AppliedMark | undefined {
    return this.snapshots.installed;
  }

  copyTo(path: string): Promise<SnapshotCopy> {
    assert(!this.isClosed, 'a closed backend is not copied');
    const { clusterId, clock } = this.options;
    const origin = clusterId === undefined ? undefined : { clusterId, takenAt: clock.wall() };
    return this.snapshots.copy(this.file, path, origin);
  }

  install(...state: Parameters<Backend['install']>): Promise<void> {
    assert(!this.isClosed, 'a closed backend installs nothing');
    return this.snapshots.installs.run(...state);
  }

  async close(): Promise<void> {
    this.isClosed = true;
    this.ageTimer?.cancel();
    this.retryTimer?.cancel();
    await this.snapshots.ended();
    await this.file.close();
  }

  /** Part of {@link LmdbOwner}. */
  replaceFile(next: OpenedFile): OpenedFile {
    const { file, layers } = this;
    assert(layers.scans === 0, 'a state is not replaced within a visit');
    this.ageTimer?.cancel();
    this.ageTimer = undefined;
    this.retryTimer?.cancel();
    this.noSpace = undefined;
    this.completeRows = 0;
    this.hasBoundary = false;
    this.wantsClose = false;
    // Only the open generation can be released here. The flush thread may still read the other one.
    layers.open.release();
    this.file = next;
    this.flushedMark = next.reader.readMark();
    this.layers = new LayeredReader(new Generation(this.pool, this.flushedMark), next.reader);
    this.noteLastLog();
    const waiters = [...this.waiting.values()].flat();
    this.waiting.clear();
    for (const resolve of waiters) resolve();
    return file;
  }

  /** Part of {@link LmdbOwner}. */
  get isUsable(): boolean {
    return !this.isClosed && !this.hasFailed;
  }

  private noteLastLog(): void {
    const last = this.file.reader.lastLog();
    this.lastMain = last?.main ?? -1;
    this.lastSub = last?.sub ?? -1;
  }

  private beginRead(): void {
    assert(!this.isClosed, 'a closed backend is not read');
  }

  private beginWrite(): void {
    assert(!this.isClosed, 'a closed backend is not written');
    assert(this.layers.scans === 0, 'a visit does not write into the backend');
  }

  private onAge(): void {
    this.ageTimer = undefined;
    this.wantsClose = this.hasBoundary;
    this.closeIfDue();
  }

  /**
   * Closes the open generation when it is large or old enough, ends with a complete entry, and no other is
   * being flushed.
   */
  private closeIfDue(): void {
    const { open, flushing } = this.layers;
    if (!this.wantsClose && open.rows < this.rowsMax && open.bytes < this.bytesMax) return;
    if (flushing !== undefined || this.isClosed || this.hasFailed) return;
    if (!this.hasBoundary || open.rows !== this.completeRows) return;
    this.ageTimer?.cancel();
    this.ageTimer = undefined;
    this.wantsClose = false;
    this.hasBoundary = false;
    this.completeRows = 0;
    this.layers.flushing = open;
    this.layers.open = new Generation(this.pool, open.mark);
    this.writeFlushing();
  }

  private writeFlushing(): void {
    const { flushing } = this.layers;
    assert(flushing !== undefined, 'a closed generation is flushed by the thread');
    this.file.thread.flush(flushing.redo(), flushing.mark);
  }

  private finishFlush(figures: FileFigures, milliseconds: number): void {
    if (this.isClosed) return;
    const { flushing } = this.layers;
    assert(flushing !== undefined, 'what was flushed is the flushing generation');
    assert(this.layers.scans === 0, 'the main thread hears of a flush between its other work');
    this.file.reader.renew(figures);
    this.layers.flushing = undefined;
    this.flushedMark = flushing.mark;
    this.lastFlushMs = milliseconds;
    if (this.noSpace !== undefined)
      this.options.logger.info('flushing resumed', { index: flushing.mark.index });
    this.noSpace = undefined;
    const waiters = this.waiting.get(flushing) ?? [];
    this.waiting.delete(flushing);
    flushing.release();
    for (const resolve of waiters) resolve();
    this.onFlushed?.(this.flushedMark);
    this.closeIfDue();
  }

  private failFlush(error: BackendError): void {
    if (this.isClosed || this.hasFailed) return;
    if (error.code !== 'no-space' || this.layers.flushing === undefined) return this.fail(error);
    if (this.noSpace === undefined) {
      this.options.logger.warn('flush postponed: the disk is full', { reason: error.message });
    }
    this.noSpace = error.message;
    this.onNoSpace?.();
    this.retryTimer = this.options.clock.after(retryMs, () => {
      if (!this.isClosed && !this.hasFailed) this.writeFlushing();
    });
  }

  /** Part of {@link LmdbOwner}. */
  fail(error: Error): void {
    if (this.hasFailed) return;
    this.hasFailed = true;
    this.options.logger.error('the state file cannot be written', { reason: error.message });
    this.onFailure?.(error);
  }
}
