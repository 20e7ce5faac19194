/**
 * All persistent bytes of the engine pass through a `Disk`: `NodeDisk` in production, `SimulatedDisk` under
 * the simulator and the crash tests. Both pass `disk-contract.system.spec.ts`.
 *
 * The engine expects that a crash (power loss, kernel panic) can do the following:
 * - Until a later `sync` of the file completes, written bytes may be lost, kept, or kept in part, per sector
 *   and in any order. The same applies to the size of the file.
 * - Until a later `syncDirectory` completes, changes of directory entries (create, rename, remove) may be
 *   lost or kept, in any order between names. A rename is atomic.
 * - When only the process dies, nothing that was written is lost, but the next process cannot tell what was
 *   synced.
 * - After a failed `sync` the system may treat pages as clean that the device never got. So a sync is never
 *   repeated.
 *
 * Operations on one file take place in the order of the calls. Operations on different files may overlap.
 */
export interface Disk {
  /** The names in a directory, sorted, without `.` and `..`. */
  list(directory: string): Promise<readonly string[]>;
  /**
   * Creates the directory and its missing parents with mode 0700. Their entries are durable afterwards. Does
   * nothing when the directory exists.
   */
  makeDirectory(directory: string): Promise<void>;
  /**
   * Opens a file.
   *
   * - `create`: a new empty file for reading and writing, mode 0600. Fails with EEXIST when the name is
   *   taken.
   * - `edit`: an existing file for reading and writing.
   * - `read`: an existing file for reading.
   */
  open(path: string, mode: OpenMode): Promise<DiskFile>;
  /** Renames a file within its directory. Replaces `to` when it exists. */
  rename(from: string, to: string): Promise<void>;
  remove(path: string): Promise<void>;
  /** Makes all earlier changes of the directory's entries durable. */
  syncDirectory(directory: string): Promise<void>;
  /** Opens the writer for log appends. A disk has at most one at a time. */
  openLogWriter(listener: LogWriterListener): LogWriter;
  /** Releases threads. All files must be closed before. Idempotent. */
  close(): Promise<void>;
}

export type OpenMode = 'create' | 'edit' | 'read';

/** An open file. Calls reject with `DiskError`. Offsets and lengths are bytes. */
export interface DiskFile {
  /** The path of the file, for error messages. Code that renames an open file must set it. */
  path: string;
  size(): Promise<number>;
  /** Reads `length` bytes, or fewer at the end of the file. The array belongs to the caller. */
  read(offset: number, length: number): Promise<Uint8Array>;
  /** Writes all of `bytes`, which are copied at the call. Grows the file when needed. */
  write(offset: number, bytes: Uint8Array): Promise<void>;
  /**
   * Writes `length` zero bytes. Use at most a few MiB, because every other call on this file waits meanwhile.
   */
  fill(offset: number, length: number): Promise<void>;
  truncate(size: number): Promise<void>;
  /** fdatasync: makes the content and the size durable. */
  sync(): Promise<void>;
  /** Closes the file without a sync. Idempotent. */
  close(): Promise<void>;
}

/** Memory that a log writer writes without a copy. */
export interface LogBuffer {
  readonly bytes: Uint8Array;
}

/** Called once for each `LogWriter.write`, in order. After `onWriteFailed` there are no further calls. */
export interface LogWriterListener {
  /** Times are in milliseconds. `syncMs` is 0 for a write without sync. */
  onWritten(writeMs: number, syncMs: number): void;
  onWriteFailed(error: DiskError): void;
}

/**
 * Appends to the log in the fastest way: one write and, if requested, one fdatasync, in another thread and
 * without a copy. One write is in flight at a time; the caller fills another buffer meanwhile.
 */
export interface LogWriter {
  /** Allocates a buffer of zeros. It stays registered until `release`. */
  allocate(bytes: number): LogBuffer;
  /** Releases a buffer, which must not be in flight or used again. */
  release(buffer: LogBuffer): void;
  /**
   * Writes the first `length` bytes of `buffer` at `offset`. Then syncs the file if `sync` is true; `length`
   * may be 0 in this case. The buffer must not change until the listener was called.
   */
  write(file: DiskFile, offset: number, buffer: LogBuffer, length: number, sync: boolean): void;
  /** Closes the writer. Nothing may be in flight. Idempotent. */
  close(): void;
}

export type DiskOperation =
  | 'list'
  | 'make directory'
  | 'open'
  | 'size'
  | 'read'
  | 'write'
  | 'fill'
  | 'truncate'
  | 'sync'
  | 'close'
  | 'rename'
  | 'remove'
  | 'sync directory';

/** Thrown when an operation of a disk failed. `code` is the name of the errno (`EIO`, `ENOSPC`, ...). */
export class DiskError extends Error {
  override readonly name = 'DiskError';

  constructor(
    readonly operation: DiskOperation,
    readonly path: string,
    readonly code: string,
    /** The offset in the file, for operations that have one. */
    readonly offset?: number,
    options?: ErrorOptions,
  ) {
    const place = offset === undefined ? '' : ` at offset ${offset}`;
    super(`${operation} of ${path}${place} failed: ${code}`, options);
  }

  /** True when the disk, or the user's quota on it, is full. */
  get isNoSpace(): boolean {
    return this.code === 'ENOSPC' || this.code === 'EDQUOT' || this.code === 'EFBIG';
  }
}

/** Joins a directory and a name to a path. */
export function joinPath(directory: string, name: string): string {
  return directory.endsWith('/') ? directory + name : `${directory}/${name}`;
}

/** The directory that holds `path`. */
export function parentPath(path: string): string {
  const slash = path.lastIndexOf('/');
  if (slash < 0) return '.';
  return slash === 0 ? '/' : path.slice(0, slash);
}

/** The last part of `path`. */
export function baseName(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1);
}

/** Removes a file if it exists. @throws DiskError for any other reason. */
export async function removeIfThere(disk: Disk, path: string): Promise<void> {
  try {
    await disk.remove(path);
  } catch (error) {
    if (!(error instanceof DiskError) || error.code !== 'ENOENT') throw error;
  }
}
