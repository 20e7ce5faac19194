import { open, rm, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { formatBytes } from '@conclave/config-model';
import { type CheckedCopy } from '../engine/damage/damage-control.js';
import { type SnapshotSource } from '../engine/engine.js';

/** A sealed snapshot in the data directory. */
export interface StateCopy extends CheckedCopy {
  readonly path: string;
}

/** The space that a copy leaves free for the WAL and for flushes. */
const reserveBytes = 256 * 1024 * 1024;
const removalStepBytes = 4 * 1024 * 1024;

/**
 * Passes a temporary copy of the state to `use`. It includes every write that was acknowledged before this call.
 * The copy is in the data directory, because LMDB maps and locks it, which not every backup volume supports.
 */
export async function withStateCopy<T>(
  { replica, backend, damage, disk, spoolDirectory }: SnapshotSource,
  signal: AbortSignal,
  use: (copy: StateCopy) => Promise<T>,
): Promise<T> {
  // A partitioned member fails here, so its stale state cannot replace good backups.
  await new Promise<void>((resolve, reject) => {
    replica.linearizable((error) => {
      if (error === undefined) resolve();
      else reject(new Error(`this member cannot confirm that its data is current (${error.message})`));
    });
  });
  signal.throwIfAborted();
  await disk.makeDirectory(spoolDirectory);
  await checkFreeSpace(spoolDirectory, backend.spaceInUse);
  await damage.compare();
  signal.throwIfAborted();
  await backend.flush();
  signal.throwIfAborted();
  const path = join(spoolDirectory, 'backup');
  const copy = await damage.copyTo(path);
  try {
    return await use({ ...copy, path });
  } finally {
    await removeInSteps(path, signal);
  }
}

/**
 * Freeing hundreds of megabytes at once occupies the disk, and the WAL's syncs would wait for it. Each sync here
 * lets the file system discard one step's blocks.
 */
async function removeInSteps(path: string, signal: AbortSignal): Promise<void> {
  try {
    const file = await open(path, 'r+');
    try {
      let { size } = await file.stat();
      while ((size -= removalStepBytes) > 0 && !signal.aborted) {
        await file.truncate(size);
        await file.sync();
      }
    } finally {
      await file.close();
    }
  } finally {
    await rm(path, { force: true });
  }
}

/** A backup must not fill the data disk, because that would stop all writes. */
export async function checkFreeSpace(directory: string, stateBytes: number): Promise<void> {
  const { bavail, bsize } = await statfs(directory);
  const needed = stateBytes + Math.min(4 * stateBytes, reserveBytes);
  if (bavail * bsize >= needed) return;
  throw new Error(
    `the data disk has ${formatBytes(bavail * bsize)} free, but the temporary copy of the store needs ` +
      `${formatBytes(needed)}; free some space or enlarge the disk`,
  );
}
