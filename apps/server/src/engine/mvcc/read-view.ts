import { Buffer } from 'node:buffer';
import { type Backend, type ByteString } from '../backend/backend.js';
import { assert } from '../platform/assert.js';
import { decodeHead, Head } from './head-row.js';
import { StoredKeyValue } from './key-value.js';
import { KnownDamage } from './known-damage.js';
import { decodeLogRow, LogRow } from './log-row.js';
import { type KeyMetadata } from './range-query.js';
import { CorruptionError } from './storage-errors.js';
import { VersionRoots } from './version-chain.js';

/** Checking and copying so many bytes is as much work as finding one row. */
const bytesPerRow = 1_024;

/** The fields of a change that lead to the version before it. */
export interface ChangePosition {
  readonly main: number;
  readonly tombstone: boolean;
  /** True when the change created the key. */
  readonly created: boolean;
  /** The position of the replaced version; `prevMain` is 0 when there is none. */
  readonly prevMain: number;
  readonly prevSub: number;
}

/**
 * Finds versions of keys. It keeps only scratch objects, so all readers of a store share one instance.
 *
 * The revisions passed in must be at least the compact revision, because only then is the version that was
 * current there still stored.
 */
export class ReadView {
  /** The row found by the last successful search or read. Valid until the next call into the backend. */
  readonly row = new LogRow();
  /** The work of all reads so far, in rows. A large row counts as several. Slices measure themselves by it. */
  work = 0;
  /** True when the last successful `find` found the newest version of its key. */
  isNewest = false;
  readonly damage = new KnownDamage();
  private readonly head = new Head();
  private readonly roots = new VersionRoots();

  constructor(private readonly backend: Backend) {}

  /**
   * Finds the live version of `key` at `revision` and puts it into `row`. Returns false when the key did not
   * exist then.
   */
  find(key: ByteString, revision: number): boolean {
    const stored = this.readHead(key);
    if (stored === undefined) return false;
    const { head, roots } = this;
    this.isNewest = head.mod <= revision;
    if (this.isNewest) {
      if (head.tombstone) return false;
      this.read(head.mod, head.sub);
      return true;
    }
    decodeHead(stored, head, roots);
    const start = roots.searchStart(revision);
    return start >= 0 && this.findOlder(roots.mains[start], roots.subs[start], revision);
  }

  /**
   * The metadata of the version that `find` finds. Its log row is read only when the key was written after
   * `revision`.
   */
  metadata(key: ByteString, revision: number): KeyMetadata | undefined {
    const { head, row } = this;
    if (this.readHead(key) === undefined) return undefined;
    if (head.mod <= revision) {
      const { create, mod, version, lease } = head;
      return head.tombstone ? undefined : { key, create, mod, version, lease };
    }
    if (!this.find(key, revision)) return undefined;
    const kv = new StoredKeyValue(row.bytes, row.keyValueStart, row.keyValueEnd);
    return { key, create: kv.create, mod: kv.mod, version: kv.version, lease: kv.lease };
  }

  /**
   * Follows the links from a version newer than `revision` to the version that was live at `revision`, and
   * puts that into `row`.
   * @returns false when the key did not exist at that revision.
   */
  findOlder(fromMain: number, fromSub: number, revision: number): boolean {
    const { row } = this;
    let main = fromMain;
    let sub = fromSub;
    for (;;) {
      assert(main > revision, 'the search goes through versions newer than the revision');
      this.read(main, sub);
      if (row.jumpMain > revision) {
        main = row.jumpMain;
        sub = row.jumpSub;
      } else if (row.prevMain > revision) {
        main = row.prevMain;
        sub = row.prevSub;
      } else {
        // Before the version that created the key there is a tombstone, which may be compacted, or nothing.
        if (row.prevMain === 0 || row.created) return false;
        this.read(row.prevMain, row.prevSub);
        return true;
      }
    }
  }

  /**
   * Finds the version of a key that was live just before a change's revision, and puts it into `row`. It
   * differs from the replaced version only when the transaction changed the key twice.
   *
   * @returns false when the key did not exist before. Also returns false for a put into a key that the
   * transaction itself created, even if it had deleted an older version first.
   */
  findBefore({ main, tombstone, created, prevMain, prevSub }: ChangePosition): boolean {
    const { row } = this;
    if (prevMain === 0 || created) return false;
    this.read(prevMain, prevSub);
    while (row.main === main) {
      if (row.prevMain === 0 || (row.created && (!tombstone || row.prevMain < main))) return false;
      this.read(row.prevMain, row.prevSub);
    }
    return !row.tombstone;
  }

  /** Reads a row into `row`. @throws CorruptionError when the row is missing or damaged */
  read(main: number, sub: number): void {
    try {
      const stored = this.backend.getLog(main, sub);
      if (stored === undefined) throw new CorruptionError(`log row ${main}/${sub} is missing`);
      decodeLogRow(stored, main, sub, this.row);
      this.work += 1 + Math.floor(stored.length / bytesPerRow);
    } catch (error) {
      throw this.damage.report(error);
    }
  }

  /** Decodes the key's row into `head`, and returns it. */
  private readHead(key: ByteString): Uint8Array | undefined {
    this.damage.checkKey(key);
    try {
      const stored = this.backend.get('head', key);
      if (stored !== undefined) decodeHead(stored, this.head);
      return stored;
    } catch (error) {
      throw this.damage.report(error);
    }
  }

  /** A copy of the KeyValue in `row`. */
  copyOfRow(): StoredKeyValue {
    const { row } = this;
    const bytes = Buffer.from(row.bytes.subarray(row.keyValueStart, row.keyValueEnd));
    return new StoredKeyValue(bytes, 0, bytes.length);
  }
}
