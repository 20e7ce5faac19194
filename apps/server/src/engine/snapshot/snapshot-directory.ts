import { Buffer } from 'node:buffer';
import { crc32 } from 'node:zlib';
import { type Disk, DiskError, joinPath, removeIfThere } from '../platform/disk.js';
import { type Logger } from '../platform/logger.js';
import { SnapshotError } from './snapshot-error.js';
import { copyContent, type ExpectedSnapshot } from './snapshot-file.js';
import { type SnapshotMark } from './snapshot-seal.js';

export interface SnapshotDirectoryOptions {
  readonly disk: Disk;
  readonly directory: string;
  readonly logger: Logger;
  /** The file name that the backend uses before a snapshot is installed; undefined when it needs no file. */
  readonly firstName: string | undefined;
}

/** A snapshot that is checked and synced in the directory, but not in use yet. */
export interface StagedSnapshot {
  readonly name: string;
  readonly path: string;
  readonly mark: SnapshotMark;
}

const pointerName = 'current';
const pointerFormat = 1;
const pointerBytesMax = 256;
const snapshotPattern = /^state-(\d{8})\.db$/;
/** LMDB puts a lock file beside its data file. */
const lockSuffix = '-lock';

/**
 * The directory of a backend. Its content can be replaced as a whole: it holds the file in use, and, once a
 * snapshot was installed, a pointer that names this file.
 *
 *     state.lmdb                      the first state, without a pointer
 *     state-00000001.db   current     an installed one, and the pointer: one line of text
 *                                     conclave state <format> <name> <index> <term> <CRC-32 of all before, hex>
 *
 * A snapshot is installed in this order: its file is written, synced and its name made durable; the pointer
 * is written beside the old one and synced; a rename puts it in place, and the directory is synced. A crash
 * before the rename leaves the old snapshot in use, a crash after it the new one. The next start removes
 * files that the pointer does not name. At every moment one of the two is complete.
 *
 * Invariants: the file that the pointer names is complete and durable. A new file gets a higher sequence
 * number than all existing ones.
 */
export class SnapshotDirectory {
  private name: string | undefined;
  private mark: SnapshotMark | undefined = undefined;
  private lastSequence = 0;

  private constructor(private readonly options: SnapshotDirectoryOptions) {
    this.name = options.firstName;
  }

  /**
   * Finds the file in use and removes all others. Creates the directory when it is missing.
   * @throws SnapshotError when the pointer is damaged or its file is missing; DiskError
   */
  static async open(options: SnapshotDirectoryOptions): Promise<SnapshotDirectory> {
    await options.disk.makeDirectory(options.directory);
    const snapshots = new SnapshotDirectory(options);
    await snapshots.find();
    // The previous process may have died after the rename of the pointer and before the sync of the
    // directory.
    if (snapshots.mark !== undefined) await options.disk.syncDirectory(options.directory);
    await snapshots.removeOthers();
    return snapshots;
  }

  /** The name of the file in use; undefined while there is none. */
  get currentName(): string | undefined {
    return this.name;
  }

  /** The mark of the snapshot in use; undefined when none was ever installed. */
  get installed(): SnapshotMark | undefined {
    return this.mark;
  }

  path(name: string): string {
    return joinPath(this.options.directory, name);
  }

  /**
   * Copies the content of a snapshot file into the directory, checked and durable. The snapshot in use does
   * not change.
   * @throws SnapshotError, DiskError. The directory is then as before.
   */
  async stage(path: string, wanted: ExpectedSnapshot): Promise<StagedSnapshot> {
    const { disk, directory } = this.options;
    const name = `state-${String(++this.lastSequence).padStart(8, '0')}.db`;
    const staged = { name, path: this.path(name), mark: wanted.mark };
    try {
      await copyContent(disk, path, wanted, staged.path);
      await disk.syncDirectory(directory);
    } catch (error) {
      await this.discard(staged);
      throw error;
    }
    return staged;
  }

  /** Removes a staged snapshot. If that fails, the next start removes it. */
  async discard(staged: StagedSnapshot): Promise<void> {
    await this.removeQuietly(staged.name);
    await this.removeQuietly(staged.name + lockSuffix);
  }

  /**
   * Writes the pointer to a staged snapshot beside the old pointer. @throws DiskError. The old pointer is
   * then still in force.
   */
  async preparePointer(staged: StagedSnapshot): Promise<void> {
    const { disk } = this.options;
    const temporary = this.path(`${pointerName}.tmp`);
    await removeIfThere(disk, temporary);
    const file = await disk.open(temporary, 'create');
    try {
      await file.write(0, encodePointer(staged.name, staged.mark));
      await file.sync();
    } finally {
      await file.close();
    }
  }

  /**
   * Puts the staged snapshot in use, durably. Its pointer must have been prepared.
   * @throws DiskError. The member must then stop, because either snapshot may be in use at the next start.
   */
  async switchTo(staged: StagedSnapshot): Promise<void> {
    const { disk, directory } = this.options;
    await disk.rename(this.path(`${pointerName}.tmp`), this.path(pointerName));
    await disk.syncDirectory(directory);
    this.name = staged.name;
    this.mark = staged.mark;
  }

  /** Removes every file but the one in use. No process may have them open any more. */
  async removeOthers(): Promise<void> {
    const { disk, directory, firstName } = this.options;
    for (const name of await disk.list(directory)) {
      const base = name.endsWith(lockSuffix) ? name.slice(0, -lockSuffix.length) : name;
      const isState = snapshotPattern.test(base) || base === firstName;
      if ((isState && base !== this.name) || name === `${pointerName}.tmp`) await this.removeQuietly(name);
    }
  }

  private async find(): Promise<void> {
    const { disk, directory, firstName } = this.options;
    const names = await disk.list(directory);
    for (const name of names) {
      const sequence = Number(snapshotPattern.exec(name)?.[1] ?? 0);
      this.lastSequence = Math.max(this.lastSequence, sequence);
    }
    if (names.includes(pointerName)) {
      const pointer = decodePointer(await this.readPointer());
      if (pointer === undefined) throw this.damagedPointer('it cannot be read');
      if (!names.includes(pointer.name))
        throw this.damagedPointer(`${pointer.name}, which it names, is missing`);
      ({ name: this.name, mark: this.mark } = pointer);
    } else if (firstName !== undefined && this.lastSequence > 0 && !names.includes(firstName)) {
      // The first file is removed only when the pointer to another is durable.
      throw this.damagedPointer('it is missing, and so is the first snapshot');
    }
  }

  private async readPointer(): Promise<Uint8Array> {
    const file = await this.options.disk.open(this.path(pointerName), 'read');
    try {
      return await file.read(0, pointerBytesMax);
    } finally {
      await file.close();
    }
  }

  private damagedPointer(reason: string): SnapshotError {
    return new SnapshotError(
      'corrupt',
      this.path(pointerName),
      `${this.path(pointerName)} is the pointer to the snapshot in use: ${reason}. Put the data directory back as it was; if it is lost, remove ` +
        'this member from the cluster, move its data directory aside, and add it again.',
    );
  }

  private async removeQuietly(name: string): Promise<void> {
    try {
      await removeIfThere(this.options.disk, this.path(name));
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.options.logger.warn('a snapshot that is not in use cannot be removed', {
        path: this.path(name),
        code: error.code,
      });
    }
  }
}

function encodePointer(name: string, { index, term }: SnapshotMark): Uint8Array {
  const text = `conclave state ${pointerFormat} ${name} ${index} ${term} `;
  return Buffer.from(`${text}${crc32(text).toString(16)}\n`, 'latin1');
}

/** Returns undefined when the bytes are no pointer. @throws SnapshotError when a later release wrote it. */
function decodePointer(bytes: Uint8Array): { name: string; mark: SnapshotMark } | undefined {
  const match = /^(conclave state (\d+) (\S+) (\d+) (\d+) )([0-9a-f]+)\n$/.exec(
    Buffer.from(bytes).toString('latin1'),
  );
  if (match === null) return undefined;
  const [, text, format, name, index, term, checksum] = match;
  if (crc32(text!).toString(16) !== checksum || !snapshotPattern.test(name!)) return undefined;
  if (Number(format) > pointerFormat) {
    throw new SnapshotError(
      'newer format',
      pointerName,
      `the pointer to the snapshot has format ${format}; this release reads formats up to ${pointerFormat}. Start the release that wrote it.`,
    );
  }
  return { name: name!, mark: { index: Number(index), term: Number(term) } };
}
