import { Buffer } from 'node:buffer';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { memoryBackend } from '../backend/memory-backend.fixture.js';
import { type MemoryBackend } from '../backend/memory-backend.js';
import { MvccStore } from '../mvcc/mvcc-store.js';
import { rangeBounds } from '../mvcc/range-bounds.js';
import { isDamage } from '../mvcc/storage-errors.js';
import { flipBit } from './testing/flip-bit.js';

type Step = readonly ['put' | 'delete' | 'compact', string];

class Member {
  readonly backend: MemoryBackend = memoryBackend();
  readonly store = MvccStore.open(this.backend);
  readonly reported: string[] = [];

  constructor(private readonly rowsPerSlice: number) {
    this.store.view.damage.onMet = (problem) => String(this.reported.push(problem));
  }

  get rows(): string[] {
    const rows: string[] = [];
    const add = (key: string, row: Uint8Array): void =>
      void rows.push(`${key} ${Buffer.from(row).toString('hex')}`);
    this.backend.scanLog({ main: 0, sub: 0 }, undefined, (main, sub, row) => add(`${main}/${sub}`, row));
    this.backend.scan('head', '', undefined, {}, add);
    return rows;
  }

  /** A compaction may stop at damage. */
  async run(...steps: readonly Step[]): Promise<void> {
    for (const [kind, key] of steps) {
      if (kind === 'compact') this.compact();
      else this.write(kind, key);
      this.backend.setApplied({ index: this.backend.applied.index + 1, term: 1 });
    }
    await this.backend.flush();
  }

  private write(kind: 'put' | 'delete', key: string): void {
    const txn = this.store.begin();
    if (kind === 'put') txn.put(key, Buffer.from('value'), 0n);
    else txn.deleteRange(rangeBounds(key, ''));
    txn.end();
  }

  private compact(): void {
    const { store } = this;
    if (store.compactRevision < store.currentRevision) store.compact(store.currentRevision);
    try {
      while (store.compactSlice(this.rowsPerSlice));
    } catch (error) {
      if (!isDamage(error)) throw error;
    }
  }
}

const steps = fc.array(fc.tuple(fc.constantFrom('put', 'delete', 'compact'), fc.constantFrom('a', 'b')));
const end: readonly Step[] = [
  ['put', 'c'],
  ['compact', ''],
];

it('leaves the same history as without damage, once a write has replaced the damaged row', async () => {
  const write = fc.constantFrom('put', 'delete');
  const slice = fc.integer({ min: 1, max: 4 });
  const property = fc.property(
    steps,
    steps,
    write,
    fc.nat(400),
    slice,
    async (before, after, kind, bit, rows) => {
      const [sound, damaged] = [new Member(rows), new Member(rows)];
      for (const member of [sound, damaged]) await member.run(...before, ['put', 'a']);
      flipBit(damaged.backend, { table: 'log', key: 'a', part: 'value', bit });
      for (const member of [sound, damaged]) await member.run(...after, [kind, 'a'], ...end);
      expect([damaged.store.compactionPending, damaged.reported.length]).toEqual([false, 1]);
      expect(damaged.rows).toEqual(sound.rows);
    },
  );
  await fc.assert(property);
});

it('deletes no version of a key while its damaged row is the current one', async () => {
  const member = new Member(100);
  await member.run(['put', 'a'], ['put', 'a']);
  flipBit(member.backend, { table: 'log', key: 'a', part: 'value' });
  const before = member.rows.slice(0, 2);
  await member.run(...end);
  expect([member.store.compactionPending, member.rows.slice(0, 2)]).toEqual([true, before]);
});
