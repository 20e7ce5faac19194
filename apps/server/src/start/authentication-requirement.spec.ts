import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { readOptions } from '../options/server-options.js';
import { silentLogger } from '../restore/restore-target.js';
import { authenticationRequirement } from './authentication-requirement.js';
import { writeIdentity } from './identity-file.js';
import { memberDirectory } from './member-directory.js';
import { resolveMembership } from './membership.js';
import { optionsDisk } from './options-disk.js';

const listen = (urls: string): string[] => [
  `--listen-client-urls=${urls}`,
  '--advertise-client-urls=http://a:2379',
];
const exposed = listen('http://0.0.0.0:2379');
const tls = ['--cert-file=c', '--key-file=k', '--trusted-ca-file=ca'];
let dataDir: string;

beforeEach(() => void (dataDir = mkdtempSync(join(tmpdir(), 'conclave-requirement-'))));
afterEach(() => rmSync(dataDir, { recursive: true }));

/** Decides as a start does, without opening a port. */
async function start(...flags: readonly string[]): Promise<string> {
  const disk = { ...optionsDisk, readText: () => '' };
  const { options } = readOptions({ argv: [`--data-dir=${dataDir}`, ...flags], env: {}, disk });
  const { identity } = await resolveMembership(options, silentLogger, () =>
    Promise.reject(new Error('down')),
  );
  return authenticationRequirement(options, identity);
}

it.each([
  ['on loopback', [], 'optional'],
  ['on a Unix socket', listen('unix://socket'), 'optional'],
  ['with only metrics beyond loopback', ['--listen-metrics-urls=http://[::]:2381'], 'optional'],
  ['on loopback with the flag', ['--require-auth'], 'required'],
  ['beyond loopback', exposed, 'required'],
  ['with HTTP beyond loopback', ['--listen-client-http-urls=http://[::]:2381'], 'required'],
  ['that opts out', [...exposed, '--require-auth=false'], 'optional'],
  ['that requires certificates', [...listen('https://[::]:2379,http://127.0.0.1:1'), ...tls], 'optional'],
  [
    'with optional certificates',
    [...listen('https://[::]:2379'), ...tls, '--client-cert-optional'],
    'required',
  ],
  ['with a port without certificates', [...listen('https://[::]:2379,http://[::]:1'), ...tls], 'required'],
])('decides alike at the first start and a restart of a founding member %s', async (_, flags, expected) => {
  expect([await start(...flags), await start(...flags)]).toEqual([expected, expected]);
});

it('remembers the requirement until the operator opts out', async () => {
  await start(...exposed, '--require-auth');
  expect(await start(...exposed)).toBe('required');
  expect(await start(...exposed, '--require-auth=false')).toBe('optional');
  expect(await start(...exposed)).toBe('undecided');
});

it('locks no client out of a store that was upgraded, joined or restored', async () => {
  writeIdentity(memberDirectory(dataDir), { clusterId: 1n, memberId: 2n, clusterToken: 'etcd-cluster' });
  expect(await start(...exposed, '--center=off')).toBe('undecided');
  expect(await start(...exposed, '--require-auth=false')).toBe('optional');
  expect(await start()).toBe('optional');
});

it('founds no cluster in which the first administrator cannot be created', async () => {
  await expect(start(...exposed, '--center=off')).rejects.toThrow(/--center=on.*--require-auth=false/);
  expect(await start(...exposed, '--center=off', '--require-auth')).toBe('required');
});
