import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { digestOf } from '../etcd-snapshot/conversion-files.js';
import { convertFromEtcd, isEtcdSnapshot } from '../etcd-snapshot/from-etcd.js';
import { type Progress, SavedSnapshot } from './saved-snapshot.js';

/** A snapshot file in either format. */
export interface SnapshotSource {
  readonly format: 'conclave' | 'etcd';
  /** Identifies the content, in hexadecimal. */
  readonly digest: string;
  readonly bytes: number;
  /** Unix milliseconds. */
  readonly modifiedAt: number;
  /** Returns the file in Conclave's format. It may write into `scratch`, which the caller removes. */
  load(scratch: string): Promise<SavedSnapshot>;
}

/** Verifies a Conclave snapshot at once. The converter verifies an etcd snapshot before it writes. */
export async function openSnapshot(
  path: string,
  progress: Progress,
  skipHashCheck = false,
): Promise<SnapshotSource> {
  const { size: bytes, mtimeMs } = await stat(path);
  const file = { bytes, modifiedAt: Math.floor(mtimeMs) };
  if (!(await isEtcdSnapshot(path))) {
    const saved = await SavedSnapshot.verify(path, progress);
    return { ...file, format: 'conclave', digest: saved.digest, load: () => Promise.resolve(saved) };
  }
  return {
    ...file,
    format: 'etcd',
    // The converted file differs between members, because its pages depend on the timing of flushes.
    digest: (await digestOf(path, bytes, 'Reading', progress)).toString('hex'),
    async load(scratch) {
      const converted = join(scratch, 'converted');
      await convertFromEtcd(path, converted, { progress, skipHashCheck });
      return SavedSnapshot.verify(converted, progress);
    },
  };
}
