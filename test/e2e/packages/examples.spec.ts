import { spawnSync } from 'node:child_process';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { MemberProcess, repositoryRoot } from '../../members/member-process.js';
import { startExample } from './example-process.js';

let member: MemberProcess;

beforeAll(async () => {
  const { status, stdout } = spawnSync(
    process.execPath,
    ['node_modules/@typescript/native/bin/tsc', '-b', 'examples'],
    { cwd: repositoryRoot, encoding: 'utf8' },
  );
  if (status !== 0) throw new Error(stdout);
  member = await MemberProcess.create('conclave');
  await member.start();
}, 240_000);

afterAll(() => member.remove());

describe.runIf(process.env['CONCLAVE_FULL'] === '1')('the examples', () => {
  it('nest-app follows its configuration, pays under a lock, reports in one instance, and ends in good order', async () => {
    const example = startExample('nest-app', member.address);
    await example.prints(/paid invoice 2026-2 under token/, /retries: /, /invoices paid/);
    expect(await example.stop()).toBe('SIGTERM');
  });

  it('nest-app has unit tests that pass', () => {
    const { status, stdout, stderr } = spawnSync(
      process.execPath,
      ['node_modules/vitest/vitest.mjs', 'run', '--root', 'examples/nest-app'],
      { cwd: repositoryRoot, encoding: 'utf8' },
    );
    expect(status, `${stdout}${stderr}`).toBe(0);
  });

  it('node-worker hands over to another instance', async () => {
    const one = startExample('node-worker', member.address);
    await one.prints(/leads, term/, /paid up to/);
    const two = startExample('node-worker', member.address);
    await two.prints(/paid up to/);
    expect(two.output).not.toMatch(/leads, term/);
    expect(await one.stop()).toBe(0);
    expect(one.output).toMatch(/leadership resigned/);
    await two.prints(/leads, term/);
    expect(await two.stop()).toBe(0);
  });

  it('from-etcd3 has the same results with both clients', async () => {
    const example = startExample('from-etcd3', member.address);
    await example.exits(0);
    expect(example.output).toContain('the same results with both');
  });
});
