import { type Buffer } from 'node:buffer';
import { type AppliedMark, type Backend } from '../engine/backend/backend.js';
import { encodeLeaseId, encodeLeaseRow } from '../engine/lease/lease-row.js';
import { leaseTtlSecondsMax } from '../engine/lease/lessor.js';
import { CorruptionError } from '../engine/mvcc/storage-errors.js';
import { type BoltReader } from './bolt-reader.js';
import { importAccounts } from './etcd-accounts.js';
import { Bucket, decodeCounter, decodeLease, decodeRevision, InvalidRow, RowName } from './etcd-schema.js';
import { HistoryImport } from './history-import.js';

const batchRows = 25_000;
const batchBytes = 16 * 1024 * 1024;

/**
 * Writes etcd's data into an empty backend. After each batch it sets the applied mark and yields, so that the
 * caller can wait for a flush.
 *
 * @throws EtcdSnapshotError
 */
export function* importState(bolt: BoltReader, backend: Backend): Generator<void> {
  try {
    if (![Bucket.key, Bucket.meta].every((name) => bolt.bucketNames.includes(name)))
      bolt.fail('it is the bbolt database of another application');
    const meta = bolt.namedRows(Bucket.meta);
    const mark = markOf(meta);
    importAccounts(bolt, backend);
    const history = new HistoryImport(backend, importLeases(bolt, backend), compactRevisionOf(meta));
    let [rows, bytes] = [0, 0];
    for (const row of bolt.rows(Bucket.key)) {
      history.add(row);
      bytes += row.value.length;
      if (++rows < batchRows && bytes < batchBytes) continue;
      [rows, bytes] = [0, 0];
      yield backend.setApplied(mark);
    }
    history.finish();
    yield backend.setApplied(mark);
  } catch (error) {
    if (error instanceof InvalidRow || error instanceof CorruptionError) bolt.fail(error.message);
    throw error;
  }
}

function markOf(meta: ReadonlyMap<string, Buffer>): AppliedMark {
  // Index 0 would mean a member that has never run. etcd 3.4 stores no term.
  const counter = (name: string): number => Math.max(1, decodeCounter(meta.get(name)));
  return { index: counter(RowName.index), term: counter(RowName.term) };
}

/** etcd rejects reads below a compaction as soon as it is scheduled. */
function compactRevisionOf(meta: ReadonlyMap<string, Buffer>): number {
  const rows = [RowName.finishedCompaction, RowName.scheduledCompaction].map((name) => meta.get(name));
  return Math.max(...rows.map((row) => (row === undefined ? -1 : decodeRevision(row).main)));
}

function importLeases(bolt: BoltReader, backend: Backend): Set<bigint> {
  const ids = new Set<bigint>();
  for (const { value } of bolt.rows(Bucket.lease)) {
    const { id, ...times } = decodeLease(value);
    if (id === 0n || times.ttlSeconds > leaseTtlSecondsMax) throw new InvalidRow('a lease is malformed');
    const ttlSeconds = Math.max(1, times.ttlSeconds);
    const checkpointSeconds = Math.min(Math.max(0, times.checkpointSeconds), ttlSeconds);
    backend.put('lease', encodeLeaseId(id), encodeLeaseRow({ ttlSeconds, checkpointSeconds, grantedAt: 0 }));
    ids.add(id);
  }
  return ids;
}
