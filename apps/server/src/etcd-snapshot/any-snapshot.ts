import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Progress, SavedSnapshot } from '../restore/saved-snapshot.js';
import { readContents, readSnapshotContents, type SnapshotContents } from '../restore/snapshot-contents.js';
import { EtcdSnapshot, isEtcdSnapshot } from './from-etcd.js';

export type AnySnapshot = SavedSnapshot | EtcdSnapshot;

/** Verifies a snapshot of Conclave or of etcd. */
export async function verifySnapshot(
  path: string,
  progress: Progress,
  skipHashCheck = false,
): Promise<AnySnapshot> {
  if (await isEtcdSnapshot(path)) return EtcdSnapshot.verify(path, { progress, skipHashCheck });
  return SavedSnapshot.verify(path, progress);
}

/** An etcd snapshot is converted in the temporary directory, which also proves that it can be restored. */
export async function contentsOfSnapshot(
  snapshot: AnySnapshot,
  progress: Progress,
): Promise<SnapshotContents> {
  if (snapshot instanceof SavedSnapshot) return readSnapshotContents(snapshot.path);
  const folder = await mkdtemp(join(tmpdir(), 'conclave-snapshot-'));
  try {
    await snapshot.extract(join(folder, 'state'), progress);
    return await readContents(join(folder, 'state'));
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}
