import { buildSync } from 'esbuild';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { repositoryRoot } from '../../members/member-process.js';
import { AdoptedApp, AdoptionFixture, preload } from './adoption-fixture.js';
import { loaderProgram } from './loader-program.js';

const compilerOptions = { experimentalDecorators: true, emitDecoratorMetadata: true };
const tsx = 'node_modules/tsx/dist/cli.mjs';
/** Further Node.js executables, separated by commas. */
const nodes = ['node', ...(process.env['CONCLAVE_OTHER_NODES']?.split(',') ?? [])];
const patient = { CONCLAVE_START_TIMEOUT: '60s' };

let fixture: AdoptionFixture;
let adopted: AdoptedApp | undefined;

beforeAll(async () => {
  fixture = await AdoptionFixture.start(({ project }) => {
    mkdirSync(join(project, 'example'));
    writeProgram(join(project, 'example'));
  });
});
afterAll(() => fixture.end());

function writeProgram(folder: string): void {
  const compiled = (module: ts.ModuleKind) =>
    ts.transpile(loaderProgram, { ...compilerOptions, module, target: ts.ScriptTarget.ES2021 });
  const files = {
    '.env.example': 'PORT=\nDB_FILE=\nJWT_SECRET=\nMODE=\nDRY_RUN=\nLIMIT=\nISSUER=\n',
    'tsconfig.json': JSON.stringify({ compilerOptions }),
    'main.mts': loaderProgram,
    // Under tsx, Node.js 20 cannot load Nest 12 from a `.cts` file, also without the SDK.
    'package.json': JSON.stringify({ type: 'commonjs' }),
    'main.ts': loaderProgram,
    'tsc.mjs': compiled(ts.ModuleKind.ES2022),
    'tsc.cjs': compiled(ts.ModuleKind.CommonJS),
    'mode.mjs': `import { env } from 'node:process'; console.log(JSON.stringify({ mode: env.MODE ?? 'unset' }));`,
    'static.mjs': `import '@conclave/client/register'; import './mode.mjs';`,
    'dynamic.mjs': `import '@conclave/client/register'; await import('./mode.mjs');`,
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
}

/** The tests run one after another, so they share one app. */
async function application(): Promise<AdoptedApp> {
  adopted ??= await fixture.adopt('shop', { DRY_RUN: 'false', LIMIT: '5', ISSUER: 'one' });
  await adopted.release({ MODE: 'reset' });
  await adopted.release({ MODE: 'first' });
  return adopted;
}

function bundle(app: AdoptedApp, entry: string): string {
  const alias = Object.fromEntries(
    ['nest', 'register'].map((name) => [
      `@conclave/client/${name}`,
      join(fixture.packed.folder('client'), `dist/${name}.js`),
    ]),
  );
  buildSync({
    entryPoints: [app.path(entry)],
    outfile: app.path('bundle.mjs'),
    bundle: true,
    platform: 'node',
    format: 'esm',
    packages: 'external',
    alias,
  });
  return 'bundle.mjs';
}

function permissionFlags(node: string): string[] {
  const help = execFileSync(node, ['--help'], { encoding: 'utf8' });
  const flags = [
    help.includes(' --permission') ? '--permission' : '--experimental-permission',
    '--allow-net',
  ];
  return [...flags.filter((flag) => help.includes(flag)), '--allow-fs-read=*', '--allow-fs-write=*'];
}

async function expectSameValues(app: AdoptedApp, words: readonly string[]): Promise<void> {
  const running = app.start(words, {
    ...patient,
    CONCLAVE_PRELOAD: words.includes('--test') ? 'on' : undefined,
  });
  const first = { dryRun: false, limit: 5, token: 'first', service: 'first', variable: 'first' };
  expect(await running.json(0)).toEqual(first);
  await app.release({ MODE: 'second' });
  expect(await running.json(1)).toEqual({ ...first, token: 'second', service: 'second' });
  // On a busy machine, loading Nest through tsx blocks the event loop for seconds, and the SDK is right to say so.
  const output = (await running.exits(0)).output.replace(
    /^conclave: warning: a keep-alive .* late .*$/gm,
    '',
  );
  expect(output).not.toMatch(/conclave: warning|cache/);
}

describe.for(nodes)('the packed SDK on %s', (node) => {
  it.for<[string, (app: AdoptedApp) => string[]]>([
    ['tsc, as an ES module', () => [...preload, 'tsc.mjs']],
    ['tsc, as CommonJS', () => [...preload, 'tsc.cjs']],
    ['tsx, as an ES module', () => [tsx, ...preload, 'main.mts']],
    ['tsx, as CommonJS', () => ['--import', 'tsx', ...preload, 'main.ts']],
    ['esbuild', (app) => [...preload, bundle(app, 'main.mts')]],
    ['node --test', () => [...preload, '--test', '--test-reporter=spec', 'tsc.mjs']],
    ['the permission model', () => [...permissionFlags(node), ...preload, 'tsc.mjs']],
  ])('gives the same values with %s', async ([, wordsOf]) => {
    const app = await application();
    await expectSameValues(app, [node, ...wordsOf(app)]);
  });

  it('keeps a release out of node --test', async () => {
    const test = (await application()).start([
      node,
      ...preload,
      '--test',
      '--test-reporter=spec',
      'mode.mjs',
    ]);
    expect(await test.json()).toEqual({ mode: 'unset' });
  });

  it('starts from the cache under the permission model', async () => {
    const app = await application();
    const words = [node, ...permissionFlags(node), ...preload, 'mode.mjs'];
    rmSync(app.path('cache'), { recursive: true, force: true });
    await app.start(words, patient).exits(0);
    fixture.pauseStore();
    expect(await app.start(words, { CONCLAVE_START_TIMEOUT: '100ms' }).json()).toEqual({ mode: 'first' });
  });

  it('fails with an imported preload only if the next imports run too early', async () => {
    const app = await application();
    const early = await app.start([node, 'static.mjs'], patient).exits(1);
    expect([early.stdout, early.output]).toEqual(['', expect.stringContaining('node --import')]);
    for (const file of ['dynamic.mjs', bundle(app, 'static.mjs')])
      expect(await (await app.start([node, file], patient).exits(0)).json()).toEqual({ mode: 'first' });
  });

  // These rows install from the npm registry.
  for (const compiled of process.env['CONCLAVE_FULL'] === '1' ? ['tsc.mjs', 'swc.mjs'] : [])
    it(`gives the same values with pnpm and ${compiled}`, async () => {
      const app = new AdoptedApp(fixture, 'shop', (pnpmFolder ??= installWithPnpm()));
      app.url = (await application()).url;
      await expectSameValues(app, [
        app.path('../tools/node_modules/.bin/pnpm'),
        'exec',
        node,
        ...preload,
        compiled,
      ]);
    });
});

let pnpmFolder: string | undefined;

function installWithPnpm(): string {
  const [tools, folder] = ['tools', 'pnpm'].map((name) => fixture.packed.emptyFolder(name));
  const { devDependencies } = JSON.parse(readFileSync(join(repositoryRoot, 'package.json'), 'utf8'));
  const peers = ['common', 'core', 'config', 'schedule']
    .map((name) => `@nestjs/${name}`)
    .concat('rxjs', 'reflect-metadata', 'class-validator', 'class-transformer');
  const pnpm = join(tools, 'node_modules/.bin/pnpm');
  execFileSync('npm', ['install', '--prefix', tools, 'pnpm@10', '@swc/core@1']);
  writeProgram(folder);
  writeFileSync(join(folder, 'package.json'), '{}');
  execFileSync(
    pnpm,
    ['add', fixture.packed.tarball('client'), ...peers.map((name) => `${name}@${devDependencies[name]}`)],
    { cwd: folder },
  );
  const jsc = {
    target: 'es2021',
    parser: { syntax: 'typescript', decorators: true },
    transform: { legacyDecorator: true, decoratorMetadata: true },
  };
  const compile = `require('@swc/core').transformSync(fs.readFileSync(0, 'utf8'), ${JSON.stringify({ jsc })}).code`;
  writeFileSync(
    join(folder, 'swc.mjs'),
    execFileSync('node', ['-p', compile], { cwd: tools, input: loaderProgram }),
  );
  return folder;
}

it('names the remedy for standard decorators', async () => {
  const app = await application();
  const members = [
    'ConfigKey("a") a = 1',
    'InjectConclave() a = 1',
    'WithLock("a") async a() {}',
    'OnElected("a") a() {}',
    'OnConfigChange(Object) a() {}',
    'RolloutHealthCheck() a() {}',
    'LeaderOnly("a") async a() {}',
    'LeaderCron("* * * * *", { election: "a" }) async a() {}',
    'CronOnce("* * * * *", { name: "a" }) async a() {}',
  ];
  const classes = [
    '@nest.ConfigClass({ namespace: "a" }) class A {}',
    ...members.map((member) => `class A { @nest.${member} }`),
  ];
  const source = `import * as nest from '@conclave/client/nest';${classes.map((each) => `try { ${each} } catch ({ message }) { console.log(message); }`).join('\n')}`;
  writeFileSync(app.path('standard.mjs'), ts.transpile(source, { target: ts.ScriptTarget.ES2022 }));
  const { stdout } = await app.start(['node', 'standard.mjs']).exits(0);
  expect(stdout.trim().split('\n')).toEqual(
    classes.map(() => expect.stringContaining('"experimentalDecorators": true')),
  );
});

it('names a variable that was read during startup in preflight, the result and explain', async () => {
  const app = await application();
  const running = app.preloaded('tsc.mjs', patient);
  await running.json();
  const explain = async () => (await app.conclave('config explain shop --path ISSUER').exits(0)).stdout;
  await expect.poll(explain).toContain('current (read during startup)');
  await app.reports('up-to-date');
  await app.set({ ISSUER: 'two' });
  const { output } = await app.conclave('config release shop/env --check --wait 100%').exits(0);
  expect(output).toMatch(/passed .*\n +warning: read during startup: ISSUER;/);
  expect(output).toMatch(/may need a restart on 1.*\n +warning: read during startup: ISSUER;/);
  expect(await explain()).toContain('changed since it was read during startup');
  expect(running.output).toContain("'ISSUER' (read by Printer)");
});
