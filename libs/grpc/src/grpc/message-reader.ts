import { Buffer } from 'node:buffer';

/** Why received bytes cannot be read as gRPC messages. */
export type MessageFault = 'too-large' | 'bad-flag';

/** Thrown when a message must not be read. The stream cannot be used afterwards. */
export class MessageReadError extends Error {
  override readonly name = 'MessageReadError';

  constructor(
    readonly fault: MessageFault,
    message: string,
  ) {
    super(message);
  }
}

/** The length of a message's prefix: one flag byte and a big-endian u32. */
export const prefixBytes = 5;

/**
 * The buffer of an incomplete message is at most so many times as large as what has arrived. So a claimed length alone
 * takes no memory, and most messages get their whole buffer with their first frame.
 */
const bodyGrowth = 8;

/**
 * Splits the DATA of one stream into messages. Each has a prefix of five bytes, with a flag for compression
 * and the length (gRPC over HTTP/2, "Length-Prefixed-Message"). A message may be split over DATA frames, and
 * a frame may hold many messages.
 *
 * Call `push(view)`, and then `next()` until it returns undefined. A message that is complete in the view is
 * returned as a part of it, without a copy. Call `settle()` before the view is reused; it copies the
 * remaining bytes.
 *
 * Invariant: while `body` is set, `bodyFilled < #length` and the prefix is complete; `length <= maxBytes`.
 */
export class MessageReader {
  private chunk: Uint8Array = empty;
  private offset = 0;
  /** The memory of `chunk`, when that is a copy. Bytes are only appended, so views of it stay valid. */
  private backlog: Uint8Array | undefined;
  /** The bytes of an incomplete prefix. */
  private prefix: Uint8Array | undefined;
  private prefixFilled = 0;
  private body: Uint8Array | undefined;
  private bodyFilled = 0;
  private length = 0;
  private isCompressed = false;

  constructor(private readonly maxBytes: number) {}

  /** True when the message that `next` returned last is compressed. */
  get compressed(): boolean {
    return this.isCompressed;
  }

  /** True when no part of a message is waiting, so that the stream may end here. */
  get isBetweenMessages(): boolean {
    return this.offset === this.chunk.length && this.prefixFilled === 0 && this.body === undefined;
  }

  /** The memory of the messages that are not complete. Valid after {@link settle}. */
  get keptBytes(): number {
    return (this.backlog?.length ?? 0) + (this.body?.length ?? 0);
  }

  /**
   * Adds bytes. The messages in earlier bytes must have been read with `next`, or `settle` must have been
   * called.
   */
  push(view: Uint8Array): void {
    if (this.offset === this.chunk.length) return this.begin(view, undefined);
    let { backlog } = this;
    // The backlog doubles, so a paused stream does not copy all of it for each frame.
    if (backlog === undefined || this.chunk.length + view.length > backlog.length)
      backlog = this.copyRest(this.chunk.length - this.offset + view.length);
    backlog.set(view, this.chunk.length);
    this.chunk = backlog.subarray(0, this.chunk.length + view.length);
  }

  /** Copies the remaining bytes of the last view, which may then be reused. */
  settle(): void {
    if (this.offset === this.chunk.length) this.begin(empty, undefined);
    else if (this.backlog === undefined) this.copyRest(0);
  }

  /**
   * Returns the next complete message, or undefined when more bytes are needed.
   *
   * @throws MessageReadError
   */
  next(): Uint8Array | undefined {
    if (this.body === undefined) {
      if (!this.readPrefix()) return undefined;
      if (this.chunk.length - this.offset >= this.length) {
        const message = this.chunk.subarray(this.offset, this.offset + this.length);
        this.offset += this.length;
        return message;
      }
      this.body = empty;
      this.bodyFilled = 0;
    }
    return this.fillBody();
  }

  /** The last message in memory that the caller may keep. It is copied only if it is a part of the pushed bytes. */
  owned(message: Uint8Array): Uint8Array {
    return message.buffer === this.chunk.buffer ? new Uint8Array(message) : message;
  }

  private begin(chunk: Uint8Array, backlog: Uint8Array | undefined): void {
    this.chunk = chunk;
    this.backlog = backlog;
    this.offset = 0;
  }

  /** Moves the unread bytes to a new backlog with so much room behind them. */
  private copyRest(room: number): Uint8Array {
    const rest = this.chunk.subarray(this.offset);
    const backlog = new Uint8Array(rest.length + room);
    backlog.set(rest);
    this.begin(backlog.subarray(0, rest.length), backlog);
    return backlog;
  }

  private readPrefix(): boolean {
    const available = this.chunk.length - this.offset;
    if (this.prefixFilled === 0 && available >= prefixBytes) {
      this.parsePrefix(this.chunk, this.offset);
      this.offset += prefixBytes;
      return true;
    }
    if (available === 0) return false;
    this.prefix ??= new Uint8Array(prefixBytes);
    const taken = Math.min(available, prefixBytes - this.prefixFilled);
    this.prefix.set(this.chunk.subarray(this.offset, this.offset + taken), this.prefixFilled);
    this.prefixFilled += taken;
    this.offset += taken;
    if (this.prefixFilled < prefixBytes) return false;
    this.prefixFilled = 0;
    this.parsePrefix(this.prefix, 0);
    return true;
  }

  private parsePrefix(bytes: Uint8Array, at: number): void {
    const flag = bytes[at] as number;
    if (flag > 1) throw new MessageReadError('bad-flag', `grpc: received unexpected payload format ${flag}`);
    this.isCompressed = flag === 1;
    this.length =
      (bytes[at + 1] as number) * 0x1000000 +
      (((bytes[at + 2] as number) << 16) | ((bytes[at + 3] as number) << 8) | (bytes[at + 4] as number));
    if (this.length > this.maxBytes) {
      throw new MessageReadError('too-large', messageTooLarge(this.length, this.maxBytes));
    }
  }

  private fillBody(): Uint8Array | undefined {
    let body = this.body as Uint8Array;
    const taken = Math.min(this.chunk.length - this.offset, this.length - this.bodyFilled);
    const filled = this.bodyFilled + taken;
    if (filled > body.length) {
      // Every byte is written before the message is returned.
      const larger = new Uint8Array(Buffer.allocUnsafeSlow(bodyBytes(this.length, filled)).buffer);
      larger.set(body.subarray(0, this.bodyFilled));
      body = larger;
      this.body = larger;
    }
    body.set(this.chunk.subarray(this.offset, this.offset + taken), this.bodyFilled);
    this.offset += taken;
    this.bodyFilled = filled;
    if (filled < this.length) return undefined;
    this.body = undefined;
    return body;
  }
}

const empty = new Uint8Array(0);

/** The size of a message's next buffer. Sizes are counted down from its length, so the last growth copies an eighth. */
function bodyBytes(length: number, arrived: number): number {
  let bytes = length;
  while (bytes > arrived * bodyGrowth) bytes = Math.ceil(bytes / bodyGrowth);
  return bytes;
}

/** The message of grpc-go, which etcd's clients show. */
export function messageTooLarge(length: number, maxBytes: number): string {
  return `grpc: received message larger than max (${length} vs. ${maxBytes})`;
}

/** Writes the prefix of a message of `length` bytes. */
export function writePrefix(target: Uint8Array, at: number, compressed: boolean, length: number): void {
  target[at] = compressed ? 1 : 0;
  target[at + 1] = length >>> 24;
  target[at + 2] = length >>> 16;
  target[at + 3] = length >>> 8;
  target[at + 4] = length;
}
