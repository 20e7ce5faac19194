// @slow
import { execFileSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import { postgresPrograms } from '../e2e/sdk/postgres-server.js';
import { hasProgram, repositoryRoot } from '../members/member-process.js';
import { runDrill } from './drill.js';
import { stepKinds } from './plan.js';
import { report } from './report.js';

const hasServers = postgresPrograms !== undefined && hasProgram('redis-server');

// Vitest resolves imports from the sources of `apps`, which the compiled drill cannot.
it('loads as `npm run drill` does', () => {
  const options = { cwd: repositoryRoot, encoding: 'utf8' } as const;
  expect(execFileSync(process.execPath, ['test/dist/drill/main.js', '--help'], options)).toContain('--only');
});

describe.runIf(hasServers)('the deployment drill (install postgresql and redis-server)', () => {
  it('finds nothing in a deployment with a release, a kill, a crash loop and a wrong address', async ({
    signal,
  }) => {
    const result = await runDrill({ seed: 27_009, steps: 4, kinds: stepKinds, signal });
    expect(result.findings.length, report(result)).toBe(0);

    const { releases, kills, rows } = result.history;
    expect(releases.map(({ key, status }) => `${key} ${status}`)).toEqual([
      'TOPIC 0',
      'TOPIC 4',
      'BROKER_URL 4',
    ]);
    expect(releases[1].output, 'the output of `config verdict`').toMatch(/^release 3 of shop\/env/m);
    expect(kills.length).toBeGreaterThan(1);
    for (const kind of ['locked', 'elected', 'tick', 'run-ended']) {
      const processes = new Set(rows.filter((row) => row.kind === kind).map(({ process }) => process));
      expect(processes.size, kind).toBeGreaterThan(1);
    }
  }, 1_200_000);
});
