import { etcdserverpb as pb } from '@conclave/protocol';
import { describe, expect, it } from 'vitest';
import { silentMeter } from '../../wal/wal-fixture.js';
import { newCaller, ReadingMember } from './testing/reading-member.js';

const all = { key: Buffer.from('k'), range_end: Buffer.from('l') };
const keyOf = (number: number): string => `k${String(number).padStart(4, '0')}`;
const { DESCEND } = pb.RangeRequest_SortOrder;
const { MOD, VALUE } = pb.RangeRequest_SortTarget;

/** A member whose keys were all put at revision 2. */
function memberWith(keys: number, value: string | Uint8Array = 'old'): ReadingMember {
  const member = new ReadingMember(silentMeter);
  member.put(
    Array.from({ length: keys }, (_, number) => keyOf(number)),
    value,
  );
  return member;
}

function get(fields: Partial<pb.RangeRequest>): pb.RequestOp {
  return { request: { $case: 'request_range', value: pb.RangeRequest.fromPartial(fields) } };
}

function rangesOf({ responses }: pb.TxnResponse): pb.RangeResponse[] {
  return responses.flatMap(({ response }) => (response?.$case === 'response_range' ? [response.value] : []));
}

/** The revision in the header, the newest one among the keys, and their number. */
function summary({ header, kvs }: pb.RangeResponse): number[] {
  return [Number(header?.revision), Math.max(...kvs.map((kv) => Number(kv.mod_revision))), kvs.length];
}

function overtakeInPauses(member: ReadingMember): void {
  member.inPause = () => {
    member.put([keyOf(1_999)], 'new');
    member.store.compact(member.store.currentRevision);
    while (member.store.compactSlice(1_000));
  };
}

describe.each([
  ['a range', (member: ReadingMember, fields: Partial<pb.RangeRequest>) => member.range(fields)],
  [
    'a transaction',
    (member: ReadingMember, fields: Partial<pb.RangeRequest>) =>
      rangesOf(member.txn({ success: [get(fields)] }))[0],
  ],
])('%s in slices', (_name, read) => {
  it('names the revision that it has read, so that a watch from the next one misses nothing', () => {
    const member = memberWith(2_000);
    member.inPause = () => member.put([keyOf(0), keyOf(1_999), 'k-new'], 'new');
    expect(summary(read(member, all))).toEqual([2, 2, 2_000]);
    expect(member.pauses).toBeGreaterThan(1);
  });

  it('is answered although compactions overtake it again and again', () => {
    const member = memberWith(2_000);
    overtakeInPauses(member);
    expect(summary(read(member, all))).toEqual([4, 4, 2_000]);
  });

  it('is refused when the revision that it names is compacted meanwhile', () => {
    const member = memberWith(2_000);
    overtakeInPauses(member);
    expect(() => read(member, { ...all, revision: 2n })).toThrow('compacted');
  });

  it.each([
    ['by key', {}, 0, 1, 40],
    ['with a limit', { limit: 33n }, 0, 1, 33],
    ['filtered', { min_mod_revision: 1n }, 0, 1, 40],
    ['descending', { sort_order: DESCEND, limit: 35n }, 39, -1, 35],
    ['by revision', { sort_order: DESCEND, sort_target: MOD }, 0, 1, 40],
    ['by value', { sort_target: VALUE }, 0, 1, 40],
  ])('pauses within few keys when their values are large: %s', (_form, fields, first, step, length) => {
    const value = Buffer.alloc(200_000, 'large');
    const member = memberWith(40, value);
    const { kvs, count, more } = read(member, { ...all, ...fields });
    expect(kvs.map(({ key }) => key.toString())).toEqual(
      Array.from({ length }, (_, at) => keyOf(first + at * step)),
    );
    expect([kvs.every((kv) => kv.value.equals(value)), count, more]).toEqual([true, 40n, length < 40]);
    expect(member.pauses).toBeGreaterThan(3);
  });

  it('keeps the order of more keys than a response has pieces', () => {
    const { kvs } = read(memberWith(3_000), { ...all, sort_order: DESCEND });
    expect(kvs.map(({ key }) => key.toString())).toEqual(
      Array.from({ length: 3_000 }, (_, at) => keyOf(2_999 - at)),
    );
  });

  it('is not in the way of a read of one key', () => {
    const member = memberWith(1);
    const endless = (): void => undefined;
    for (let count = 0; count < 50; count++) member.turns.admit(newCaller(), 1, endless, endless)();
    expect(() => read(member, all)).toThrow('answered 0 times');
    expect(read(member, { key: Buffer.from(keyOf(0)) }).count).toBe(1n);
  });
});

describe('a transaction that only reads', () => {
  const isOld = pb.Compare.fromPartial({
    ...all,
    target: pb.Compare_CompareTarget.VALUE,
    target_union: { $case: 'value', value: Buffer.from('old') },
  });

  it('sees one state in its compares and in all its ranges', () => {
    const member = memberWith(2_000);
    member.inPause = () => member.put([keyOf(1_999)], 'new');
    const answer = member.txn({
      compare: [isOld],
      success: [get(all), get({ key: Buffer.from(keyOf(1_999)) })],
    });
    expect([answer.header?.revision, ...rangesOf(answer).map(summary)]).toEqual([
      2n,
      [2, 2, 2_000],
      [2, 2, 1],
    ]);
  });

  it.each([0, 126, 127, 128, 253])(
    'finds the one key of a range that fails its compare: number %i',
    (number) => {
      const member = memberWith(254);
      expect(member.txn({ compare: [isOld] }).succeeded).toBe(true);
      member.put([keyOf(number)], 'new');
      expect(member.txn({ compare: [isOld] }).succeeded).toBe(false);
    },
  );

  it('pauses between many small ranges', () => {
    const member = memberWith(2_000);
    const success = Array.from({ length: 100 }, (_, at) =>
      get({ key: Buffer.from(keyOf(at * 20)), range_end: Buffer.from(keyOf(at * 20 + 20)) }),
    );
    expect(rangesOf(member.txn({ success })).flatMap(({ kvs }) => kvs)).toHaveLength(2_000);
    expect(member.pauses).toBeGreaterThan(2);
  });
});
