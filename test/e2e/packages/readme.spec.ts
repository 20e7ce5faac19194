import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { type ConfigRef } from '@conclave/client';
import { type Type } from '@nestjs/common';
import { Test } from '@nestjs/testing';
import { expect, it, onTestFinished, vi } from 'vitest';
import { codeBlocks, codeWith, textOf } from '../../docs/markdown.js';
import { MemberProcess, repositoryRoot } from '../../members/member-process.js';
import { PageFiles } from '../sdk/page-files.js';
import { PageProgram } from '../sdk/page-program.js';

interface Billing {
  readonly config: ConfigRef<{ retryMax: number }>;
  pay(id: string): Promise<void>;
}

const patience = { timeout: 30_000 };
const samplesOf = async (page: string) => (await codeBlocks(page)).map(textOf);

/** Runs the page's commands that release a value. */
async function release(member: MemberProcess): Promise<void> {
  const commands = await codeWith('README.md', 'bin/conclave config set');
  const env = { PATH: process.env['PATH'], CONCLAVE_CENTER_URL: member.url };
  await promisify(execFile)('sh', ['-ec', commands], { cwd: repositoryRoot, env });
}

async function startMember(): Promise<MemberProcess> {
  const member = await MemberProcess.create('conclave');
  onTestFinished(() => member.remove());
  await member.start();
  return member;
}

it('prints what it shows when two copies of the first program run', { timeout: 180_000 }, async () => {
  const member = await startMember();
  // Each pause lasts until the test sends a line, so that the order does not depend on the machine's speed.
  const code = (await codeWith('README.md', '// worker.mjs')).replace(
    /^import .* as sleep .*$/m,
    "const sleep = () => new Promise((resolve) => process.stdin.once('data', resolve));",
  );
  const a = new PageProgram(code, member.address, 'A');
  await a.printed('A holds the lock');
  const b = new PageProgram(code, member.address, 'B');
  await Promise.all([a.printed('A sees retry.max=3'), b.printed('B sees retry.max=3')]);
  expect(b.lines).not.toContain('B holds the lock');

  a.child.stdin!.write('\n');
  await Promise.all([a.printed('A leads'), b.printed('B holds the lock')]);
  b.child.stdin!.write('\n');
  await release(member);
  await Promise.all([a.printed('A sees retry.max=5'), b.printed('B sees retry.max=5')]);
  expect(b.lines).not.toContain('B leads');

  a.child.stdin!.end('\n');
  await b.printed('B leads');
  b.child.stdin!.end('\n');
  expect(await Promise.all([a.exitCode, b.exitCode])).toEqual([0, 0]);
  const shown = await codeWith('README.md', 'A holds the lock');
  expect([...a.lines, ...b.lines].sort()).toEqual(shown.split('\n').sort());
});

it('runs the NestJS samples against a member', { timeout: 180_000 }, async () => {
  const member = await startMember();
  const files = new PageFiles('README.md');
  const log = vi.spyOn(console, 'log').mockReturnValue();
  onTestFinished(() => {
    log.mockRestore();
    files.remove();
  });
  files.place((code) => code.replace("['127.0.0.1:2379']", `['${member.address}'], cache: false`));
  const { AppModule } = await files.load<{ AppModule: Type }>('app.module.ts');
  const { Billing } = await files.load<{ Billing: Type<Billing> }>('billing.ts');
  const app = await (await Test.createTestingModule({ imports: [AppModule] }).compile()).init();
  try {
    await expect.poll(() => log.mock.calls, patience).toEqual([['leading']]);
    const billing = app.get(Billing);
    expect(billing.config.value.retryMax).toBe(3);
    await release(member);
    await expect.poll(() => billing.config.value.retryMax, patience).toBe(5);
    await billing.pay('7');
    expect(log).toHaveBeenLastCalledWith('paying invoice 7 with up to 5 retries');
  } finally {
    await app.close();
  }
});

it('has the same samples in Chinese, apart from shell comments', async () => {
  const code = async (page: string) => (await samplesOf(page)).join('\n').replaceAll(/ # .*/g, '');
  expect(await code('README.zh-CN.md')).toBe(await code('README.md'));
});
