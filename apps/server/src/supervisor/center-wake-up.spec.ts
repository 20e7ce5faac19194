import { expect, it } from 'vitest';
import { ManualClock } from '../engine/platform/manual-clock.js';
import { wakeCenterForWork } from './center-wake-up.js';

it.each([
  ['/registry/pods/a', true, []],
  ['/conclave/scopes/prod/shop/locks/a', true, []],
  ['/conclave/rollouts/prod/1', false, [0]],
  ['/conclave/instances/prod/shop/pod', true, [0]],
  ['/conclave/instances/prod/shop/pod', false, [60_000]],
  ['schedules/invoices/record', true, [0]],
  ['/conclave/scopes/prod/shop/schedules/invoices/record', true, [0]],
  ['/conclave/scopes/prod/_env/schedules/invoices/record', false, [60_000]],
  ['/conclave/scopes/prod/shop/locks/schedules/a', true, []],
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

it('finds a later schedule among many scopes, with a bounded number of reads per second', () => {
  const clock = new ManualClock();
  const keys = Array.from({ length: 50 }, (_, at) => `/conclave/scopes/prod/app-${at}/locks/a/1`);
  let [reads, starts] = [0, 0];
  wakeCenterForWork({
    hasKeys: (prefix) => (reads += 1) > 0 && keys.some((key) => key.startsWith(prefix)),
    isLeader: () => true,
    after: (ms, callback) => clock.after(ms, callback),
    start: () => Promise.resolve((starts += 1)),
  });
  clock.advance(999);
  expect(reads).toBeLessThan(520);
  clock.advance(20_000);
  expect(starts).toBe(0);
  keys.push('/conclave/scopes/prod/%5A%C3%A4.1/schedules/invoices/record');
  clock.advance(60_000);
  expect(starts).toBe(1);
});
