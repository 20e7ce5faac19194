import { Buffer } from 'node:buffer';

const chunkBytes = 64 * 1024;
/** A chunk that was made for a large row serves further transactions, up to this size. */
const keptBytesMax = 2 * 1024 * 1024;

/** Memory for the rows of one transaction. Chunks never move, so rows stay in place until `reset`. */
export class RowArena {
  buffer: Buffer = Buffer.allocUnsafeSlow(chunkBytes);
  /** The memory of `buffer`. Both begin at the same byte. */
  private memory: ArrayBufferLike = this.buffer.buffer;
  /** The position of the next row. */
  at = 0;

  /** Makes room for `bytes` at `at` in `buffer`. */
  reserve(bytes: number): void {
    if (this.at + bytes <= this.buffer.length) return;
    this.replace(Math.max(chunkBytes, bytes));
  }

  /** A view of bytes in `buffer`, valid until `reset`. A Buffer's `subarray` would cost more. */
  view(start: number, end: number): Uint8Array {
    return new Uint8Array(this.memory, start, end - start);
  }

  /** From now on, everything handed out so far may be overwritten. */
  reset(): void {
    if (this.buffer.length > keptBytesMax) this.replace(chunkBytes);
    this.at = 0;
  }

  private replace(bytes: number): void {
    this.buffer = Buffer.allocUnsafeSlow(bytes);
    this.memory = this.buffer.buffer;
    this.at = 0;
  }
}
