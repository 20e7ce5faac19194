import { Buffer } from 'node:buffer';
import { defaultFrameSize, frameHeaderBytes, FrameType } from './frame.js';

/** Receives the frames. This is an object and not a callback, so that the call is direct. */
export interface FrameHandler {
  /** True when the connection has ended, so that nothing more is to be parsed. */
  readonly stopped: boolean;
  /**
   * A complete frame with the payload `buffer[start, end)`, valid only during the call. The reserved bit of
   * the identifier is removed.
   */
  frame(type: number, flags: number, streamId: number, buffer: Buffer, start: number, end: number): void;
  /** A frame header announces more than `maxFrameSize`. */
  frameTooLarge(length: number): void;
}

const noRest = Buffer.alloc(0);
/** A rest of at most this many octets has a buffer of its own. */
const smallRestMax = 2048;
const spareBytes = frameHeaderBytes + defaultFrameSize;
const sparesMax = 64;
/** Buffers for larger rests, which all connections use in turn. Most reads of a long message end within a frame. */
const spares: Buffer[] = [];

/**
 * Splits the octets of the transport into frames (RFC 9113 section 4.1) without copying them. Only when a
 * chunk ends within a frame, the beginning of this frame is copied and kept until the rest arrives.
 *
 * Invariant: `rest[0, restLength)` is the beginning of one frame, shorter than the frame; it is at most
 * `9 + maxFrameSize` octets.
 */
export class FrameReader {
  private rest: Buffer = noRest;
  private restLength = 0;

  constructor(
    private readonly handler: FrameHandler,
    private readonly maxFrameSize: number,
  ) {}

  /** True when the incomplete frame is part of a header block. */
  get isWithinHeaders(): boolean {
    const type = this.rest[3];
    return this.restLength > 3 && (type === FrameType.HEADERS || type === FrameType.CONTINUATION);
  }

  read(bytes: Buffer, from: number): void {
    let position = this.restLength > 0 ? this.completeRest(bytes, from) : from;
    while (!this.handler.stopped && bytes.length - position >= frameHeaderBytes) {
      const length = this.lengthAt(bytes, position);
      if (length < 0 || bytes.length - position < frameHeaderBytes + length) break;
      this.emit(bytes, position, length);
      position += frameHeaderBytes + length;
    }
    if (position < bytes.length && !this.handler.stopped) this.append(bytes, position, bytes.length);
  }

  /**
   * Completes the frame that the last chunk cut, and emits it. Returns the position behind the octets used.
   */
  private completeRest(bytes: Buffer, from: number): number {
    let position = from;
    if (this.restLength < frameHeaderBytes) {
      position = this.appendUpTo(frameHeaderBytes, bytes, position);
      if (this.restLength < frameHeaderBytes) return position;
    }
    const length = this.lengthAt(this.rest, 0);
    if (length < 0) return position;
    const total = frameHeaderBytes + length;
    position = this.appendUpTo(total, bytes, position);
    if (this.restLength < total) return position;
    this.restLength = 0;
    this.emit(this.rest, 0, length);
    // An idle connection does not keep a large buffer.
    if (this.rest.length === spareBytes && spares.length < sparesMax) spares.push(this.rest);
    if (this.rest.length > 2 * smallRestMax) this.rest = noRest;
    return position;
  }

  private appendUpTo(total: number, bytes: Buffer, from: number): number {
    const end = Math.min(bytes.length, from + total - this.restLength);
    this.append(bytes, from, end);
    return end;
  }

  private append(bytes: Buffer, from: number, end: number): void {
    const needed = this.restLength + end - from;
    if (needed > this.rest.length) {
      const grown = bufferFor(needed);
      this.rest.copy(grown, 0, 0, this.restLength);
      this.rest = grown;
    }
    bytes.copy(this.rest, this.restLength, from, end);
    this.restLength = needed;
  }

  /**
   * The payload length of the frame at `position`. Returns -1 when it is too large; the handler was then
   * told.
   */
  private lengthAt(buffer: Buffer, position: number): number {
    const length = (buffer[position] << 16) | (buffer[position + 1] << 8) | buffer[position + 2];
    if (length <= this.maxFrameSize) return length;
    this.handler.frameTooLarge(length);
    return -1;
  }

  private emit(buffer: Buffer, position: number, length: number): void {
    const streamId =
      ((buffer[position + 5] & 0x7f) << 24) |
      (buffer[position + 6] << 16) |
      (buffer[position + 7] << 8) |
      buffer[position + 8];
    const start = position + frameHeaderBytes;
    this.handler.frame(buffer[position + 3], buffer[position + 4], streamId, buffer, start, start + length);
  }
}

function bufferFor(octets: number): Buffer {
  if (octets <= smallRestMax || octets > spareBytes) return Buffer.allocUnsafeSlow(Math.max(64, octets * 2));
  return spares.pop() ?? Buffer.allocUnsafeSlow(spareBytes);
}
