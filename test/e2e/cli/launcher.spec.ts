import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { repositoryRoot } from '../../members/member-process.js';

let checkout: string;

beforeEach(() => {
  checkout = mkdtempSync(join(tmpdir(), 'conclave-launcher-'));
  for (const path of ['bin', 'package.json'])
    cpSync(join(repositoryRoot, path), join(checkout, path), { recursive: true });
});

afterEach(() => rmSync(checkout, { recursive: true }));

const link = (path: string): void => symlinkSync(join(repositoryRoot, path), join(checkout, path));
const run = (line: string) =>
  spawnSync(process.execPath, [join(checkout, 'bin/conclave'), ...line.split(' ')], { encoding: 'utf8' });

it('prints help without a build', () => {
  expect(run('help --all').stdout).toContain('Daily commands:');
  link('node_modules');
  expect(run('help dev').stdout).toContain('Usage: conclave dev');
});

it.each(['server --version', 'config get --help'])(
  'runs %s without the local parser, once it is built',
  (line) => {
    for (const file of ['local-program.mjs', 'help.mjs']) rmSync(join(checkout, 'bin', file));
    expect(run(line)).toMatchObject({ status: 1, stderr: expect.stringContaining('run `npm start`') });
    link('apps');
    expect(run(line)).toMatchObject({ status: 0, stdout: expect.stringContaining('conclave ') });
  },
);
