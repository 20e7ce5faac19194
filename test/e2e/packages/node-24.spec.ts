// @slow
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { firstSecret, session } from './adoption-fixture.js';
import { node24 } from './command.js';
import { hasServers, patiently, ReferenceApp } from './reference-app.js';

const hasTools = existsSync(node24) && hasServers;

/** The major versions of the executables that a process and its children are running. */
function runningVersions(pid: number): string[] {
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/g) ?? [];
  return [pid, ...children].map(
    (each) => execFileSync(`/proc/${each}/exe`, ['--version'], { encoding: 'utf8' }).split('.')[0],
  );
}

// The tests are the steps of one story, and run in order.
describe.runIf(hasTools)('the packed server and the reference application on Node.js 24', () => {
  let app: ReferenceApp;

  beforeAll(async () => void (app = await ReferenceApp.install(node24)), 1_200_000);
  afterAll(() => app?.remove());

  it('import the config, build, and migrate under a lock', async () => {
    await app.adopt();
    await app.migrateUnderLock();
    expect(await app.column('SELECT name FROM migrations')).toHaveLength(2);
    expect((await app.shell('npx -c "node --version"').exits(0)).stdout).toMatch(/^v24\./);
  });

  it('serve a secret, apply a release, run a job, and roll back after a restart of the member', async () => {
    const { member, center } = app.conclaveServer;
    const instance = app.preloaded('dist/main.js');
    const url = await instance.url();
    expect(await session(url)).toEqual({ secret: firstSecret, status: 200 });
    await app.reports('up-to-date');
    expect(runningVersions(instance.pid!)).toEqual(['v24']);
    expect(runningVersions(member.pid), 'the member and its center').toEqual(['v24', 'v24']);

    await app.conclave('config set shop/env MAINTENANCE=true').exits(0);
    await app.conclave('config release shop/env --wait 100%').exits(0);
    expect((await session(url)).status).toBe(503);
    await expect.poll(async () => (await center.scheduledJobs.list({ env: 'dev' })).items).toHaveLength(1);
    const { output } = await app.conclave('jobs run purge --env dev --app shop').exits(0);
    expect(output).toContain('succeeded');

    await member.stop();
    expect(await member.ended(), member.output).toBe(0);
    await member.startWithCenter();
    await app.conclave('config rollback shop/env').exits(0);
    await expect.poll(() => session(url), patiently).toEqual({ secret: firstSecret, status: 200 });
    // The search index uses the second native library, SQLite.
    await expect.poll(async () => (await center.search({ text: 'MAINTENANCE' })).found).not.toEqual([]);
  }, 400_000);
});
