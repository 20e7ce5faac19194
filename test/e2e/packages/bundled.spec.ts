import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { type ConclaveClient, createClient } from '@conclave/client';
import ts from 'typescript';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { MemberProcess, repositoryRoot } from '../../members/member-process.js';
import { release } from '../sdk/release.js';
import { type BundleFormat, bundlers } from './bundlers.js';
import { PackedPackages } from './packed-packages.js';

/** Prints each release of a document, and ends after a certain text. */
const program = `
import { createClient } from '@conclave/client';

const [endpoint, namespace] = process.argv.slice(2);
const config = { app: 'shop', env: 'dev', cache: false, report: false };
const client = createClient({ endpoints: [endpoint], config, scope: 'app' });
// The cron parser is loaded on first use, and must be in the bundle too.
void client.schedules.job(namespace, () => {}, { schedule: { expression: '0 0 1 1 *', timeZone: 'UTC' } }).stop();
client.config.document$(namespace).subscribe((view) => {
  console.log(JSON.stringify([view.format, Object.fromEntries(view.values)]));
  if (view.format === 'text') void client.close();
});
`;

const releases = [
  ['properties', 'limit=1'],
  ['json', '{"limit": 2}'],
  ['yaml', 'limit: 3'],
  ['text', 'four'],
] as const;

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

/** Compiles the program like `nest build`, for the bundlers. */
function nestProgram(): string {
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

let packed: PackedPackages;
let member: MemberProcess;
let client: ConclaveClient;
let entry: string;
let nestEntry: string;

beforeAll(async () => {
  packed = PackedPackages.create();
  entry = join(packed.project, 'program.mjs');
  writeFileSync(entry, program);
  nestEntry = join(packed.project, 'nest-program.mjs');
  writeFileSync(nestEntry, nestProgram());
  member = await MemberProcess.create('conclave');
  await member.start();
  client = createClient({ endpoints: [member.address] });
});

afterAll(async () => {
  await client.close();
  await member.remove();
  packed.remove();
});

const formats: readonly BundleFormat[] = ['esm', 'cjs'];

describe.each(Object.keys(bundlers))('an application that %s made one file of', (bundler) => {
  it.each(formats)('follows a document through every format, with no package around: %s', async (format) => {
    const name = `${bundler}-${format}`;
    const folder = packed.emptyFolder(name);
    const file = join(folder, format === 'esm' ? 'program.mjs' : 'program.cjs');
    expect(await bundlers[bundler]?.(entry, file, format)).toEqual([]);

    const child = spawn(process.execPath, [file, member.address, name], {
      cwd: folder,
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    onTestFinished(() => void child.kill());
    const ended = once(child, 'exit');
    const seen: unknown[] = [];
    for await (const line of createInterface(child.stdout)) {
      seen.push(JSON.parse(line));
      const next = releases[seen.length - 1];
      if (next === undefined) continue;
      const [documentFormat, content] = next;
      await release(client, BigInt(seen.length), { [`shop/${name}`]: { format: documentFormat, content } });
    }
    expect(await ended).toEqual([0, null]);
    expect(seen.slice(1)).toEqual([
      ['properties', { limit: '1' }],
      ['json', { limit: 2 }],
      ['yaml', { limit: 3 }],
      ['text', { '': 'four' }],
    ]);
  });
});

/** `nest build --webpack` makes CommonJS. The other format is tested in full runs. */
const nestFormats: readonly BundleFormat[] = process.env['CONCLAVE_FULL'] === '1' ? ['cjs', 'esm'] : ['cjs'];

describe.each(Object.keys(bundlers))('a Nest application that %s made one file of', (bundler) => {
  beforeAll(async () => {
    await release(client, 1n, { 'shop/billing': { format: 'yaml', content: 'retry.max: 5' } });
  });

  it.each(nestFormats)('finds the optional packages that are in it, with none around: %s', async (format) => {
    const folder = packed.emptyFolder(`nest-${bundler}-${format}`);
    const file = join(folder, format === 'esm' ? 'program.mjs' : 'program.cjs');
    await bundlers[bundler]?.(nestEntry, file, format, { absent, isOfBothFormats: true });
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
