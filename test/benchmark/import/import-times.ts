import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { type CenterClient, CenterError } from '@conclave/center-api';
import { runCommand } from '../../e2e/server/command.js';
import { conclaveProgram } from '../../members/member-process.js';
import { type Limit } from '../cluster/limit.js';
import { median } from '../rounds.js';
import { ImportFixture } from './import-fixture.js';

const namespace = { env: 'dev', app: 'shop', namespace: 'billing' };
const rejectionMsMax = 1_000;
const rejectionMegabytesMax = 300;

type Request = (api: CenterClient) => Promise<unknown>;

const saving =
  (content: () => string): Request =>
  (api) =>
    api.saveDraft(namespace, { content: content(), seen: '0' });
const setting =
  (paths: () => readonly string[]): Request =>
  (api) =>
    api.editDraft(namespace, { set: Object.fromEntries(paths().map((path) => [path, 1])) });

const oversized: Readonly<Record<string, Request>> = {
  'a path with 20,000 levels': setting(() => [`${'a.'.repeat(19_999)}a`]),
  '3,000 aliases of 100 KB': saving(() => `a: &a ${'x'.repeat(100_000)}\nb:\n${'- *a\n'.repeat(3_000)}`),
  'an edit of 60,000 keys': setting(() => Array.from({ length: 60_000 }, (_, at) => `key${at}`)),
  'a draft of 20 MB': saving(() => `a: ${'x'.repeat(20_000_000)}\n`),
};

/** Measures how import time grows with the number of files, and what it costs to reject oversized input. */
export async function measureImport(isQuick: boolean): Promise<Limit[]> {
  const limits = await growth(isQuick ? 2 : 100, isQuick ? 1 : 3);
  for (const [name, request] of Object.entries(oversized))
    limits.push(...(await withCenter((fixture) => rejectedRequest(fixture, name, request))));
  return [...limits, ...(await withCenter(rejectedZip))];
}

/** Every figure gets a new store and a new center process, so that none inherits another's rows or peak memory. */
async function withCenter<T>(measure: (fixture: ImportFixture) => Promise<T>): Promise<T> {
  const fixture = await ImportFixture.start();
  try {
    await fixture.api.createEnv({ name: 'dev' });
    return await measure(fixture);
  } finally {
    await fixture.end();
  }
}

async function growth(count: number, rounds: number): Promise<Limit[]> {
  const [small, large]: number[][] = [[], []];
  for (let round = 0; round < rounds; round += 1) {
    process.stderr.write(`import: round ${round + 1} of ${rounds}\n`);
    small.push(await withCenter((fixture) => importSeconds(fixture, count)));
    large.push(await withCenter((fixture) => importSeconds(fixture, 10 * count)));
  }
  const note = `CLI, zip archive, 20 keys per file; median of ${rounds}`;
  return [
    { name: `import of ${count} files`, unit: 's', value: median(small), atMost: undefined, note },
    { name: `import of ${10 * count} files`, unit: 's', value: median(large), atMost: undefined, note },
    {
      name: 'time for ten times the files',
      unit: 'ratio',
      value: median(large) / median(small),
      atMost: 12,
      note: 'linear: 10',
    },
  ];
}

async function importSeconds(fixture: ImportFixture, count: number): Promise<number> {
  const content = Array.from({ length: 20 }, (_, at) => `key${at}: value ${at}\n`).join('');
  const files = Array.from(
    { length: count },
    (_, at) => [`app${Math.floor(at / 10)}/n${at}.yaml`, content] as const,
  );
  const archive = fixture.zip(Object.fromEntries(files));
  const words = ['config', 'import', archive, '--create', '--center', fixture.center.url];
  const started = performance.now();
  // The fixture's time limit for commands is too short for a slow disk.
  await promisify(execFile)(process.execPath, [conclaveProgram, ...words], { timeout: 600_000 });
  return (performance.now() - started) / 1_000;
}

async function rejectedRequest(fixture: ImportFixture, name: string, request: Request): Promise<Limit[]> {
  const { api } = fixture;
  await api.createApp({ name: namespace.app });
  await api.createNamespace(namespace.app, { name: namespace.namespace });
  const started = performance.now();
  const error = await request(api).catch((thrown: unknown) => thrown);
  const ms = performance.now() - started;
  if (!(error instanceof CenterError) || error.code !== 'invalid')
    throw new Error(`${name} was not rejected as invalid: ${String(error)}`);
  const { pid } = fixture.center.member;
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim().split(' ');
  const peaks = [pid, ...children].map((each) => peakMegabytes(readFileSync(`/proc/${each}/status`, 'utf8')));
  return rejectionLimits(name, ms, Math.max(...peaks), 'the larger of member and center');
}

async function rejectedZip(fixture: ImportFixture): Promise<Limit[]> {
  const archive = fixture.zip({ 'shop/big.yaml': Buffer.alloc(200_000_000, 'x') });
  const probe = join(fixture.folder(), 'probe.cjs');
  writeFileSync(
    probe,
    "process.on('exit', () => console.log(require('node:fs').readFileSync('/proc/self/status', 'utf8')));",
  );
  const words = ['config', 'import', archive, '--create', '--center', fixture.center.url];
  const started = performance.now();
  const { code, stdout, stderr } = await runCommand(process.execPath, [
    '--require',
    probe,
    conclaveProgram,
    ...words,
  ]);
  const ms = performance.now() - started;
  if (code !== 2 || !stderr.includes('shop/big.yaml')) throw new Error(`the zip was not rejected: ${stderr}`);
  return rejectionLimits(
    'a zip with a file of 200 MB',
    ms,
    peakMegabytes(stdout.toString()),
    'the CLI, with its startup',
  );
}

function peakMegabytes(status: string): number {
  return (Number(/VmHWM:\s+(\d+)/.exec(status)?.[1]) * 1024) / 1e6;
}

function rejectionLimits(name: string, ms: number, megabytes: number, note: string): Limit[] {
  return [
    { name: `rejecting ${name}`, unit: 'ms', value: ms, atMost: rejectionMsMax, note: '' },
    { name: `peak memory for ${name}`, unit: 'MB', value: megabytes, atMost: rejectionMegabytesMax, note },
  ];
}
