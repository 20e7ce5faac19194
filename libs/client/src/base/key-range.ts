import { Buffer } from 'node:buffer';
import { InvalidArgumentError } from './errors.js';

/** A key. A string is encoded as UTF-8, and bytes are used unchanged. */
export type Key = string | Uint8Array;

/** A value to write. A string is encoded as UTF-8, and bytes are used unchanged. */
export type Value = string | Uint8Array;

/**
 * A range on the wire: `end` is exclusive; empty means the one key `start`, a single zero byte means no end.
 */
export interface KeyRange {
  readonly start: Buffer;
  readonly end: Buffer;
}

/** Selects a range of keys. By default, a call applies only to the given key. */
export interface RangeSelection {
  /** Selects every key that starts with the given key. An empty key selects all keys under the client's key prefix. */
  readonly prefix?: boolean;
  /** Selects every key from the given key up to this one, exclusive. If it is empty, the range has no upper bound. */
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

  /** @throws InvalidArgumentError when both `prefix` and `rangeEnd` are set, or when a single key is empty. */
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

  /** Removes the key prefix from a key in a response. */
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
