import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { flakyFilesMax } from './test-retry.mjs';
import { tiers } from './test-tiers.mjs';

/** Each tier reports one test and five files, and the tier in FAILING fails. Later tiers have slower files. */
const npm = `
tier=\${5#--tier=}
number=$(printf '%s\\n' ${tiers.join(' ')} | grep -nx "$tier" | cut -d: -f1)
for file in 1 2 3 4 5; do echo "   $number$file.0 s  $tier  test/$file.spec.ts"; done
[ "$number" -gt "$FLAKY_TIERS" ] || echo "FLAKY $tier.spec.ts: Test timed out"
echo "0 skipped, 0 of them unexpected"
[ "$tier" != "$FAILING" ] || { echo "0 passed, 1 failed"; exit 1; }
echo "1 passed, 0 failed"`;

const oxlint = resolve(import.meta.dirname, '../node_modules/oxlint/bin/oxlint');

/** Each check fails if FAILING names its stage. The linter is the real one. */
const commands = {
  npm,
  node: 'echo; case "$FAILING $*" in patches*check-patches* | build*bootstrap.mjs) exit 1 ;; esac',
  oxfmt: '[ "$FAILING" != format ]',
  oxlint: `"${process.execPath}" "${oxlint}" --deny no-debugger`,
  tsc: '[ "$FAILING" != types ]',
};

/** Runs a copy of the script, on a clock that starts a day late and with commands that return at once. */
function runCi(failing = '', flakyTiers = 0): { status: number | null; lines: string[] } {
  const root = mkdtempSync(join(tmpdir(), 'conclave-ci-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  cpSync(resolve(import.meta.dirname, '../.ci'), join(root, '.ci'), { recursive: true });
  const bin = join(root, 'node_modules/.bin');
  mkdirSync(bin, { recursive: true });
  writeFileSync(join(root, 'source.js'), failing === 'lint' ? 'debugger;' : 'export const one = 1;');
  for (const [name, script] of Object.entries(commands))
    writeFileSync(join(bin, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  const env = {
    PATH: `${bin}:/usr/bin:/bin`,
    SECONDS: '86400',
    FAILING: failing,
    FLAKY_TIERS: String(flakyTiers),
  };
  const { status, stdout } = spawnSync('bash', ['.ci/run'], { cwd: root, env, encoding: 'utf8' });
  return { status, lines: stdout.trimEnd().split('\n') };
}

it('runs every tier, however long the run has taken', () => {
  const { status, lines } = runCi();
  const passed = lines.flatMap((line) => /^ok +(\w+)/.exec(line)?.[1] ?? []);
  expect(passed).toEqual(expect.arrayContaining([...tiers]));
  expect([status, lines.at(-1)]).toEqual([0, `${tiers.length} passed, 0 failed`]);
});

it.each(['quick', 'upgrade', 'simulation'])(
  'fails if the %s tier fails, and still runs the others',
  (tier) => {
    const { status, lines } = runCi(tier);
    expect([status, lines.at(-1)]).toEqual([1, `${tiers.length - 1} passed, 1 failed`]);
  },
);

it.each(['build', 'types', 'lint', 'format', 'patches'])('ends before the tiers if %s fails', (stage) => {
  const { status, lines } = runCi(stage);
  expect(lines.findLast((line) => /^== \w+$/.test(line))).toBe(`== ${stage}`);
  expect([status, lines.at(-1)]).toEqual([1, '0 passed, 1 failed']);
});

it.each([
  [flakyFilesMax, 0],
  [flakyFilesMax + 1, 1],
])('lists %d flaky files of different tiers, and exits with %d', (count, failed) => {
  const { status, lines } = runCi('', count);
  expect(lines.filter((line) => /^ +FLAKY .*timed out$/.test(line))).toHaveLength(count);
  expect([status, lines.at(-1)]).toEqual([failed, `${tiers.length} passed, ${failed} failed`]);
});

it('lists the 20 slowest files of all tiers before the summary', () => {
  const { lines } = runCi();
  const end = lines.findIndex((line) => line.startsWith('== summary'));
  const seconds = lines.slice(lines.indexOf('== slowest files') + 1, end).map(parseFloat);
  expect(seconds).toEqual([60, 50, 40, 30].flatMap((tier) => [5, 4, 3, 2, 1].map((file) => tier + file)));
});
