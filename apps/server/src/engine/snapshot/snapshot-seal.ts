import { createHash, type Hash } from 'node:crypto';
import { FieldReader, writeUint64 } from '../platform/fields.js';
import { corruptSnapshot, foreignSnapshot, SnapshotError } from './snapshot-error.js';

/**
 * The format of a snapshot file: the state of a member at one applied entry, as members send it to each
 * other. Numbers are little-endian.
 *
 *   content  N  what the kind of store writes for itself
 *   seal     4  magic: the characters `CSTF`
 *            1  format version (1)
 *            1  kind of content: 1 an LMDB file, 2 rows (see backend/memory-state.ts)
 *            2  zero
 *            8  N
 *            8  raft index of the last entry that the snapshot holds
 *            8  term of that entry
 *           32  SHA-256 of everything before
 *
 * The seal comes last. So a backend can write its content in one pass, and a truncated file has no seal.
 */
export const snapshotFormat = 1;
export const sealBytes = 64;

const magic = 0x4654_5343;
const digestAt = 32;

export const SnapshotKind = { lmdb: 1, rows: 2 } as const;
export type SnapshotKind = (typeof SnapshotKind)[keyof typeof SnapshotKind];

/** The last entry that a snapshot includes, and its term. */
export interface SnapshotMark {
  readonly index: number;
  readonly term: number;
}

/** What a snapshot file says about itself. */
export interface SnapshotDescription {
  readonly kind: SnapshotKind;
  readonly mark: SnapshotMark;
  /** The size of the content. The file is longer by the seal. */
  readonly contentBytes: number;
}

/** Starts the digest of a file whose content comes in parts. */
export function beginDigest(): Hash {
  return createHash('sha256');
}

/** Encodes the seal of the content that `digest` has taken in. Ends the digest. */
export function encodeSeal(description: SnapshotDescription, digest: Hash): Uint8Array {
  const { kind, mark, contentBytes } = description;
  const seal = new Uint8Array(sealBytes);
  const view = new DataView(seal.buffer);
  view.setUint32(0, magic, true);
  view.setUint8(4, snapshotFormat);
  view.setUint8(5, kind);
  writeUint64(view, 8, contentBytes);
  writeUint64(view, 16, mark.index);
  writeUint64(view, 24, mark.term);
  seal.set(digest.update(seal.subarray(0, digestAt)).digest(), digestAt);
  return seal;
}

/**
 * Reads a seal, the last {@link sealBytes} of a file. {@link checkDigest} verifies its digest after the
 * content was read.
 * @throws SnapshotError
 */
export function decodeSeal(seal: Uint8Array, path: string, fileBytes: number): SnapshotDescription {
  if (seal.length !== sealBytes) throw corruptSnapshot(path, `it has ${fileBytes} bytes, less than a seal`);
  const view = new DataView(seal.buffer, seal.byteOffset, seal.byteLength);
  if (view.getUint32(0, true) !== magic) {
    throw corruptSnapshot(path, 'it does not end with a seal: it is incomplete, or not a snapshot');
  }
  const format = view.getUint8(4);
  if (format > snapshotFormat) {
    throw new SnapshotError(
      'newer format',
      path,
      `the snapshot ${path} has format ${format}; this release reads formats up to ${snapshotFormat}. Upgrade this member to the release of ` +
        'the member that sent it.',
    );
  }
  const kind = view.getUint8(5);
  if (format < 1 || view.getUint16(6, true) !== 0) throw corruptSnapshot(path, 'its seal is invalid');
  if (kind !== SnapshotKind.lmdb && kind !== SnapshotKind.rows)
    throw foreignSnapshot(path, `kind ${kind} is unknown`);
  return { kind, ...readCounters(seal, path, fileBytes) };
}

function readCounters(seal: Uint8Array, path: string, fileBytes: number): Omit<SnapshotDescription, 'kind'> {
  const fields = new FieldReader(seal.subarray(8, digestAt));
  let contentBytes: number;
  let mark: SnapshotMark;
  try {
    contentBytes = fields.counter();
    mark = { index: fields.counter(), term: fields.counter() };
  } catch (error) {
    throw corruptSnapshot(path, error instanceof Error ? error.message : String(error));
  }
  if (contentBytes + sealBytes !== fileBytes) {
    throw corruptSnapshot(path, `it has ${fileBytes} bytes and should have ${contentBytes + sealBytes}`);
  }
  return { mark, contentBytes };
}

/** Verifies the digest of the content against the seal. Ends the digest. @throws SnapshotError */
export function checkDigest(seal: Uint8Array, digest: Hash, path: string): void {
  const actual = digest.update(seal.subarray(0, digestAt)).digest();
  if (!actual.equals(seal.subarray(digestAt))) throw corruptSnapshot(path, 'its digest is wrong');
}
