import { createHash, randomBytes } from 'node:crypto';
import { type FileHandle, open, rename, rm, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { type SnapshotChunk } from '@conclave/client';

const checksumBytes = 32;
/** Chunks are 32 KiB. Larger writes save round trips to the thread pool. */
const batchBytes = 1024 * 1024;

type OnProgress = (doneBytes: number, totalBytes: number) => void;

interface SavedFile {
  readonly bytes: number;
  /** The member's report, if it has sent a complete snapshot with damaged rows. */
  readonly damage?: string;
}

/**
 * Writes a snapshot that only its owner can read. An existing file is replaced only after the new one is
 * complete, matches its checksum and is on disk. A snapshot with damaged rows is written to `<path>.damaged`.
 */
export async function writeSnapshotFile(
  path: string,
  chunks: AsyncIterable<SnapshotChunk>,
  onProgress: OnProgress,
): Promise<SavedFile> {
  // The rename would replace a device such as /dev/null.
  const existing = await stat(path).catch(() => undefined);
  if (path === '' || existing?.isFile() === false) throw new Error('the target must be a regular file');
  const temporary = `${path}.${randomBytes(4).toString('hex')}.part`;
  const file = await open(temporary, 'wx', 0o600);
  try {
    const report: { damage?: string } = {};
    const bytes = await writeVerified(file, untilDamage(chunks, report), onProgress).finally(() =>
      file.close(),
    );
    await rename(temporary, report.damage === undefined ? path : `${path}.damaged`);
    await syncDirectory(dirname(path));
    return { bytes, ...report };
  } finally {
    await rm(temporary, { force: true });
  }
}

/** A member reports damaged rows after the last chunk. */
async function* untilDamage(
  chunks: AsyncIterable<SnapshotChunk>,
  report: { damage?: string },
): AsyncIterable<SnapshotChunk> {
  try {
    yield* chunks;
  } catch (error) {
    const damage = /member .* has damaged data .*/.exec(error instanceof Error ? error.message : '');
    if (damage === null) throw error;
    report.damage = damage[0];
  }
}

async function writeVerified(
  file: FileHandle,
  chunks: AsyncIterable<SnapshotChunk>,
  onProgress: OnProgress,
): Promise<number> {
  const hash = createHash('sha256');
  let [received, written] = [0, 0];
  let last: Uint8Array = new Uint8Array(0);
  const batch: Uint8Array[] = [];
  for await (const { bytes, remainingBytes } of chunks) {
    hash.update(last);
    last = bytes;
    batch.push(bytes);
    received += bytes.length;
    onProgress(received, received + Number(remainingBytes));
    if (received - written < batchBytes) continue;
    await file.appendFile(Buffer.concat(batch.splice(0)));
    written = received;
  }
  if (received <= checksumBytes || !hash.digest().equals(last))
    throw new Error('the received data does not match its checksum; retry');
  await file.appendFile(Buffer.concat(batch));
  await file.sync();
  return received;
}

/** Some file systems, and directories without read permission, do not support this. The file is complete anyway. */
async function syncDirectory(path: string): Promise<void> {
  const directory = await open(path, 'r').catch(() => undefined);
  await directory?.sync().catch(() => undefined);
  await directory?.close();
}
