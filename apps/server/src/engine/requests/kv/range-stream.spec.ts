import { etcdserverpb } from '@conclave/protocol';
import { describe, expect, it } from 'vitest';
import { silentMeter } from '../../wal/wal-fixture.js';
import { type ResponseStream } from '../method.js';
import { rangeStreamMethod } from './range-stream.js';
import { newCaller, ReadingMember } from './testing/reading-member.js';

const all = { key: Buffer.from('k'), range_end: Buffer.from('l') };

function memberWithKeys(): ReadingMember {
  const member = new ReadingMember(silentMeter);
  for (let number = 0; number < 500; number++)
    member.put([`k/${String(number).padStart(4, '0')}`], Buffer.alloc(20, number & 255));
  return member;
}

function encode(request: Partial<etcdserverpb.RangeRequest>): Uint8Array {
  return etcdserverpb.RangeRequest.encode(etcdserverpb.RangeRequest.fromPartial(request)).finish();
}

/** Runs the stream with a peer that is full after every chunk. */
function stream({ parts }: ReadingMember, request: Partial<etcdserverpb.RangeRequest>) {
  const chunks: etcdserverpb.RangeResponse[] = [];
  let end: string | undefined;
  const responses: ResponseStream = {
    onDrain: undefined,
    send(message) {
      chunks.push(etcdserverpb.RangeStreamResponse.decode(message).range_response!);
      return false;
    },
    end: (error) => (end = error?.message ?? 'ok'),
  };
  rangeStreamMethod(parts).open(newCaller(), responses).message(encode(request));
  for (let turn = 0; turn < 1_000 && end === undefined; turn++) responses.onDrain?.();
  return { chunks, end };
}

describe('RangeStream', () => {
  it('has at most 1,000 keys in a chunk, however small they are', () => {
    const member = new ReadingMember(silentMeter, 1 << 20);
    member.put(
      Array.from({ length: 3_000 }, (_, number) => `k${number}`),
      '',
    );
    expect(Math.max(...stream(member, all).chunks.map(({ kvs }) => kvs.length))).toBe(1_000);
  });

  it.each([
    ['everything', {}],
    ['a limit', { limit: 137n }],
    ['a past revision', { revision: 250n }],
    ['keys only', { keys_only: true }],
    ['the count only', { count_only: true }],
  ])('returns in chunks what Range returns at once: %s', (_what, more) => {
    const member = memberWithKeys();
    const { chunks, end } = stream(member, { ...all, ...more });
    const last = chunks.at(-1)!;
    expect(end).toBe('ok');
    expect({ ...last, kvs: chunks.flatMap(({ kvs }) => kvs) }).toEqual(member.range({ ...all, ...more }));
    for (const { header, more: isCut, count } of chunks.slice(0, -1)) {
      expect([header, isCut, count]).toEqual([undefined, false, 0n]);
    }
    if (!('count_only' in more)) expect(chunks.length).toBeGreaterThan(3);
  });

  it('refuses unsupported options, and a future revision', () => {
    const member = memberWithKeys();
    expect(stream(member, { ...all, sort_target: 1 }).end).toMatch(/custom sort orders/);
    expect(stream(member, { ...all, min_mod_revision: 3n }).end).toMatch(/revision filters/);
    expect(stream(member, { ...all, revision: 9_999n }).end).toMatch(/future revision/);
  });
});
