/**
 * The program of a copy thread. It makes one snapshot file from an LMDB file that is in use, and ends.
 *
 * LMDB copies what one read transaction sees, without free pages. Flushes go on meanwhile, because the copy
 * takes no lock that they need. Pages that become free during the copy are reused only after it, so the file
 * in use may grow.
 */
import { accessSync, closeSync, fsyncSync, openSync, readSync, renameSync, rmSync, writeSync } from 'node:fs';
import { parentPort, workerData } from 'node:worker_threads';
import { assert } from '../platform/assert.js';
import { parentPath } from '../platform/disk.js';
import { beginDigest, encodeSeal, sealBytes, SnapshotKind } from '../snapshot/snapshot-seal.js';
import { type AppliedMark } from './backend.js';
import { type CopyAnswer, type CopyThreadData } from './copy-message.js';
import { asBackendError } from './lmdb-error.js';
import { LmdbReader } from './lmdb-reader.js';
import { type LmdbOptions, openTables } from './lmdb-tables.js';
import { type SnapshotOrigin } from './snapshot-origin.js';
import { lowerThreadPriority } from './lmdb-thread-priority.js';

assert(parentPort !== null, 'the copy thread is a thread');
const port = parentPort;
const partBytes = 1024 * 1024;
lowerThreadPriority();

async function copy({ source, path, origin }: CopyThreadData): Promise<CopyAnswer> {
  const temporary = `${path}.tmp`;
  // Fails when the directory is missing. LMDB would create it.
  accessSync(parentPath(path));
  remove(temporary);
  try {
    const tables = openTables(source);
    try {
      await tables.root.backup(temporary, true);
    } finally {
      await tables.root.close();
    }
    const mark = await stamp({ path: temporary, mapBytes: source.mapBytes }, origin);
    const bytes = seal(temporary, mark);
    renameSync(temporary, path);
    syncDirectory(parentPath(path));
    return { kind: 'copied', mark, bytes };
  } catch (error) {
    remove(temporary);
    throw error;
  }
}

/**
 * Records the origin in the copy and returns the copy's mark. The mark can be newer than at the time of the
 * request, because a flush may have ended in between.
 */
async function stamp(options: LmdbOptions, origin: SnapshotOrigin | undefined): Promise<AppliedMark> {
  const reader = LmdbReader.open(options);
  try {
    if (origin !== undefined) reader.writeOrigin(origin);
    return reader.readMark();
  } finally {
    await reader.close();
    rmSync(`${options.path}-lock`, { force: true });
  }
}

/** Adds the seal and makes the file durable. Returns the size of the file. */
function seal(path: string, mark: AppliedMark): number {
  const file = openSync(path, 'r+');
  try {
    const digest = beginDigest();
    const part = new Uint8Array(partBytes);
    let contentBytes = 0;
    for (;;) {
      const count = readSync(file, part, 0, part.length, contentBytes);
      if (count === 0) break;
      digest.update(part.subarray(0, count));
      contentBytes += count;
    }
    const bytes = encodeSeal({ kind: SnapshotKind.lmdb, mark, contentBytes }, digest);
    for (let done = 0; done < bytes.length;) {
      done += writeSync(file, bytes, done, bytes.length - done, contentBytes + done);
    }
    fsyncSync(file);
    return contentBytes + sealBytes;
  } finally {
    closeSync(file);
  }
}

function syncDirectory(path: string): void {
  const directory = openSync(path, 'r');
  try {
    fsyncSync(directory);
  } finally {
    closeSync(directory);
  }
}

function remove(temporary: string): void {
  rmSync(temporary, { force: true });
  rmSync(`${temporary}-lock`, { force: true });
}

const data = workerData as CopyThreadData;
copy(data)
  .catch((error: unknown): CopyAnswer => {
    const { code, message } = asBackendError(error, data.path);
    return { kind: 'failed', code, message };
  })
  .then(
    (answer) => port.postMessage(answer),
    (error: unknown) => {
      throw error;
    },
  );
