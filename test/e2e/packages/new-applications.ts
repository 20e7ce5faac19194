import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { withLinkedPackages } from '../../members/locked-packages.js';
import { repositoryRoot } from '../../members/member-process.js';
import { releaseEnvironment } from '../../members/released-program.js';
import { type PackedPackages } from './packed-packages.js';
import { type NestVersion } from './page-samples.js';
import { type Packages, printPeers, withNewestPeers } from './peer-versions.js';

export interface Application {
  readonly name: string;
  /** With Nest, the sources are those of examples/nest-app, and otherwise those of examples/node-worker. */
  readonly nest?: NestVersion;
  readonly type: 'commonjs' | 'module';
  readonly packages: Packages;
  readonly compilerOptions: object;
  /** The command that runs its tests. */
  readonly test?: readonly string[];
}

const peerApplication = join(repositoryRoot, 'test/e2e/packages/peer-application.ts');

const strict = {
  strict: true,
  noUncheckedIndexedAccess: true,
  experimentalDecorators: true,
  emitDecoratorMetadata: true,
  outDir: 'dist',
  rootDir: 'src',
  sourceMap: true,
  skipLibCheck: true,
};
const commonJs = {
  ...strict,
  module: 'commonjs',
  moduleResolution: 'node',
  target: 'ES2021',
  lib: ['ES2021'],
};
const nodeNext = {
  ...strict,
  module: 'nodenext',
  moduleResolution: 'nodenext',
  target: 'ES2023',
  types: ['node'],
};
const jest = {
  // The build has already checked the types of the specs.
  transform: { '\\.ts$': ['ts-jest', { isolatedModules: true }] },
  testEnvironment: 'node',
  moduleFileExtensions: ['js', 'json', 'ts'],
  rootDir: 'src',
  testRegex: '.*\\.spec\\.ts$',
  moduleNameMapper: { '^(\\.{1,2}/.*)\\.js$': '$1' },
};
const nest = (major: NestVersion, schedule: number, config: number): Packages => ({
  '@nestjs/common': `^${major}.0.0`,
  '@nestjs/core': `^${major}.0.0`,
  '@nestjs/testing': `^${major}.0.0`,
  '@nestjs/schedule': `^${schedule}.0.0`,
  '@nestjs/config': `^${config}.0.0`,
  '@nestjs/terminus': `^${major}.0.0`,
  // For the samples of the documents.
  '@types/pg': '^8.0.0',
  mysql2: '^3.0.0',
  pg: '^8.0.0',
  'prom-client': '^15.0.0',
  typeorm: '^1.0.0',
  'class-transformer': '^0.5.1',
  'class-validator': '^0.14.0',
  'reflect-metadata': '^0.2.0',
  rxjs: '^7.8.0',
});

export const applications: readonly Application[] = [
  {
    name: 'nest10',
    nest: 10,
    // As `nest new` made it then: CommonJS, the old module resolution, Jest.
    type: 'commonjs',
    packages: {
      ...nest(10, 4, 3),
      'reflect-metadata': '^0.1.13',
      typescript: '~5.1.3',
      // Later versions need TypeScript 5.6.
      '@types/node': '^20.19.0',
      jest: '^29.5.0',
      'ts-jest': '^29.1.0',
      '@types/jest': '^29.5.2',
    },
    compilerOptions: commonJs,
    test: ['jest', '--runInBand'],
  },
  {
    name: 'nest11',
    nest: 11,
    type: 'commonjs',
    packages: {
      // The reference application has version 6 of the scheduler.
      ...nest(11, 5, 4),
      typescript: '~5.7.3',
      jest: '^29.7.0',
      'ts-jest': '^29.2.5',
      '@types/jest': '^29.5.14',
    },
    compilerOptions: { ...nodeNext, isolatedModules: true },
    test: ['jest', '--runInBand'],
  },
  {
    name: 'nest12',
    nest: 12,
    type: 'module',
    packages: { ...withNewestPeers(nest(12, 12, 12)), typescript: '~6.0.3', vitest: '^4.1.12' },
    compilerOptions: { ...nodeNext, isolatedModules: true },
    test: ['vitest', 'run'],
  },
  {
    name: 'node-esm',
    type: 'module',
    packages: { rxjs: '^7.8.0', typescript: '~6.0.3' },
    compilerOptions: { ...nodeNext, skipLibCheck: false },
  },
  {
    name: 'node-cjs',
    type: 'commonjs',
    packages: { rxjs: '^7.8.0', typescript: '~5.9.0' },
    compilerOptions: { ...nodeNext, skipLibCheck: false },
  },
];

/** Creates the application outside the repository, installs its packages with npm, and returns its folder. */
export function install(application: Application, packed: PackedPackages): string {
  const { name, type, packages, test } = application;
  const folder = packed.emptyFolder(name);
  const from = join(repositoryRoot, 'examples', application.nest ? 'nest-app' : 'node-worker');
  mkdirSync(join(folder, 'src'));
  for (const file of readdirSync(join(from, 'src')))
    writeFileSync(
      join(folder, 'src', file),
      adapted(readFileSync(join(from, 'src', file), 'utf8'), application),
    );
  if (application.nest) cpSync(peerApplication, join(folder, 'src/peer-application.ts'));
  if (test?.[0] === 'vitest') cpSync(join(from, 'vitest.config.ts'), join(folder, 'vitest.config.ts'));
  const dependencies = {
    '@conclave/client': `file:${packed.tarball('client')}`,
    '@conclave/server': `file:${packed.tarball('server')}`,
    '@types/node': '^26.0.0',
    ...packages,
  };
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ name, type, dependencies, jest }));
  if (test?.[0] === 'jest') lockIndirectPackages(folder, packages);
  npmInstall(folder, '--package-lock-only');
  withLinkedPackages(folder, () => npmInstall(folder));
  printPeers(`the application ${name}`, folder);
  return folder;
}

export function npmInstall(cwd: string, ...flags: readonly string[]): void {
  const env = { ...process.env, ...releaseEnvironment };
  const quiet = ['--no-audit', '--no-fund', '--ignore-scripts', '--loglevel=error'];
  execFileSync('npm', ['install', ...quiet, ...flags], { cwd, env });
}

/** Takes the hundreds of dependencies of Jest from the reference application, so that npm need not resolve them. */
function lockIndirectPackages(folder: string, direct: Packages): void {
  const text = readFileSync(join(repositoryRoot, 'examples/adopted-app/package-lock.json'), 'utf8');
  const lock = JSON.parse(text) as { packages: object };
  const indirect = Object.entries(lock.packages).filter(([path]) => {
    const [, name] = path.split(/\/?node_modules\//);
    // A sample imports the version of cron that @nestjs/schedule has chosen.
    return name !== undefined && !/^(@nestjs\/|cron$)/.test(name) && !(name in direct);
  });
  writeFileSync(
    join(folder, 'package-lock.json'),
    JSON.stringify({ ...lock, packages: Object.fromEntries(indirect) }),
  );
}

/** Replaces the test runner's name, and the top-level await that CommonJS lacks. */
function adapted(source: string, { type, test }: Application): string {
  const text = test?.[0] === 'jest' ? source.replace("from 'vitest'", "from '@jest/globals'") : source;
  if (type === 'module' || !/^await /m.test(text)) return text;
  const [, imports, body] = /^((?:\/\/.*\n|import .*\n)*)([^]*)$/.exec(text)!;
  return `${imports}async function main(): Promise<void> {\n${body}}\nvoid main();\n`;
}
