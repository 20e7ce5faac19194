import { Buffer } from 'node:buffer';

/** Thrown for bytes that are not a protobuf message. */
export class MalformedMessageError extends Error {
  override readonly name = 'MalformedMessageError';
}

/** The factor of a sixth byte, which a number of 32 bits does not have. */
const varintFactorEnd = 2 ** 35;
/** The factor of an eighth byte: the seven before it are 49 bits, which a JavaScript number holds exactly. */
const exactFactorEnd = 2 ** 49;

/**
 * Finds protobuf fields in place, for the messages on hot paths: the generated decoders make a dozen objects
 * for each.
 *
 * Invariant: `position` <= `end` <= the length of `bytes` after every call that returns.
 *
 * Source: https://protobuf.dev/programming-guides/encoding/
 */
export class WireReader {
  bytes: Buffer = Buffer.alloc(0);
  /** True when the message had a field that the reader does not know. */
  hasSkipped = false;
  protected position = 0;
  protected end = 0;

  /** Continues at `start` of other bytes. */
  protected point(bytes: Uint8Array, start: number, end = bytes.length): void {
    this.bytes = Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    this.position = start;
    this.end = end;
    this.hasSkipped = false;
  }

  protected bool(): boolean {
    const value = this.shortUint64();
    return value < 0 ? this.longUint64() !== 0n : value !== 0;
  }

  protected int32(): number {
    const value = this.shortUint64();
    return value < 0 ? Number(BigInt.asIntN(32, this.longUint64())) : value | 0;
  }

  /** A varint of up to 32 bits: tags and lengths. */
  protected varint(): number {
    const { bytes } = this;
    let value = 0;
    for (let factor = 1; factor < varintFactorEnd; factor *= 0x80) {
      if (this.position >= this.end) throw new MalformedMessageError('a number ends behind the message');
      const byte = bytes[this.position++];
      value += (byte & 0x7f) * factor;
      if (byte < 0x80) return value;
    }
    throw new MalformedMessageError('a tag or length has more than 32 bits');
  }

  protected int64(): bigint {
    return BigInt.asIntN(64, this.uint64());
  }

  protected uint64(): bigint {
    const value = this.shortUint64();
    return value < 0 ? this.longUint64() : BigInt(value);
  }

  /**
   * An int64 that counts something. What is negative means 0, and what is no safe integer means the largest: both
   * are beyond anything that is counted.
   */
  protected counter(): number {
    const value = this.shortUint64();
    if (value >= 0) return value;
    const long = BigInt.asIntN(64, this.longUint64());
    return long < 0n ? 0 : Math.min(Number(long), Number.MAX_SAFE_INTEGER);
  }

  /** A number of up to 49 bits. For a longer one the result is -1, and `position` stays. */
  private shortUint64(): number {
    const { bytes, position } = this;
    let value = 0;
    for (let factor = 1; factor < exactFactorEnd; factor *= 0x80) {
      if (this.position >= this.end) throw new MalformedMessageError('a number ends behind the message');
      const byte = bytes[this.position++];
      value += (byte & 0x7f) * factor;
      if (byte < 0x80) return value;
    }
    this.position = position;
    return -1;
  }

  /** In two halves of 32 bits: 28 bits of four bytes, four bits of a fifth, and the rest. */
  private longUint64(): bigint {
    const { bytes } = this;
    let low = 0;
    let high = 0;
    for (let shift = 0; shift < 70; shift += 7) {
      if (this.position >= this.end) throw new MalformedMessageError('a number ends behind the message');
      const byte = bytes[this.position++];
      const bits = byte & 0x7f;
      if (shift < 28) low |= bits << shift;
      else if (shift === 28) {
        low |= bits << 28;
        high = bits >>> 4;
      } else high |= bits << (shift - 32);
      if (byte < 0x80) return (BigInt(high >>> 0) << 32n) | BigInt(low >>> 0);
    }
    throw new MalformedMessageError('a number has more than 64 bits');
  }

  /** Moves behind what is left of a field whose tag was read. */
  protected skip(tag: number): void {
    this.hasSkipped = true;
    if (tag >>> 3 === 0) throw new MalformedMessageError('field number 0');
    switch (tag & 7) {
      case 0:
        this.longUint64();
        return;
      case 1:
        this.advance(8);
        return;
      case 2:
        this.advance(this.varint());
        return;
      case 5:
        this.advance(4);
        return;
      default:
        throw new MalformedMessageError(`wire type ${tag & 7} is not in use`);
    }
  }

  /** Moves behind a length-delimited field and returns where its content begins. */
  protected skipBytes(): number {
    const length = this.varint();
    this.advance(length);
    return this.position - length;
  }

  protected advance(bytes: number): void {
    this.position += bytes;
    if (this.position > this.end) throw new MalformedMessageError('a field ends behind the message');
  }
}
