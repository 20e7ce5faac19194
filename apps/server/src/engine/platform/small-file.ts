import { type Disk, DiskError, removeIfThere } from './disk.js';

/** Reads a whole file. Returns undefined if it does not exist. @throws DiskError */
export async function readSmallFile(disk: Disk, path: string): Promise<Uint8Array | undefined> {
  try {
    const file = await disk.open(path, 'read');
    try {
      return await file.read(0, await file.size());
    } finally {
      await file.close();
    }
  } catch (error) {
    if (error instanceof DiskError && error.code === 'ENOENT') return undefined;
    throw error;
  }
}

/**
 * Replaces a file atomically. Until its directory is synced, a power loss can bring back the previous content.
 *
 * @throws DiskError
 */
export async function replaceSmallFile(disk: Disk, path: string, bytes: Uint8Array): Promise<void> {
  const temporary = `${path}.tmp`;
  await removeIfThere(disk, temporary);
  const file = await disk.open(temporary, 'create');
  try {
    await file.write(0, bytes);
    await file.sync();
  } finally {
    await file.close();
  }
  await disk.rename(temporary, path);
}
