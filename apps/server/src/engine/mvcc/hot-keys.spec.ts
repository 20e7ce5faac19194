import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { MemoryBackend } from '../backend/memory-backend.js';
import { HotKeys } from './hot-keys.js';
import { MvccStore } from './mvcc-store.js';
import { rangeBounds } from './range-bounds.js';
import { type RangeResult } from './range-result.js';

function storeWith(keys: readonly string[]): MvccStore {
  const store = MvccStore.open(new MemoryBackend());
  const txn = store.begin();
  for (const key of keys) txn.put(key, Buffer.alloc(200), 0n);
  txn.end();
  return store;
}

const keys = Array.from({ length: 2_000 }, (_, number) => `k${number}`);
const text = ({ kvs, count }: RangeResult): string =>
  `${count} ${Buffer.concat(kvs.map((kv) => kv.bytes)).toString('hex')}`;

/** Reads a key in several forms and at the last revisions, beside a store that has kept nothing. */
function expectFreshAnswers(store: MvccStore, key: string): void {
  for (const age of [0, 0, 1, 1, 2, 0]) {
    for (const form of [{}, { keysOnly: true }, { minMod: 5 }]) {
      const query = {
        bounds: rangeBounds(key, ''),
        revision: Math.max(1, store.currentRevision - age),
        ...form,
      };
      expect(text(store.range(query))).toBe(text(MvccStore.open(store.backend).range(query)));
    }
  }
}

describe('hot keys', () => {
  it('are read from the backend twice, however often they are asked for', () => {
    const store = storeWith(['a']);
    for (let read = 0; read < 10; read++) store.range({ bounds: rangeBounds('a', '') });
    expect(store.view.work).toBe(2);
  });

  it('do not come of reads that wander over the store', () => {
    const store = storeWith(keys);
    for (const key of [...keys, ...keys]) store.range({ bounds: rangeBounds(key, '') });
    expect(keys.filter((key) => store.hotKeys.at(key, 2) !== undefined)).toEqual([]);
  });

  it('stay within their memory, and the oldest go first', () => {
    const { view } = storeWith(keys);
    const hot = new HotKeys(10_000);
    for (const key of keys) if (view.find(key, 2)) hot.keep(key, view.row);
    const kept = keys.filter((key) => hot.at(key, 2) !== undefined);
    expect(kept).toEqual(keys.slice(-kept.length));
    expect(kept.length).toBeLessThan(10);
  });

  it('are forgotten when a snapshot replaces the rows', () => {
    const store = storeWith(['a']);
    expectFreshAnswers(store, 'a');
    const txn = MvccStore.open(store.backend).begin();
    txn.delete('a');
    txn.end();
    store.reload();
    expect(store.range({ bounds: rangeBounds('a', '') }).count).toBe(0);
  });

  it('show no change too early or too late, even when the open transaction reads it', async () => {
    const change = fc.record({ key: fc.constantFrom('a', 'b'), isPut: fc.boolean(), reads: fc.nat(3) });
    const run = fc.property(fc.array(change, { minLength: 5 }), (changes) => {
      const store = storeWith(['a']);
      for (const [at, { key, isPut, reads }] of changes.entries()) {
        const txn = store.begin();
        if (isPut) txn.put(key, Buffer.of(at), 0n);
        else txn.delete(key);
        for (let read = 0; read < reads; read++) {
          expect(txn.range({ bounds: rangeBounds(key, '') }).kvs.map((kv) => kv.value[0])).toEqual(
            isPut ? [at] : [],
          );
        }
        expectFreshAnswers(store, key);
        txn.end();
        expectFreshAnswers(store, key);
      }
    });
    await fc.assert(run, { numRuns: 10, seed: 3 });
  });
});
