const two32 = 2 ** 32;

/**
 * Reads and writes fields of stored structures, little endian, one after another. Counters (indexes, terms,
 * sequence numbers) are safe integers, stored in 64 bits. Ids are bigint.
 */
export function writeUint64(view: DataView, at: number, value: number): void {
  view.setUint32(at, value >>> 0, true);
  view.setUint32(at + 4, (value / two32) >>> 0, true);
}

/** Returns NaN when the stored value is not a safe integer. */
export function readUint64(view: DataView, at: number): number {
  const value = view.getUint32(at + 4, true) * two32 + view.getUint32(at, true);
  return Number.isSafeInteger(value) ? value : Number.NaN;
}

/**
 * Thrown when bytes do not have the expected layout. If their checksum is right, the program that wrote them
 * was faulty.
 */
export class MalformedFieldError extends Error {
  override readonly name = 'MalformedFieldError';
}

/**
 * Reads fields one after another. Every read is checked against the end, and every count against its limit
 * before memory is allocated for it.
 */
export class FieldReader {
  private readonly view: DataView;
  private at = 0;

  constructor(private readonly bytes: Uint8Array) {
    this.view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }

  uint32(): number {
    return this.view.getUint32(this.take(4), true);
  }

  counter(): number {
    const value = readUint64(this.view, this.take(8));
    if (Number.isNaN(value)) throw new MalformedFieldError('a counter exceeds 2^53');
    return value;
  }

  id(): bigint {
    return this.view.getBigUint64(this.take(8), true);
  }

  /** Reads a boolean of 32 bits. */
  flag(): boolean {
    const value = this.uint32();
    if (value > 1) throw new MalformedFieldError('a flag is neither 0 nor 1');
    return value === 1;
  }

  /** Reads a count of 32 bits, which may be at most `max`. */
  count(max: number): number {
    const value = this.uint32();
    if (value > max) throw new MalformedFieldError(`a list of ${value} is longer than ${max}`);
    return value;
  }

  /** Returns a view, not a copy. */
  data(length: number): Uint8Array {
    const at = this.take(length);
    return this.bytes.subarray(at, at + length);
  }

  skip(length: number): void {
    this.take(length);
  }

  get remaining(): number {
    return this.bytes.length - this.at;
  }

  finish(): void {
    if (this.remaining !== 0) throw new MalformedFieldError('bytes follow the last field');
  }

  private take(bytes: number): number {
    const at = this.at;
    if (bytes > this.remaining) throw new MalformedFieldError('the bytes end within a field');
    this.at = at + bytes;
    return at;
  }
}
