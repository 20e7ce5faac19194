import { Buffer } from 'node:buffer';
import { assert } from './assert.js';
import { frameHeaderBytes } from './frame.js';
import { type Lender } from './lender.js';
import { type ConnectionStats } from './stats.js';

const chunkMin = 2 * 1024;
const chunkMax = 64 * 1024;

/**
 * DATA of at least this many octets is not copied into a chunk. Copying would cost more than writing another
 * part.
 */
const referenceMin = 8 * 1024;

/**
 * Assembles the frames to write. Small frames are written one behind the other into a chunk, so that the
 * responses of one tick leave as one part. A part that was taken belongs to the transport, and the next frame
 * is written behind it. When the transport reports that it has copied everything, the chunk is filled from
 * its beginning again.
 *
 * Invariants: `chunk[taken, position)` holds octets that are not in `parts` yet; `size` is the sum of both;
 * `taken <= position <= chunk.length`.
 */
export class Output {
  chunk: Buffer = Buffer.alloc(0);
  position = 0;
  /** The memory of `chunk`. A view of it costs less than half of a Buffer's `subarray`. */
  private memory = this.chunk.buffer;
  private taken = 0;
  private parts: Uint8Array[] = [];
  private partBytes = 0;
  /**
   * The owners of lent octets: those whose loans end in the waiting output, and those whose loans ended in
   * the output taken last.
   */
  private lenders: Lender[] = [];
  private takenLenders: Lender[] = [];
  private chunkSize = chunkMin;
  private signalled = false;

  /** @param onOutput Called once when there is output to take, and again only after it was taken. */
  constructor(
    private readonly stats: ConnectionStats,
    private readonly onOutput: () => void,
  ) {}

  /** The number of octets that wait to be taken. */
  get size(): number {
    return this.partBytes + this.position - this.taken;
  }

  /** Tells the owner that there is output to take. */
  signal(): void {
    if (this.signalled) return;
    this.signalled = true;
    this.onOutput();
  }

  /** Makes room for `octets` in one piece at `chunk[position]`. */
  reserve(octets: number): void {
    if (octets > this.chunk.length - this.position) this.nextChunk(octets);
    if (!this.signalled) this.signal();
  }

  /** Writes a frame header. The caller has reserved room, and writes the payload behind it. */
  frameHeader(length: number, type: number, flags: number, streamId: number): void {
    const chunk = this.chunk;
    const position = this.position;
    chunk[position] = length >>> 16;
    chunk[position + 1] = length >>> 8;
    chunk[position + 2] = length;
    chunk[position + 3] = type;
    chunk[position + 4] = flags;
    chunk[position + 5] = streamId >>> 24;
    chunk[position + 6] = streamId >>> 16;
    chunk[position + 7] = streamId >>> 8;
    chunk[position + 8] = streamId;
    this.position = position + frameHeaderBytes;
    this.stats.framesOut++;
  }

  /** Writes a 32-bit number. The caller has reserved room. */
  uint32(value: number): void {
    this.position = this.chunk.writeUInt32BE(value, this.position);
  }

  /** Copies `source[start, end)`. The caller has reserved room. */
  copy(source: Uint8Array, start: number, end: number): void {
    const chunk = this.chunk;
    let position = this.position;
    // Up to this length a loop is faster than a call into the runtime.
    if (end - start <= 48) for (let i = start; i < end; i++) chunk[position++] = source[i];
    else {
      chunk.set(start === 0 && end === source.length ? source : source.subarray(start, end), position);
      position += end - start;
    }
    this.position = position;
  }

  /** Appends `source[start, end)`. Many octets are not copied, so they must not change afterwards. */
  append(source: Uint8Array, start: number, end: number): void {
    const length = end - start;
    if (length < referenceMin) {
      this.reserve(length);
      return this.copy(source, start, end);
    }
    this.seal();
    this.parts.push(length === source.length ? source : source.subarray(start, end));
    this.partBytes += length;
  }

  /** The last octets of a loan were appended. */
  lent(lender: Lender): void {
    this.lenders.push(lender);
  }

  /** Suppresses signals while the owner is taking the output. */
  beginTake(): void {
    this.signalled = true;
  }

  /** Allows signals again after an attempt to take the output failed. */
  endTake(): void {
    this.signalled = false;
  }

  /** Removes and returns all waiting output, in order. */
  take(): Uint8Array[] {
    this.signalled = false;
    const size = this.size;
    this.stats.bytesOut += size;
    this.seal();
    const parts = this.parts;
    if (parts.length > 0) this.parts = [];
    this.partBytes = 0;
    if (this.takenLenders.length > 0) this.takenLenders = [];
    if (this.lenders.length > 0) [this.takenLenders, this.lenders] = [this.lenders, this.takenLenders];
    // Chunks get the size of the recent output per tick, so that an idle connection keeps little memory.
    this.chunkSize = Math.min(chunkMax, Math.max(chunkMin, (this.chunkSize >>> 1) + size));
    return parts;
  }

  /**
   * The transport has written the output taken last, and nothing was added since. `isCopied` means that it
   * uses no output any more, not even earlier parts.
   */
  written(isCopied: boolean): void {
    if (isCopied) {
      assert(this.size === 0, 'what was taken is all that there was');
      this.position = 0;
      this.taken = 0;
    }
    const lenders = this.takenLenders;
    if (lenders.length === 0) return;
    if (isCopied) for (const lender of lenders) lender.returned();
    lenders.length = 0;
  }

  private seal(): void {
    if (this.position === this.taken) return;
    this.parts.push(new Uint8Array(this.memory, this.taken, this.position - this.taken));
    this.partBytes += this.position - this.taken;
    this.taken = this.position;
  }

  private nextChunk(octets: number): void {
    this.seal();
    this.chunk = Buffer.allocUnsafeSlow(Math.max(octets, this.chunkSize));
    this.memory = this.chunk.buffer;
    this.position = 0;
    this.taken = 0;
  }
}
