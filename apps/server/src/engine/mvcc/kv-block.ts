import { Buffer } from 'node:buffer';
import { copyShared } from '../platform/shared-copy.js';
import { keyValueSize, StoredKeyValue, writeKeyValue } from './key-value.js';
import { type KeyMetadata } from './range-query.js';
import { varintSize, writeVarint } from './varint.js';

/** The tag of `RangeResponse.kvs`: field 2, length-delimited. */
export const tagKvs = 0x12;
const initialBytes = 512;
/** A block that takes more memory than this times its entries is worth copying. */
const unusedFactor = 1.25;
const noValue = new Uint8Array(0);

/**
 * KeyValues back to back, each with its tag and length from a RangeResponse. So any part of a block is a piece
 * of a response. It owns its bytes, and entries never change.
 *
 * Invariant: entry `row` is in `buffer` from `start(row)` to `start(row + 1)`.
 */
export class KvBlock {
  buffer: Buffer;
  private readonly starts: number[] = [0];
  private isTrimmed = false;

  constructor(
    expectedBytes = initialBytes,
    private readonly tag = tagKvs,
  ) {
    this.buffer = Buffer.allocUnsafe(expectedBytes);
  }

  /** The number of entries. */
  get length(): number {
    return this.starts.length - 1;
  }

  get byteLength(): number {
    return this.starts[this.starts.length - 1];
  }

  start(row: number): number {
    return this.starts[row];
  }

  /** The entries `first` to `last - 1`, without a copy. */
  piece(first: number, last: number): Uint8Array {
    const { buffer, starts } = this;
    return first === 0 && starts[last] === buffer.length
      ? buffer
      : buffer.subarray(starts[first], starts[last]);
  }

  /** Makes room for so many more bytes. */
  reserve(bytes: number): void {
    if (this.byteLength + bytes > this.buffer.length) this.grow(this.byteLength + bytes);
  }

  /** Appends a copy of one KeyValue's bytes. */
  append(source: Uint8Array, start: number, end: number): void {
    const at = this.open(end - start);
    copyShared(this.buffer, start === 0 && end === source.length ? source : source.subarray(start, end), at);
  }

  /** Appends copies of the entries `first` to `last - 1` of another block. */
  appendEntries(source: KvBlock, first: number, last: number): void {
    const start = source.starts[first];
    const end = source.starts[last];
    const shift = this.byteLength - start;
    this.reserve(end - start);
    source.buffer.copy(this.buffer, start + shift, start, end);
    for (let row = first; row < last; row++) this.starts.push(source.starts[row + 1] + shift);
  }

  /** Appends a KeyValue without its value, as a range with `keys_only` returns it. */
  appendKey({ key, create, mod, version, lease }: KeyMetadata): void {
    const at = this.open(keyValueSize(key, create, mod, version, noValue, lease));
    writeKeyValue(this.buffer, at, key, create, mod, version, noValue, lease);
  }

  /** One entry as an object. It is a view into this block. */
  entry(row: number): StoredKeyValue {
    return entryAt(this.buffer, this.starts[row], this.starts[row + 1]);
  }

  /** Gives back memory that is not used, before the block is kept. A small block shares its memory with others. */
  trim(): void {
    const { buffer, byteLength } = this;
    if (this.isTrimmed) return;
    if (buffer.buffer.byteLength > byteLength * unusedFactor) {
      this.buffer = Buffer.allocUnsafeSlow(byteLength);
      buffer.copy(this.buffer, 0, 0, byteLength);
    }
    this.isTrimmed = true;
  }

  /** Begins an entry with a KeyValue of so many bytes, and returns where these belong. */
  private open(bytes: number): number {
    const start = this.byteLength;
    const end = start + entryBytes(bytes);
    this.reserve(end - start);
    this.buffer[start] = this.tag;
    this.starts.push(end);
    return writeVarint(this.buffer, start + 1, bytes);
  }

  private grow(bytes: number): void {
    const grown = Buffer.allocUnsafe(Math.max(this.buffer.length * 2, bytes));
    this.buffer.copy(grown, 0, 0, this.byteLength);
    this.buffer = grown;
    this.isTrimmed = false;
  }
}

/** The bytes of an entry whose KeyValue has so many. */
export function entryBytes(keyValueBytes: number): number {
  return 1 + varintSize(keyValueBytes) + keyValueBytes;
}

/** The KeyValue of the entry that lies between `start` and `end`. */
export function entryAt(buffer: Buffer, start: number, end: number): StoredKeyValue {
  let at = start + 1;
  while (buffer[at] >= 0x80) at++;
  return new StoredKeyValue(buffer, at + 1, end);
}
