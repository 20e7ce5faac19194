import { describe, expect, it } from 'vitest';
import { ChunkPool } from './arena.js';
import { Generation } from './generation.js';

describe('a generation', () => {
  it('scans its keys in order, although more have come than may wait for sorting', () => {
    const generation = new Generation(new ChunkPool(0), { index: 0, term: 0 });
    const keys = Array.from({ length: 17_000 }, (_, at) => String((at * 7_919) % 17_000));
    for (const key of keys) generation.delete(0, key);
    const scanned: string[] = [];
    for (const cursor = generation.keys(0, '', undefined, false); cursor.next();) scanned.push(cursor.key);
    expect(scanned.join()).toBe(keys.sort().join());
  });
});
