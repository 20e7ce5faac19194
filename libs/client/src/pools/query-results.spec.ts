import { expect, it } from 'vitest';
import { QueryResults } from './query-results.js';

// Each number is a login's percentage of failed queries.
it.each([
  [[0, 0], false],
  [[0, 1], true],
  [[10, 15], false],
  [[10, 30], true],
  [[0, 10, 10], true],
  [[100, 100], true],
  [[100, 0], false],
])('after logins with %j, the last one is failing: %s', (percentages, isFailing) => {
  let previous: QueryResults | undefined;
  for (const failures of percentages) {
    const results = new QueryResults();
    if (previous !== undefined) results.compareWith(previous);
    for (let query = 0; query < 100; query += 1) results.record(query < failures ? '42501' : undefined);
    previous = results;
  }
  expect(previous?.failingCodes).toEqual(isFailing ? ['42501'] : []);
});
