import { expect, it } from 'vitest';
import { ManualClock } from '../engine/platform/manual-clock.js';
import { ClockSkew } from './clock-skew.js';

it.each([
  ['a clock that is ahead', 5_000, 0, 5_000, 1],
  ['a clock that is behind', -5_000, 0, -5_000, 1],
  ['a small difference', 900, 0, 900, 0],
  ['a slow response', 0, 8_000, undefined, 0],
  ['a response without a time', undefined, 0, undefined, 0],
])('measures %s', async (_, aheadMs, delayMs, offset, warnings) => {
  const clock = new ManualClock();
  const lines: string[] = [];
  const skew = new ClockSkew(clock, { warn: (line) => void lines.push(line) }, () => {
    const time = aheadMs === undefined ? undefined : clock.wall() + aheadMs;
    clock.advance(delayMs);
    return Promise.resolve(time);
  });
  await skew.measure('b');
  await skew.measure('b');
  expect([skew.offsetOf('b'), lines.length]).toEqual([offset, warnings]);
});
