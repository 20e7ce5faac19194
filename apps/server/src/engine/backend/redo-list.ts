import { Buffer } from 'node:buffer';
import { assert } from '../platform/assert.js';
import { type ByteString } from './backend.js';

/**
 * The format of a generation's redo list. It holds every change, in order, in shared memory that the flush
 * thread reads directly.
 *
 * Records lie one after the other in chunks of shared memory, each at a multiple of 8 bytes. Words are 32
 * bits in the byte order of the machine, since a record never leaves it:
 *
 *     put        [kind | superseded | table << 8] [key bytes] [value bytes] key value
 *     delete     [kind | table << 8]              [key bytes] [0]           key
 *     appendLog  [kind]                           [sub]       [row bytes]   [main low] [main high] [unused] row
 *     deleteLog  [kind]                           [sub]       [0]           [main low] [main high] [unused]
 *
 * A log row also starts at a multiple of 8. Copying between shared and ordinary memory takes eight bytes at a
 * time when both sides have the same alignment, and otherwise only one.
 */
export const RecordKind = { put: 1, delete: 2, appendLog: 3, deleteLog: 4 } as const;
export type RecordKind = (typeof RecordKind)[keyof typeof RecordKind];

/** Set on a put when a later record changes the same key. */
export const superseded = 0x80;
const kindMask = 0x7f;

export const recordAlignmentShift = 3;
export const tableHeaderBytes = 12;
export const logHeaderBytes = 24;
/**
 * The offset of the first record in the first chunk. No record has the unit before it, so address 0 belongs
 * to none.
 */
export const firstAlignedRecordAt = 1 << recordAlignmentShift;

/** An address counts units of 8 bytes. Its low bits are the unit within a chunk, the others the chunk's number. */
export const chunkUnitBits = 17;
export const chunkUnitMask = (1 << chunkUnitBits) - 1;

/** A chunk as the flush thread gets it: the memory, and how much of it is in use, a multiple of 8. */
export interface RedoChunk {
  readonly memory: SharedArrayBuffer;
  readonly usedBytes: number;
}

/**
 * Steps through the records of one chunk. The fields describe the current record; its value or row lies
 * between `start` and `end`.
 */
export class RedoCursor {
  kind: RecordKind | 0 = 0;
  /** True when a later record of the list changes the same key. */
  isSuperseded = false;
  table = 0;
  main = 0;
  sub = 0;
  start = 0;
  end = 0;
  /** The offset of the record. */
  recordAt = 0;
  private keyStart = 0;
  private readonly bytes: Buffer;
  private readonly words: Uint32Array;

  /**
   * @param memory The chunk's memory, or a copy of it.
   * @param at The offset of the first record, see {@link firstRecordAt}.
   */
  constructor(
    private readonly memory: ArrayBufferLike,
    private at: number,
    private readonly usedBytes: number,
  ) {
    this.bytes = Buffer.from(memory, 0, usedBytes);
    this.words = new Uint32Array(memory, 0, usedBytes >>> 2);
  }

  /** Moves to the next record. Returns false at the end of the chunk. */
  next(): boolean {
    if (this.at >= this.usedBytes) {
      assert(this.at === this.usedBytes, 'a chunk ends with the end of a record');
      return false;
    }
    this.recordAt = this.at;
    const word = this.at >>> 2;
    const first = this.words[word];
    this.kind = (first & kindMask) as RecordKind;
    if (this.kind === RecordKind.put || this.kind === RecordKind.delete) this.readChange(word, first);
    else this.readLogChange(word);
    this.at = (this.end + 7) & ~7;
    return true;
  }

  /** Moves to the record at this offset. */
  seek(at: number): this {
    this.at = at;
    assert(this.next(), 'a record begins at the offset');
    return this;
  }

  /** The key that is put or deleted. */
  key(): ByteString {
    return this.bytes.toString('latin1', this.keyStart, this.start);
  }

  /** A view of the value or row. */
  value(): Uint8Array {
    return new Uint8Array(this.memory, this.start, this.end - this.start);
  }

  private readChange(word: number, first: number): void {
    const { words } = this;
    this.isSuperseded = (first & superseded) !== 0;
    this.table = first >>> 8;
    this.keyStart = this.at + tableHeaderBytes;
    this.start = this.keyStart + words[word + 1];
    this.end = this.start + words[word + 2];
  }

  private readLogChange(word: number): void {
    assert(
      this.kind === RecordKind.appendLog || this.kind === RecordKind.deleteLog,
      'a redo record has a known kind',
    );
    const { words } = this;
    this.sub = words[word + 1];
    this.main = words[word + 4] * 0x1_0000_0000 + words[word + 3];
    this.start = this.at + logHeaderBytes;
    this.end = this.start + words[word + 2];
  }
}

/** The offset of the first record in the chunk with this number. */
export function firstRecordAt(number: number): number {
  return number === 0 ? firstAlignedRecordAt : 0;
}
