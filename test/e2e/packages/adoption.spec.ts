import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { freePorts } from '../../members/member-process.js';
import { hasRelease } from '../../members/released-program.js';
import {
  AdoptedApp,
  AdoptionFixture,
  exampleRelease,
  firstSecret,
  preload,
  secondSecret,
  type Session,
  session,
} from './adoption-fixture.js';
import { type Command } from './command.js';

const schema = 'dist/config/env.schema.js';
const nodeOptions = { NODE_OPTIONS: preload.join(' ') };
const firstSession = { secret: firstSecret, status: 200 };
const secondSession = { secret: secondSecret, status: 200 };
const hasExample = hasRelease(exampleRelease);

let fixture: AdoptionFixture;

beforeAll(async () => void (fixture = await AdoptionFixture.start()));
afterAll(() => fixture.end());

function conclaveRun(flags: readonly string[], command: readonly string[]): string[] {
  return ['node', fixture.member.program, 'run', '--start-timeout=60s', ...flags, '--', ...command];
}

/** A report that is left behind expires after 10 to 15 s, so a longer wait would prove nothing. */
async function expectNoReport(app: AdoptedApp): Promise<void> {
  await expect.poll(() => app.instances(), { timeout: 4_000 }).toEqual([]);
}

describe.runIf(hasExample)('an application that has moved from .env', () => {
  it('migrates, rejects a bad port, keeps its secret until a restart, and starts during an outage', async () => {
    const app = await fixture.adopt('shop');
    expect(JSON.stringify(await fixture.center.namespace(app.namespace))).not.toContain(firstSecret);
    await app.migrate();
    expect(existsSync(app.path('released.sqlite'))).toBe(true);
    await expectNoReport(app);

    const running = app.preloaded('dist/main.js', { CONCLAVE_SCHEMA: schema });
    const url = await running.url();
    expect(await session(url)).toEqual(firstSession);
    await app.reports('up-to-date');

    await app.set({ PORT: '70000' });
    const rejected = await app.conclave('config release shop/env --check').exits(5);
    expect(rejected.output).toContain('"PORT" must be a valid port');

    await app.set({ PORT: '0', JWT_SECRET: secondSecret });
    const released = await app.conclave('config release shop/env --wait 100% --rollback-on-failure').exits(0);
    expect(released.output).toContain('applied 1 of 1, restart needed on 1');
    expect(released.output).toContain('restart needed for JWT_SECRET');
    await app.reports('restart-needed');
    expect(await session(url)).toEqual(firstSession);

    running.signal('SIGTERM');
    await running.exits('SIGTERM');
    expect(running.output + released.output).not.toMatch(/jwt-secret/);
    await expectNoReport(app);

    const resume = fixture.pauseStore();
    const restarted = app.preloaded('dist/main.js', { CONCLAVE_START_TIMEOUT: '200ms' });
    expect(await session(await restarted.url())).toEqual(secondSession);
    resume();
    await app.reports('up-to-date');
  });

  it('is one instance with ConclaveModule, whose ConfigService agrees with process.env', async () => {
    const app = await fixture.adopt('mixed', { JWT_TTL_SECONDS: '900', BANNER: 'first' });
    const reports = await fixture.recordReports(app.name);
    const running = app.preloaded('mixed.js');
    const kept = { service: firstSecret, variable: firstSecret };
    expect(await running.json()).toEqual({ ...kept, live: 'first' });
    await app.reports('up-to-date');

    // BANNER is not in .env.example. It stays live, and shows that ConfigService has the release.
    await app.release({ JWT_SECRET: secondSecret, BANNER: 'second' });
    await app.reports('restart-needed');
    running.write();
    expect(await running.json(1)).toEqual({ ...kept, live: 'second' });
    // The application and the preload have different copies of the SDK.
    const explained = await app.conclave(`config explain ${app.name} --path JWT_SECRET`).exits(0);
    expect(explained.stdout).toMatch(/^differs \(restart needed\) .* mixed\/env release 1 /m);

    running.signal('SIGTERM');
    await running.exits('SIGTERM');
    await expectNoReport(app);
    expect((await reports()).filter((key) => !key.includes('/_'))).toHaveLength(1);
  });

  it('is checked before a deployment, without a provider or an instance', async () => {
    const app = await fixture.adopt('checked', { JWT_TTL_SECONDS: '900' });
    const check = (...words: string[]): Command =>
      app.start(['node', 'node_modules/.bin/conclave-check', ...words]);
    const reports = await fixture.recordReports(app.name);

    const valid = await check('--schema', schema, 'mixed.module.js').exits(0);
    expect(valid.stdout).toMatch(/^valid +dist\/config\/env.schema.js .*\nvalid +TokenConfig .*\n$/);

    await app.release({ PORT: '70000', DB_FILE: '', JWT_TTL_SECONDS: '7200' });
    const bySchema = await check('--schema', schema).exits(1);
    expect(bySchema.stdout).toContain('"PORT" must be a valid port');
    expect(bySchema.stdout).toContain('"DB_FILE" is not allowed to be empty');
    const byClass = await check('mixed.module.js').exits(1);
    expect(byClass.stdout).toMatch(/^invalid +TokenConfig .*\n +ttl: at most one hour\n$/m);
    expect(valid.output + byClass.output).not.toContain('provider started');

    expect((await check('--schema', 'missing.js').exits(2)).output).toContain('missing.js does not exist');
    writeFileSync(app.path('quoting.js'), 'throw new Error(`bad ${process.env.JWT_SECRET}`);');
    expect((await check('--schema', schema, 'quoting.js').exits(1)).output).toContain('bad [secret]');
    expect((await check('quoting.js').exits(2)).output).toContain('bad [secret]');
    const fromEnv = ['node', 'node_modules/.bin/conclave-check', '--from-env', '--schema', schema];
    expect((await app.start(fromEnv, { PORT: '70000' }).exits(1)).stdout).toContain(
      '"PORT" must be a valid port',
    );
    expect(await reports()).toEqual([]);
  });

  it('passes the deploy check with a warning about listed variables that have no value', async () => {
    const app = await fixture.adopt('unset', { BLANK: '' });
    writeFileSync(
      app.path('.env.example'),
      'JWT_SECRET=\nBLANK=\nLOCAL=\nSHELL_SET=\nQUEUE=example\nMAIL=\n',
    );
    writeFileSync(app.path('.env'), 'LOCAL=1\n');
    writeFileSync(app.path('any.mjs'), 'export const validate = (values) => values;');
    const words = ['node', 'node_modules/.bin/conclave-check', '--schema', 'any.mjs'];
    const check = () => app.start(words, { SHELL_SET: '1' }).exits(0);
    const { output, stdout } = await check();
    expect(output).toContain('.env.example lists variables that have no value: QUEUE, MAIL;');
    expect(stdout).toMatch(/^valid .*\n$/);
    await app.release({ QUEUE: 'jobs', MAIL: 'mx' });
    expect((await check()).output).not.toContain('have no value');
  });

  it('keeps its last good release from conclave run, but does not start from one that a preload without the schema has cached', async () => {
    const app = await fixture.adopt('cached');
    await app.preloaded('print.js').exits(0);
    await app.release({ PORT: '70000' });
    await app.start(conclaveRun([], ['true'])).exits(0);
    expect(await app.preloaded('print.js', { CONCLAVE_SCHEMA: schema }).json()).toMatchObject({ PORT: '0' });
    await app.preloaded('print.js').exits(0);
    const { output } = await app.preloaded('dist/main.js', { CONCLAVE_SCHEMA: schema }).exits(1);
    expect(output).toMatch(/^conclave: the application was not started: .*valid port.*roll back/);
  });

  it('validates with its registerAs files in a thread, and is not missing after process.exit(0)', async () => {
    const app = await fixture.adopt('factories');
    const CONCLAVE_SCHEMA = 'configs/**/*.config.js';
    const running = app.preloaded('observer.js', { CONCLAVE_SCHEMA });
    await app.reports('up-to-date');
    await app.release({ PORT: '70000', JWT_SECRET: 'too-short' });
    await app.reports('rejected');
    const reported = JSON.stringify(await app.instances());
    expect(reported).toContain('server: PORT is too large');
    const checked = await app
      .start(['node', 'node_modules/.bin/conclave-check'], { CONCLAVE_SCHEMA })
      .exits(1);
    expect(checked.stdout).toContain('server: PORT is too large');
    expect(checked.stdout).toContain('jwt: [secret] is too short');
    expect(reported + checked.output).not.toContain('too-short');

    await app.release({ PORT: '81', JWT_SECRET: secondSecret });
    await app.reports('restart-needed');
    running.write();
    expect(await running.json(1)).toEqual({ port: '0' });
    running.closeInput();
    await running.exits(0);
    expect(await fixture.center.instances('dev', app.name, { missing: true })).toEqual([]);
  });

  it('gives a plain load factory the new values, not those of the running process', async () => {
    const app = await fixture.adopt('plain-factory');
    const running = app.preloaded('observer.js', { CONCLAVE_SCHEMA: 'configs/load.js' });
    await app.reports('up-to-date');
    await app.release({ PORT: '70000' });
    await app.reports('rejected');
    expect(JSON.stringify(await app.instances())).toContain('PORT is too large');
    running.closeInput();
    await running.exits(0);
  });

  it('survives a schema, a config class and a validator that exit, with a draft and with a release', async () => {
    const app = await fixture.adopt('exiting');
    writeFileSync(
      app.path('exiting.mjs'),
      `import { exit } from 'node:process';
       export function validate(all) {
         if (all.JWT_SECRET !== '${firstSecret}') console.error('JWT_SECRET is wrong');
         return all.PORT === '70000' ? exit(1) : all;
       }`,
    );
    writeFileSync(
      app.path('validators.mjs'),
      `import { configClass, createClient } from '@conclave/client';
       const { config } = createClient({ config: { app: 'exiting' } });
       const check = (port, code) => (port === '70000' ? process.exit(code) : []);
       config.addValidator(async (documents) => check(await documents.get('env').tree.PORT, 2));
       const namespace = 'env';
       await config.ref(configClass({ name: 'A', namespace, validate: ({ PORT }) => ({ value: check(PORT, 3) }) }));
       const properties = { PORT: { parse: (port) => check(port, 4) } };
       await config.ref(configClass({ name: 'B', namespace, properties, validate: (value) => ({ value }) }));
       console.log('{}');
       process.stdin.resume().on('end', () => process.exit(0));`,
    );
    const CONCLAVE_SCHEMA = 'exiting.mjs';
    const running = app.preloaded('validators.mjs', { CONCLAVE_SCHEMA });
    await running.json();
    await app.reports('up-to-date');
    await app.set({ PORT: '70000' });
    const { output } = await app.conclave('config check exiting/env').exits(5);
    for (const code of [1, 2, 3, 4]) expect(output).toContain(`the validator called process.exit(${code})`);
    expect(output).toContain("the validator's output is in the log of");
    await app.release({ PORT: '70000' });
    await app.reports('rejected');
    await app.set({ DB_FILE: 'other.sqlite' });
    await app.conclave('config check exiting/env').exits(5);
    running.closeInput();
    await running.exits(0);
    expect(running.output).toContain('this process keeps running');
    expect(running.output).not.toContain('JWT_SECRET is wrong');
    expect(await app.preloaded('print.js', { CONCLAVE_SCHEMA }).json()).toMatchObject({ PORT: '0' });
  });

  it.for([
    ['mjs', 'export const validate'],
    ['cjs', 'exports.validate'],
  ])('starts with the last good release if its .%s schema exits while it loads', async ([type, exported]) => {
    const app = await fixture.adopt(`loading-${type}`);
    const CONCLAVE_SCHEMA = `loading.${type}`;
    const source = `if (process.env.PORT === '70000') process.exit(1);\n${exported} = (all) => all;`;
    writeFileSync(app.path(CONCLAVE_SCHEMA), source);
    const main = `${type === 'mjs' ? 'await import' : 'require'}('./${CONCLAVE_SCHEMA}'); import('./print.js');`;
    writeFileSync(app.path(`main.${type}`), main);
    await app.preloaded(`main.${type}`, { CONCLAVE_SCHEMA }).exits(0);
    await app.release({ PORT: '70000' });
    expect(await app.preloaded(`main.${type}`, { CONCLAVE_SCHEMA }).json()).toMatchObject({ PORT: '0' });
  });

  it('gets its values behind a require hook, in a child in another folder, and in a worker of PM2', async () => {
    const app = await fixture.adopt('hosted');
    expect(await app.preloaded('-r ./hook.js seed.ts').json()).toMatchObject({ JWT_SECRET: firstSecret });

    const worker = (own: object): Command =>
      app.preloaded('pm2/lib/ProcessContainer.js', {
        CONCLAVE_URL: 'conclave://127.0.0.1:1?app=other',
        DB_FILE: 'of-the-daemon',
        pm2_env: JSON.stringify({ ...own, pm_cwd: app.path('.'), pm_exec_path: app.path('print.js') }),
      });
    const variables = await worker({ CONCLAVE_URL: app.url, PORT: 7 }).json();
    expect(variables).toMatchObject({ DB_FILE: 'released.sqlite', PORT: '7' });
    expect((await worker({}).exits(1)).output).toContain('CONCLAVE_URL is not set');
  });

  it('explains that node -r cannot wait for the store', async () => {
    const app = new AdoptedApp(fixture, 'required');
    const failed = await app.start(['node', '-r', '@conclave/client/register', 'print.js']).exits(1);
    expect(failed.output).toContain('use node --import');
    expect(failed.stdout).toBe('');
  });
});

describe.runIf(hasExample && process.env['CONCLAVE_FULL'] === '1')('in other setups, the preload', () => {
  it('leaves .env.test to the tests', async () => {
    const app = await fixture.adopt('tested');
    const tests = await app.start(['npm', 'test'], nodeOptions).exits(0);
    expect(tests.stdout).toMatch(/pass 2$/m);
    expect(['test.sqlite', 'released.sqlite'].filter((name) => existsSync(app.path(name)))).toEqual([
      'test.sqlite',
    ]);
    await app.start(['npm', 'test'], { ...nodeOptions, CONCLAVE_PRELOAD: 'on' }).exits(1);
  });

  it('takes precedence over a leftover .env, which fills in the rest', async () => {
    const app = await fixture.adopt('leftover');
    const [port] = await freePorts(1);
    await fixture.center.editDraft(app.namespace, { remove: ['PORT'] });
    await app.release({ JWT_TTL_SECONDS: '900' });
    app.writeEnvFile({ PORT: String(port), DB_FILE: 'leftover.sqlite', JWT_SECRET: secondSecret });
    await app.migrate();
    const url = await app.preloaded('dist/main.js', { CONCLAVE_SCHEMA: schema }).url();
    expect(url).toBe(`http://127.0.0.1:${port}`);
    expect(await session(url)).toEqual(firstSession);
    expect(existsSync(app.path('leftover.sqlite'))).toBe(false);
  });

  it('gives a new cluster worker the current release, and keeps what the primary has set for it', async () => {
    const app = await fixture.adopt('clustered', { JWT_TTL_SECONDS: '900' });
    const primary = app.preloaded('cluster.js');
    expect(await primary.json()).toMatchObject({ JWT_SECRET: firstSecret, JWT_TTL_SECONDS: '900' });
    await app.reports('up-to-date', 'up-to-date');
    await app.release({ JWT_SECRET: secondSecret });
    primary.write();
    expect(await primary.json(1)).toMatchObject({ JWT_SECRET: secondSecret, JWT_TTL_SECONDS: '5' });
    await app.reports('restart-needed', 'restart-needed', 'up-to-date');
  });

  it('gives a worker thread the variables of its process, and no report', async () => {
    const app = await fixture.adopt('threaded');
    const running = app.preloaded('thread.js');
    await running.json();
    await app.release({ JWT_SECRET: secondSecret });
    running.write();
    expect(await running.json(1)).toEqual({ isMainThread: false, secret: firstSecret });
    await app.reports('restart-needed');
  });

  it('removes the report of a process that does not handle SIGTERM, or runs out of work', async () => {
    const app = await fixture.adopt('plain');
    const running = app.preloaded('idle.js');
    await running.json();
    await app.reports('up-to-date');
    running.signal('SIGTERM');
    await running.exits('SIGTERM');
    await app.preloaded('print.js').exits(0);
    await expectNoReport(app);
  });

  it.for([
    ['nest', 'node node_modules/.bin/nest start'],
    ['npm', 'npm run start'],
  ])('reaches the application through NODE_OPTIONS and %s, as one instance', async ([name, line]) => {
    const app = await fixture.adopt(name);
    await app.start(['npm', 'run', 'migrate'], nodeOptions).exits(0);
    if (name === 'nest') rmSync(app.path('dist'), { recursive: true });
    expect(await session(await app.start(line.split(' '), nodeOptions).url())).toEqual(firstSession);
    await app.reports('up-to-date');
  });

  it('pauses a rollout of the secret until a canary has restarted and is healthy', async () => {
    const app = await fixture.adopt('rolled');
    await app.migrate();
    const preloadedUrl = await app.preloaded('dist/main.js').url();
    await app.reports('up-to-date');
    await app.set({ JWT_SECRET: secondSecret });
    expect((await app.conclave('config check rolled/env').exits(0)).output).toContain(
      'preflight: not checked',
    );
    await app.conclave('config release rolled/env --rollout 1 --bake 1s').exits(0);
    const rollout = async () =>
      (await fixture.center.rollouts.list('dev')).toSorted((a, b) => a.startedAt - b.startedAt).at(-1);
    await expect.poll(rollout).toMatchObject({ state: 'paused', reason: { code: 'restart-needed' } });
    await app.conclave('config rollout abort rolled/env').exits(0);

    const [port] = await freePorts(1);
    const canary = startRestarting(app, port);
    const canaryUrl = await canary.url();
    await app.reports('up-to-date', 'up-to-date');
    // After the abort, the secret is withheld until it is set again.
    await app.set({ JWT_SECRET: secondSecret });
    expect((await app.conclave('config check rolled/env').exits(0)).output).toContain(
      'preflight: not checked',
    );
    const [stopCanary, stopPreloaded] = [canaryUrl, preloadedUrl].map(sampleSessions);
    const rollOut = 'config release rolled/env --rollout 1 --bake 1s --wait --timeout 1m';
    await app.conclave(rollOut).exits(5);
    expect(await rollout()).toMatchObject({
      state: 'aborted',
      reason: { code: 'rejected', detail: expect.stringContaining('--health exited with 1') },
    });
    await app.reports('up-to-date', 'up-to-date');

    writeFileSync(app.path('healthy'), '');
    await app.conclave(rollOut).exits(0);
    expect(await rollout()).toMatchObject({ state: 'promoted' });
    await expect.poll(() => session(canaryUrl)).toEqual(secondSession);
    await app.reports('restart-needed', 'up-to-date');
    expect(await stopPreloaded()).toEqual([firstSession]);
    expect(await stopCanary()).toEqual([firstSession, secondSession]);
  });

  it('is replaced by conclave run, whose variables stay restart-only for a client in its command', async () => {
    const app = await fixture.adopt('nested', { JWT_TTL_SECONDS: '900', BANNER: 'first' });
    const command = ['sh', '-c', 'CONCLAVE_URL=$APP_URL exec node mixed.js'];
    const flags = ['--vars-file', '.env.example', '--settle', '1s'];
    const url = await app.start(['sh', '-c', 'printf %s "$CONCLAVE_URL"']).exits(0);
    const running = app.start(conclaveRun(flags, command), { APP_URL: url.stdout });
    await running.json();
    await expect.poll(async () => (await fixture.center.progress(app.namespace)).applied).toBe(2);
    await app.release({ JWT_SECRET: secondSecret, BANNER: 'second' });
    await app.reports('pending', 'restart-needed');
    running.write();
    expect(await running.json(1)).toEqual({ service: firstSecret, variable: firstSecret, live: 'second' });
  });

  it('is not live after a freeze until whenLive() has the release made meanwhile', async () => {
    const app = await fixture.adopt('frozen', { BANNER: 'first' });
    const running = app.preloaded('frozen.js');
    expect(await running.json()).toEqual({ freshness: 'live', banner: 'first' });
    await app.reports('up-to-date');
    running.signal('SIGSTOP');
    await app.release({ BANNER: 'second' });
    // The report expires later than the 5 s that count as a freeze.
    await app.reports();
    // The paused store cannot confirm anything before the process has printed its freshness.
    const resume = fixture.pauseStore();
    running.write();
    running.signal('SIGCONT');
    expect(await running.json(1)).toMatchObject({ freshness: 'stale' });
    resume();
    expect(await running.json(2)).toEqual({ freshness: 'live', banner: 'second' });
  });
});

/** With the second secret, its health check fails until the file `healthy` exists. */
function startRestarting(app: AdoptedApp, port: number): Command {
  const health = `test "$JWT_SECRET" = ${firstSecret} || test -e healthy`;
  const flags = ['--restart', '--vars-file', '.env.example', '--settle', '2s', '--health', health];
  const command = ['env', `PORT=${port}`, 'node', ...preload, 'dist/main.js'];
  return app.start(conclaveRun(flags, command));
}

/** Runs sessions until the result is called, which returns the distinct outcomes in order. */
function sampleSessions(url: string): () => Promise<Session[]> {
  const seen = new Map<string, Session>();
  const sample = async (): Promise<void> => {
    const outcome = await session(url);
    seen.set(JSON.stringify(outcome), outcome);
  };
  // Connections fail while the canary restarts.
  const timer = setInterval(() => void sample().catch(() => undefined), 50);
  onTestFinished(() => clearInterval(timer));
  return async () => {
    clearInterval(timer);
    await sample();
    return [...seen.values()];
  };
}
