import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { repositoryRoot } from './source-tree.js';

const sections = ['dependencies', 'devDependencies', 'optionalDependencies', 'peerDependencies'] as const;
type Manifest = Partial<Record<(typeof sections)[number], Readonly<Record<string, string>>>>;

/** Packages that no source loads by name: the file that needs each one, and the text that shows it. */
const indirectUses: Readonly<Record<string, readonly [file: string, text: string]>> = {
  '@conclave/server': ['libs/client/src/testing/server-package.ts', "'@conclave/server/embed'"],
  '@nestjs/cli': ['nest-cli.json', 'nest-cli'],
  '@types/node': ['tsconfig.base.json', '"node"'],
  '@typescript/native': ['scripts/build-steps.mjs', '@typescript/native/bin/tsc'],
  oxfmt: ['.ci/run', '.bin/oxfmt'],
  oxlint: ['.ci/run', '.bin/oxlint'],
  'oxlint-tsgolint': ['.oxlintrc.json', '"typeAware": true'],
  'sql.js': ['test/e2e/sdk/failures/typeorm-gate.spec.ts', "type: 'sqljs'"],
  'ts-proto': ['buf.gen.yaml', 'protoc-gen-ts_proto'],
  // An optional peer of the SDK, which states the versions whose DataSource it accepts.
  typeorm: ['libs/client/src/concurrency/fencing/typeorm-fencing-gate.ts', 'DataSource'],
};

const read = (path: string): string => readFileSync(join(repositoryRoot, path), 'utf8');
const entriesOf = (folder: string) => readdirSync(join(repositoryRoot, folder), { withFileTypes: true });

function sourcesIn(folder: string): string[] {
  return entriesOf(folder).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (/^(\..*|node_modules|dist)$/.test(entry.name) || join(repositoryRoot, path) === import.meta.filename)
      return [];
    if (entry.isDirectory()) return sourcesIn(path);
    return /\.(tsx?|[cm]?js)$/.test(path) || folder === 'bin' ? [read(path)] : [];
  });
}

/** The packages that sources import, pass first to a loader, or run from `node_modules`. */
function loadedBy(sources: readonly string[]): ReadonlySet<string> {
  const load =
    /(?:\b(?:from|import) ['"]|\b(?:import|require|resolve|\w*Peer)(?:<.*>)?\(\s*'|node_modules\/)((?:@[\w.-]+\/)?[\w.-]+)/g;
  return new Set(sources.flatMap((text) => [...text.matchAll(load)].map(([, name]) => name)));
}

function unusedIn(manifest: Manifest, loaded: ReadonlySet<string>): string[] {
  const isUsed = (name: string): boolean => {
    if (loaded.has(name)) return true;
    if (Object.hasOwn(indirectUses, name)) return read(indirectUses[name][0]).includes(indirectUses[name][1]);
    // lmdb loads the binary of its platform.
    if (name.startsWith('@lmdb/')) return loaded.has('lmdb');
    return name.startsWith('@types/') && loaded.has(name.slice('@types/'.length));
  };
  return sections.flatMap((section) => Object.keys(manifest[section] ?? {})).filter((name) => !isUsed(name));
}

describe('dependencies', () => {
  const workspaces = ['apps', 'libs'].flatMap((parent) =>
    entriesOf(parent).map(({ name }) => join(parent, name)),
  );
  const packages = ['.', ...workspaces].filter((folder) =>
    existsSync(join(repositoryRoot, folder, 'package.json')),
  );

  it.each(packages)('of the package in %s are all used', (folder) => {
    const manifest = JSON.parse(read(join(folder, 'package.json'))) as Manifest;
    expect(unusedIn(manifest, loadedBy(sourcesIn(folder)))).toEqual([]);
  });

  it('that are only mentioned count as unused', () => {
    const devDependencies = { a: '1', '@b/c': '1', '@types/a': '1', d: '1', '@types/d': '1' };
    const source = "import a from 'a'; await import('@b/c/part'); log('d');";
    expect(unusedIn({ devDependencies }, loadedBy([source]))).toEqual(['d', '@types/d']);
  });

  it('are locked without a registry host', () => {
    for (const file of [
      'package-lock.json',
      'examples/adopted-app/package-lock.json',
      'site/package-lock.json',
      ...entriesOf('test/guest/packages').map(({ name }) => `test/guest/packages/${name}/package-lock.json`),
    ])
      expect(read(file).match(/"resolved": "https?:.*/g)).toBeNull();
  });
});
