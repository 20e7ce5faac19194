import { spawnSync } from 'node:child_process';
import { mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { TestSummary } from './test-summary.mjs';

const root = realpathSync(mkdtempSync(join(tmpdir(), 'conclave-summary-')));
afterAll(() => rmSync(root, { recursive: true }));

const newSummary = (isStrict: boolean) =>
  new TestSummary({ root, isStrict, expected: [['skips.spec.js', 'long']] });

function runVitest(specs: Record<string, string>): [report: string, exitCode: number | null] {
  for (const [name, code] of Object.entries(specs)) writeFileSync(join(root, name), code);
  const report = join(root, 'report.json');
  const vitest = resolve(import.meta.dirname, '../node_modules/vitest/vitest.mjs');
  const args = [
    vitest,
    'run',
    '--globals',
    `--reporter=${join(import.meta.dirname, 'test-report.mjs')}`,
    ...Object.keys(specs),
  ];
  const env = { ...process.env, CONCLAVE_TEST_REPORT: report };
  return [report, spawnSync(process.execPath, args, { cwd: root, env }).status];
}

it('counts every kind of skip, and fails on unexpected ones only in strict mode', () => {
  const run = runVitest({
    'skips.spec.js': `
      it('passes', () => {});
      it.skip('long', () => {});
      it.todo('planned');
      it('at run time', ({ skip }) => skip());
      describe.skipIf(true)('suite', () => it('test', () => {}));`,
  });
  for (const isStrict of [false, true]) {
    const summary = newSummary(isStrict);
    summary.addRun(...run);
    summary.addMissingPackage('etcd-server');
    expect(summary.lines()).toEqual([
      'Unexpected skip: skips.spec.js > planned',
      'Unexpected skip: skips.spec.js > at run time',
      'Unexpected skip: skips.spec.js > suite test',
      'Unexpected skip: tests that need the package etcd-server',
      '5 skipped, 4 of them unexpected',
      isStrict ? '1 passed, 4 failed' : '1 passed, 0 failed',
    ]);
  }
});

it('counts failed tests, and specs that do not load or register no test', () => {
  const summary = newSummary(false);
  const specs = {
    'broken.spec.js': 'throw new Error()',
    'empty.spec.js': '',
    'wrong.spec.js': "it('adds', () => expect(1 + 1).toBe(3))",
  };
  summary.addRun(...runVitest(specs));
  expect(summary.failures.sort()).toEqual(['broken.spec.js', 'empty.spec.js', 'wrong.spec.js > adds']);
});

it('counts an unhandled rejection and a missing report', () => {
  const summary = newSummary(false);
  summary.addRun(...runVitest({ 'leak.spec.js': "it('leaks', () => void Promise.reject(new Error()))" }));
  summary.addRun(join(root, 'absent.json'), 0);
  expect(summary.lines().at(-1)).toBe('1 passed, 2 failed');
});
