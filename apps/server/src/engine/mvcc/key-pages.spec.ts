import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import { MemoryBackend } from '../backend/memory-backend.js';
import { KeyPages } from './key-pages.js';
import { MvccStore } from './mvcc-store.js';
import { PageReader } from './page-reader.js';
import { type RangeQuery } from './range-query.js';
import { type RangeResult } from './range-result.js';
import { RangeScan } from './range-scan.js';

const key = (number: number): string => `k${String(number).padStart(3, '0')}`;

/** A store with `keys` keys, and pages that have room for only a few of them. */
function partsWith(
  keys: number,
  bytesMax?: number,
): { store: MvccStore; pages: KeyPages; reader: PageReader } {
  const store = MvccStore.open(new MemoryBackend());
  const txn = store.begin();
  for (let number = 0; number < keys; number++) txn.put(key(number), Buffer.alloc(50), 0n);
  txn.end();
  const reader = new PageReader(store.backend, store.view);
  return { store, pages: new KeyPages(reader, bytesMax), reader };
}

describe('KeyPages', () => {
  it('finds the page of a key, and where the next one begins', () => {
    const { pages, reader } = partsWith(30);
    const page = reader.read(key(10), key(20), 2, 100);
    pages.keep(page);
    expect(page.length).toBe(10);
    expect(pages.at(key(10))).toBe(page);
    expect(pages.at(`${key(19)}/x`)).toBe(page);
    expect([pages.at(key(9)), pages.at(key(20))]).toEqual([undefined, undefined]);
    expect(pages.nextStart(key(3), key(12))).toBe(key(10));
    expect(pages.nextStart(key(3), key(7))).toBe(key(7));
    expect(pages.nextStart(key(20), undefined)).toBeUndefined();
  });

  it('forgets a page when many of its keys change, and those that were not used for the longest time', () => {
    const { pages, reader } = partsWith(100, 11_000);
    const read = (from: number): void => {
      pages.keep(pages.at(key(from)) ?? reader.read(key(from), key(from + 10), 2, 100));
    };
    for (const from of [0, 10, 20, 0]) read(from);
    for (let number = 10; number < 19; number++) pages.changed(key(number));
    expect([0, 10, 20].map((from) => pages.at(key(from)) !== undefined)).toEqual([true, false, true]);
    for (const from of [30, 0, 40, 50, 60, 0, 70, 80, 90]) read(from);
    const kept = [0, 20, 30, 90].map((from) => pages.at(key(from)) !== undefined);
    expect(kept).toEqual([true, false, false, true]);
    pages.clear();
    expect(pages.at(key(90))).toBeUndefined();
  });
});

describe('the memory of KeyPages', () => {
  const program = join(import.meta.dirname, '../../../dist/engine/mvcc/key-pages-memory.fixture.js');

  it.each([
    { shape: 'empty ranges', ranges: 10_000, rows: 0, nameBytes: 20, writes: 1 },
    { shape: 'ranges with one key', ranges: 5_000, rows: 1, nameBytes: 20, writes: 1 },
    { shape: 'long bounds', ranges: 1_000, rows: 0, nameBytes: 4_000, writes: 0 },
    { shape: 'long keys that are written later', ranges: 300, rows: 0, nameBytes: 4_000, writes: 8 },
  ])('stays within the limit with $shape', (shape) => {
    const ratio = Number(execFileSync(process.execPath, ['--expose-gc', program, JSON.stringify(shape)]));
    expect(ratio).toBeGreaterThan(0.2);
    // The margin allows for other versions of V8.
    expect(ratio).toBeLessThan(1.2);
  });
});

/** A change of one key, or a range. */
const step = fc.oneof(
  fc.record({ kind: fc.constantFrom('put' as const, 'delete' as const), at: fc.nat(49) }),
  fc.record({ kind: fc.constant('range' as const), at: fc.nat(49), length: fc.nat(50), age: fc.nat(2) }),
  fc.record({ kind: fc.constant('range' as const), at: fc.nat(49), length: fc.nat(3), age: fc.nat(2) }),
);

function text({ kvs, count, more }: RangeResult): string {
  const bytes = Buffer.concat(kvs.map((kv) => kv.bytes));
  return `${bytes.toString('latin1')} ${count} ${more}`;
}

describe('a store that keeps pages', () => {
  it("keeps a lock's queue only from the second use of its name, but any empty range of a read", () => {
    const { store } = partsWith(0);
    const lockAndRelease = (): void => {
      const lock = store.begin();
      new RangeScan(lock, { bounds: { from: 'lock/', to: 'lock0', single: false } }).step(100);
      lock.put('lock/holder', Buffer.of(1), 0n);
      lock.end();
      const release = store.begin();
      release.delete('lock/holder');
      release.end();
    };
    lockAndRelease();
    expect(store.pages.at('lock/')).toBeUndefined();
    lockAndRelease();
    expect(store.pages.at('lock/')).toBeDefined();
    store.range({ bounds: { from: 'polled/', to: 'polled0', single: false } });
    expect(store.pages.at('polled/')).toBeDefined();
  });

  it('joins the small pages of many locks, and still sees later writes to them', () => {
    const { store } = partsWith(600);
    const own = (at: number): RangeQuery => ({ bounds: { from: key(at), to: `${key(at)}0`, single: false } });
    const all = { bounds: { from: 'k', to: 'l', single: false } };
    for (let at = 0; at < 600; at++) store.range(own(at));
    const scan = vi.spyOn(store.backend, 'scan');
    expect(store.range(all).count).toBe(600);
    expect(scan.mock.calls.length).toBeLessThan(10);
    scan.mockClear();
    store.range(all);
    expect(scan).not.toHaveBeenCalled();
    for (let at = 0; at < 600; at += 3) {
      const txn = store.begin();
      if (at % 2 === 0) txn.delete(key(at));
      else txn.put(`${key(at)}/waiter`, Buffer.of(1), 0n);
      txn.end();
    }
    const fresh = MvccStore.open(store.backend);
    for (const query of [...Array.from({ length: 600 }, (_, at) => own(at)), all])
      expect(text(store.range(query))).toBe(text(fresh.range(query)));
  });

  it('answers like one that has just been opened', async () => {
    let values = 0;
    const run = fc.property(fc.array(step, { minLength: 20, maxLength: 60, size: 'max' }), (steps) => {
      const { store } = partsWith(50);
      for (const next of steps) {
        if (next.kind === 'range') {
          const bounds = { from: key(next.at), to: key(next.at + next.length), single: false };
          const query = { bounds, revision: Math.max(2, store.currentRevision - next.age) };
          const fresh = MvccStore.open(store.backend);
          for (const form of [{}, { keysOnly: true }, { countOnly: true }, { limit: 7 }]) {
            expect(text(store.range({ ...query, ...form }))).toBe(text(fresh.range({ ...query, ...form })));
          }
          continue;
        }
        const txn = store.begin();
        if (next.kind === 'put') txn.put(key(next.at), Buffer.from(String(values++)), 0n);
        else txn.delete(key(next.at));
        txn.end();
      }
    });
    await fc.assert(run, { numRuns: 25, seed: 5 });
  });
});
