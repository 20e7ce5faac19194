import { type InstanceOutcome } from '@conclave/config-model';
import { expect, it } from 'vitest';
import { combinedOutcome } from './combined-outcome.js';

const restart = { state: 'not-exercised', cause: 'restart-needed' } as const;
const live = { ...restart, hasLiveChanges: true } as const;
const working = { state: 'working', checks: { handler: 2, start: 1 } } as const;
const failed = { state: 'failed', cause: 'handler' } as const;

it.each<[InstanceOutcome, InstanceOutcome, InstanceOutcome]>([
  [restart, restart, restart],
  [restart, live, live],
  [restart, working, live],
  [restart, { state: 'not-exercised', cause: 'unchecked' }, live],
  [restart, { state: 'not-exercised', cause: 'unused' }, restart],
  [working, failed, failed],
  [working, { state: 'working' }, working],
  [
    working,
    { ...working, checks: { handler: 1, job: 1 } },
    { ...working, checks: { handler: 2, job: 1, start: 1 } },
  ],
])('combines %j and %j in either order', (one, other, expected) => {
  expect([combinedOutcome(one, other), combinedOutcome(other, one)]).toEqual([expected, expected]);
});
