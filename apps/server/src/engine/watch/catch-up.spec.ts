import { describe, expect, it, vi } from 'vitest';
import { WatchBench } from './testing/watch-bench.js';

describe('a pass over the log', () => {
  it('ends when all of its watchers are blocked, and they miss nothing', () => {
    const bench = new WatchBench();
    const keys = Array.from({ length: 701 }, (_, at) => `k${at}`);
    for (let revision = 0; revision < 30; revision++) bench.put(...keys);
    const client = bench.open({ capacity: 2 });
    client.create({ key: Buffer.from('k0'), start_revision: 2n });
    const scans = vi.spyOn(bench.backend, 'scanLog');
    bench.catchUp();
    expect(scans.mock.calls.length).toBeLessThanOrEqual(3);
    for (let round = 0; round < 30; round++) {
      client.drain();
      bench.catchUp();
    }
    const revisions = client.received.flatMap(({ events }) =>
      events.map(({ kv }) => Number(kv?.mod_revision)),
    );
    expect(revisions).toEqual(Array.from({ length: 30 }, (_, at) => at + 2));
  });
});
