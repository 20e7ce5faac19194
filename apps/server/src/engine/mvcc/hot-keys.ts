import { type ByteString } from '../backend/backend.js';
import { type StoredKeyValue } from './key-value.js';
import { entryBytes, KvBlock } from './kv-block.js';
import { type LogRow } from './log-row.js';

const defaultBytesMax = 8 * 1024 * 1024;
/** The memory of a key beside its bytes, roughly. */
const overheadBytes = 800;
/** About so many recent reads are remembered; a power of two. */
const rememberedReads = 512;

/** The newest version of a key: a block with one entry, and that entry. */
export interface HotKey {
  readonly block: KvBlock;
  readonly kv: StoredKeyValue;
}

/**
 * Keys that are read singly again and again, encoded as responses need them. A version is kept when it is read for the
 * second time within a short while, so reads that wander over the store keep next to nothing. The oldest go first.
 *
 * Invariant: each kept version is the newest of its key, so it holds at every revision from its own on.
 */
export class HotKeys {
  private readonly byKey = new Map<ByteString, HotKey>();
  /** Hashes of the positions that were read last. */
  private readonly offered = new Int32Array(rememberedReads);
  private bytes = 0;

  constructor(private readonly bytesMax = defaultBytesMax) {}

  at(key: ByteString, revision: number): HotKey | undefined {
    const hot = this.byKey.get(key);
    return hot !== undefined && hot.kv.mod <= revision ? hot : undefined;
  }

  /** Notes a read of the version at this position. Returns true when it was read a moment ago, too. */
  isRepeated(main: number, sub: number): boolean {
    const hash = (main + Math.imul(sub, 0x9e37_79b1)) | 0;
    const slot = hash & (rememberedReads - 1);
    if (this.offered[slot] === hash) return true;
    this.offered[slot] = hash;
    return false;
  }

  /** Keeps the newest version of a key that is not kept yet. */
  keep(key: ByteString, { bytes, keyValueStart, keyValueEnd }: LogRow): HotKey {
    const block = new KvBlock(entryBytes(keyValueEnd - keyValueStart));
    block.append(bytes, keyValueStart, keyValueEnd);
    block.trim();
    const hot = { block, kv: block.entry(0) };
    this.byKey.set(key, hot);
    this.bytes += memoryOf(key, hot);
    if (this.bytes > this.bytesMax) this.shrinkTo(this.bytesMax * 0.75);
    return hot;
  }

  /** Called for each key that is written. */
  changed(key: ByteString): void {
    const hot = this.byKey.get(key);
    if (hot === undefined) return;
    this.byKey.delete(key);
    this.bytes -= memoryOf(key, hot);
  }

  clear(): void {
    this.shrinkTo(0);
  }

  private shrinkTo(bytes: number): void {
    for (const oldest of this.byKey.keys()) {
      if (this.bytes <= bytes) return;
      this.changed(oldest);
    }
  }
}

function memoryOf(key: ByteString, { block }: HotKey): number {
  return overheadBytes + key.length + block.byteLength;
}
