import { Buffer } from 'node:buffer';
import { type Stats } from 'node:fs';
import { open, rename, rm, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { writeBackupFile } from '../backup/backup-file.js';
import { type Backend } from '../engine/backend/backend.js';
import { LmdbBackend } from '../engine/backend/lmdb-backend.js';
import { loadState } from '../engine/mvcc/state-row.js';
import { NodeClock } from '../engine/platform/node-clock.js';
import { NodeDisk } from '../engine/platform/node-disk.js';
import { silentLogger } from '../restore/restore-target.js';
import { type Progress } from '../restore/saved-snapshot.js';
import { damagedSnapshot, digestBytes, EtcdSnapshotError, magic, metaAt } from './bolt-format.js';
import { BoltReader } from './bolt-reader.js';
import {
  type ConversionOptions,
  type ConversionResult,
  digestOf,
  writeAtomically,
} from './conversion-files.js';
import { importState } from './state-import.js';

/** True when the file begins like a bbolt database. It does not check the rest. */
export async function isEtcdSnapshot(path: string): Promise<boolean> {
  return (await readAt(path, metaAt.magic, 4)).readUInt32LE() === magic;
}

/**
 * Converts a snapshot of etcd 3.4 or 3.5 into one of Conclave, without members and alarms. An existing
 * `output` is replaced, and only on success. Two conversions of one file have the same content, but not
 * necessarily the same bytes.
 *
 * @throws EtcdSnapshotError, and errors of the file system
 */
export async function convertFromEtcd(
  input: string,
  output: string,
  options: ConversionOptions = {},
): Promise<ConversionResult> {
  const snapshot = await EtcdSnapshot.verify(input, options);
  return writeAtomically(output, async (result, folder) => {
    const [directory, sealed] = [join(folder, 'db'), join(folder, 'sealed')];
    const { currentRevision, liveKeys } = await snapshot.load(
      directory,
      options.progress,
      async (backend) => {
        await backend.copyTo(sealed);
        return loadState(backend);
      },
    );
    await rm(directory, { recursive: true });
    writeBackupFile(sealed, result);
    return { revision: currentRevision, keys: liveKeys };
  });
}

/** An etcd snapshot whose checksum is verified. A restore uses it like a SavedSnapshot. */
export class EtcdSnapshot {
  private constructor(
    readonly path: string,
    private readonly stats: Stats,
    /** The SHA-256 of etcd's database, in hexadecimal. Restored members derive their ids from it. */
    readonly digest: string,
  ) {}

  /** @throws EtcdSnapshotError, and errors of the file system */
  static async verify(path: string, { progress, skipHashCheck }: ConversionOptions): Promise<EtcdSnapshot> {
    const stats = await stat(path);
    // This reports a truncated file as such, and not as one without a checksum.
    BoltReader.open(path).close();
    // The database consists of whole pages, so the size shows whether a digest follows.
    const hasDigest = stats.size % 512 === digestBytes;
    if (!hasDigest && skipHashCheck !== true) {
      throw new EtcdSnapshotError(
        `${path} has no checksum, so it may be incomplete. Save it with \`etcdctl snapshot save\`, or pass ` +
          '--skip-hash-check if it is the `member/snap/db` file of a stopped member.',
      );
    }
    const contentBytes = stats.size - (hasDigest ? digestBytes : 0);
    const digest = await digestOf(path, contentBytes, 'Verifying', progress);
    if (hasDigest && !digest.equals(await readAt(path, contentBytes, digestBytes)))
      throw damagedSnapshot(path, 'its checksum does not match');
    return new EtcdSnapshot(path, stats, digest.toString('hex'));
  }

  get bytes(): number {
    return this.stats.size;
  }

  get modifiedAt(): number {
    return Math.floor(this.stats.mtimeMs);
  }

  /** Writes the state as an LMDB file in an empty directory. The caller syncs the directory. */
  async extract(to: string, progress: Progress): Promise<void> {
    await this.load(dirname(to), progress, () => Promise.resolve());
    await rename(join(dirname(to), 'state.lmdb'), to);
  }

  /** Builds a backend in an empty directory, and passes it to `use` when everything is flushed. */
  async load<T>(
    directory: string,
    progress: Progress | undefined,
    use: (backend: Backend) => Promise<T>,
  ): Promise<T> {
    const bolt = BoltReader.open(this.path);
    const platform = { disk: new NodeDisk(), clock: new NodeClock(), logger: silentLogger };
    let backend: LmdbBackend | undefined;
    try {
      backend = await LmdbBackend.start({ ...platform, directory, mapBytes: 4 * bolt.bytes + 1024 ** 3 });
      await fill(backend, bolt, failureOf(backend, directory), progress);
      const { size, mtimeMs } = await stat(this.path);
      if (size !== this.stats.size || mtimeMs !== this.stats.mtimeMs)
        throw damagedSnapshot(this.path, 'it changed while it was read');
      return await use(backend);
    } finally {
      bolt.close();
      await backend?.close();
      await platform.disk.close();
    }
  }
}

/** One batch is flushed while the next is built, which bounds the memory. */
async function fill(
  backend: Backend,
  bolt: BoltReader,
  failure: Promise<never>,
  progress?: Progress,
): Promise<void> {
  let flushed = Promise.resolve();
  for (const batches = importState(bolt, backend); batches.next().done !== true;) {
    await Promise.race([flushed, failure]);
    flushed = backend.flush();
    progress?.('Converting', Math.min(bolt.bytesRead, bolt.bytes - 1), bolt.bytes);
  }
  await Promise.race([flushed, failure]);
  progress?.('Converting', bolt.bytes, bolt.bytes);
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

/** Bytes beyond the end of the file are zero. */
async function readAt(path: string, at: number, length: number): Promise<Buffer> {
  const file = await open(path, 'r');
  const { buffer } = await file.read(Buffer.alloc(length), 0, length, at).finally(() => file.close());
  return buffer;
}
