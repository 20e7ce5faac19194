import { Buffer } from 'node:buffer';
import { type Stats } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { beginDigest, decodeSeal, sealBytes, SnapshotKind } from '../engine/snapshot/snapshot-seal.js';
import { RestoreError } from './restore-error.js';

/** Reports the progress of one step, in bytes. */
export type Progress = (step: string, done: number, total: number) => void;

const partBytes = 2 * 1024 * 1024;
const digestBytes = 32;
const sectorBytes = 512;
const sealMagic = 'CSTF';

/**
 * A verified snapshot file. It is an LMDB file and a seal (see engine/snapshot/snapshot-seal.ts). A file saved
 * through the API continues with zeros up to a multiple of 512 bytes, and the SHA-256 of everything before.
 */
export class SavedSnapshot {
  private constructor(
    readonly path: string,
    private readonly stats: Stats,
    private readonly contentBytes: number,
    /** The digest of the seal, in hexadecimal. It identifies the content, with or without the trailer. */
    readonly digest: string,
  ) {}

  /** Reads the whole file and checks every byte. @throws RestoreError, and errors of the file system */
  static async verify(path: string, progress: Progress): Promise<SavedSnapshot> {
    const file = await open(path, 'r');
    try {
      const stats = await file.stat();
      const tail = await readTail(file, path, stats.size);
      const contentBytes = stats.size - tail.length;
      const digest = beginDigest();
      await readParts(file, contentBytes, (part, done) => {
        digest.update(part);
        progress('Verifying', done, contentBytes);
      });
      const inner = digest
        .copy()
        .update(tail.subarray(0, sealBytes - digestBytes))
        .digest();
      const outer = digest.update(tail.subarray(0, -digestBytes)).digest();
      const isIntact =
        inner.equals(tail.subarray(sealBytes - digestBytes, sealBytes)) &&
        outer.equals(tail.subarray(-digestBytes));
      if (!isIntact) throw damaged(path, 'its checksum does not match');
      checkSeal(tail.subarray(0, sealBytes), path, contentBytes);
      return new SavedSnapshot(path, stats, contentBytes, inner.toString('hex'));
    } finally {
      await file.close();
    }
  }

  get bytes(): number {
    return this.stats.size;
  }

  get modifiedAt(): number {
    return Math.floor(this.stats.mtimeMs);
  }

  /** Writes the LMDB file, durably. @throws RestoreError when the snapshot has changed since it was verified */
  async extract(to: string, progress: Progress): Promise<void> {
    const source = await open(this.path, 'r');
    try {
      const target = await open(to, 'wx', 0o600);
      try {
        await readParts(source, this.contentBytes, async (part, done) => {
          await target.writeFile(part);
          progress('Restoring', done, this.contentBytes);
        });
        await target.sync();
      } finally {
        await target.close();
      }
      const now = await source.stat();
      if ((['ino', 'size', 'mtimeMs'] as const).some((field) => now[field] !== this.stats[field]))
        throw new RestoreError(
          `${this.path} changed while it was read. Wait until it is complete, then retry.`,
        );
    } finally {
      await source.close();
    }
  }
}

/** Returns the seal and everything after it. */
async function readTail(file: FileHandle, path: string, size: number): Promise<Buffer> {
  const length = Math.min(size, sealBytes + sectorBytes + digestBytes);
  const { buffer } = await file.read(Buffer.alloc(length), 0, length, size - length);
  for (let at = length - sealBytes; at >= 0; at--) {
    const isSeal =
      buffer.toString('latin1', at, at + sealMagic.length) === sealMagic &&
      buffer.readBigUInt64LE(at + 8) === BigInt(size - length + at);
    if (isSeal) return buffer.subarray(at);
  }
  const head = await file.read(Buffer.alloc(sectorBytes), 0, sectorBytes, 0);
  throw withoutSeal(path, size, head.buffer);
}

const lmdbMagic = { at: 24, hex: 'dec0efbe' };
const archives = [
  { name: 'gzip', at: 0, hex: '1f8b' },
  { name: 'zstd', at: 0, hex: '28b52ffd' },
  { name: 'xz', at: 0, hex: 'fd377a58' },
  { name: 'bzip2', at: 0, hex: '425a68' },
  { name: 'zip', at: 0, hex: '504b0304' },
  { name: 'tar', at: 257, hex: '7573746172' },
];

function withoutSeal(path: string, size: number, head: Buffer): RestoreError {
  const has = ({ at, hex }: typeof lmdbMagic): boolean =>
    head.toString('hex', at, at + hex.length / 2) === hex;
  if (size === 0) return damaged(path, 'it is empty');
  if (has(lmdbMagic)) return damaged(path, 'it is incomplete, or was copied from a data directory');
  const archive = archives.find(has);
  return new RestoreError(
    archive === undefined
      ? `${path} is not a Conclave or etcd snapshot. Create one with \`conclave snapshot save\`.`
      : `${path} is a ${archive.name} file. Unpack it first.`,
  );
}

function checkSeal(seal: Uint8Array, path: string, contentBytes: number): void {
  if (decodeSeal(seal, path, contentBytes + sealBytes).kind === SnapshotKind.lmdb) return;
  throw new RestoreError(
    `${path} is a snapshot of an in-memory member, which cannot be restored. Use \`conclave config export\` instead.`,
  );
}

function damaged(path: string, reason: string): RestoreError {
  return new RestoreError(`${path} is damaged: ${reason}. Copy the file again, or use another backup.`);
}

/** Visits the first `bytes` of a file. The next part is read while the current one is processed. */
async function readParts(
  file: FileHandle,
  bytes: number,
  visit: (part: Buffer, done: number) => Promise<void> | void,
): Promise<void> {
  const read = async (buffer: Buffer, at: number): Promise<Buffer> => {
    const { bytesRead } = await file.read(buffer, 0, Math.min(partBytes, bytes - at), at);
    return buffer.subarray(0, bytesRead);
  };
  const buffers = [Buffer.allocUnsafe(partBytes), Buffer.allocUnsafe(partBytes)] as const;
  let part = await read(buffers[0], 0);
  for (let done = 0, turn = 1; part.length > 0; turn++) {
    done += part.length;
    [part] = await Promise.all([read(buffers[turn % 2], done), visit(part, done)]);
  }
}
