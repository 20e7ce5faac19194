import { spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { RedisServers } from '../../benchmark/latency/redis-servers.js';
import { adapted } from '../../docs/markdown.js';
import { type Sample, useSamples } from '../../docs/samples.js';
import { hasProgram, MemberProcess } from '../../members/member-process.js';
import { PackedPackages } from './packed-packages.js';
import { sampleErrors } from './page-samples.js';

const samples = await useSamples('sdk-programs');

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

function expectShownOutput({ location, code, output }: Sample): void {
  const { outputText } = ts.transpileModule(code, { compilerOptions: options, fileName: 'program.mts' });
  const file = join(folder, `${location.replaceAll(/\W+/g, '-')}.mjs`);
  writeFileSync(file, outputText);
  const env = {
    CONCLAVE_URL: `conclave://${member.address}?app=shop&env=dev&scope=app`,
    XDG_CACHE_HOME: folder,
  };
  const result = spawnSync(process.execPath, [file], { cwd: folder, env, encoding: 'utf8', timeout: 30_000 });
  expect(result).toMatchObject({ status: 0, stdout: `${output}\n`, stderr: '' });
}

describe('the programs of the SDK guide', () => {
  it.each(samples.takeAll(({ code }) => !code.includes('bullmq')))(
    'prints what $location shows',
    expectShownOutput,
  );

  it.runIf(hasProgram('redis-server'))(
    'locks an account in a BullMQ worker (install redis-server)',
    async () => {
      const redis = new RedisServers();
      onTestFinished(() => redis.remove());
      await redis.start(false, 1);
      const sample = samples.take('bullmq');
      expectShownOutput({ ...sample, code: adapted(sample.code, { '127.0.0.1:6379': redis.firstAddress }) });
    },
  );
});

describe('the samples of all pages', () => {
  it('type-check in a project as `nest new` of Nest 12 makes it', () => {
    expect(sampleErrors(packed.project, 12, undefined, ['docs/guides/sdk.md'])).toBe('');
  });
});
