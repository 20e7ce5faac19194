import { type StoredKeyValue } from './key-value.js';
import { entryBytes, KvBlock, tagKvs } from './kv-block.js';
import { type LogRow } from './log-row.js';

/** Neighbouring entries of a block: `first` to `last - 1`. */
interface KvPart {
  readonly block: KvBlock;
  readonly first: number;
  last: number;
}

/** With more parts than these, small ones are copied together. So the work at the end of a long range stays short. */
const loosePartsMax = 1_024;
const smallPartBytes = 4_096;
const ownBlockBytesMax = 256 * 1024;

/** The KeyValues of a result, in order: parts of blocks. They become pieces of the response without a copy. */
export class KvParts {
  /** The number of KeyValues. */
  length = 0;
  byteLength = 0;
  private readonly parts: KvPart[] = [];
  /** The block for the next copies. */
  private own: KvBlock | undefined;

  /** @param tag The tag of the field in the response. Blocks that are added have the same. */
  constructor(private readonly tag = tagKvs) {}

  /** Adds the entries `first` to `last - 1` of a block. */
  add(block: KvBlock, first: number, last: number): void {
    const bytes = block.start(last) - block.start(first);
    if (this.parts.length < loosePartsMax || bytes >= smallPartBytes) return this.refer(block, first, last);
    const own = this.ownBlock(bytes);
    own.appendEntries(block, first, last);
    this.refer(own, own.length - (last - first), own.length);
  }

  /** Adds a copy of the KeyValue in a row. */
  copy({ bytes, keyValueStart, keyValueEnd }: LogRow): void {
    const own = this.ownBlock(entryBytes(keyValueEnd - keyValueStart));
    own.append(bytes, keyValueStart, keyValueEnd);
    this.refer(own, own.length - 1, own.length);
  }

  /** Appends the encoded field to the pieces of a response. */
  appendTo(pieces: Uint8Array[]): void {
    for (const { block, first, last } of this.parts) pieces.push(block.piece(first, last));
  }

  /** The KeyValues as objects. They are views into the blocks. */
  entries(): StoredKeyValue[] {
    const entries: StoredKeyValue[] = [];
    for (const { block, first, last } of this.parts) {
      for (let row = first; row < last; row++) entries.push(block.entry(row));
    }
    return entries;
  }

  private refer(block: KvBlock, first: number, last: number): void {
    const before = this.parts.at(-1);
    if (before?.block === block && before.last === first) before.last = last;
    else this.parts.push({ block, first, last });
    this.length += last - first;
    this.byteLength += block.start(last) - block.start(first);
  }

  /** A block with room for so many bytes. Blocks get larger with the result, and none is copied to grow. */
  private ownBlock(bytes: number): KvBlock {
    const { own } = this;
    if (own !== undefined && own.byteLength + bytes <= own.buffer.length) return own;
    const entries = Math.max(1, Math.floor(Math.min(this.byteLength, ownBlockBytesMax) / bytes));
    return (this.own = new KvBlock(entries * bytes, this.tag));
  }
}
