import { expect, it } from 'vitest';
import { decodeClusterTime } from './cluster-time.js';

it('reads integers or nothing, whichever byte of a response is wrong', () => {
  const valid = { kind: 'median', earliest: 1_800_000_000_000, latest: 1_800_000_000_001 };
  const bytes = new TextEncoder().encode(JSON.stringify(valid));
  expect(decodeClusterTime(bytes)).toEqual(valid);
  const times = [...bytes.keys()].flatMap((at) =>
    Array.from({ length: 128 }, (_, byte) => decodeClusterTime(bytes.with(at, byte))),
  );
  const numbers = times.flatMap((time) => (time.kind === 'median' ? [time.earliest, time.latest] : []));
  expect(numbers.filter((each) => !Number.isSafeInteger(each))).toEqual([]);
  expect(decodeClusterTime(new TextEncoder().encode('null'))).toEqual({ kind: 'unknown' });
});
