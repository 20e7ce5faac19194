import { type Buffer } from 'node:buffer';
import { type HeaderBlock } from './header-block.js';

const slots = 32;

/** Longer blocks are not cached, because they rarely repeat and take much memory. */
const blockBytesMax = 512;

/** The generation of a block that refers only to the static table, so that its meaning never changes. */
export const anyGeneration = -1;

interface Entry {
  /** Not a Buffer: a slice of Node's pool would keep 8 kB alive for as long as the connection. */
  readonly bytes: Uint8Array;
  readonly generation: number;
  readonly block: HeaderBlock;
}

/**
 * Recognises header blocks by their octets, so that they need not be decoded again. Only blocks that inserted
 * nothing into the dynamic table may be offered, together with the table's generation when they were decoded.
 * The same octets at the same generation always decode to the same fields and change nothing, because a
 * decoder has no other state (RFC 7541 section 3.1).
 */
export class BlockCache {
  private readonly slots = new Array<Entry | undefined>(slots).fill(undefined);
  /**
   * The hash of the last block that was offered to each slot. A block is copied only when it is offered for
   * the second time.
   */
  private readonly offered = new Int32Array(slots);
  /** The hash of the block in the last search. */
  private hash = 0;
  /** The last block found. Most connections call one method many times in a row. */
  private last: Entry | undefined = undefined;

  find(buffer: Buffer, start: number, end: number, generation: number): HeaderBlock | undefined {
    const last = this.last;
    if (last !== undefined && matches(last, buffer, start, end, generation)) return last.block;
    if (end - start > blockBytesMax) return undefined;
    this.hash = hashOf(buffer, start, end);
    const entry = this.slots[this.hash & (slots - 1)];
    if (entry === undefined || !matches(entry, buffer, start, end, generation)) return undefined;
    this.last = entry;
    return entry.block;
  }

  /** Offers a decoded block. The last search must have been for this block, and failed. */
  offer(buffer: Buffer, start: number, end: number, generation: number, block: HeaderBlock): void {
    if (end - start > blockBytesMax) return;
    const slot = this.hash & (slots - 1);
    if (this.offered[slot] !== this.hash) {
      this.offered[slot] = this.hash;
      return;
    }
    const entry = { bytes: new Uint8Array(buffer.subarray(start, end)), generation, block };
    this.slots[slot] = entry;
    this.last = entry;
  }
}

function matches(entry: Entry, buffer: Buffer, start: number, end: number, generation: number): boolean {
  const bytes = entry.bytes;
  if (bytes.length !== end - start) return false;
  if (entry.generation !== generation && entry.generation !== anyGeneration) return false;
  for (let i = 0, j = start; j < end; i++, j++) if (bytes[i] !== buffer[j]) return false;
  return true;
}

/** FNV-1a. An attacker can make blocks collide, but then they are only decoded again. */
function hashOf(buffer: Buffer, start: number, end: number): number {
  let hash = 0x811c9dc5;
  for (let i = start; i < end; i++) hash = Math.imul(hash ^ buffer[i], 0x01000193);
  return hash ^ (hash >>> 15);
}
