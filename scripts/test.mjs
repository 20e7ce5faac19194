// Runs test tiers and ends with the line `N passed, M failed`. CONTRIBUTING.md describes the options.
//   node scripts/test.mjs [--tier=NAME …] [--full] [--strict] [--delay-io] [--shift-date] [Vitest filters and options …]
import { spawnSync } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, mkdtempSync, rmSync, statfsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expectedSkips } from './expected-skips.mjs';
import { slowestFiles } from './file-times.mjs';
import { linkBaseTools, missingPackages, systemTools } from './system-tools.mjs';
import { TestSummary } from './test-summary.mjs';
import { tiers } from './test-tiers.mjs';
import { heapFlags } from './v8-flags.mjs';

/** @import { Run } from './test-summary.mjs' */
/** @import { Tier } from './test-tiers.mjs' */

const root = resolve(import.meta.dirname, '..');
process.chdir(root);

const args = process.argv.slice(2);
const isFull = args.includes('--full') || process.env['CONCLAVE_FULL'] === '1';
const isRoot = process.getuid?.() === 0;
const named = args.flatMap((arg) => /^--tier=(.*)/.exec(arg)?.slice(1) ?? []);
const forwarded = args.filter((arg) => !/^--(full$|strict$|delay-io$|shift-date$|tier=)/.test(arg));
/** @type {(arg: string, index: number) => boolean} */
const isOption = (arg, index) => arg.startsWith('-') || forwarded[index - 1] === '-t';
const vitestOptions = forwarded.filter(isOption);
const filters = forwarded.filter((arg, index) => !isOption(arg, index));

const unknown = named.find((name) => !tiers.some((tier) => tier === name));
if (unknown !== undefined) {
  console.error(`Unknown tier "${unknown}". Choose from: ${tiers.join(', ')}.`);
  process.exit(2);
}

const summary = new TestSummary({
  root,
  expected: expectedSkips({ isFull, isRoot }),
  isStrict: args.includes('--strict'),
});

/**
 * Shifts the date in the C library, so that threads, child processes and the checks of certificates agree on it.
 *
 * @returns {Promise<{ readonly environment: NodeJS.ProcessEnv, remove(): void }>}
 */
async function createClockOneYearAhead() {
  const built = new URL('../test/dist/robustness/clocks/shifted-clock.js', import.meta.url);
  const { ShiftedClock } = await import(built.href);
  const clock = new ShiftedClock();
  clock.shift(366 * 86_400);
  // A library that cannot be preloaded is ignored, so ask a process for its date.
  const env = { ...process.env, ...clock.environment };
  const now = Number(spawnSync(process.execPath, ['--print', 'String(Date.now())'], { env }).stdout);
  if (now > Date.now() + 365 * 86_400_000) {
    console.log(`The tests run at ${new Date(now).toISOString()}.`);
    return clock;
  }
  clock.remove();
  console.error(
    'Cannot shift the date, so no test has run. --shift-date needs Linux and a C compiler (`cc`).',
  );
  process.exit(2);
}

const shiftedClock = args.includes('--shift-date') ? await createClockOneYearAhead() : undefined;

// Inside the repository, so that the packed server finds LMDB's native library.
mkdirSync('dist', { recursive: true });
const folder = mkdtempSync(resolve('dist', 'test-run-'));
const fileTimes = join(folder, 'file-times');

/** `node` is the executable that runs Vitest, followed by its flags. */
const defaultLoad = { workers: 2, niceness: 0, node: [process.execPath, ...heapFlags] };

/** Returns an absolute path, because the `PATH` of the quick tier does not contain `nice`. */
function findNice() {
  return spawnSync('sh', ['-c', 'command -v nice'], { encoding: 'utf8' }).stdout.trim() || 'nice';
}

/**
 * @param {readonly string[]} selection
 * @param {NodeJS.ProcessEnv} environment
 * @param {typeof defaultLoad} load
 * @returns {Run}
 */
function spawnVitest(selection, environment, { workers, niceness, node }) {
  const report = join(folder, 'report.json');
  rmSync(report, { force: true });
  const reporters = ['default', './scripts/test-report.mjs', './scripts/file-times.mjs'].map(
    (name) => `--reporter=${name}`,
  );
  const options = [...reporters, ...vitestOptions];
  if (!forwarded.some((arg) => arg.startsWith('--maxWorkers'))) options.push(`--maxWorkers=${workers}`);
  const nice = niceness === 0 ? [] : [findNice(), '-n', String(niceness)];
  const [command = '', ...words] = [...nice, ...node, 'node_modules/vitest/vitest.mjs', 'run'];
  const { status } = spawnSync(command, [...words, ...selection, ...options], {
    stdio: 'inherit',
    env: {
      ...process.env,
      ...(isFull ? { CONCLAVE_FULL: '1' } : {}),
      ...(args.includes('--delay-io') ? { CONCLAVE_IO_DELAY_MS: '30' } : {}),
      ...shiftedClock?.environment,
      CONCLAVE_FILE_TIMES: fileTimes,
      CONCLAVE_TEST_COMPILED: '1',
      CONCLAVE_TEST_REPORT: report,
      ...environment,
    },
  });
  return [report, status];
}

/**
 * @param {readonly string[]} selection
 * @param {NodeJS.ProcessEnv} environment
 */
function runVitest(selection, environment = {}, load = defaultLoad) {
  summary.addRun(...spawnVitest(selection, environment, load), (spec) => {
    console.log(`Running ${spec} again, alone, because it timed out.`);
    return spawnVitest([spec], environment, load);
  });
}

/** Node 20 parses these certificates at every start, which doubles its start time. Installs get them back through `releaseEnvironment`. */
const offline = isFull
  ? {}
  : { NODE_EXTRA_CA_CERTS: undefined, REGISTRY_CA_CERTS: process.env['NODE_EXTRA_CA_CERTS'] };

/** Returns a new folder in shared memory, unless that is as small as in a default container. */
function createMemoryFolder() {
  if (!existsSync('/dev/shm')) return undefined;
  const { bavail, bsize } = statfsSync('/dev/shm');
  if (bavail * bsize < 8 * 2 ** 30) return undefined;
  const path = mkdtempSync('/dev/shm/conclave-test-');
  // Some members run as another user.
  chmodSync(path, 0o1777);
  return path;
}

/** These make a member cheaper to start. The `faults` tier and full runs use neither, and start members as users do. */
const cheapMembers = isFull
  ? {}
  : { MEMBER_DATA_ROOT: createMemoryFolder(), MEMBER_COMPILE_CACHE: join(folder, 'compile-cache') };

/** @type {NodeJS.ProcessEnv | undefined} */
let packedEnvironment = process.env['CONCLAVE_PACKAGES'] === undefined ? undefined : {};

/** Packs once, unless the caller has. Specs then start the packed server, because that is what users install. */
function packed() {
  if (packedEnvironment !== undefined) return packedEnvironment;
  const out = join(folder, 'packages');
  const { status } = spawnSync(process.execPath, ['scripts/pack.mjs', `--out=${out}`], { stdio: 'inherit' });
  if (status !== 0) summary.failures.push('scripts/pack.mjs');
  packedEnvironment = status === 0 ? { CONCLAVE_PACKAGES: out } : {};
  return packedEnvironment;
}

/**
 * These specs often wait for other processes, so four workers share two cores. A member's backup thread and the config
 * center of 0.6.0 lower their own priority to this niceness, and would starve next to processes with a higher priority.
 */
const crowded = { ...defaultLoad, workers: 4, niceness: 10 };
/** Most upgrade specs run a whole cluster, so more workers would only delay its members. */
const upgrading = { ...crowded, workers: 2 };

function runQuickTier() {
  runVitest(['--project=quick'], { ...offline, PATH: linkBaseTools(join(folder, 'bin')) });
}

function runSystemTier() {
  const missing = missingPackages();
  for (const name of missing) summary.addMissingPackage(name);
  runVitest(['--project=system'], { ...packed(), ...offline, ...cheapMembers }, crowded);
  if (missing.includes(systemTools.nginx)) return;
  const proxied = isFull ? ['test/e2e/sdk'] : ['test/e2e/sdk/failures/loss.spec.ts'];
  runVitest(proxied, { ...packed(), ...offline, CONCLAVE_THROUGH: 'nginx' });
}

/** @type {Record<Tier, () => void>} */
const runners = {
  quick: runQuickTier,
  system: runSystemTier,
  faults: () => runVitest(['--project=faults'], { ...packed(), ...offline }),
  upgrade: () => runVitest(['--project=upgrade'], { ...packed(), ...offline, ...cheapMembers }, upgrading),
  simulation: () => runVitest(['--project=simulation'], offline),
  mutants: () => runVitest(['--project=mutants'], offline),
};

try {
  const chosen = tiers.filter((tier) =>
    named.length > 0 ? named.includes(tier) : isFull || tier === 'quick',
  );
  if (filters.length > 0) runVitest([...named.map((tier) => `--project=${tier}`), ...filters]);
  else for (const tier of chosen) runners[tier]();
  for (const line of slowestFiles(fileTimes)) console.log(line);
} finally {
  shiftedClock?.remove();
  for (const path of [folder, cheapMembers.MEMBER_DATA_ROOT])
    if (path !== undefined) rmSync(path, { recursive: true, force: true });
}
console.log(summary.lines().join('\n'));
process.exitCode = summary.failed === 0 && summary.passed > 0 ? 0 : 1;
