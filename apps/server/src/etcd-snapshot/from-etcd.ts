import { Buffer } from 'node:buffer';
import { open, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { writeBackupFile } from '../backup/backup-file.js';
import { type AppliedMark, type Backend } from '../engine/backend/backend.js';
import { LmdbBackend } from '../engine/backend/lmdb-backend.js';
import { encodeLeaseId, encodeLeaseRow } from '../engine/lease/lease-row.js';
import { leaseTtlSecondsMax } from '../engine/lease/lessor.js';
import { loadState } from '../engine/mvcc/state-row.js';
import { CorruptionError } from '../engine/mvcc/storage-errors.js';
import { NodeClock } from '../engine/platform/node-clock.js';
import { NodeDisk } from '../engine/platform/node-disk.js';
import { silentLogger } from '../restore/restore-target.js';
import { damagedSnapshot, digestBytes, EtcdSnapshotError, magic, metaAt } from './bolt-format.js';
import { BoltReader } from './bolt-reader.js';
import {
  type ConversionOptions,
  type ConversionResult,
  digestOf,
  writeAtomically,
} from './conversion-files.js';
import { importAccounts } from './etcd-accounts.js';
import { Bucket, decodeCounter, decodeLease, decodeRevision, InvalidRow, RowName } from './etcd-schema.js';
import { HistoryImport } from './history-import.js';

const batchRows = 25_000;
const batchBytes = 16 * 1024 * 1024;

/** True when the file begins like a bbolt database. It does not check the rest. */
export async function isEtcdSnapshot(path: string): Promise<boolean> {
  return (await readAt(path, metaAt.magic, 4)).readUInt32LE() === magic;
}

/**
 * Converts a snapshot of etcd 3.4 or 3.5 into one of Conclave, without members and alarms. An existing
 * `output` is replaced, and only on success.
 *
 * @throws EtcdSnapshotError, and errors of the file system
 */
export async function convertFromEtcd(
  input: string,
  output: string,
  options: ConversionOptions = {},
): Promise<ConversionResult> {
  const bolt = BoltReader.open(input);
  try {
    await verifyDigest(input, options);
    return await writeAtomically(output, async (result, folder) => {
      const [directory, sealed] = [join(folder, 'db'), join(folder, 'sealed')];
      const summary = await buildSnapshot(bolt, directory, sealed, options);
      await rm(directory, { recursive: true });
      writeBackupFile(sealed, result);
      return summary;
    });
  } finally {
    bolt.close();
  }
}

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

async function buildSnapshot(
  bolt: BoltReader,
  directory: string,
  sealed: string,
  { progress }: ConversionOptions,
): Promise<ConversionResult> {
  const disk = new NodeDisk();
  let backend: LmdbBackend | undefined;
  try {
    const mapBytes = 4 * bolt.bytes + 1024 ** 3;
    backend = await LmdbBackend.start({
      directory,
      mapBytes,
      disk,
      clock: new NodeClock(),
      logger: silentLogger,
    });
    const failure = failureOf(backend, directory);
    // One batch is flushed while the next is built, which bounds the memory.
    let flushed = Promise.resolve();
    for (const batches = importState(bolt, backend); batches.next().done !== true;) {
      await Promise.race([flushed, failure]);
      flushed = backend.flush();
      progress?.('Converting', Math.min(bolt.bytesRead, bolt.bytes - 1), bolt.bytes);
    }
    await Promise.race([flushed, failure]);
    await backend.copyTo(sealed);
    progress?.('Converting', bolt.bytes, bolt.bytes);
    const { currentRevision, liveKeys } = loadState(backend);
    return { revision: currentRevision, keys: liveKeys };
  } finally {
    await backend?.close();
    await disk.close();
  }
}

/** A flush that fails never settles, and one without disk space is retried forever. */
function failureOf(backend: Backend, directory: string): Promise<never> {
  const failure = new Promise<never>((_resolve, reject) => {
    backend.onFailure = reject;
    backend.onNoSpace = () =>
      reject(new EtcdSnapshotError(`the disk of ${directory} is full. Free some space, then retry.`));
  });
  failure.catch(() => undefined);
  return failure;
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

async function verifyDigest(path: string, { progress, skipHashCheck }: ConversionOptions): Promise<void> {
  const { size } = await stat(path);
  // The database consists of whole pages, so the size shows whether a digest follows.
  if (size % 512 !== digestBytes) {
    if (skipHashCheck === true) return;
    throw new EtcdSnapshotError(
      `${path} has no checksum, so it may be incomplete. Save it with \`etcdctl snapshot save\`, or pass ` +
        '--skip-hash-check if it is the `member/snap/db` file of a stopped member.',
    );
  }
  const digest = await digestOf(path, size - digestBytes, 'Verifying', progress);
  if (!digest.equals(await readAt(path, size - digestBytes, digestBytes)))
    throw damagedSnapshot(path, 'its checksum does not match');
}

/** Bytes beyond the end of the file are zero. */
async function readAt(path: string, at: number, length: number): Promise<Buffer> {
  const file = await open(path, 'r');
  const { buffer } = await file.read(Buffer.alloc(length), 0, length, at).finally(() => file.close());
  return buffer;
}
