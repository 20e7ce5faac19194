import { expect, it } from 'vitest';
import { GrowthRate } from './growth-rate.js';

it.each<[string, number, (second: number) => number, number | undefined]>([
  ['nothing before an hour has passed', 3_590, (second) => 5 * second, undefined],
  ['a steady leak', 3_600, (second) => 5 * second, 5],
  ['a leak between periodic compactions', 3_600, (second) => 5 * second + 100 * (second % 360), 5],
  ['only the last hour', 7_200, (second) => 5 * Math.max(0, second - 3_600), 5],
  ['no growth a minute after a burst', 3_600, (second) => (second < 3_540 ? 0 : 1e6), 0],
])('reports %s', (_, seconds, sizeAt, expected) => {
  const growth = new GrowthRate();
  for (let second = 0; second <= seconds; second += 10) growth.sample(1_000 * second, sizeAt(second));
  expect(growth.bytesPerSecond(1_000 * seconds, sizeAt(seconds))).toBe(expected);
});
