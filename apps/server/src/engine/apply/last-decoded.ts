/**
 * Remembers the message that was decoded last. The rights, the need for space and the effect of a request are found
 * one after the other, and each needs its fields.
 *
 * Invariant: whoever passes the same byte array again has not changed it.
 */
export class LastDecoded<T> {
  private bytes: Uint8Array | undefined;
  private message: T | undefined;

  constructor(private readonly decode: (bytes: Uint8Array) => T) {}

  of(bytes: Uint8Array): T {
    if (this.bytes === bytes) return this.message as T;
    // Forgotten first, because a decoder may reuse its message, and fail halfway.
    this.bytes = undefined;
    this.message = this.decode(bytes);
    this.bytes = bytes;
    return this.message;
  }
}
