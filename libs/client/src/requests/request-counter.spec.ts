import { requestLimits, requestOutcomes, type RouteCounts } from '@conclave/config-model';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { requestSourceOf } from './counter-source.js';
import { RequestCounter } from './request-counter.js';

const pay = { method: 'POST', template: '/pay' };
const results = (rows: readonly RouteCounts[] = []) =>
  Object.fromEntries(
    rows.map(([name, counts]) => [name, [counts[requestOutcomes.ok], counts[requestOutcomes.serverError]]]),
  );

it('bounds the names of each kind separately, and loses no work beyond them', () => {
  const counter = new RequestCounter();
  for (let at = 0; at < 500; at++) {
    counter.responded({ method: 'GET', template: `/${at}` }, 200, 0, 0);
    counter.finished('custom', `${at}`, true, 0);
  }
  counter.finished('job', 'mail', false, 0);
  counter.finished('job', 'long'.repeat(30), false, 0);
  const { routes, work } = counter.sample('totals', 0);
  expect(routes).toHaveLength(requestLimits.routes + 1);
  expect(results(routes)['']).toEqual([500 - requestLimits.routes, 0]);
  expect(results(work)).toMatchObject({
    custom: [0, 500 - requestLimits.namesPerKind],
    'job mail': [1, 0],
    job: [1, 0],
  });
});

it.each([
  [5, 5],
  [29, 29],
  [30, 15],
  [600, 285],
])('has, after %i s of work, a past of %i s', (seconds, past) => {
  const counter = new RequestCounter();
  const now = seconds * 1_000;
  for (let at = 0; at < now; at += 1_000) counter.responded(pay, at < now - past * 1_000 ? 500 : 200, at, at);
  const { routes, ms } = counter.sample('recent', now);
  expect([results(routes), ms]).toEqual([{ 'POST /pay': [past, 0] }, past * 1_000]);
  expect(counter.sample('recent', now + 300_000)).toEqual({ routes: [], work: [], latest: [], ms: 0 });
});

it('includes idle time in the duration of the past', () => {
  const counter = new RequestCounter();
  for (const at of [0, 900_000]) counter.responded(pay, 200, at, at);
  expect(counter.sample('recent', 901_000).ms).toBe(300_000);
});

it('has all work of the last 15 s as its latest, and none that is older than 20 s', async () => {
  await fc.assert(
    fc.property(fc.array(fc.nat(8_000), { maxLength: 30, size: 'max' }), fc.nat(21_000), (gaps, idleMs) => {
      const counter = new RequestCounter();
      let now = idleMs;
      const times = gaps.map((gap) => (now += gap) - idleMs);
      for (const at of times) counter.finished('job', '', false, at);
      const [count = 0] = results(counter.sample('recent', now).latest)['job'] ?? [];
      expect(count).toBeGreaterThanOrEqual(times.filter((at) => now - at <= 15_000).length);
      expect(count).toBeLessThanOrEqual(times.filter((at) => now - at <= 20_000).length);
    }),
  );
});

it('counts a probe from its first pass, and again so after a pause', () => {
  const counter = new RequestCounter();
  const probe = () => [true, false, true].forEach((hasFailed) => counter.probed('/ready', hasFailed, 0));
  counter.probed('/live', false, 0);
  probe();
  const resume = counter.pauseProbes();
  probe();
  resume();
  probe();
  expect(results(counter.sample('totals', 0).work)).toEqual({
    'probe /live': [1, 0],
    'probe /ready': [2, 2],
  });
});

it("reports a bounded number of error codes since a pool's last rebuild", () => {
  let now = 0;
  const source = requestSourceOf(new RequestCounter(), { monotonic: () => now }, 'a');
  for (const codes of ['xy', 'abcdefa']) {
    source.noteRebuild('orders');
    for (const code of codes) source.record('query', 'orders', true, code);
    now += 100;
  }
  expect(source.sample('totals').rebuilt).toEqual([
    { name: 'query orders', ageMs: 100, errorCodes: { a: 2, b: 1, c: 1, d: 1, e: 1 } },
  ]);
});
