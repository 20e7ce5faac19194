import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CenterClient } from '@conclave/center-api';
import { expect, it, onTestFinished } from 'vitest';
import { conclaveProgram, freePorts, MemberProcess } from '../../members/member-process.js';
import { runCommand } from '../server/command.js';

const noTemporaryFolder = { TMPDIR: '/dev/null/tmp' };

/** Runs a command in a private mount namespace in which only `directory` is writable. Empty without root. */
function readOnlyRoot(directory: string): readonly string[] {
  const script = `set -e
    mount --bind "$0" "$0"
    for path in / /tmp /var/tmp; do if mountpoint -q $path; then mount -o remount,bind,ro $path; fi; done
    test ! -w /tmp
    exec "$@"`;
  const options = ['--mount', '--propagation', 'private', 'sh', '-c', script, directory];
  return spawnSync('unshare', [...options, 'true']).status === 0 ? ['unshare', ...options] : [];
}

it('the config center needs only the data directory, even a deep one, also after a crash', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'conclave-deep-'));
  const directory = join(folder, 'a deep folder '.repeat(8), 'd'.repeat(120));
  mkdirSync(directory, { recursive: true });
  const member = await MemberProcess.create('conclave', {
    directory,
    environment: noTemporaryFolder,
    wrapper: readOnlyRoot(directory),
  });
  onTestFinished(async () => {
    await member.stop();
    rmSync(folder, { recursive: true, force: true });
  });
  await member.start();
  const center = new CenterClient({ url: member.url, author: { kind: 'person', name: 'Ann' } });
  await center.createEnv({ name: 'dev' });
  await center.createApp({ name: 'shop' });
  await center.createNamespace('shop', { name: 'main' });
  await center.editDraft({ env: 'dev', app: 'shop', namespace: 'main' }, { set: { needle: 1 } });
  await center.release({ env: 'dev', documents: [{ app: 'shop', namespace: 'main' }] });
  await member.stop('SIGKILL');
  await member.start();
  const found = async (): Promise<unknown> => (await center.search({ text: 'needle' })).found;
  await expect.poll(found, { timeout: 60_000 }).toContainEqual(expect.objectContaining({ path: 'needle' }));
  expect((await fetch(`${member.url}/console/`)).status).toBe(200);
  expect(member.output).not.toContain('config center');
});

it('a standalone center without a temporary folder exits and names --database', async () => {
  const [port] = await freePorts(1);
  const words = [conclaveProgram, 'center', `--endpoints=127.0.0.1:${port}`, '--listen=127.0.0.1:0'];
  const { code, stderr } = await runCommand(process.execPath, words, { environment: noTemporaryFolder });
  expect([code, stderr]).toEqual([1, expect.stringContaining('set --database')]);
});

it('a standalone center exits when its port is in use', async () => {
  const taken = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  await once(taken, 'listening');
  const folder = mkdtempSync(join(tmpdir(), 'conclave-port-'));
  onTestFinished(() => {
    taken.close();
    rmSync(folder, { recursive: true });
  });
  const address = `127.0.0.1:${(taken.address() as AddressInfo).port}`;
  const words = ['center', `--endpoints=${address}`, `--listen=${address}`, `--database=${folder}/index`];
  const { code, stderr } = await runCommand(process.execPath, [conclaveProgram, ...words]);
  expect([code, stderr]).toEqual([1, expect.stringContaining('EADDRINUSE')]);
});
