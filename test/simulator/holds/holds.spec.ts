import { describe, expect, it } from 'vitest';
import { reportOf } from '../report.js';
import { runSeed, type RunResult } from '../run.js';
import { Fate } from '../world/fate.js';
import { drawHolds, holdsProfile as profile } from './hold-profile.js';

const firstSeed = Number(process.env.CONCLAVE_SEED ?? 50_001);
const scale = process.env.CONCLAVE_FULL === '1' ? 40 : 1;

describe('hold limits and exits of the production client in the simulator', () => {
  const results: RunResult[] = [];

  it.each([
    { members: 1, hasJob: false, seeds: 6 },
    { members: 1, hasJob: true, seeds: 3 },
    { members: 3, hasJob: false, seeds: 2 },
  ])('violate no property (members: $members, job: $hasJob)', async ({ members, hasJob, seeds }) => {
    for (let seed = firstSeed, left = seeds * scale; left > 0; seed++) {
      if ((drawHolds(new Fate(seed)).jobs !== undefined) !== hasJob) continue;
      const result = await runSeed(seed, { members, profile });
      if (result.violation !== undefined)
        expect.fail(reportOf(result, { worldArguments: ' --profile=holds' }));
      results.push(result);
      left--;
    }
  });

  it('let a lease expire whose renewal arrives after its instance has ended', async () => {
    expect((await runSeed(7_710_121, { members: 1, profile })).violation).toBeUndefined();
  });

  it.each([
    'limitsWithHungHolder',
    'limitsEndedInGrace',
    'limitsOnSharedLease',
    'exitsWhileHolding',
    'exitRequestsLate',
    'exitRequestsLost',
    'keysDeletedByExits',
  ] as const)('include %s', (event) => {
    expect(results.some(({ holds }) => (holds[event] ?? 0) > 0)).toBe(true);
  });

  it('include job runs that exceed their limit', () => {
    expect(results.some(({ jobs }) => jobs.limits > 0)).toBe(true);
  });

  it('have the same trace for the same seed', async () => {
    const [{ seed, hash }] = results;
    expect((await runSeed(seed, { profile })).hash).toBe(hash);
  });
});
