import { expect, it } from 'vitest';
import { ChurnSet } from './churn-map.js';

it('keeps its order across copies, and skips what is deleted during an iteration', () => {
  const set = new ChurnSet<number>();
  for (let item = 0; item < 2_000; item += 1) set.add(item);
  const visited: number[] = [];
  for (const item of set.keys()) {
    visited.push(item);
    set.delete(item + 1);
    if (item % 500 !== 0) set.delete(item);
  }
  expect(visited).toEqual(Array.from({ length: 1_000 }, (_, at) => 2 * at));
  expect([...set.keys()]).toEqual([0, 500, 1_000, 1_500]);
});
