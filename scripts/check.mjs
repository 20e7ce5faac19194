// Types, lint, format, architecture and unit tests: what to run all the time. Reports every part, then fails if any did.
// Two things run at a time; what a part prints is shown when it ends. Files and specs that passed as they are now are left out;
// `npm run check -- --all` runs every unit test.
import { spawn } from 'node:child_process';
import { existsSync, rmSync } from 'node:fs';
import { changedSpecs, remember, specCount } from './changed-specs.mjs';

const node = process.execPath;
const types = ['types', 'node_modules/@typescript/native/bin/tsc', '-b', '.', 'scripts'];
const lint = ['lint', 'node_modules/oxlint/bin/oxlint'];
const format = ['format', 'node_modules/oxfmt/bin/oxfmt', '--check'];
const all = process.argv.includes('--all');
const specs = all ? ['libs/', 'apps/'] : changedSpecs();
const report = 'node_modules/.cache/conclave/check-report.json';
const tests = [
  all
    ? 'architecture and all unit tests'
    : `architecture and ${specs.length} of ${specCount} unit specs, the others are unchanged`,
  'node_modules/vitest/vitest.mjs',
  'run',
  '--reporter=dot',
  '--reporter=json',
  `--outputFile.json=${report}`,
  '--maxWorkers=2',
  ...specs,
  'scripts/',
  'test/architecture',
];

function run([name, ...args]) {
  const started = Date.now();
  const child = spawn(node, args, { stdio: ['ignore', 'pipe', 'pipe'] });
  const printed = [];
  child.stdout.on('data', (chunk) => printed.push(chunk));
  child.stderr.on('data', (chunk) => printed.push(chunk));
  return new Promise((resolve, reject) => {
    child.on('error', reject);
    child.on('close', (status) => {
      process.stdout.write(Buffer.concat(printed));
      const seconds = ((Date.now() - started) / 1000).toFixed(1);
      console.log(`${status === 0 ? 'ok    ' : 'FAILED'} ${name} (${seconds} s)`);
      if (status !== 0) failures.push(name);
      resolve();
    });
  });
}

async function inTurn(parts) {
  for (const part of parts) await run(part);
}

const failures = [];
rmSync(report, { force: true });
// Tests start worker threads from what the types part builds.
await Promise.all([inTurn([types, tests]), inTurn([lint, format])]);
if (existsSync(report)) remember(report);
if (failures.length > 0) {
  console.error(`Failed: ${failures.join(', ')}`);
  process.exit(1);
}
