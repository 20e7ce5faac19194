import { requestOutcomes, type RouteCounts } from '@conclave/config-model';
import { expect, it } from 'vitest';
import { RequestCounter } from './request-counter.js';

/** The seconds under one value, and the status of `/pay` in each of them. */
type Value = readonly [seconds: number, statusAt: (second: number) => number];

const good = (seconds: number): Value => [seconds, () => 200];
const bad = (seconds: number, status = 500): Value => [seconds, () => status];
const failingFor = (failing: number, seconds: number): Value => [seconds, (at) => (at < failing ? 500 : 200)];

/** Each second has one request to `/pay` and one to `/cart`. A job fails once, in the 70th second. */
function baselineAfter(...values: readonly Value[]) {
  const counter = new RequestCounter();
  let now = 0;
  for (const [at, [seconds, statusAt]] of values.entries()) {
    if (at > 0) counter.noteChange(now);
    for (let second = 0; second < seconds; second++, now += 1_000) {
      counter.responded({ method: 'POST', template: '/pay' }, statusAt(second), now, now);
      counter.responded({ method: 'GET', template: '/cart' }, 200, now, now);
      if (now === 69_000) counter.finished('job', 'export', true, now);
    }
  }
  const { routes, work, latest } = counter.sample('recent', now);
  const resultsOf = (route: string, rows: readonly RouteCounts[] = []) => {
    const [, counts = []] = rows.find(([name]) => name === route) ?? [];
    const ok = counts[requestOutcomes.ok] ?? 0;
    return { ok, errors: counts.reduce((sum, count) => sum + count, 0) - ok };
  };
  return {
    ...resultsOf('POST /pay', routes),
    latestErrors: resultsOf('POST /pay', latest).errors,
    carts: resultsOf('GET /cart', routes).ok,
    jobErrors: resultsOf('job export', work).errors,
  };
}

// The first 15 s of a process are its warm-up. The 2 s after a change, and later the 12 s, belong to the earlier value.
it.each<[string, readonly Value[], object]>([
  ['an undone value', [good(60), bad(10), good(8)], { ok: 51, errors: 0, latestErrors: 0 }],
  ['an undone value that caused 4xx responses', [good(60), bad(10, 401), good(8)], { ok: 51, errors: 0 }],
  ['the value that the process started with', [bad(60), good(10)], { ok: 8, errors: 0 }],
  ['two undone values in a row', [good(60), bad(10), bad(10), good(8)], { ok: 51, errors: 0 }],
  ['two undone attempts', [good(60), bad(10), good(10), bad(10), good(8)], { ok: 59, errors: 0 }],
  ['the requests that fail just after the undo', [good(60), bad(10), failingFor(2, 8)], { errors: 0 }],
  ['the requests that time out after the undo', [good(60), bad(20), failingFor(10, 20)], { errors: 0 }],
  ['a value that two quick changes undo', [good(60), bad(10), bad(1), good(8)], { ok: 51, errors: 0 }],
  ['an undone value, just after another change', [good(60), bad(10), good(8), good(1)], { errors: 0 }],
])('leaves out %s', (_, values, expected) => {
  expect(baselineAfter(...values)).toMatchObject(expected);
});

it.each<[string, readonly Value[], object]>([
  ['the current value', [good(60), bad(10)], { ok: 45, errors: 10, latestErrors: 10 }],
  ['an outage that outlasts the undo', [good(60), bad(10), bad(5)], { errors: 15, latestErrors: 15 }],
  ['a value after whose undo too little has run', [good(60), bad(10), good(6)], { errors: 10 }],
  [
    'the names that have not failed, or not run since',
    [good(60), bad(10), good(8)],
    { carts: 63, jobErrors: 1 },
  ],
  ['an outage that ended long before its value', [good(20), failingFor(20, 40), good(60)], { errors: 20 }],
  [
    'errors that are too rare to be missed yet',
    [good(20), [40, (second) => (second % 10 === 9 ? 500 : 200)], good(12)],
    { errors: 4 },
  ],
])('keeps %s', (_, values, expected) => {
  expect(baselineAfter(...values)).toMatchObject(expected);
});
