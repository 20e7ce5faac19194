import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createClient } from '@conclave/client';
import ts from 'typescript';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { MemberProcess, repositoryRoot } from '../../members/member-process.js';
import { release } from '../sdk/release.js';
import { type BundleFormat, bundlers } from './bundlers.js';
import { PackedPackages } from './packed-packages.js';

/** Packages that Nest and terminus load on demand, and that this application does not have. */
const absent = [
  '@fastify/view',
  '@grpc/reflection',
  '@mikro-orm/core',
  '@nestjs/axios',
  '@nestjs/microservices',
  '@nestjs/mongoose',
  '@nestjs/platform-express',
  '@nestjs/sequelize',
  '@nestjs/typeorm',
  '@nestjs/websockets',
  'class-transformer/storage',
];

let packed: PackedPackages;
let member: MemberProcess;
let entry: string;

/** Compiles the program like `nest build`, for the bundlers. */
function compiled(): string {
  const source = readFileSync(join(repositoryRoot, 'test/e2e/packages/bundled-nest-program.ts'), 'utf8');
  return ts.transpileModule(source, {
    compilerOptions: {
      module: ts.ModuleKind.ES2022,
      target: ts.ScriptTarget.ES2022,
      experimentalDecorators: true,
      emitDecoratorMetadata: true,
    },
  }).outputText;
}

beforeAll(async () => {
  packed = PackedPackages.create();
  entry = join(packed.project, 'program.mjs');
  writeFileSync(entry, compiled());
  member = await MemberProcess.create('conclave');
  await member.start();
  const client = createClient({ endpoints: [member.address] });
  await release(client, 1n, { 'shop/billing': { format: 'yaml', content: 'retry.max: 5' } });
  await client.close();
});

afterAll(async () => {
  await member.remove();
  packed.remove();
});

/** `nest build --webpack` makes CommonJS. The other format is tested in full runs. */
const formats: readonly BundleFormat[] = process.env['CONCLAVE_FULL'] === '1' ? ['cjs', 'esm'] : ['cjs'];

describe.each(Object.keys(bundlers))('a Nest application that %s made one file of', (bundler) => {
  it.each(formats)('finds the optional packages that are in it, with none around: %s', async (format) => {
    const folder = packed.emptyFolder(`nest-${bundler}-${format}`);
    const file = join(folder, format === 'esm' ? 'program.mjs' : 'program.cjs');
    await bundlers[bundler]?.(entry, file, format, { absent, isOfBothFormats: true });
    // A job of the same name would log the runs that it has missed since the previous program.
    const job = `${bundler}-${format}`;
    const { stdout, stderr } = spawnSync(process.execPath, [file, member.address, job], {
      cwd: folder,
      encoding: 'utf8',
      timeout: 30_000,
    });
    expect(JSON.parse(stdout.trim() || 'null'), stderr).toEqual({
      retryMax: 5,
      fromService: [5, 'EUR'],
      health: 'up',
      isMetered: true,
    });
  });
});
