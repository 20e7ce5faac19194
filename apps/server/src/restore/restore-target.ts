import { existsSync, readdirSync, renameSync, rmdirSync, rmSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { DirectoryLock } from '../engine/platform/directory-lock.js';
import { type Logger } from '../engine/platform/logger.js';
import { makeFolder } from '../engine/platform/make-folder.js';
import { memberDirectory } from '../start/member-directory.js';
import { RestoreError } from './restore-error.js';
import { type RestorePlan } from './restore-plan.js';

type Directories = Pick<RestorePlan, 'dataDir' | 'walDir'>;

/** The member is built in this folder and then renamed. The data directory itself may be a mount point. */
const stagingName = 'restoring';

export const silentLogger: Logger = { debug() {}, info() {}, warn() {}, error() {} };

/** The entries of a directory, without those of a new file system or of an interrupted restore. */
export function contentsOf(directory: string): readonly string[] {
  if (!existsSync(directory)) return [];
  return readdirSync(directory).filter((name) => name !== 'lost+found' && name !== stagingName);
}

/** @throws RestoreError */
export function requireEmpty({ dataDir, walDir }: Directories): void {
  for (const [flag, directory] of Object.entries({ 'data-dir': dataDir, 'wal-dir': walDir })) {
    const [first] = directory === undefined ? [] : contentsOf(directory);
    if (first === undefined) continue;
    throw new RestoreError(
      `--${flag} ${directory} is not empty (it contains ${first}). ` +
        'Stop the member and move its data aside, or choose another directory.',
    );
  }
}

/**
 * Lets `build` fill a folder, and makes it the member's directory in one step. After a failure the target is
 * empty again. After a crash the next restore starts over.
 */
export async function buildMember<T>(target: Directories, build: (folder: string) => Promise<T>): Promise<T> {
  const { dataDir, walDir } = target;
  const created = makeFolder(dataDir, 0o700);
  const staging = join(dataDir, stagingName);
  const lock = await DirectoryLock.acquire(staging, silentLogger);
  const folder = memberDirectory(staging);
  try {
    // Another restore may have finished since the first check.
    requireEmpty(target);
    try {
      rmSync(folder, { recursive: true, force: true });
      makeFolder(folder, 0o700);
      const result = await build(folder);
      renameSync(folder, memberDirectory(dataDir));
      await syncDirectory(dataDir);
      if (created !== undefined) await syncDirectory(dirname(resolve(dataDir)));
      return result;
    } catch (error) {
      if (walDir !== undefined && existsSync(folder))
        for (const name of contentsOf(walDir)) rmSync(join(walDir, name), { recursive: true });
      throw error;
    }
  } finally {
    await lock.release();
    rmSync(staging, { recursive: true, force: true });
    if (created !== undefined && readdirSync(dataDir).length === 0) rmdirSync(dataDir);
  }
}

export async function syncDirectory(path: string): Promise<void> {
  const directory = await open(path, 'r');
  await directory.sync().finally(() => directory.close());
}
