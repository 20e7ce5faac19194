import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { beforeAll, expect, it } from 'vitest';

const root = resolve(import.meta.dirname, '..');

/** Each source has one planted error, and is listed with the text that the linter must print for it. */
const planted = [
  ['Promise.resolve();', 'no-floating-promises'],
  ['[1].forEach(async () => undefined);', 'no-misused-promises'],
  ['await 1;', 'await-thenable'],
  ['export function f(a: 1 | 2) { switch (a) { case 1: return; } }', 'switch-exhaustiveness-check'],
  ['export const a = Buffer.alloc(1);', 'no-restricted-globals'],
  ['export class A { #a = 1; }', 'private name'],
  ["import type { A } from './a.js'; export let a: A;", 'import { type Name }'],
  ["import { A } from './a.js'; export let a: A;", 'Write `type A`'],
  ["export let a: import('./a.js').A;", 'at the top of the file'],
  ['export const MAX_SIZE = 1;', 'camelCase'],
  ["it('a', () => { if (a) return; });", 'An early return hides a skip'],
  ["it.each([])('a', () => { if (a) { return; } });", 'An early return hides a skip'],
  ["if (hasProgram(name)) { it('a', f); }", 'This condition hides a skip'],
];
const injected = "import { A } from './a.js'; @Injectable() export class B { constructor(readonly a: A) {} }";

let reported: string[];

beforeAll(() => {
  const folder = mkdtempSync(join(tmpdir(), 'conclave-lint-'));
  const sources = join(folder, 'libs/a/src');
  mkdirSync(sources, { recursive: true });
  for (const path of ['.oxlintrc.json', 'scripts/lint-rules.mjs'])
    cpSync(join(root, path), join(folder, path));
  writeFileSync(join(sources, 'tsconfig.json'), '{ "compilerOptions": { "strict": true, "types": [] } }');
  for (const [index, [source]] of planted.entries()) writeFileSync(join(sources, `${index}.ts`), source);
  writeFileSync(join(sources, 'injected.ts'), injected);
  const bin = join(root, 'node_modules/.bin');
  const env = { ...process.env, OXLINT_TSGOLINT_PATH: join(bin, 'tsgolint') };
  const options = { cwd: folder, env, encoding: 'utf8' } as const;
  reported = spawnSync(join(bin, 'oxlint'), ['--format=unix', 'libs'], options).stdout.split('\n');
  rmSync(folder, { recursive: true });
});

const reportOf = (name: string | number) => reported.filter((line) => line.includes(`/${name}.ts:`));

it.for(planted)('rejects %s', ([source, text]) => {
  const index = planted.findIndex(([each]) => each === source);
  expect(reportOf(index)).toEqual([expect.stringContaining(text)]);
});

it('accepts the import of a class that is injected', () => {
  expect(reportOf('injected')).toEqual([]);
});
