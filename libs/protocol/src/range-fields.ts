import { WireReader } from './wire-reader.js';

/**
 * The fields of an etcdserverpb.RangeRequest, found in place like those of a put ({@link PutFields}): nothing is
 * allocated, and one instance reads request after request.
 *
 * Reads what the generated decoder reads. Only the numbers that limit or select differ: what is negative is 0, which
 * means the same, and no number is larger than the largest safe integer.
 */
export class RangeFields extends WireReader {
  limit = 0;
  revision = 0;
  sortOrder = 0;
  sortTarget = 0;
  serializable = false;
  keysOnly = false;
  countOnly = false;
  minModRevision = 0;
  maxModRevision = 0;
  minCreateRevision = 0;
  maxCreateRevision = 0;
  private keyStart = 0;
  private keyEnd = 0;
  private rangeEndStart = 0;
  private rangeEndEnd = 0;

  /** Reads the message in `bytes[start, end)`. @throws MalformedMessageError */
  read(bytes: Uint8Array, start = 0, end = bytes.length): this {
    this.point(bytes, start, end);
    this.keyStart = this.keyEnd = this.rangeEndStart = this.rangeEndEnd = 0;
    this.limit = this.revision = this.sortOrder = this.sortTarget = 0;
    this.serializable = this.keysOnly = this.countOnly = false;
    this.minModRevision = this.maxModRevision = 0;
    this.minCreateRevision = this.maxCreateRevision = 0;
    while (this.position < end) this.readField(this.varint());
    return this;
  }

  /** The key with one character per byte. */
  get key(): string {
    return this.bytes.toString('latin1', this.keyStart, this.keyEnd);
  }

  /** The end of the range, like the key. */
  get rangeEnd(): string {
    return this.rangeEndStart === this.rangeEndEnd
      ? ''
      : this.bytes.toString('latin1', this.rangeEndStart, this.rangeEndEnd);
  }

  private readField(tag: number): void {
    switch (tag) {
      case 0x0a:
        this.keyStart = this.skipBytes();
        this.keyEnd = this.position;
        return;
      case 0x12:
        this.rangeEndStart = this.skipBytes();
        this.rangeEndEnd = this.position;
        return;
      case 0x18:
        this.limit = this.counter();
        return;
      case 0x20:
        this.revision = this.counter();
        return;
      case 0x28:
        this.sortOrder = this.int32();
        return;
      case 0x30:
        this.sortTarget = this.int32();
        return;
      case 0x38:
        this.serializable = this.bool();
        return;
      default:
        this.readSelection(tag);
    }
  }

  private readSelection(tag: number): void {
    switch (tag) {
      case 0x40:
        this.keysOnly = this.bool();
        return;
      case 0x48:
        this.countOnly = this.bool();
        return;
      case 0x50:
        this.minModRevision = this.counter();
        return;
      case 0x58:
        this.maxModRevision = this.counter();
        return;
      case 0x60:
        this.minCreateRevision = this.counter();
        return;
      case 0x68:
        this.maxCreateRevision = this.counter();
        return;
      default:
        this.skip(tag);
    }
  }
}
