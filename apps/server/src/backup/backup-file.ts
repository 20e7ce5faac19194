import { Buffer } from 'node:buffer';
import { type Hash } from 'node:crypto';
import { closeSync, fdatasyncSync, fstatSync, openSync, readSync, writeFileSync } from 'node:fs';
import { beginDigest, sealBytes } from '../engine/snapshot/snapshot-seal.js';

const partBytes = 256 * 1024;
/** Frequent syncs keep each one short, so the WAL never waits long for a disk that it shares with backups. */
const syncBytes = 4 * 1024 * 1024;
const sectorBytes = 512;
const digestBytes = 32;

/**
 * Copies a sealed snapshot to a new file in the format of Maintenance.Snapshot: the snapshot, zeros up to a
 * multiple of 512 bytes, and the SHA-256 of both. It only appends, which every network file system supports.
 * It blocks the calling thread.
 *
 * @returns the size of the sealed snapshot
 */
export function writeBackupFile(source: string, target: string): number {
  return withFile(source, 'r', (input) =>
    withFile(target, 'wx', (output) => {
      const { size } = fstatSync(input);
      const digest = beginDigest();
      readParts(input, 0, size, (part, at) => {
        digest.update(part);
        writeFileSync(output, part);
        if ((at + part.length) % syncBytes === 0) fdatasyncSync(output);
      });
      const padding = Buffer.alloc(padded(size) - size);
      writeFileSync(output, Buffer.concat([padding, digest.update(padding).digest()]));
      fdatasyncSync(output);
      return size;
    }),
  );
}

/** Reads a backup and checks both digests: the one in the snapshot's seal, and the one at the end of the file. */
export function verifyBackupFile(path: string, snapshotBytes: number): void {
  withFile(path, 'r', (file) => {
    const { size } = fstatSync(file);
    const expected = padded(snapshotBytes) + digestBytes;
    if (snapshotBytes < sealBytes || size !== expected)
      throw new Error(`verification failed: the file has ${size} bytes instead of ${expected}`);
    const digest = beginDigest();
    let hashed = 0;
    for (const digestAt of [snapshotBytes - digestBytes, size - digestBytes]) {
      readParts(file, hashed, digestAt, (part) => digest.update(part));
      checkDigestAt(file, digestAt, digest.copy());
      hashed = digestAt;
    }
  });
}

function checkDigestAt(file: number, at: number, digest: Hash): void {
  const stored = Buffer.alloc(digestBytes);
  readSync(file, stored, 0, digestBytes, at);
  if (!digest.digest().equals(stored)) throw new Error('verification failed: the checksum does not match');
}

function padded(bytes: number): number {
  return Math.ceil(bytes / sectorBytes) * sectorBytes;
}

function readParts(file: number, from: number, to: number, visit: (part: Buffer, at: number) => void): void {
  const buffer = Buffer.allocUnsafe(partBytes);
  for (let at = from; at < to;) {
    const count = readSync(file, buffer, 0, Math.min(partBytes, to - at), at);
    if (count === 0) throw new Error(`the file ends at byte ${at} instead of ${to}`);
    visit(buffer.subarray(0, count), at);
    at += count;
  }
}

function withFile<T>(path: string, flags: 'r' | 'wx', use: (file: number) => T): T {
  const file = openSync(path, flags, 0o600);
  try {
    return use(file);
  } finally {
    closeSync(file);
  }
}
