import { startEmbedded } from '@conclave/client/testing';
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { repositoryRoot } from '../../members/member-process.js';
import { hasRelease, latestRelease } from '../../members/released-program.js';
import { type Command } from './command.js';
import { compile } from './compilers.js';
import { startExample } from './example-process.js';
import { PackedPackages } from './packed-packages.js';

/** What an example prints when it works, and how it ends. */
const expectations: Readonly<Record<string, (example: Command) => Promise<void>>> = {
  'nest-app': async (example) => {
    await example.prints(/paid invoice 2026-1 under token/, /retries: /);
    expect(await example.stop()).toBe('SIGTERM');
  },
  'node-worker': async (example) => {
    await example.prints(/leads, term/, /paid up to/);
    expect(await example.stop(), example.output).toBe(0);
  },
  'from-etcd3': async (example) => {
    await example.exits(0);
    expect(example.output).toContain('the same results with both');
  },
};

const compilerOptions = {
  composite: false,
  incremental: false,
  customConditions: [],
  rootDir: '.',
  outDir: 'dist',
};

function git(...args: readonly string[]): Buffer {
  return execFileSync('git', args, { cwd: repositoryRoot, maxBuffer: 2 ** 30 });
}

describe.skipIf(!hasRelease(latestRelease))('the examples of the latest release, on the packed SDK', () => {
  let packed: PackedPackages;
  let folder: string;
  let errors: string;

  beforeAll(() => {
    packed = PackedPackages.create();
    folder = join(packed.project, 'released');
    mkdirSync(folder);
    execFileSync('tar', ['x', '-C', folder], { input: git('archive', `${latestRelease}:examples`) });
    const base = join(repositoryRoot, 'tsconfig.base.json');
    writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
    errors = compile(folder, {
      extends: base,
      compilerOptions,
      include: ['*/src/**/*.ts'],
      exclude: ['adopted-app'],
    });
  });

  afterAll(() => packed.remove());

  it('compile', () => {
    expect(errors).toBe('');
  });

  it('run without a warning about options', async () => {
    await Promise.all(
      Object.entries(expectations).map(async ([name, expectation]) => {
        const member = await startEmbedded({ port: 0 });
        onTestFinished(() => member.stop());
        const example = startExample(name, member.address!, join(folder, 'dist'));
        await expectation(example);
        expect(example.output).not.toContain('unknown-option');
      }),
    );
  });

  it('are unchanged where money-transfer.spec.ts runs them from examples/', () => {
    const changed = git(
      'diff',
      '--name-only',
      '--diff-filter=MD',
      latestRelease,
      '--',
      'examples/money-transfer/src',
    );
    expect(changed.toString(), 'run the released copy in this spec before you change it').toBe('');
  });
});
