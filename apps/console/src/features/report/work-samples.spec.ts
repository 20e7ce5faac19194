import { type RequestSummary } from '@conclave/center-api';
import { expect, it } from 'vitest';
import { workSamples } from './work-samples.js';

const failed = (serverErrors: number): RequestSummary => ({ requests: 10, serverErrors, otherFailures: 0 });
const points = [
  { at: 1_030, canaries: failed(9), others: failed(0) },
  { at: 1_070, canaries: failed(2), others: failed(0) },
];
const line = (before: RequestSummary | undefined, rolledBackAt?: number): unknown =>
  workSamples(
    { before, points },
    { changedAt: 1_000, rolledBackAt },
    ({ serverErrors }) => serverErrors,
  ).samples.map(({ at, canaries }) => [Math.round(at), canaries]);

it('begins before the change, and holds each value for its period', () => {
  expect(line(failed(1))).toEqual([
    [970, 1],
    [1_000, 1],
    [1_000, 9],
    [1_030, 9],
    [1_030, 2],
    [1_070, 2],
  ]);
});

it('leaves a gap instead of inventing a past', () => {
  expect(line(undefined)).toContainEqual([970, undefined]);
});

it('does not show the recovery before the rollback', () => {
  expect(line(failed(1), 1_040)).toEqual(
    expect.arrayContaining([
      [1_040, 9],
      [1_040, 2],
    ]),
  );
});
