import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { compile } from '../e2e/packages/compilers.js';
import { npmInstall } from '../e2e/packages/new-applications.js';
import { type PackedPackages, unpack } from '../e2e/packages/packed-packages.js';
import { withLinkedPackages } from '../members/locked-packages.js';
import { repositoryRoot } from '../members/member-process.js';
import { choices, type Shape } from './choices.js';

const sources = join(repositoryRoot, 'test/guest');

export const compilerOptions = {
  module: 'nodenext',
  target: 'ES2023',
  strict: true,
  skipLibCheck: true,
  experimentalDecorators: true,
  emitDecoratorMetadata: true,
  types: ['node'],
  typeRoots: [join(repositoryRoot, 'node_modules/@types')],
};

const imports = {
  '#integration': {
    'without-conclave': './application/without-conclave.js',
    default: './application/with-conclave.js',
  },
};

export function folderOf(packed: PackedPackages, { nest, format }: Pick<Shape, 'nest' | 'format'>): string {
  return packed.emptyFolder(`nest-${nest}/${format}`);
}

/** Locks the newest Nest packages, also across major versions, and the newest compatible versions of the others. */
function lockNewestNest(project: string): void {
  const file = join(project, 'package.json');
  const manifest = JSON.parse(readFileSync(file, 'utf8')) as { dependencies: Record<string, string> };
  for (const [name, version] of Object.entries(manifest.dependencies))
    manifest.dependencies[name] = name.startsWith('@nestjs/') ? 'latest' : `^${version}`;
  writeFileSync(file, JSON.stringify(manifest));
  const lockFile = join(project, 'package-lock.json');
  rmSync(lockFile);
  npmInstall(project, '--package-lock-only');
  const { packages } = JSON.parse(readFileSync(lockFile, 'utf8')) as {
    packages: Record<string, { version: string }>;
  };
  process.stdout.write(`The newest @nestjs/core is ${packages['node_modules/@nestjs/core'].version}.\n`);
}

/** Installs the locked packages of a project, and the packed SDK. */
export function installWithSdk(packed: PackedPackages, project: string): void {
  withLinkedPackages(project, () => npmInstall(project, '--omit=optional', '--prefer-offline'));
  const sdk = process.env['CONCLAVE_GUEST_SDK'] ?? packed.tarball('client');
  unpack(sdk, join(project, 'node_modules/@conclave/client'));
}

/** Installs one Nest version with the packed SDK, and compiles the application in each module format. */
export function install(packed: PackedPackages, nest: Shape['nest']): void {
  const project = packed.emptyFolder(`nest-${nest}`);
  cpSync(join(sources, `packages/nest-${nest}`), project, { recursive: true });
  if (process.env['CONCLAVE_GUEST_NEWEST'] === '1' && nest === Math.max(...choices.nest))
    lockNewestNest(project);
  installWithSdk(packed, project);
  for (const format of choices.format) {
    const folder = folderOf(packed, { nest, format });
    for (const name of ['application', 'choices.ts', 'protocol.ts'])
      cpSync(join(sources, name), join(folder, name), { recursive: true });
    writeFileSync(join(folder, 'package.json'), JSON.stringify({ type: format, imports }));
    writeFileSync(join(folder, '.env.example'), 'MODE=\n');
    expect(compile(folder, { compilerOptions })).toBe('');
  }
}
