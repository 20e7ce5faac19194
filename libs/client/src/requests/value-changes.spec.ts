import { requestOutcomes, type RouteCounts } from '@conclave/config-model';
import { expect, it } from 'vitest';
import { RequestCounter } from './request-counter.js';

/** The seconds under one value, and the status of `/pay` in each of them. `/cart` always succeeds. */
type Value = readonly [seconds: number, statusAt: (second: number) => number];

const good = (seconds: number): Value => [seconds, () => 200];
const bad = (seconds: number, status = 500): Value => [seconds, () => status];

function baselineAfter(...values: readonly Value[]) {
  const counter = new RequestCounter();
  let now = 0;
  for (const [at, [seconds, statusAt]] of values.entries()) {
    if (at > 0) counter.noteChange(now);
    for (let second = 0; second < seconds; second++, now += 1_000) {
      counter.responded({ method: 'POST', template: '/pay' }, statusAt(second), now, now);
      counter.responded({ method: 'GET', template: '/cart' }, 200, now, now);
    }
  }
  const { routes, latest, ms } = counter.sample('recent', now);
  const pay = (rows: readonly RouteCounts[] = []) => {
    const [, counts = []] = rows.find(([name]) => name === 'POST /pay') ?? [];
    const ok = counts[requestOutcomes.ok] ?? 0;
    return { ok, errors: counts.reduce((sum, count) => sum + count, 0) - ok };
  };
  return { ...pay(routes), latestErrors: pay(latest).errors, seconds: ms! / 1_000 };
}

// The first 15 s of a process are its warm-up, and the 2 s after a change belong to the earlier value.
it.each<[string, readonly Value[], object]>([
  ['an undone value', [good(60), bad(10), good(5)], { ok: 48, errors: 0, latestErrors: 0, seconds: 48 }],
  ['an undone value that caused 4xx responses', [good(60), bad(10, 401), good(5)], { ok: 48, errors: 0 }],
  ['the value that the process started with', [bad(60), good(10)], { ok: 8, errors: 0, seconds: 8 }],
  ['two undone values in a row', [good(60), bad(10), bad(10), good(5)], { ok: 48, errors: 0, seconds: 48 }],
  [
    'two undone attempts',
    [good(60), bad(10), good(10), bad(10), good(5)],
    { ok: 56, errors: 0, seconds: 56 },
  ],
  [
    'the requests that fail just after the undo',
    [good(60), bad(10), [6, (second) => (second < 2 ? 500 : 200)]],
    { ok: 49, errors: 0, latestErrors: 0 },
  ],
  ['a value that two quick changes undo', [good(60), bad(10), bad(1), good(5)], { ok: 48, errors: 0 }],
])('leaves out %s', (_, values, expected) => {
  expect(baselineAfter(...values)).toMatchObject(expected);
});

it.each<[string, readonly Value[], object]>([
  ['the current value', [good(60), bad(10)], { ok: 45, errors: 10, latestErrors: 10, seconds: 55 }],
  ['an outage that outlasts the undo', [good(60), bad(10), bad(5)], { errors: 15, latestErrors: 15 }],
  ['a value after whose undo nothing has run yet', [good(60), bad(10), good(2)], { errors: 10 }],
  [
    'an outage that ended long before its value',
    [good(20), [60, (second) => (second < 20 ? 500 : 200)], good(60)],
    { ok: 105, errors: 20 },
  ],
  ['a single error', [good(20), [20, (second) => (second === 19 ? 500 : 200)], good(200)], { errors: 1 }],
  [
    'errors that are too rare to be missed yet',
    [good(20), [40, (second) => (second % 10 === 9 ? 500 : 200)], good(12)],
    { errors: 4 },
  ],
])('keeps %s', (_, values, expected) => {
  expect(baselineAfter(...values)).toMatchObject(expected);
});
