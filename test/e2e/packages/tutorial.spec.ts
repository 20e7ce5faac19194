// @slow
import { cpSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { useSamples } from '../../docs/samples.js';
import { firstSecret, preload, secondSecret, session } from './adoption-fixture.js';
import { databasePassword, hasServers, ReferenceApp } from './reference-app.js';
import { adoptPage, deployPage, isShownAs, releasePage, rotationPage } from './tutorial-pages.js';
import { TutorialReader } from './tutorial-reader.js';

const samples = await useSamples('tutorial');
const nodeOptions = { NODE_OPTIONS: preload.join(' ') };

it.each([
  [true, 'released as release 2\n…\nfailed  web-1234 after 31ms: …'],
  [false, 'released as release 3\n…'],
  [false, '…\nsucceeded  web-1234 after 31ms: …'],
  [false, 'released as release 2\nfailed  web-1234 after 31ms: timeout'],
  [false, '…\nfailed …\nreleased …\n…'],
])('compares real output with that of a page: %s for %j', (matches, shown) => {
  expect(isShownAs('released as release 2\nwaiting\nfailed vm-77 after 2.0s: timeout\n', shown)).toBe(
    matches,
  );
});

it.each([
  [true, '41 of 41 failed with the release, 0 of 28 before'],
  [false, '0 of 41 failed with the release, 0 of 28 before'],
  [false, '41 of 41 failed with the release, 3 of 28 before'],
])('ignores the number of requests, but not whether any have failed: %s for %j', (matches, shown) => {
  expect(isShownAs('52 of 53 failed with the release, 0 of 9 before', shown)).toBe(matches);
});

it.each([
  [true, 'the command exited with 1 within 5000 ms of receiving it'],
  [true, 'the command exited with 1 before it was up'],
  [false, 'the command exited with 2 before it was up'],
])('compares an exit code, however long the command has run: %s for %j', (matches, real) => {
  expect(isShownAs(real, 'the command exited with 1 …')).toBe(matches);
});

// Each step needs those before it. The tutorial starts its own servers, and the others use a member with authentication.
describe.runIf(hasServers)('the application of the tutorial (install postgresql and redis-server)', () => {
  let app: ReferenceApp;

  beforeAll(async () => void (app = await ReferenceApp.install()), 1_200_000);
  afterAll(() => app?.remove());

  it('is imported with encrypted secrets', async () => {
    await Promise.all([app.importEnvFile(), app.build()]);
    const stored = JSON.stringify(await app.conclaveServer.center.namespace(app.namespace));
    for (const secret of [firstSecret, databasePassword]) expect(stored).not.toContain(secret);
  });

  it('migrates from three instances at once, seeds with ts-node, and lists none of them', async () => {
    const runs = await Promise.all([1, 2, 3].map(() => app.migrateUnderLock()));
    expect(
      runs.filter(({ stdout }) => /No migrations are pending|The database is up to date/.test(stdout)),
    ).toHaveLength(2);
    expect(await app.column('SELECT name FROM migrations')).toHaveLength(2);

    await app.shell('npm run seed', nodeOptions).exits(0);
    expect(await app.column('SELECT text FROM note')).toEqual(['Welcome']);
    await app.reports();
    expect(await app.conclaveServer.center.instances('dev', app.name, { missing: true })).toEqual([]);
  });

  it('follows the tutorial, and gets the output that it shows', async () => {
    cpSync(app.path('test/app.e2e-spec.ts'), app.path('test/unchanged.e2e-spec.ts'));
    // The rotation revokes this password, and the later steps need it.
    onTestFinished(() => void app.postgresLogins.execute(`ALTER USER shop PASSWORD '${databasePassword}'`));
    const reader = await TutorialReader.of(app);
    const follow = async (page: string): Promise<void> => {
      samples.takeAll((sample) => sample.page === page);
      await reader.follow(page);
    };
    for (const page of [adoptPage, releasePage, rotationPage]) await follow(page);
    await reader.expectWorkingDatabase();
    await follow(deployPage);
  }, 900_000);

  it('runs its Jest tests in a shell with the real URL, and fires its job through the fake', async () => {
    // With @CronOnce, a direct call runs only at a scheduled time. The tutorial's copy runs this test through fireCron.
    app.edit('test/unchanged.e2e-spec.ts', ["it('purges", "it.skip('purges"]);
    const reports = await app.conclaveServer.recordReports(app.name);

    const { output } = await app.shell('npx jest --runInBand', nodeOptions).exits(0);
    expect(output).toMatch(/^Tests: +1 skipped, 7 passed, 8 total$/m);
    expect(await reports()).toEqual([]);

    const withoutPreload = await app.shell('node_modules/.bin/jest test/unchanged').exits(0);
    expect(withoutPreload.output).toMatch(/^Tests: .*passed/m);
    expect(await reports()).toEqual([]);
    expect(await app.column('SELECT text FROM note')).toEqual(['Welcome']);
  });

  it('works on a laptop with .env and no server, and says so', async () => {
    app.writeEnvFile({ ...app.variables, JWT_SECRET: secondSecret });
    const running = app.preloaded('dist/main.js', { CONCLAVE_URL: undefined, CONCLAVE_PRELOAD: 'off' });
    expect(await session(await running.url())).toEqual({ secret: secondSecret, status: 200 });
    expect(running.output).toContain('uses local values and defaults; locks, elections and schedules fail');
  });
});
