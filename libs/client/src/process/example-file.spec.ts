import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { filesIn } from './application-files.js';
import { findExampleFile } from './example-file.js';
import { planOf } from './process-plan.js';

const npm = { 'package.json': '{ "workspaces": ["apps/*"] }' };

it.each<[string, Record<string, string>, string[] | undefined]>([
  ['an npm workspace', npm, ['ROOT']],
  ['a Yarn workspace', { 'package.json': '\uFEFF{"workspaces":\r\n{"packages":[]}}' }, ['ROOT']],
  ['a pnpm workspace', { 'pnpm-workspace.yaml': '' }, ['ROOT']],
  ['an Nx workspace', { 'nx.json': '{}' }, ['ROOT']],
  ['a Nest monorepo', { 'nest-cli.json': '{ "monorepo": true }' }, ['ROOT']],
  ['an application with its own file', { ...npm, 'apps/api/.env.example': 'OWN=' }, ['OWN']],
  ['nested workspaces', { ...npm, 'apps/nx.json': '{}', 'apps/.env.example': 'INNER=' }, ['INNER']],
  ['a workspace with a stray file', { ...npm, 'apps/.env.example': 'STRAY=' }, ['ROOT']],
  ['a submodule', { ...npm, 'apps/api/.git': 'gitdir: ../../.git/modules/api\n' }, ['ROOT']],
  ['a plain package', { 'package.json': '{ "keywords": ["workspaces"] }', 'nest-cli.json': '{}' }, undefined],
  ['a separate repository', { ...npm, 'apps/api/.git/HEAD': '' }, undefined],
  ['a linked worktree', { ...npm, 'apps/.git': 'gitdir: /shop/.git/worktrees/fix\n' }, undefined],
])('finds the permitted names in %s', (_, files, names) => {
  const root = mkdtempSync(join(tmpdir(), 'conclave-workspace-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const [path, text] of Object.entries({ '.git/HEAD': '', '.env.example': 'ROOT=', ...files })) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }
  const input = { url: undefined, given: { app: 'shop' }, read: filesIn(join(root, 'apps/api')) };
  for (const entry of ['preload', 'run'] as const)
    expect(planOf(entry, input).variables?.only).toEqual(names);
});

it('ignores parent folders that the process may not read', () => {
  const read = (path: string): undefined => {
    if (path.startsWith('..')) throw new Error('access denied');
  };
  expect(findExampleFile(read)).toBeUndefined();
});
