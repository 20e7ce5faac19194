import { etcdserverpb } from '@conclave/protocol';
import { describe, expect, it } from 'vitest';
import { silentMeter } from '../../wal/wal-fixture.js';
import { ReadingMember } from './testing/reading-member.js';

/** Runs a Range on a store with two keys. */
function answer(request: Partial<etcdserverpb.RangeRequest>): etcdserverpb.RangeResponse {
  const member = new ReadingMember(silentMeter);
  for (const key of ['a', `long/${'x'.repeat(200)}`]) member.put([key], 'v');
  return member.range(request);
}

const { RangeRequest_SortOrder: SortOrder, RangeRequest_SortTarget: SortTarget } = etcdserverpb;

describe('Range', () => {
  it.each([
    ['no other field', {}],
    ['keys_only', { keys_only: true }],
    ['count_only', { count_only: true }],
    ['serializable', { serializable: true }],
    ['an earlier revision', { revision: 2n }],
    ['a revision from which on the key changed', { min_mod_revision: 3n }],
    ['a revision until which the key was made', { max_create_revision: 2n }],
    ['limit and order', { limit: 1n, sort_order: SortOrder.DESCEND, sort_target: SortTarget.VALUE }],
  ])('answers a request for one key like one for the range that has only this key: %s', (_name, form) => {
    for (const key of ['a', 'absent', `long/${'x'.repeat(200)}`]) {
      const single = answer({ key: Buffer.from(key), ...form });
      const range = answer({ key: Buffer.from(key), range_end: Buffer.from(`${key}\0`), ...form });
      expect(single).toEqual(range);
      const exists = key === 'a' || (key !== 'absent' && !('revision' in form));
      expect(single.count).toBe(exists ? 1n : 0n);
    }
  });
});
