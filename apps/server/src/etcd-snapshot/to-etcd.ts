import { Buffer } from 'node:buffer';
import { open, symlink } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { AuthState } from '../engine/auth/auth-state.js';
import { type AppliedMark, type Backend, type BackendReader } from '../engine/backend/backend.js';
import { inspectLmdb } from '../engine/backend/lmdb-inspection.js';
import { decodeLeaseId, decodeLeaseRow } from '../engine/lease/lease-row.js';
import { decodeLogRow, LogRow } from '../engine/mvcc/log-row.js';
import { loadState, type StoreState } from '../engine/mvcc/state-row.js';
import { SavedSnapshot } from '../restore/saved-snapshot.js';
import { type BoltRow, EtcdSnapshotError } from './bolt-format.js';
import { BoltWriter } from './bolt-writer.js';
import {
  type ConversionOptions,
  type ConversionResult,
  digestOf,
  writeAtomically,
} from './conversion-files.js';
import { exportAccounts } from './etcd-accounts.js';
import {
  Bucket,
  clusterBuckets,
  encodeCounter,
  encodeLease,
  encodeRevision,
  InvalidRow,
  RowName,
} from './etcd-schema.js';

const batchBytes = 1024 * 1024;

/**
 * Converts a Conclave snapshot into one that etcd 3.4 and 3.5 restore. An existing `output` is replaced, and
 * only on success.
 *
 * @throws EtcdSnapshotError, RestoreError, and errors of the file system
 */
export async function convertToEtcd(
  input: string,
  output: string,
  { progress = () => undefined }: ConversionOptions = {},
): Promise<ConversionResult> {
  const { bytes } = await SavedSnapshot.verify(input, progress);
  return writeAtomically(output, async (result, folder) => {
    // LMDB creates its lock file next to the link, so the input may be on a read-only volume.
    const link = join(folder, 'state');
    await symlink(resolve(input), link);
    const file = await open(result, 'wx', 0o600);
    try {
      const report = (done: number): void => progress('Converting', Math.min(done, bytes - 1), bytes);
      const summary = await inspectLmdb(link, ({ rows, mark }) =>
        exportState(rows, mark, new BoltWriter(file.fd), report),
      );
      progress('Converting', bytes, bytes);
      const { size } = await file.stat();
      const digest = await digestOf(result, size, 'Adding the checksum', progress);
      await file.truncate(size + digest.length);
      await file.write(digest, 0, digest.length, size);
      await file.sync();
      return summary;
    } catch (error) {
      if (!(error instanceof InvalidRow)) throw error;
      throw new EtcdSnapshotError(
        `cannot convert ${input}: ${error.message}. Delete that user or role, and save a new snapshot.`,
      );
    } finally {
      await file.close();
    }
  });
}

/** Writes a whole bbolt file. `report` gets the bytes of history that were read so far. */
export function exportState(
  rows: BackendReader,
  mark: AppliedMark,
  bolt: BoltWriter,
  report: (bytes: number) => void,
): ConversionResult {
  const state = loadState(rows);
  bolt.addBucket(Bucket.key, revisionRows(rows, state, report));
  bolt.addBucket(Bucket.meta, metaRows(state, mark));
  bolt.addBucket(Bucket.lease, leaseRows(rows));
  // The constructor only reads.
  exportAccounts(new AuthState(rows as Backend), bolt);
  for (const name of clusterBuckets) bolt.addBucket(name, []);
  bolt.finish();
  return { revision: state.currentRevision, keys: state.liveKeys };
}

function* revisionRows(
  rows: BackendReader,
  { currentRevision, compactRevision }: StoreState,
  report: (bytes: number) => void,
): Generator<BoltRow> {
  const row = new LogRow();
  let bytes = 0;
  for (let from = { main: 0, sub: 0 }; ; from = { main: row.main, sub: row.sub + 1 }) {
    const batch: BoltRow[] = [];
    const end = bytes + batchBytes;
    rows.scanLog(from, undefined, (main, sub, stored) => {
      decodeLogRow(stored, main, sub, row);
      const key = encodeRevision({ main, sub, isTombstone: row.tombstone });
      batch.push({ key, value: Buffer.from(stored.subarray(row.keyValueStart)) });
      return (bytes += stored.length) < end;
    });
    if (batch.length === 0) break;
    yield* batch;
    report(bytes);
  }
  // etcd derives its revision from the last row and the compact revision. etcdutl raises it the same way.
  if (currentRevision > Math.max(1, row.main, compactRevision))
    yield { key: revisionOf(currentRevision), value: Buffer.alloc(0) };
}

/**
 * An unfinished compaction is recorded as finished, because etcd 3.4 takes its revision only from a finished
 * one. etcd's next compaction removes the leftover rows.
 */
function metaRows({ compactRevision }: StoreState, { index }: AppliedMark): BoltRow[] {
  const compactions = compactRevision < 0 ? [] : [RowName.finishedCompaction, RowName.scheduledCompaction];
  return [
    { key: Buffer.from(RowName.index), value: encodeCounter(index) },
    ...compactions.map((name) => ({ key: Buffer.from(name), value: revisionOf(compactRevision) })),
  ];
}

function leaseRows(rows: BackendReader): BoltRow[] {
  const leases: BoltRow[] = [];
  rows.scan('lease', '', undefined, {}, (key, row) => {
    const value = encodeLease({ id: decodeLeaseId(key), ...decodeLeaseRow(row) });
    leases.push({ key: Buffer.from(key, 'latin1'), value });
  });
  return leases;
}

function revisionOf(main: number): Buffer {
  return encodeRevision({ main, sub: 0, isTombstone: false });
}
