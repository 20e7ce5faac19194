// `createClient` and `ConclaveModule` must behave alike, however their process is started.
import { createClient } from '@conclave/client';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type AdoptedApp, AdoptionFixture, preload } from './adoption-fixture.js';
import { type Command } from './command.js';

/** Each exports the client of an application. */
const entryPoints = {
  createClient: `
    import { createClient } from '@conclave/client';
    export const client = createClient({ config: { liveVariables: ['BANNER'], start: { up: 'manual' } } });
    process.on('SIGTERM', () => client.stopAcquiring());`,
  ConclaveModule: `
    import { ConclaveModule, getConclaveToken } from '@conclave/client/nest';
    import { NestFactory } from '@nestjs/core';
    const imports = [ConclaveModule.forRoot({ liveVariables: ['BANNER'], start: { up: 'manual' } })];
    const root = { module: class AppModule {}, imports };
    const application = await NestFactory.createApplicationContext(root, { logger: ['error', 'warn'] });
    export const client = application.get(getConclaveToken());`,
};

/**
 * It holds a lock, and is starting until the line `up`. It exits without closing anything: at SIGTERM, or after the
 * line `drain`, at the line `exit`.
 */
const application = `
  import { configClass } from '@conclave/client';
  import { createInterface } from 'node:readline';
  let drains = false;
  process.on('SIGTERM', () => drains || process.exit(0));
  const { client } = await import(\`./\${process.argv[2]}.mjs\`);
  const validate = (value) => (value.BANNER === 'invalid' ? { violations: ['BANNER: is invalid'] } : { value });
  const settings = await client.config.ref(configClass({ name: 'Settings', namespace: 'env', validate }));
  settings.select(({ BANNER }) => BANNER).subscribe((banner) => console.log('banner', banner));
  await client.locks.mutex('report', { releaseOnExit: true }).acquire();
  console.log('starting with', settings.value.DB_FILE);
  for await (const line of createInterface({ input: process.stdin })) {
    if (line === 'exit') process.exit(0);
    if (line === 'up') client.markUp();
    drains = line === 'drain';
    if (drains) console.log('draining');
  }`;

/** A server without a client. It listens, and serves one request, at each line. */
const server = `
  import { createServer, get } from 'node:http';
  console.log('starting with', process.env.DB_FILE);
  process.stdin.on('data', () => {
    const server = createServer((_, response) => response.end()).listen(0, '127.0.0.1', () =>
      get({ host: '127.0.0.1', port: server.address().port }, () => console.log('served')),
    );
  });`;

let fixture: AdoptionFixture;

beforeAll(async () => {
  fixture = await AdoptionFixture.start(({ project }) => {
    const folder = join(project, 'example');
    mkdirSync(folder);
    for (const [name, code] of Object.entries({ ...entryPoints, application, server }))
      writeFileSync(join(folder, `${name}.mjs`), code);
    writeFileSync(join(folder, '.env.example'), 'BANNER=\nDB_FILE=\n');
  });
});
afterAll(() => fixture.end());

const wrapperFlags = '--restart --pass-credentials --settle=50ms --start-timeout=60s'.split(' ');
const launchers = {
  alone: () => ['node'],
  'with the preload': () => ['node', ...preload],
  'under conclave run': () => [
    'node',
    fixture.member.program,
    'run',
    ...wrapperFlags,
    '--',
    'node',
    ...preload,
  ],
};
let apps = 0;

async function start(launcher: keyof typeof launchers, ...words: readonly string[]) {
  const app = await fixture.adopt(`app-${++apps}`, { BANNER: 'first', DB_FILE: 'good' });
  const reports = await fixture.recordReports(app.name);
  const running = app.start([...launchers[launcher](), ...words], { CONCLAVE_START_TIMEOUT: '60s' });
  await running.prints(/starting with good/);
  return { app, reports, running };
}

async function expectPhase(app: AdoptedApp, expected: 'starting' | 'up' | 'stopping'): Promise<void> {
  const phases = async () => (await app.instances()).map(({ phase = 'up' }) => phase);
  await expect.poll(phases, { interval: 100 }).toEqual([expected]);
}

/** A restart stays pending while its start hangs, and a correction replaces it. */
async function expectHungRestart(app: AdoptedApp, running: Command): Promise<void> {
  const earlier = running.output.length;
  await app.release({ DB_FILE: 'unreachable' });
  await running.prints(/starting with unreachable/);
  await app.reports('pending');
  await app.release({ DB_FILE: 'corrected' });
  await running.prints(/starting with corrected/);
  expect(running.output.slice(earlier)).not.toContain('conclave run: applied');
  running.write('up\n');
  await app.reports('up-to-date');
}

describe.each(Object.keys(entryPoints))('an application with %s', (entryPoint) => {
  it.each(Object.keys(launchers) as (keyof typeof launchers)[])('has the same life %s', async (launcher) => {
    const { app, reports, running } = await start(launcher, 'application.mjs', entryPoint);

    // While its start hangs, it confirms no release.
    await expectPhase(app, 'starting');
    await app.release({ BANNER: 'second' });
    await running.prints(/banner second/);
    await app.reports('pending');
    running.write('up\n');
    await expectPhase(app, 'up');
    await app.reports('up-to-date');

    // Its config class rejects a value in preflight and in a release, and a live variable needs no restart.
    await app.set({ BANNER: 'invalid' });
    const documents = [{ app: app.name, namespace: 'env' }];
    const preflight = await fixture.center.release({ env: 'dev', documents, dryRun: true });
    expect(JSON.stringify(preflight)).toContain('BANNER: is invalid');
    await app.release({ BANNER: 'invalid' });
    await app.reports('rejected');
    await app.release({ BANNER: 'third' });
    await running.prints(/banner third/);
    await app.reports('up-to-date');
    expect(running.output).toContain('Settings keeps its last good value');
    expect(running.stdout.match(/^(banner|starting) .*/gm)).toEqual([
      'banner first',
      'starting with good',
      'banner second',
      'banner third',
    ]);

    if (launcher === 'under conclave run') await expectHungRestart(app, running);

    // It announces its stop, and releases its lock at the exit, long before the lease would expire.
    const config = { app: app.name, env: 'dev', report: false };
    await using other = createClient({ ...fixture.administrator, scope: 'app', config });
    const lock = other.locks.mutex('report');
    expect(await lock.tryAcquire()).toBeNull();
    running.write('drain\n');
    await running.prints(/draining/);
    running.signal('SIGTERM');
    await expectPhase(app, 'stopping');
    running.write('exit\n');
    await running.exits(0);
    expect(await lock.tryAcquire()).not.toBeNull();

    // It was one instance at every revision, and is not missing now. A stopping one can stay until its report expires.
    expect((await reports()).filter((key) => !key.includes('/_'))).toHaveLength(1);
    const listed = await fixture.center.instances('dev', app.name, { missing: true });
    expect(listed.filter(({ phase }) => phase !== 'stopping')).toEqual([]);
  });
});

it('a preloaded server without a client is up under conclave run only when it listens again', async () => {
  const { app, running } = await start('under conclave run', 'server.mjs');
  running.write();
  await running.prints(/served/);
  await app.reports('up-to-date');
  await expectHungRestart(app, running);
});
