import { baseName, type Disk, parentPath } from '../platform/disk.js';
import { type AppliedMark } from './backend.js';
import { damagedFile } from './lmdb-error.js';
import { type FlushListener, type FlushThread, UnopenedFlushThread } from './flush-thread.js';
import { prepareFile } from './lmdb-header.js';
import { LmdbReader } from './lmdb-reader.js';
import { type LmdbOptions } from './lmdb-tables.js';

/** An LMDB file that is open twice: in the main thread for reading, in the flush thread for writing. */
export class OpenedFile {
  private constructor(
    readonly options: LmdbOptions,
    readonly reader: LmdbReader,
    readonly thread: FlushThread,
  ) {}

  /** Opens or creates the file. @throws BackendError, DiskError */
  static async open(
    options: LmdbOptions,
    disk: Pick<Disk, 'open' | 'syncDirectory'>,
    listener: FlushListener,
    started?: UnopenedFlushThread,
  ): Promise<OpenedFile> {
    const directory = parentPath(options.path);
    await prepareFile(disk, directory, baseName(options.path));
    const reader = LmdbReader.open(options);
    try {
      await disk.syncDirectory(directory);
      const thread = started ?? new UnopenedFlushThread();
      return new OpenedFile(options, reader, await thread.open(options, listener));
    } catch (error) {
      await reader.close();
      throw error;
    }
  }

  /** @throws BackendError when the file holds another snapshot. */
  checkMark(wanted: AppliedMark): void {
    const { index, term } = this.reader.readMark();
    if (index === wanted.index && term === wanted.term) return;
    throw damagedFile(this.options.path, `it was sealed as entry ${wanted.index}, but holds entry ${index}`);
  }

  /** Waits for the flush in progress and closes the file. The result of that flush is not reported. */
  async close(): Promise<void> {
    await this.thread.close();
    await this.reader.close();
  }
}
