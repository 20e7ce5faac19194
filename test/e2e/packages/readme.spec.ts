import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { type ConclaveClient, type ConfigRef } from '@conclave/client';
import { getConclaveToken } from '@conclave/client/nest';
import { type Type } from '@nestjs/common';
import { Test } from '@nestjs/testing';
import { expect, it, onTestFinished, vi } from 'vitest';
import { codeBlocks, textOf } from '../../docs/markdown.js';
import { MemberProcess, repositoryRoot } from '../../members/member-process.js';
import { PageFiles } from '../sdk/page-files.js';

const patience = { timeout: 30_000 };
const samplesOf = async (page: string) => (await codeBlocks(page)).map(textOf);

it('runs the configuration, lock and election samples against a member', { timeout: 180_000 }, async () => {
  const member = await MemberProcess.create('conclave');
  const files = new PageFiles('README.md');
  const log = vi.spyOn(console, 'log').mockReturnValue();
  onTestFinished(async () => {
    log.mockRestore();
    files.remove();
    await member.remove();
  });
  await member.start();
  files.place((code) => code.replace("['127.0.0.1:2379']", `['${member.address}'], cache: false`));
  const load = async <T>(file: string, name: string) =>
    (await files.load<Record<string, Type<T>>>(file))[name]!;
  const imports = [await load('app.module.ts', 'AppModule')];
  const app = await (await Test.createTestingModule({ imports }).compile()).init();
  try {
    const { config } = app.get(
      await load<{ config: ConfigRef<{ retryMax: number }> }>('billing.ts', 'Billing'),
    );
    expect(config.value.retryMax).toBe(3);
    const release = (await samplesOf('README.md')).find((code) => code.startsWith('bin/conclave config'))!;
    const env = { PATH: process.env['PATH'], CONCLAVE_CENTER_URL: member.url };
    await promisify(execFile)('sh', ['-ec', release], { cwd: repositoryRoot, env });
    await expect.poll(() => config.value.retryMax, patience).toBe(5);

    await app.get(await load<{ pay(id: string): Promise<void> }>('payments.ts', 'Payments')).pay('7');
    expect((await app.get<ConclaveClient>(getConclaveToken()).kv.get('ledger/7'))?.text).toBe('paid');

    await expect.poll(() => log.mock.calls, patience).toEqual([['leading']]);
  } finally {
    await app.close();
  }
  expect(log).toHaveBeenLastCalledWith('no longer leading');
});

it('has the same samples in Chinese, apart from shell comments', async () => {
  const code = async (page: string) => (await samplesOf(page)).join('\n').replaceAll(/ # .*/g, '');
  expect(await code('README.zh-CN.md')).toBe(await code('README.md'));
});
