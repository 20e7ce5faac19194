import { type AppliedMark, type BackendReader } from './backend.js';
import { ChunkPool } from './arena.js';
import { Generation } from './generation.js';
import { LayeredReader } from './layered-reader.js';
import { LmdbReader } from './lmdb-reader.js';
import { type SnapshotOrigin } from './snapshot-origin.js';

export interface InspectedFile {
  readonly rows: BackendReader;
  readonly mark: AppliedMark;
  readonly origin: SnapshotOrigin | undefined;
}

/**
 * Reads a complete LMDB file without changing it. Bytes after its last page, such as a seal, are ignored.
 * LMDB creates `<path>-lock`, which the caller removes.
 *
 * @throws BackendError
 */
export async function inspectLmdb<T>(path: string, read: (file: InspectedFile) => T): Promise<T> {
  // LMDB maps the whole file even if the requested map is smaller.
  const reader = LmdbReader.open({ path, mapBytes: 1 << 20, isReadOnly: true });
  try {
    const mark = reader.readMark();
    const rows = new LayeredReader(new Generation(new ChunkPool(0), mark), reader);
    return read({ rows, mark, origin: reader.readOrigin() });
  } finally {
    await reader.close();
  }
}
