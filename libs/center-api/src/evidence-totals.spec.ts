import { expect, it } from 'vitest';
import { checkTotals, workTotals } from './evidence-totals.js';
import { type RequestRatio } from './rollout-requests.js';

const ratio = (affected: number, total: number): RequestRatio => ({ affected, total });

it('adds up the work of all apps by kind, and leaves out what has not run', () => {
  const totals = workTotals([
    {
      work: [
        { kind: 'job', now: ratio(1, 5) },
        { kind: 'request', now: ratio(0, 400), before: ratio(2, 2_000) },
      ],
    },
    {
      work: [
        { kind: 'request', now: ratio(3, 12) },
        { kind: 'probe', now: ratio(0, 0), before: ratio(0, 9) },
      ],
    },
  ]);
  expect(totals).toStrictEqual([
    { kind: 'request', now: ratio(3, 412), before: ratio(2, 2_000) },
    { kind: 'job', now: ratio(1, 5) },
  ]);
});

it('counts a check once, however many instances have passed it', () => {
  expect(checkTotals([{ 'health-check': 1 }, undefined, { 'health-check': 1, handler: 2 }])).toEqual([
    { kind: 'handler', count: 2 },
    { kind: 'health-check', count: 1 },
  ]);
});
