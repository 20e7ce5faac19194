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
    for (let query = 0; query < 100; query += 1)
      results.record(query < failures ? { code: '42501', cause: 'login' } : undefined);
    previous = results;
  }
  expect(previous?.failingCodes).toEqual(isFailing ? ['42501'] : []);
});

it.each([
  ['other', 1, 1_000, false],
  ['other', 30, 1_000, true],
  ['other', 5, 0, true],
  ['login', 1, 1_000, true],
  ['data', 1_000, 1, false],
] as const)(
  'with the cause %s, %i errors and %i successes, a login is failing: %s',
  (cause, errors, successes, isFailing) => {
    const results = new QueryResults();
    results.compareWith(new QueryResults());
    for (let query = 0; query < errors + successes; query += 1)
      results.record(query < errors ? { code: 'code', cause } : undefined);
    expect(results.failingCodes).toEqual(isFailing ? ['code'] : []);
  },
);
