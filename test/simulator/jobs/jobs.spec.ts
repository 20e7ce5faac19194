import { describe, expect, it } from 'vitest';
import { reportOf } from '../report.js';
import { runSeed, type RunResult } from '../run.js';
import { Fate } from '../world/fate.js';
import { clockChanges } from './calendar.js';
import { drawJobs, jobsProfile } from './job-profile.js';

const firstSeed = Number(process.env.CONCLAVE_SEED ?? 40_001);
const seedsPerChange = process.env.CONCLAVE_FULL === '1' ? 50 : 1;
const options = { members: 3, profile: jobsProfile };

describe('scheduled jobs of the production client in the simulator', () => {
  const results: RunResult[] = [];

  it.each(clockChanges)(
    'run at most once and are accounted for when $timeZone changes from UTC+$hoursBefore to UTC+$hoursAfter',
    async (change) => {
      for (let seed = firstSeed, left = seedsPerChange; left > 0; seed++) {
        if (drawJobs(new Fate(seed)).jobs[0].schedule.change !== change) continue;
        const result = await runSeed(seed, options);
        if (result.violation !== undefined)
          expect.fail(reportOf(result, { worldArguments: ' --profile=jobs' }));
        expect(result.jobs.succeeded).toBeGreaterThan(0);
        results.push(result);
        left--;
      }
    },
  );

  it('recover when three instances compete for a job of every second on a slow network', async () => {
    expect((await runSeed(700_169, options)).violation?.message).toBeUndefined();
  });

  it('do the same for the same seed', async () => {
    const [{ seed, hash }] = results;
    expect((await runSeed(seed, options)).hash).toBe(hash);
  });
});
