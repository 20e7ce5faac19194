import { expect, it } from 'vitest';
import { ManualClock } from '../engine/platform/manual-clock.js';
import { wakeCenterForWork } from './center-wake-up.js';

it.each([
  ['/registry/pods/a', true, []],
  ['/conclave/scopes/prod/shop/locks/a', true, []],
  ['/conclave/rollouts/prod/1', false, [0]],
  ['/conclave/instances/prod/shop/pod', true, [0]],
  ['/conclave/instances/prod/shop/pod', false, [60_000]],
])('with %s (leader: %s), starts the center after %j ms', (key, isLeader, expected) => {
  const clock = new ManualClock();
  const began = clock.now();
  const starts: number[] = [];
  wakeCenterForWork({
    hasKeys: (prefix) => key.startsWith(prefix),
    isLeader: () => isLeader,
    after: (ms, callback) => clock.after(ms, callback),
    start: () => Promise.resolve(starts.push(clock.now() - began)),
  });
  clock.advance(300_000);
  expect(starts).toEqual(expected);
});
