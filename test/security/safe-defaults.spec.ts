import { copyFileSync, existsSync } from 'node:fs';
import { get } from 'node:http';
import { join } from 'node:path';
import { CenterClient } from '@conclave/center-api';
import { expect, it, onTestFinished } from 'vitest';
import { InProcessMember } from '../behavior/in-process-member.js';
import { runCommand } from '../e2e/server/command.js';
import { RunningCommand } from '../e2e/server/running-command.js';
import { conclaveProgram, freePorts, MemberProcess } from '../members/member-process.js';
import { Namespace } from '../robustness/cluster/namespace.js';
import { canMakeNamespaces } from '../robustness/cluster/namespace-network.js';

const author = { kind: 'person', name: 'Ann' } as const;

async function createMember(): Promise<InProcessMember> {
  const member = await InProcessMember.create({ isOnDisk: true });
  onTestFinished(() => member.remove());
  return member;
}

function statusOf(url: string, host: string): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    get(url, { headers: { host }, agent: false }, (response) => resolve(response.resume().statusCode)).on(
      'error',
      reject,
    );
  });
}

it('denies anonymous clients of a new member beyond loopback, and reports an open one', async ({ skip }) => {
  if (!(await canMakeNamespaces())) skip();
  const namespace = await Namespace.create();
  namespace.ip('link set lo up');
  const member = await MemberProcess.create('conclave', {
    wrapper: namespace.wrapper,
    flags: ['--listen-client-urls=http://0.0.0.0:2379'],
  });
  onTestFinished(async () => {
    await member.remove();
    await namespace.close();
  });
  const [enter, ...inside] = namespace.wrapper;
  const conclave = (...words: string[]) =>
    runCommand(enter, [...inside, process.execPath, conclaveProgram, ...words]);

  await member.start();
  expect((await conclave('put', 'k', 'v')).stderr).toContain('requires authentication');
  await expect.poll(() => existsSync(join(member.dataDirectory, 'first-administrator'))).toBe(true);

  await member.stop();
  member.environment = { CONCLAVE_REQUIRE_AUTH: 'false' };
  await member.start();
  await member.stop();
  member.environment = {};
  await member.start();
  expect((await conclave('put', 'k', 'v')).code).toBe(0);
  const status = await conclave('config', 'status');
  expect(status.stdout.toString()).toMatch(/error.*member test gives other machines full access/);
});

it("checks the host names of a member's config center until authentication is enabled", async () => {
  const member = await createMember();
  await member.start();
  const url = `${member.url}/api/v1/session`;
  expect([await statusOf(url, 'conclave'), await statusOf(url, 'config.example')]).toEqual([200, 421]);
  const center = new CenterClient({ url: member.url, author });
  await center.createAdministrator({ password: 'a-password-for-root' });
  await center.enableAuthentication({ mayShutOut: 100 });
  expect(await statusOf(url, 'config.example')).toBe(200);
});

it('checks the host names of a standalone center', async () => {
  const member = await createMember();
  await member.start();
  const [port] = await freePorts(1);
  const flags = [`--endpoints=${member.address}`, `--listen=127.0.0.1:${port}`];
  const center = new RunningCommand(process.execPath, [
    ...[conclaveProgram, 'center', ...flags],
    ...['--no-login', '--host-whitelist=config.example'],
  ]);
  onTestFinished(async () => void (await center.stop('SIGTERM')));
  await center.says('config center  http');
  const url = `http://127.0.0.1:${port}`;
  expect(await statusOf(`${url}/api/v1/envs`, 'config.example')).toBe(200);
  expect(await statusOf(`${url}/api/v1/envs`, 'other.example')).toBe(421);
  expect(await statusOf(`${url}/metrics`, 'other.example')).toBe(200);
});

it('generates no keyring next to backups, and reports one that exists until it is moved', async () => {
  const member = await createMember();
  const backups = `--backup-dir=${join(member.dataDirectory, 'backups')}`;
  const generated = join(member.dataDirectory, 'center/master.keys');
  const center = new CenterClient({ url: member.url, author });
  const id = { env: 'dev', app: 'shop', namespace: 'main' };
  const setSecret = () => center.secrets.set(id, [{ path: 'password', value: 'made-up' }]);
  const problems = async () => (await center.cluster()).problems;
  const restart = async (...flags: string[]): Promise<void> => {
    await member.stop();
    await member.start(...flags);
  };

  await member.start(backups);
  await center.createEnv({ name: 'dev' });
  await center.createApp({ name: 'shop' });
  await center.createNamespace('shop', { name: 'main' });
  await expect(setSecret()).rejects.toThrow(/openssl rand.*--center-keyring/);
  expect([existsSync(generated), await problems()]).toEqual([false, []]);

  await restart();
  await setSecret();
  await center.release({ env: 'dev', documents: [{ app: 'shop', namespace: 'main' }] });
  await restart(backups);
  expect(await problems()).toEqual([{ kind: 'keyring-on-data-disk', member: 'test' }]);
  expect((await center.secrets.reveal(id, { path: 'password' })).value).toBe('made-up');

  const moved = join(member.dataDirectory, 'moved.keys');
  copyFileSync(generated, moved);
  await restart(backups, `--center-keyring=${moved}`);
  expect(await problems()).toEqual([]);
});
