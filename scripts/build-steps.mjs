// The steps that bootstrap.mjs and prepare.mjs share. They run in the repository root and do only what is out of date.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { buildIfChanged } from './source-stamp.mjs';

/** Set during the bootstrap's `npm ci`, which runs `prepare`. The bootstrap builds what a checkout needs itself. */
export const skipPrepare = 'CONCLAVE_SKIP_PREPARE';

const settings = ['package-lock.json', 'tsconfig.base.json'];

export function checkNodeVersion() {
  if (Number.parseInt(process.versions.node, 10) >= 26) return;
  console.error(`Conclave needs Node.js 26 or later; this is ${process.versions.node}.`);
  process.exit(1);
}

/**
 * @param {string} title
 * @param {readonly string[]} args
 */
async function runStep(title, ...args) {
  console.log(`${title} …`);
  const [status, signal] = await once(spawn(process.execPath, args, { stdio: 'inherit' }), 'exit');
  if (status !== 0) throw new Error(`node ${args.join(' ')} failed (${signal ?? `exit code ${status}`})`);
}

/**
 * Waits for all steps, so that a failure leaves no process running, and exits if one of them failed.
 *
 * @param {readonly Promise<void>[]} steps
 */
export async function finish(...steps) {
  const failures = (await Promise.allSettled(steps)).filter((result) => result.status === 'rejected');
  for (const { reason } of failures) console.error(reason.message);
  if (failures.length > 0) process.exit(1);
}

const tsc = ['node_modules/@typescript/native/bin/tsc', '-b'];

/** Compiles and type-checks every project, including the tests and examples. */
export async function buildAll() {
  await finish(runStep('Compiling and type-checking all projects', ...tsc), buildConsole());
  await finish(packClient());
}

/** Builds what a member runs or serves. TypeScript records that the check is pending, so {@link buildAll} still does it. */
export async function buildServer() {
  await finish(runStep('Compiling the libraries', ...tsc, '--noCheck', 'libs/client'), buildConsole());
  await finish(
    runStep('Compiling the server and the CLI', ...tsc, '--noCheck', 'apps/server', 'apps/cli'),
    packClient(),
  );
}

export const bundleMember = () => runStep('Bundling the server', 'scripts/bundle-member.mjs');

/** Vite reads the sources, so this step can run during the compilation. */
function buildConsole() {
  const step = {
    sources: ['apps/console', 'libs/center-api', 'libs/config-model', ...settings],
    output: 'apps/console/dist/site/index.html',
    stamp: 'apps/console/dist/sources',
  };
  return buildIfChanged(step, () =>
    runStep(
      'Building the console',
      'node_modules/vite/bin/vite.js',
      'build',
      'apps/console',
      '--logLevel',
      'warn',
    ),
  );
}

/** Needs the compiled declarations. A member in a checkout serves this tarball. */
const packClient = () => pack('client', ['libs']);

/** Needs the compiled declarations, the console and the SDK's tarball. */
export const packServer = () =>
  pack('server', [
    'libs',
    'apps/server',
    'apps/center',
    'apps/cli',
    'apps/console',
    'bin',
    'docker',
    'package.json',
  ]);

/**
 * @param {'client' | 'server'} name
 * @param {readonly string[]} sources
 */
function pack(name, sources) {
  const { version } = JSON.parse(readFileSync('package.json', 'utf8'));
  const step = {
    sources: [...sources, 'scripts', 'LICENSE', ...settings],
    output: `dist/packages/conclave-${name}-${version}.tgz`,
    // Packing empties this folder, so running pack.mjs directly also invalidates the stamp.
    stamp: `dist/packages/${name}/.sources`,
  };
  return buildIfChanged(step, () => runStep(`Packing @conclave/${name}`, 'scripts/pack.mjs', name));
}
