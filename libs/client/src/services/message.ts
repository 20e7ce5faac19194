import { Buffer } from 'node:buffer';
import { type Entry } from '../base/entry.js';

/**
 * A position in a topic: the revision of a message. Reading continues after it. In a database, store it as
 * a string.
 */
export type Cursor = bigint & { readonly __brand?: 'Cursor' };

export interface Message {
  readonly topic: string;
  readonly id: string;
  readonly body: Uint8Array;
  /** The body as UTF-8 text. */
  readonly text: string;
  /** The position of this message. Pass it to `subscribe` to continue after the message. */
  readonly cursor: Cursor;
}

/**
 * The keys of a topic: the prefix of the messages, and the key `floor` with the revision up to which messages
 * were removed.
 */
export interface TopicKeys {
  readonly messages: string;
  readonly floor: string;
}

export function topicKeys(prefix: string): TopicKeys {
  return { messages: `${prefix}messages/`, floor: `${prefix}floor` };
}

/** The revision up to which messages were removed. An unreadable one counts as none, and is rewritten. */
export function floorOf(entry: Entry | null | undefined): bigint {
  const text = entry?.text ?? '';
  return /^[0-9]+$/.test(text) ? BigInt(text) : 0n;
}

/**
 * Format 1: the format number, the expiry by the wall clock in 8 bytes (milliseconds, big endian), then the
 * body.
 */
const format = 1;
const headerBytes = 9;

export function encodeMessage(keepUntilMs: number, body: Uint8Array): Uint8Array {
  const value = Buffer.alloc(headerBytes + body.length);
  value.writeUInt8(format, 0);
  value.writeBigUInt64BE(BigInt(Math.ceil(keepUntilMs)), 1);
  value.set(body, headerBytes);
  return value;
}

/** Returns undefined when the value is not a message of this format. */
export function decodeMessage(
  value: Uint8Array,
): { readonly keepUntilMs: number; readonly body: Uint8Array } | undefined {
  const bytes = Buffer.from(value.buffer, value.byteOffset, value.byteLength);
  if (bytes.length < headerBytes || bytes.readUInt8(0) !== format) return undefined;
  return { keepUntilMs: Number(bytes.readBigUInt64BE(1)), body: bytes.subarray(headerBytes) };
}
