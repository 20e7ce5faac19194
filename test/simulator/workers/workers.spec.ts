import { describe, expect, it } from 'vitest';
import { reportOf } from '../report.js';
import { runSeed, type RunResult } from '../run.js';
import { type WorkerCounts } from './workforce.js';
import { handOffProfile, locksProfile, outagesProfile, slowWays } from './worker-profile.js';

const firstSeed = Number(process.env.CONCLAVE_SEED ?? 30_001);
const profile = { workers: { ...slowWays, thinkMs: 100, holdMs: 200, troubleEveryMs: 1_000 } };

describe('locks and elections of the production client in the simulator', () => {
  const results: RunResult[] = [];

  it('keep their promises, whatever breaks', async () => {
    for (let seed = firstSeed; seed < firstSeed + 6; seed++) {
      const result = await runSeed(seed, { members: 3, profile });
      if (result.violation !== undefined) expect.fail(reportOf(result));
      results.push(result);
    }
  });

  it('include turns of the workers and all kinds of trouble', () => {
    const sum = (kind: keyof WorkerCounts): number =>
      results.reduce((total, { workers }) => total + (workers[kind] ?? 0), 0);
    for (const kind of Object.keys(results[0].workers)) {
      expect(sum(kind as keyof WorkerCounts), kind).toBeGreaterThan(0);
    }
    // At the end every worker has had at least one turn of each kind.
    expect(sum('holderTurns')).toBeGreaterThanOrEqual(8 * results.length);
  });

  it.each([1, 2] as const)('keep them with two keys in deployment %i of a migration', async (deployment) => {
    const workers = { ...profile.workers, deployment };
    const seeds = process.env.CONCLAVE_FULL === '1' ? 40 : 1;
    for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
      const result = await runSeed(seed, { members: 3, profile: { workers } });
      if (result.violation !== undefined) expect.fail(reportOf(result));
      expect(result.workers.holderTurns).toBeGreaterThanOrEqual(8);
    }
  });

  it.each([undefined, 1, 2] as const)(
    'keep them with several names, a semaphore and overlapping callers (deployment: %s)',
    async (deployment) => {
      const workers = { ...profile.workers, workers: 3, callers: 3, deployment };
      const seeds = process.env.CONCLAVE_FULL === '1' ? 40 : 1;
      for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
        const result = await runSeed(seed, { members: 3, profile: { workers } });
        if (result.violation !== undefined) expect.fail(reportOf(result));
        expect(result.workers.multiLockTurns).toBeGreaterThan(0);
        expect(result.workers.semaphoreTurns).toBeGreaterThanOrEqual(9);
      }
    },
  );

  it('keep them with simultaneous claims while members drain', async () => {
    const totals = { burstTurns: 0, memberDrains: 0, clientMoves: 0 };
    const seeds = process.env.CONCLAVE_FULL === '1' ? 200 : 6;
    for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
      const result = await runSeed(seed, { members: 3, profile: locksProfile });
      if (result.violation !== undefined) expect.fail(reportOf(result));
      for (const kind of Object.keys(totals) as (keyof typeof totals)[])
        totals[kind] += result.workers[kind] ?? 0;
    }
    for (const [kind, total] of Object.entries(totals)) expect(total, kind).toBeGreaterThan(0);
  });

  it('keep them while a mutex changes hands quickly, and waiters lose their keys', async () => {
    const seeds = process.env.CONCLAVE_FULL === '1' ? 200 : 3;
    let turns = 0;
    for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
      const result = await runSeed(seed, { members: 3, profile: handOffProfile });
      if (result.violation !== undefined) expect.fail(reportOf(result));
      turns += result.workers.holderTurns ?? 0;
    }
    expect(turns).toBeGreaterThan(12 * seeds);
  });

  it('keep them while they revoke the leases that they lost in an outage', async () => {
    let revoked = 0;
    const seeds = process.env.CONCLAVE_FULL === '1' ? 200 : 6;
    for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
      const result = await runSeed(seed, { members: 3, profile: outagesProfile });
      if (result.violation !== undefined) expect.fail(reportOf(result));
      revoked += result.workers.lostLeasesRevoked ?? 0;
    }
    expect(revoked).toBeGreaterThan(0);
  });

  it('do the same for the same seed', async () => {
    const [{ seed, hash }] = results;
    expect((await runSeed(seed, { members: 3, profile })).hash).toBe(hash);
  });
});
