// A sample for `npm test`. The other specs of this folder run more seeds.
import { expect, it } from 'vitest';
import { reportOf } from './report.js';
import { runSeed } from './run.js';
import { locksProfile } from './workers/worker-profile.js';

it.each([
  { world: 'one member', seed: 1, options: {} },
  { world: 'three members', seed: 1, options: { members: 3 } },
  { world: 'three members', seed: 2, options: { members: 3 } },
  { world: 'locks and elections', seed: 1, options: { members: 3, profile: locksProfile } },
])('seed $seed violates no invariant with $world', async ({ seed, options }) => {
  const result = await runSeed(seed, options);
  if (result.violation !== undefined) expect.fail(reportOf(result));
  expect(result.answers).toBeGreaterThan(0);
});
