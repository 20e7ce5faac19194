import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { formatBytes, formatDuration, formatElapsed, parseDuration } from './units.js';

it('leaves signs and fractions of a millisecond to the caller', () => {
  expect(['-1s', '2us', '0'].map((text) => parseDuration(text))).toEqual([-1_000, 0.002, 0]);
});

it('reads back every duration that it formats', async () => {
  await fc.assert(
    fc.property(fc.integer({ min: -1e11, max: 1e11 }), (ms) => {
      expect(parseDuration(formatDuration(ms))).toBeCloseTo(ms);
    }),
    { seed: 7, numRuns: 500 },
  );
});

it('formats durations and sizes', () => {
  const durations = [0, 250, 1_500, 1_255, 90_000, 400 * 86_400_000];
  expect(durations.map((ms) => formatDuration(ms)).join()).toBe('0s,250ms,1.5s,1.255s,1m 30s,400d');
  expect([999, 29_999, 90_061_000].map(formatElapsed)).toEqual(['0s', '29s', '1d 1h']);
  expect([0, 1_023, 1_536, 2n ** 31n].map(formatBytes)).toEqual(['0 B', '1023 B', '1.5 KiB', '2 GiB']);
});
