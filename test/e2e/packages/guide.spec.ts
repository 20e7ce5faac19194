import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { RedisServers } from '../../benchmark/latency/redis-servers.js';
import { readPage } from '../../docs/markdown.js';
import { hasProgram, MemberProcess, repositoryRoot } from '../../members/member-process.js';
import { PackedPackages } from './packed-packages.js';
import { sampleErrors } from './page-samples.js';

const pages = ['docs/guides/sdk.md', 'docs/reference/sdk-behavior.md', 'docs/reference/locks.md'];

/** The programs of the guide and its reference pages, with their chapters. */
function programs(): [chapter: string, code: string][] {
  const parts = pages.flatMap((page) => readFileSync(join(repositoryRoot, page), 'utf8').split(/^## /m));
  return parts.flatMap((part): [string, string][] => {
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

function compile(chapter: string, code: string): string {
  const here = code.replace('127.0.0.1:2379', member.address);
  const { outputText } = ts.transpileModule(here, { compilerOptions: options, fileName: 'program.mts' });
  const file = join(folder, `${chapter.replaceAll(/\W+/g, '-')}.mjs`);
  writeFileSync(file, outputText);
  return file;
}

describe('the guide', () => {
  it('has a program in every chapter that is about doing something', () => {
    expect(programs().map(([chapter]) => chapter)).toEqual([
      'Follow a release',
      'Connect',
      'Watch',
      'Locks',
      'Services and topics',
      'Watches',
      'Schedule claims',
      'Guarded writes without SQL',
    ]);
  });

  const [worker, ...others] = programs();

  it('has a worker that runs until SIGTERM, and then closes its client', async () => {
    const env = { ...process.env, XDG_CACHE_HOME: folder };
    const child = spawn(process.execPath, [compile(...worker)], { cwd: folder, env });
    onTestFinished(() => void child.kill('SIGKILL'));
    const exit = once(child, 'exit');
    expect(String(await once(child.stdout, 'data'))).toBe('retry.max is 3\n');
    child.kill('SIGTERM');
    expect(await exit).toEqual([0, null]);
  });

  it.each(others)('has a program that runs to its end: %s', (chapter, code) => {
    const file = compile(chapter, code);
    const { status, stdout, stderr } = spawnSync(process.execPath, [file], {
      cwd: folder,
      encoding: 'utf8',
      timeout: 30_000,
    });
    expect({ status, stderr }, stdout).toEqual({ status: 0, stderr: '' });
    expect(stdout).not.toBe('');
  });
});

describe.runIf(hasProgram('redis-server'))('the RxJS guide (install redis-server)', () => {
  const redis = new RedisServers();
  beforeAll(() => redis.start(false, 1));
  afterAll(() => redis.remove());
  const chapters = readPage('docs/guides/rxjs.md').split(/^## /m).slice(1);

  it.each(chapters.map((text) => [text.split('\n')[0], text]))(
    'prints what it shows: %s',
    (chapter, text) => {
      const [, code, output] = /^```ts\n([^]*?)^```\n\n```text\n([^]*?)^```$/m.exec(text)!;
      const file = compile(chapter, code.replace('127.0.0.1:6379', redis.firstAddress));
      const env = { ...process.env, XDG_CACHE_HOME: folder };
      const result = spawnSync(process.execPath, [file], {
        cwd: folder,
        env,
        encoding: 'utf8',
        timeout: 30_000,
      });
      expect(result).toMatchObject({ status: 0, stdout: output, stderr: '' });
    },
  );
});

describe('the samples of all pages', () => {
  it('type-check in a project as `nest new` of Nest 12 makes it', () => {
    expect(sampleErrors(packed.project, 12, undefined, ['docs/guides/rxjs.md'])).toBe('');
  });
});
