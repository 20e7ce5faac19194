import { expect, it } from 'vitest';
import { copyShared } from './shared-copy.js';

it.each([0, 511, 512, 5_001])('copies %i bytes into shared memory as `set` does', (length) => {
  const source = Uint8Array.from({ length: length + 1 }, (_, at) => at % 251).subarray(1);
  const target = new Uint8Array(new SharedArrayBuffer(6_000), 8).fill(255);
  const expected = Uint8Array.from(target);
  expected.set(source, 3);
  copyShared(target, source, 3);
  expect(Buffer.compare(target, expected)).toBe(0);
  expect(() => copyShared(target, source, target.length - length + 1)).toThrow(RangeError);
});
