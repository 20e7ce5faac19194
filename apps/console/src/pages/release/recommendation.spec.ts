import { expect, it } from 'vitest';
import { type ChangeAndFleet, recommend } from './recommendation.js';

const typical: ChangeAndFleet = {
  isProduction: true,
  instances: 12,
  failing: 0,
  timings: ['live'],
  isWithholding: false,
  requested: [],
};

it.each<Partial<ChangeAndFleet>>([
  {},
  { failing: 1 },
  { timings: ['live', 'unused'] },
  { timings: ['unknown'] },
  { timings: [] },
])('recommends a rollout in production, also with %j', (differences) =>
  expect(recommend({ ...typical, ...differences })).toEqual({ way: 'rollout', reason: 'canary' }),
);

it.each<[string, Partial<ChangeAndFleet>]>([
  ['no-instances', { instances: 0 }],
  ['uncounted', { instances: undefined }],
  ['one-instance', { instances: 1 }],
  ['repair', { failing: 12 }],
  ['restart', { timings: ['live', 'restart'] }],
  ['unused', { timings: ['unused'] }],
  ['withheld', { isWithholding: true }],
  ['not-production', { isProduction: false }],
  ['requested', { requested: ['release'] }],
])('recommends a direct release for the reason %s', (reason, differences) => {
  expect(recommend({ ...typical, ...differences })).toEqual({ way: 'release', reason });
});

it('keeps to the rollout that awaits approval, whatever the fleet has become', () => {
  expect(recommend({ ...typical, instances: 1, requested: ['rollout'] }).way).toBe('rollout');
});
