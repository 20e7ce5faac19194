import { Buffer } from 'node:buffer';
import { type ByteString, type Table } from '../../backend/backend.js';
import { type MemoryBackend } from '../../backend/memory-backend.js';
import { rowsOf } from '../../backend/memory-state.js';
import { encodeLogKey } from '../../backend/schema.js';
import { decodeHead, Head } from '../../mvcc/head-row.js';

export interface Flip {
  /** For `log`, the row is the current version of `key`. */
  readonly table: Table | 'log';
  readonly key: ByteString;
  readonly part: 'key' | 'value';
  /** Counted from the end, modulo the length. Default 0. */
  readonly bit?: number;
}

/** Changes a stored row as a failing disk would, without a write that a crash could undo. The row must be flushed. */
export function flipBit(backend: MemoryBackend, { table, key, part, bit = 0 }: Flip): void {
  const rows = rowsOf(backend['state'], table === 'log' ? undefined : table);
  const rowKey = table === 'log' ? currentLogKey(backend, key) : key;
  const row = { key: Buffer.from(rowKey, 'latin1'), value: Buffer.from(rows.delete(rowKey)!) };
  const bytes = row[part];
  bytes[bytes.length - 1 - ((bit >> 3) % bytes.length)] ^= 1 << (bit & 7);
  rows.set(row.key.toString('latin1'), row.value);
}

function currentLogKey(backend: MemoryBackend, key: ByteString): ByteString {
  const head = new Head();
  decodeHead(backend.get('head', key)!, head);
  return encodeLogKey(head.mod, head.sub);
}
