import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { type ConfigRef } from '@conclave/client';
import { type Type } from '@nestjs/common';
import { Test } from '@nestjs/testing';
import { expect, it, onTestFinished, vi } from 'vitest';
import { type BehaviorFixture, startFixture } from '../../behavior/behavior-fixture.js';
import { adapted, codeBlocks, textOf } from '../../docs/markdown.js';
import { type Sample, useSamples } from '../../docs/samples.js';
import { repositoryRoot } from '../../members/member-process.js';
import { PageFiles } from '../sdk/page-files.js';
import { Command } from './command.js';
import { takeCopies } from './sample-copies.js';

interface Billing {
  readonly config: ConfigRef<{ retryMax: number }>;
  pay(id: string): Promise<void>;
}

const samples = await useSamples('readme');
const sample = (text: string): Sample => takeCopies(samples, text);
const patience = { timeout: 30_000 };

/** Runs the page's commands that release a value. */
async function release({ url }: BehaviorFixture): Promise<void> {
  const env = { PATH: process.env['PATH'], CONCLAVE_CENTER_URL: url };
  await new Command(['sh', '-ec', sample('config set').code], repositoryRoot, env).exits(0);
}

function startCommands({ member }: BehaviorFixture): string {
  return adapted(sample('CONCLAVE_URL').code, { '127.0.0.1:2379': member.address });
}

/** Starts a copy of the first program. @param work replaces its pause under the lock. By default, it reads all input. */
function startWorker(fixture: BehaviorFixture, name: string, work = 'process.stdin.toArray()'): Command {
  const code = adapted(sample('// worker.mjs').code, { 'sleep(2_000)': work });
  const folder = fixture.folder({ 'worker.mjs': code });
  symlinkSync(join(repositoryRoot, 'node_modules'), join(folder, 'node_modules'));
  const script = adapted(startCommands(fixture), { 'node worker.mjs A': `exec node worker.mjs ${name}` });
  return new Command(['sh', '-ec', script], folder, { PATH: process.env['PATH'], XDG_CACHE_HOME: folder });
}

/** Waits until this many processes hold or wait for the lock or the leadership. */
async function queued(fixture: BehaviorFixture, name: string, count: number): Promise<void> {
  const { kv } = fixture.client();
  const queue = async () => {
    const { entries } = await kv.range('/conclave/scopes/dev/shop/', { prefix: true });
    return entries.filter(({ key }) => key.includes(`/${name}/`));
  };
  await expect.poll(queue, patience).toHaveLength(count);
}

it('prints what it shows when two copies of the first program run', { timeout: 180_000 }, async () => {
  const fixture = await startFixture();
  const a = startWorker(fixture, 'A');
  await a.prints(/A sees retry.max=3/, /A holds the lock/);
  const b = startWorker(fixture, 'B');
  await queued(fixture, 'invoices', 2);
  expect(b.output).not.toContain('B holds the lock');

  a.closeInput();
  await Promise.all([a.prints(/A leads/), b.prints(/B holds the lock/)]);
  b.closeInput();
  await release(fixture);
  await Promise.all([a.prints(/A sees retry.max=5/), b.prints(/B sees retry.max=5/)]);
  await queued(fixture, 'reports', 2);
  expect(b.output).not.toContain('B leads');

  a.signal('SIGINT');
  await Promise.all([a.exits(0), b.prints(/B leads/)]);
  const printed = `${a.output}${b.output}`.trimEnd().split('\n');
  expect(printed.sort()).toEqual(sample('config set').output!.split('\n').sort());
  expect(await b.stop(), b.output).toBe(0);
});

it('stops the first program cleanly wherever a signal finds it', { timeout: 180_000 }, async () => {
  const fixture = await startFixture();
  const { locks, elections } = fixture.instance({ app: 'shop' }, { scope: 'app' });
  await elections.election('reports').campaign();

  const held = await locks.mutex('invoices').acquire();
  const waiter = startWorker(fixture, 'waiter');
  await queued(fixture, 'invoices', 2);
  expect(await waiter.stop(), waiter.output).toBe(0);
  await held.release();

  const candidate = startWorker(fixture, 'candidate');
  candidate.closeInput();
  await queued(fixture, 'reports', 2);
  expect(await candidate.stop(), candidate.output).toBe(0);

  const holder = startWorker(fixture, 'holder', "new Promise((end) => process.once('SIGTERM', end))");
  await holder.prints(/holds the lock/);
  expect(await holder.stop(), holder.output).toBe(0);

  await queued(fixture, 'invoices', 0);
  await queued(fixture, 'reports', 1);
});

it('runs the NestJS samples against a member', { timeout: 180_000 }, async () => {
  const fixture = await startFixture();
  const files = new PageFiles([sample('// billing.ts'), sample('// app.module.ts')]);
  const log = vi.spyOn(console, 'log').mockReturnValue();
  vi.stubEnv('CONCLAVE_URL', /'(.*)'/.exec(startCommands(fixture))![1]);
  // Without this variable, a test ignores the URL.
  vi.stubEnv('CONCLAVE_PRELOAD', 'on');
  vi.stubEnv('XDG_CACHE_HOME', fixture.folder());
  onTestFinished(() => {
    vi.unstubAllEnvs();
    log.mockRestore();
    files.remove();
  });
  files.place();
  const { AppModule } = await files.load<{ AppModule: Type }>('app.module.ts');
  const { Billing } = await files.load<{ Billing: Type<Billing> }>('billing.ts');
  const app = await (await Test.createTestingModule({ imports: [AppModule] }).compile()).init();
  try {
    await expect.poll(() => log.mock.calls, patience).toEqual([['leading']]);
    const billing = app.get(Billing);
    expect(billing.config.value.retryMax).toBe(3);
    await release(fixture);
    await expect.poll(() => billing.config.value.retryMax, patience).toBe(5);
    await billing.pay('7');
    expect(log).toHaveBeenLastCalledWith('paying invoice 7 with up to 5 retries');
  } finally {
    await app.close();
  }
});

it('has the same samples in Chinese, apart from shell comments', async () => {
  const code = async (page: string) =>
    (await codeBlocks(page)).map(textOf).join('\n').replaceAll(/ # .*/g, '');
  expect(await code('README.zh-CN.md')).toBe(await code('README.md'));
});
