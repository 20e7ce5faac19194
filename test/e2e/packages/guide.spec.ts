import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { MemberProcess, repositoryRoot } from '../../members/member-process.js';
import { PackedPackages } from './packed-packages.js';

/** The programs of the guide, with their chapters. */
function programs(): [chapter: string, code: string][] {
  const guide = readFileSync(join(repositoryRoot, 'docs/guides/sdk.md'), 'utf8');
  return guide.split(/^## /m).flatMap((part): [string, string][] => {
    const [chapter = ''] = part.split('\n');
    return [...part.matchAll(/^```ts\n([^]*?)^```$/gm)].map(([, code = '']) => [chapter, code]);
  });
}

const options: ts.CompilerOptions = {
  module: ts.ModuleKind.NodeNext,
  moduleResolution: ts.ModuleResolutionKind.NodeNext,
  target: ts.ScriptTarget.ES2022,
  lib: ['lib.es2022.d.ts', 'lib.esnext.disposable.d.ts'],
  types: ['node'],
  strict: true,
  skipLibCheck: true,
};

let packed: PackedPackages;
let member: MemberProcess;
let folder: string;

beforeAll(async () => {
  packed = PackedPackages.create();
  folder = join(packed.project, 'guide');
  mkdirSync(folder);
  member = await MemberProcess.create('conclave');
  await member.start();
});

afterAll(async () => {
  await member.remove();
  packed.remove();
});

describe('the guide', () => {
  it('has a program in every chapter that is about doing something', () => {
    expect(programs().map(([chapter]) => chapter)).toEqual([
      'Connect',
      'Configuration',
      'Watch',
      'Locks',
      'Fencing',
      'Elections',
      'Schedules',
      'Services and topics',
    ]);
  });

  it.each(programs())('has a program that runs to its end: %s', (chapter, code) => {
    const here = code.replace('127.0.0.1:2379', member.address);
    const { outputText } = ts.transpileModule(here, { compilerOptions: options, fileName: 'program.mts' });
    const file = join(folder, `${chapter.replaceAll(/\W+/g, '-')}.mjs`);
    writeFileSync(file, outputText);
    const { status, stdout, stderr } = spawnSync(process.execPath, [file], {
      cwd: folder,
      encoding: 'utf8',
      timeout: 30_000,
    });
    expect({ status, stderr }, stdout).toEqual({ status: 0, stderr: '' });
    expect(stdout).not.toBe('');
  });
});

// In every run, applications.spec.ts does the same in a project that npm has installed.
describe.runIf(process.env['CONCLAVE_FULL'] === '1')('the samples of all pages', () => {
  it('type-check in a project as `nest new` of Nest 12 makes it', () => {
    const { status, stdout, stderr } = spawnSync(
      process.execPath,
      [join(repositoryRoot, 'scripts/check-samples.mjs'), packed.project, '12'],
      { encoding: 'utf8' },
    );
    expect({ status, stdout, stderr }).toEqual({ status: 0, stdout: '', stderr: '' });
  });
});
