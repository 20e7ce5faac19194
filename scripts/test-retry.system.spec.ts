import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { isNeverRepeated } from './test-retry.mjs';

const repository = resolve(import.meta.dirname, '..');

interface Result {
  readonly status: number | null;
  /** The summary, without the skips. */
  readonly lines: readonly string[];
  /** The specs that ran again, once for each further run. */
  readonly repeated: readonly string[];
}

/** Only the first run of a planted spec has a short timeout, and `hangOnce` never resolves in it. */
const prelude = (name: string): string => `
  import { appendFileSync, readFileSync } from 'node:fs';
  const isFirst = !readFileSync('runs', 'utf8').split(' ').includes('${name}');
  appendFileSync('runs', '${name} ');
  const limit = isFirst ? 50 : 0;
  const hang = () => new Promise(() => {});
  const hangOnce = () => isFirst ? hang() : undefined;`;

const slow = `it('is slow', hangOnce, limit);`;

/** Runs a copy of test.mjs on planted specs, with the real Vitest. */
function runTests(specs: Readonly<Record<string, string>>): Result {
  const root = mkdtempSync(join(tmpdir(), 'conclave-retry-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const path of ['scripts', 'test/security/README.md'])
    cpSync(join(repository, path), join(root, path), { recursive: true });
  symlinkSync(join(repository, 'node_modules'), join(root, 'node_modules'));
  const setupFiles = [join(repository, 'test/wait-timeout.ts')];
  const test = { globals: true, isolate: false, cache: false, testTimeout: 60_000, setupFiles };
  writeFileSync(join(root, 'vitest.config.mjs'), `export default ${JSON.stringify({ test })}`);
  writeFileSync(join(root, 'runs'), '');
  for (const [name, code] of Object.entries(specs)) {
    const path = join(root, `planted/${name}.spec.js`);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, prelude(name) + code);
  }
  const args = ['scripts/test.mjs', 'planted/', '--maxWorkers=1'];
  const { status, stdout } = spawnSync(process.execPath, args, { cwd: root, encoding: 'utf8' });
  const runs = readFileSync(join(root, 'runs'), 'utf8').trim().split(' ');
  expect(new Set(runs), stdout).toEqual(new Set(Object.keys(specs)));
  return {
    status,
    lines: stdout.split('\n').filter((line) => /^(FLAKY|Failed:|\d+ passed)/.test(line)),
    repeated: runs.filter((name, index) => runs.indexOf(name) < index).sort(),
  };
}

it('repeats up to three files that only timed out, and prints their first errors', () => {
  const { status, lines, repeated } = runTests({
    healthy: `it('passes', () => {})`,
    test: slow,
    polled: `it('polls', async () => { await expect.poll(() => 1).not.toBe(2); await vi.waitFor(() => {}); }); ${slow}`,
    fixture: `describe('suite', () => {
      let fixture;
      beforeAll(async () => { await hangOnce(); fixture = { end() {} }; }, limit);
      afterAll(() => fixture.end());
      it('passes', () => {});
    })`,
  });
  expect(lines.toSorted()).toEqual([
    '5 passed, 0 failed',
    'FLAKY planted/fixture.spec.js > suite: Hook timed out in 50ms. (passed alone)',
    'FLAKY planted/polled.spec.js > is slow: Test timed out in 50ms. (passed alone)',
    'FLAKY planted/test.spec.js > is slow: Test timed out in 50ms. (passed alone)',
  ]);
  expect([status, repeated]).toEqual([0, ['fixture', 'polled', 'test']]);
});

it('fails with a fourth such file', () => {
  const { status, lines, repeated } = runTests({ a: slow, b: slow, c: slow, d: slow });
  expect(lines[3]).toMatch(/^FLAKY .*not repeated: more than 3 files timed out/);
  expect([status, repeated.length, lines.at(-1)]).toEqual([1, 3, '3 passed, 1 failed']);
});

it('never repeats a wrong result, or a hang that can be a product fault', () => {
  const polls = {
    poll: 'expect.poll(() => isFirst, { timeout }).toBe(false)',
    waitFor: 'vi.waitFor(() => expect(isFirst).toBe(false), { timeout })',
    waitUntil: 'vi.waitUntil(() => !isFirst, { timeout })',
  };
  const specs = {
    ...Object.fromEntries(
      Object.entries(polls).flatMap(([name, poll]) => [
        [name, `const timeout = 20; it('polls', async () => { await ${poll}; })`],
        [`${name}-cut`, `const timeout = 600_000; it('polls', async () => { await ${poll}; }, limit)`],
      ]),
    ),
    late: `let polling, value = !isFirst;
      it('polls', () => (polling = vi.waitUntil(() => value, 600_000)), limit);
      afterAll(async () => { value = true; await polling; })`,
    wrong: `it('adds', () => expect(isFirst).toBe(false))`,
    soft: `it('adds', () => { expect.soft(isFirst).toBe(false); return hangOnce(); }, limit)`,
    quoted: `it('adds', () => expect(isFirst, 'Test timed out in 50ms.').toBe(false))`,
    setup: `${slow} describe('suite', () => { beforeAll(() => { if (isFirst) undefined.x; }); it('a', () => {}); })`,
    cleanup: `${slow} afterAll(() => expect(isFirst).toBe(false))`,
    teardown: `afterAll(hangOnce, limit); it('passes', () => {})`,
    title: `it('stops on SIGTERM', hangOnce, limit)`,
    'simulator/a': slow,
  };
  const { status, lines, repeated } = runTests(specs);
  expect(lines.filter((line) => line.startsWith('FLAKY'))).toEqual([]);
  expect([status, repeated, lines.at(-1)]).toEqual([1, [], `1 passed, ${Object.keys(specs).length} failed`]);
});

it('fails if the second run times out, skips the test, or has an unhandled error', () => {
  const { status, lines, repeated } = runTests({
    again: `it('hangs', hang, 50)`,
    skipped: `it('passes', () => {}); it.runIf(isFirst)('hangs', hang, 50)`,
    unhandled: `it('leaks', () => hangOnce() ?? void Promise.reject(new Error()), limit)`,
  });
  expect(lines.filter((line) => line.endsWith('(failed again)'))).toHaveLength(3);
  expect([status, repeated, lines.at(-1)]).toEqual([
    1,
    ['again', 'skipped', 'unhandled'],
    '1 passed, 3 failed',
  ]);
});

it('does not let a timeout hide an unhandled error', () => {
  const { status, repeated } = runTests({
    slow,
    leak: `it('leaks', () => void Promise.reject(new Error()))`,
  });
  expect([status, repeated]).toEqual([1, []]);
});

it.each([
  ['test/e2e/server/start.spec.ts', true],
  ['test/e2e/server/ending.spec.ts', true],
  ['test/e2e/sdk/stops.spec.ts', true],
  ['test/product-simulator/product-simulator.spec.ts', true],
  ['test/robustness/clocks/clock-jumps.spec.ts', true],
  ['test/store-faults/cohort-limits.spec.ts', true],
  ['libs/center-api/src/line-diff.spec.ts', true],
  ['test/security/file-modes.spec.ts', true],
  ['test/e2e/grpc-interop/abuse.spec.ts', true],
  ['test/behavior/center/declared.spec.ts', false],
])('excludes %s: %s', (spec, isExcluded) => {
  expect(isNeverRepeated(repository, spec)).toBe(isExcluded);
});
