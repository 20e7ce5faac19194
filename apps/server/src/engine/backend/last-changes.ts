import {
  chunkUnitBits,
  chunkUnitMask,
  firstRecordAt,
  recordAlignmentShift,
  RecordKind,
  type RedoChunk,
  RedoCursor,
  tableHeaderBytes,
} from './redo-list.js';
import { tableNames } from './schema.js';

/**
 * Visits the last change of each key in a redo list, by table and in the order of the keys. The cursor is valid during
 * the visit. Only addresses are sorted, because an object for each key would fill the heap of the flush thread.
 */
export function visitLastChanges(chunks: readonly RedoChunk[], visit: (change: RedoCursor) => void): void {
  const cursors = chunks.map(
    ({ memory, usedBytes }, number) => new RedoCursor(memory, firstRecordAt(number), usedBytes),
  );
  const byKey = keyOrder(chunks);
  for (const addresses of changesByTable(cursors)) {
    // The sort is stable, so the changes of one key stay in their order.
    addresses.sort(byKey);
    for (let at = 0; at < addresses.length; at++) {
      const address = addresses[at];
      if (at + 1 < addresses.length && byKey(address, addresses[at + 1]) === 0) continue;
      visit(cursors[address >>> chunkUnitBits].seek(offsetOf(address)));
    }
  }
}

function changesByTable(cursors: readonly RedoCursor[]): number[][] {
  const tables = tableNames.map((): number[] => []);
  for (const [number, cursor] of cursors.entries()) {
    while (cursor.next()) {
      const counts =
        cursor.kind === RecordKind.put ? !cursor.isSuperseded : cursor.kind === RecordKind.delete;
      if (counts)
        tables[cursor.table].push((number << chunkUnitBits) | (cursor.recordAt >>> recordAlignmentShift));
    }
  }
  return tables;
}

/** Compares the keys of two changes. A key begins at a word, so a common prefix is skipped word by word. */
function keyOrder(chunks: readonly RedoChunk[]): (left: number, right: number) => number {
  const views = chunks.map(({ memory }) => ({
    bytes: new Uint8Array(memory),
    words: new Int32Array(memory),
  }));
  return (leftAddress, rightAddress) => {
    const left = views[leftAddress >>> chunkUnitBits];
    const right = views[rightAddress >>> chunkUnitBits];
    const leftLength = left.words[(offsetOf(leftAddress) >>> 2) + 1];
    const rightLength = right.words[(offsetOf(rightAddress) >>> 2) + 1];
    let at = offsetOf(leftAddress) + tableHeaderBytes;
    const shift = offsetOf(rightAddress) - offsetOf(leftAddress);
    const end = at + Math.min(leftLength, rightLength);
    while (at + 4 <= end && left.words[at >>> 2] === right.words[(at + shift) >>> 2]) at += 4;
    while (at < end && left.bytes[at] === right.bytes[at + shift]) at++;
    return at < end ? left.bytes[at] - right.bytes[at + shift] : leftLength - rightLength;
  };
}

function offsetOf(address: number): number {
  return (address & chunkUnitMask) << recordAlignmentShift;
}
