import { type Buffer } from 'node:buffer';
import { constants, fsync } from 'node:fs';
import { chmod, type FileHandle, open, readFile, rename, rm } from 'node:fs/promises';
import { promisify } from 'node:util';
import { makeFolder } from './make-folder.js';

/** The file operations of a cache. A test can stop between any two of them. All paths are absolute. */
export interface CacheFiles {
  /** Returns undefined when the file does not exist. */
  read(path: string): Promise<Buffer | undefined>;
  /**
   * Creates the folder with mode 0700, and its missing parents. With `own`, it rejects a folder that belongs to another
   * user.
   */
  makeFolder(path: string, own: boolean): Promise<void>;
  /** Creates or replaces the file with mode 0600. Resolves when the content is on the disk. */
  write(path: string, content: Uint8Array): Promise<void>;
  rename(from: string, to: string): Promise<void>;
  /** Syncs the folder, so that its new file names survive a crash. */
  syncFolder(path: string): Promise<void>;
  remove(path: string): Promise<void>;
}

/** How Windows and some network file systems report that they cannot open or sync a folder. */
const noFolderSync = ['EPERM', 'EISDIR', 'EINVAL', 'ENOTSUP'];

/** The file handles of Yarn Plug'n'Play have no working `sync`. */
const sync = (file: FileHandle): Promise<void> => promisify(fsync)(file.fd);

/**
 * Node's permission model disables `fsync` and `fchmod`, whatever paths it allows. There, files are opened for
 * synchronous writes instead. A crash of the machine can then undo a rename, which leaves the previous file.
 */
export const canSync: boolean = !('permission' in process);
export const writeFlags: number = constants.O_WRONLY | constants.O_CREAT | (canSync ? 0 : constants.O_SYNC);

export const nodeCacheFiles: CacheFiles = {
  async read(path) {
    try {
      return await readFile(path);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
      throw error;
    }
  },

  // `DefaultFolder` adds the check for `own`.
  makeFolder: (path) => makeFolder(path, 0o700),

  async write(path, content) {
    const file = await open(path, writeFlags | constants.O_TRUNC, 0o600);
    try {
      // `writeFile` applies the mode only to a new file.
      await (canSync ? file.chmod(0o600) : chmod(path, 0o600));
      await file.writeFile(content);
      if (canSync) await sync(file);
    } finally {
      await file.close();
    }
  },

  rename,

  async syncFolder(path) {
    if (!canSync) return;
    let folder: FileHandle | undefined;
    try {
      folder = await open(path, 'r');
      await sync(folder);
    } catch (error) {
      if (!noFolderSync.includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
    } finally {
      await folder?.close();
    }
  },

  remove: (path) => rm(path, { force: true }),
};
