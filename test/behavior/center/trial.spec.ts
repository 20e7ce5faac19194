import { spawn } from 'node:child_process';
import { type ConfigRef } from '@conclave/client';
import { beforeAll, expect, it, vi } from 'vitest';
import { Retries } from '../../e2e/center/retries.js';
import { conclaveProgram } from '../../members/member-process.js';
import { useFixture } from '../behavior-fixture.js';
import { CliRun } from '../run-cli.js';

const refs: ConfigRef<Retries>[] = [];
const fixture = useFixture();
const running = (): readonly number[] => refs.map(({ value }) => value.max);

beforeAll(async () => {
  await fixture.publish({ env: 'dev', app: 'shop', namespace: 'billing' }, 'retry.max=3');
  for (const instanceId of ['pod-1', 'pod-2']) {
    const client = fixture.instance({ app: 'shop', env: 'dev', instanceId, labels: { zone: 'a' } });
    refs.push(await client.config.ref(Retries));
  }
  await vi.waitFor(async () => expect(await fixture.run('config instances')).toMatch(/pod-1[^]*pod-2/));
});

it('runs the draft on one instance until it is interrupted', async (test) => {
  await fixture.config('set', 'shop/billing', 'retry.max=5');
  // The command is a process, because it must handle SIGINT.
  const words = ['config', 'try', 'shop/billing', '--on', 'pod-1', '--center', fixture.url];
  const trying = spawn(process.execPath, [conclaveProgram, ...words]);
  test.onTestFinished(() => void trying.kill());
  let printed = '';
  for (const stream of [trying.stdout, trying.stderr]) stream.on('data', (text) => (printed += text));
  await expect.poll(() => printed).toMatch(/pod-1 {2}shop\/billing {2}applied/);
  expect(running()).toEqual([5, 3]);
  trying.kill('SIGINT');
  await expect.poll(() => trying.exitCode).toBe(0);
  await expect.poll(running).toEqual([3, 3]);
});

it.each([
  ['cancels the trial', false, 'trial canceled'],
  ['reports a trial that has ended', true, 'the trial has ended'],
])('outlasts failed polls, and then %s at Ctrl+C', async (_, hasEnded, message) => {
  await fixture.config('set', 'shop/billing', 'retry.max=6');
  const failure = JSON.stringify({ code: 'unavailable', message: 'there is no leader' });
  const failingPolls: typeof fetch = (url, init) =>
    (url as string).includes('/trials?')
      ? Promise.resolve(new Response(failure, { status: 503 }))
      : fetch(url, init);
  const words = ['config', 'try', 'shop/billing', '--on', 'pod-1', '--center', fixture.url];
  const trying = new CliRun(words, { fetch: failingPolls });
  await expect.poll(() => trying.stderr).toContain('waiting for the config center');
  if (hasEnded) await fixture.api.takeBack((await fixture.api.trials('dev'))[0]!);
  await trying.interrupt();
  expect(trying.stderr).toContain(message);
  expect(await fixture.api.trials('dev')).toEqual([]);
});

it('says which instances there are', async () => {
  expect(await fixture.config('try', 'shop/billing', '--on', 'pod-9')).toMatchObject({
    code: 2,
    stderr: expect.stringMatching(/choose from shop\/pod-1/) as string,
  });
});
