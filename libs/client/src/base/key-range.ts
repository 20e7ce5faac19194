import { Buffer } from 'node:buffer';
import { InvalidArgumentError } from './errors.js';

/** A key. Text is encoded as UTF-8, bytes are used as they are. */
export type Key = string | Uint8Array;

/** A value to write. Text is encoded as UTF-8, bytes are used as they are. */
export type Value = string | Uint8Array;

/**
 * A range on the wire: `end` is exclusive; empty means the one key `start`, a single zero byte means no end.
 */
export interface KeyRange {
  readonly start: Buffer;
  readonly end: Buffer;
}

/** The range of keys that a call is about. By default it is the one key that was given. */
export interface RangeSelection {
  /** Every key that starts with the given key. The empty key means every key of the namespace. */
  readonly prefix?: boolean;
  /** Every key from the given key up to this one, exclusive. An empty end means no end. */
  readonly rangeEnd?: Key;
}

const zero = Buffer.of(0);
const nothing = Buffer.alloc(0);

/** @throws InvalidArgumentError when the value is neither text nor bytes, which plain JavaScript can pass. */
export function bytesOf(value: Key | Value): Buffer {
  if (typeof value === 'string') return Buffer.from(value, 'utf8');
  if (!ArrayBuffer.isView(value)) throw notBytes(value);
  return Buffer.isBuffer(value) ? value : Buffer.from(value.buffer, value.byteOffset, value.byteLength);
}

function notBytes(value: unknown): InvalidArgumentError {
  const remedy = 'convert numbers and objects with String(…) or JSON.stringify(…)';
  const shown = value === null ? 'null' : typeof value;
  return new InvalidArgumentError(
    `a key or a value is ${shown}, and must be a string or a Uint8Array; ${remedy}`,
  );
}

/** The least key that is greater than every key with this prefix; a zero byte when there is none. */
export function prefixEnd(prefix: Buffer): Buffer {
  for (let i = prefix.length - 1; i >= 0; i -= 1) {
    const byte = prefix[i] ?? 0xff;
    if (byte === 0xff) continue;
    const end = Buffer.from(prefix.subarray(0, i + 1));
    end[i] = byte + 1;
    return end;
  }
  return zero;
}

/** Keys of the config center have the same name for every client, whatever its key prefix. */
const unprefixed = Buffer.from('/conclave/');

/**
 * The client's key prefix: added to every key that is sent, and removed from every key that arrives. It is
 * never applied to keys under `/conclave/`.
 */
export class KeyNamespace {
  private readonly prefix: Buffer;

  constructor(prefix: string) {
    this.prefix = Buffer.from(prefix, 'utf8');
  }

  /** @throws InvalidArgumentError for an empty key, which etcd does not allow. */
  key(key: Key): Buffer {
    const bytes = bytesOf(key);
    if (bytes.length === 0) throw new InvalidArgumentError('key: is empty; a key has at least one byte');
    return this.absolute(bytes);
  }

  /**
   * @throws InvalidArgumentError when both a prefix and a range end are asked for, or an empty single key.
   */
  range(key: Key, selection: RangeSelection = {}): KeyRange {
    const bytes = bytesOf(key);
    const { prefix = false, rangeEnd } = selection;
    if (prefix && rangeEnd !== undefined) {
      throw new InvalidArgumentError(
        'prefix and rangeEnd: pass only one of them, because they select different keys',
      );
    }
    if (!prefix && rangeEnd === undefined) return { start: this.key(bytes), end: nothing };
    const start = this.absolute(bytes);
    const from = start.length === 0 ? zero : start;
    if (prefix) return { start: from, end: start.length === 0 ? zero : prefixEnd(start) };
    const end = bytesOf(rangeEnd ?? nothing);
    if (end.length > 0)
      return { start: from, end: this.sharesPrefix(bytes) ? this.absolute(end, true) : end };
    return { start: from, end: this.prefix.length === 0 ? zero : prefixEnd(this.prefix) };
  }

  /** Removes the key prefix from a key that arrived. */
  strip(key: Buffer): Buffer {
    if (this.prefix.length === 0 || !startsWith(key, this.prefix)) return key;
    return key.subarray(this.prefix.length);
  }

  private sharesPrefix(key: Buffer): boolean {
    return this.prefix.length > 0 && !startsWith(key, unprefixed);
  }

  private absolute(key: Buffer, force = false): Buffer {
    return force || this.sharesPrefix(key) ? Buffer.concat([this.prefix, key]) : key;
  }
}

/** A loop is faster than a view and a native comparison, and every key that arrives is checked. */
function startsWith(key: Buffer, prefix: Buffer): boolean {
  if (key.length < prefix.length) return false;
  for (let at = 0; at < prefix.length; at++) if (key[at] !== prefix[at]) return false;
  return true;
}
