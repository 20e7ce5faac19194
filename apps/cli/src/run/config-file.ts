import { randomBytes } from 'node:crypto';
import {
  closeSync,
  fsyncSync,
  ftruncateSync,
  lstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { UsageError } from '../exit-codes.js';
import { copyPermissions } from './file-permissions.js';

const temporaryName = /^\.conclave-(\d+)-[\da-f]{8}-(.*)$/s;

/** The cause, such as a full disk, may be temporary. The message names the real file instead of its copy. */
export class FileWriteError extends Error {
  constructor(path: string, cause: unknown) {
    const [reason] = (cause as Error).message.split(', ');
    super(`cannot write ${path} (${reason}); check the permissions and free space of ${dirname(path)}`, {
      cause,
    });
  }
}

/** The file that the command reads. It has mode 0600 unless it existed before, and so do its temporary copies. */
export class ConfigFile {
  private readonly temporaries = new Set<string>();

  private constructor(readonly path: string) {}

  /** Creates the folder, and deletes the copies that a killed process has left. @throws UsageError */
  static open(path: string): ConfigFile {
    const file = new ConfigFile(path);
    try {
      mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
      // Renaming would replace a link or a device such as /dev/stdout instead of writing to it.
      if (lstatSync(path, { throwIfNoEntry: false })?.isFile() === false)
        throw new Error('it is a folder, link or device');
      file.discard(file.writeCandidate(''));
      file.deleteLeftovers();
    } catch (error) {
      if (error instanceof FileWriteError) throw new UsageError(`--file: ${error.message}`);
      throw new UsageError(
        `cannot use --file ${path}: ${(error as Error).message}; pass a regular file in a folder that this user can write to`,
      );
    }
    return file;
  }

  /** A reader sees the old or the new content, never a part, unless the file itself is a mount point. */
  replace(content: string): void {
    this.commit(this.writeCandidate(content), content);
  }

  /** Replaces the file with a candidate that has this content. */
  commit(candidate: string, content: string): void {
    try {
      copyPermissions(this.path, candidate);
      if (!renameUnlessMounted(candidate, this.path)) overwrite(this.path, content);
    } catch (error) {
      throw new FileWriteError(this.path, error);
    } finally {
      this.discard(candidate);
    }
  }

  /** The copy is in the same folder and has the same extension, so relative includes and format detection work. */
  writeCandidate(content: string): string {
    const name = `.conclave-${process.pid}-${randomBytes(4).toString('hex')}-${basename(this.path)}`;
    const candidate = join(dirname(this.path), name);
    this.temporaries.add(candidate);
    try {
      writeFileSync(candidate, content, { mode: 0o600, flag: 'wx', flush: true });
    } catch (error) {
      this.discard(candidate);
      throw new FileWriteError(this.path, error);
    }
    return candidate;
  }

  discard(candidate: string): void {
    this.temporaries.delete(candidate);
    try {
      rmSync(candidate, { force: true });
    } catch {
      // The folder has become inaccessible. The next start deletes the copy.
    }
  }

  /** Deletes the candidates of checks that are still running. */
  close(): void {
    for (const candidate of this.temporaries) this.discard(candidate);
  }

  private deleteLeftovers(): void {
    const folder = dirname(this.path);
    for (const name of readdirSync(folder)) {
      const [, pid, target] = temporaryName.exec(name) ?? [];
      if (target === basename(this.path) && !isOtherProcess(Number(pid))) this.discard(join(folder, name));
    }
  }
}

function renameUnlessMounted(from: string, to: string): boolean {
  try {
    renameSync(from, to);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EBUSY') return false;
    throw error;
  }
}

/** Truncates last, so that a reader never finds the file empty. */
function overwrite(path: string, content: string): void {
  const file = openSync(path, 'r+');
  try {
    writeFileSync(file, content);
    ftruncateSync(file, Buffer.byteLength(content));
    fsyncSync(file);
  } finally {
    closeSync(file);
  }
}

/** In a container, the killed process had the same ID as this one. */
function isOtherProcess(pid: number): boolean {
  try {
    return pid !== process.pid && process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
}
