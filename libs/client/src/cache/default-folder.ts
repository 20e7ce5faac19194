import { type Stats } from 'node:fs';
import { lstat, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { type CacheFiles, nodeCacheFiles } from './cache-files.js';

/** Thrown instead of using a default folder whose files another user may have written. */
export class UntrustedFolderError extends Error {
  override readonly name = 'UntrustedFolderError';

  constructor(path: string, problem: string) {
    super(
      `the cache folder ${path} ${problem}; delete it, or choose another folder with fileCache({ directory })`,
    );
  }
}

/** The folder that is used when the application names none. Its files decide the configuration, so it is checked. */
export class DefaultFolder {
  readonly path: string;
  /** True in the temporary folder, where every user can create a folder of this name first. */
  readonly isTemporary: boolean;

  /** File operations that check the folder first. They reject with {@link UntrustedFolderError}. */
  readonly files: CacheFiles = {
    ...nodeCacheFiles,
    // A missing folder is not read, because another user could create it after the check.
    read: async (path) => ((await this.check()) === 'missing' ? undefined : nodeCacheFiles.read(path)),
    makeFolder: async (path) => {
      await nodeCacheFiles.makeFolder(path, false);
      if ((await this.check()) === 'missing') throw new Error(`${path} was deleted`);
    },
  };

  constructor() {
    const cacheHome = process.env['XDG_CACHE_HOME'];
    this.isTemporary = !cacheHome;
    this.path = resolve(
      cacheHome ? join(cacheHome, 'conclave') : join(tmpdir(), `conclave-${process.getuid?.() ?? 'user'}`),
    );
  }

  private async check(): Promise<'trusted' | 'missing'> {
    let problem: string | undefined;
    try {
      problem = await this.problem();
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return 'missing';
      throw error;
    }
    if (problem !== undefined) throw new UntrustedFolderError(this.path, problem);
    return 'trusted';
  }

  private async problem(): Promise<string | undefined> {
    // Windows has neither owner IDs nor modes, and its temporary folder is per user.
    if (process.getuid === undefined) return undefined;
    const entry = await lstat(this.path);
    if (isForeign(entry)) return `belongs to another user (uid ${entry.uid})`;
    if (entry.isSymbolicLink() && this.isTemporary) return 'is a symbolic link';
    const folder = entry.isSymbolicLink() ? await stat(this.path) : entry;
    if (isForeign(folder)) return `links to a folder of another user (uid ${folder.uid})`;
    // Kubernetes makes every folder of a volume group-writable when the pod has an `fsGroup`.
    const forbiddenBits = this.isTemporary ? 0o022 : 0o002;
    return (folder.mode & forbiddenBits) === 0 ? undefined : 'is writable by other users';
  }
}

/** Root can write to any folder anyway, and an operator may create this one for a pinned file. */
function isForeign({ uid }: Stats): boolean {
  return uid !== 0 && uid !== process.getuid?.();
}
