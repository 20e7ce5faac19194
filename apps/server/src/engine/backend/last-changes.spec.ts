import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { chunkBytes, ChunkPool } from './arena.js';
import { Generation } from './generation.js';
import { visitLastChanges } from './last-changes.js';
import { RecordKind } from './redo-list.js';

const zeros = new Uint8Array(chunkBytes + 1);
const change = fc.record({
  table: fc.constantFrom(0, 1),
  key: fc.string({ unit: fc.constantFrom('\0', 'a', '\xff', 'aaaa'), maxLength: 3 }),
  /** Undefined for a delete. The longest value gets a chunk of its own. */
  bytes: fc.constantFrom(undefined, undefined, 0, 1, 2, 3, 9, chunkBytes / 2, chunkBytes + 1),
});

describe('the last changes of a generation', () => {
  it('come once for each key, by table and in the order of the keys', async () => {
    const pool = new ChunkPool(16);
    const law = fc.property(fc.array(change, { maxLength: 30, size: 'max' }), (changes) => {
      const generation = new Generation(pool, { index: 0, term: 0 });
      for (const [at, { table, key, bytes }] of changes.entries()) {
        generation.appendLog(at + 1, 0, zeros.subarray(0, 5));
        if (bytes === undefined) generation.delete(table, key);
        else generation.put(table, key, zeros.subarray(0, bytes));
      }
      const visited: unknown[] = [];
      visitLastChanges(generation.redo(), (last) => {
        visited.push([
          `${last.table}${last.key()}`,
          last.kind === RecordKind.put ? last.value().length : undefined,
        ]);
      });
      generation.release();
      const model = new Map(changes.map(({ table, key, bytes }) => [`${table}${key}`, bytes]));
      expect(visited).toEqual([...model].sort(([left], [right]) => (left < right ? -1 : 1)));
    });
    await fc.assert(law);
  });
});
