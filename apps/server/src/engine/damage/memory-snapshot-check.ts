import { MemoryBackend } from '../backend/memory-backend.js';
import { decodeRows } from '../backend/memory-state.js';
import { type Disk } from '../platform/disk.js';
import { sealBytes } from '../snapshot/snapshot-seal.js';
import { findDamage } from './row-scan.js';

/** Returns the problems in the rows of a memory backend's snapshot. */
export async function checkMemorySnapshot(disk: Disk, path: string): Promise<readonly string[]> {
  const file = await disk.open(path, 'read');
  try {
    const { state } = decodeRows(await file.read(0, (await file.size()) - sealBytes), path);
    return findDamage(new MemoryBackend({}, state));
  } finally {
    await file.close();
  }
}
