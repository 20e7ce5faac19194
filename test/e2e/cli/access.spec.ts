import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { operatorProgram } from '../../../apps/cli/src/operator/program.js';
import { type InteractiveTerminal } from '../../../apps/cli/src/terminal.js';
import { conclaveProgram, MemberProcess } from '../../members/member-process.js';
import { Operator } from './operator.js';

const folder = mkdtempSync(join(tmpdir(), 'conclave-cli-'));
const pem = (name: string): string => join(folder, `${name}.pem`);
const tls = { CONCLAVE_CACERT: pem('ca'), CONCLAVE_CERT: pem('client'), CONCLAVE_KEY: pem('client-key') };
const root = { CONCLAVE_USER: 'root', CONCLAVE_PASSWORD: 'pass:word\r\n' };
let member: MemberProcess;
let admin: Operator;
let other: Operator;

async function conclave(line: string, env: NodeJS.ProcessEnv = {}): Promise<string> {
  return (await promisify(execFile)(process.execPath, [conclaveProgram, ...line.split(' ')], { env })).stdout;
}

beforeAll(async () => {
  await conclave(`certs ${folder}`);
  const flags = [
    `--cert-file=${pem('server')}`,
    `--key-file=${pem('server-key')}`,
    `--trusted-ca-file=${pem('ca')}`,
  ];
  member = await MemberProcess.create('conclave', {
    clientScheme: 'https',
    flags: [...flags, '--bcrypt-cost=4'],
  });
  await member.start();
  admin = new Operator(member.address, { ...tls, ...root });
  other = new Operator(member.address, tls);
  await expect(admin.run('auth enable')).rejects.toThrow('run `conclave user add root`');
  await admin.run('user add root --interactive=false', { input: '\ufeffpass:word\r\n' });
  for (const line of ['user grant-role root root', 'auth enable']) await admin.run(line);
});
afterAll(async () => {
  await member.remove();
  rmSync(folder, { recursive: true });
});

it('grants and revokes permissions that the store enforces', async () => {
  for (const line of ['role add shop', 'user add shop:one', 'user grant-role shop shop'])
    await admin.run(line);
  for (const range of ['readwrite --prefix=true shop/', 'read a c', 'write single', 'read z --from-key'])
    await admin.run(`role grant-permission shop ${range}`);
  expect(await admin.text('user get shop --detail')).toMatch(
    /role shop\n +read on range \[a, c\)\n +readwrite on prefix shop\/\n +write on key single\n +read on keys from z\n$/,
  );
  const shop = new Operator(member.url, { ...tls, CONCLAVE_TOKEN: 'shop:one\n' });
  await shop.run('put shop/k v');
  for (const line of ['put shop0 v', 'user list', `snapshot save ${folder}/denied`, 'alarm recover'])
    await expect(shop.run(line)).rejects.toThrow(/^exit 1: .*permission denied; pass --user/s);
  await admin.run('role revoke-permission shop shop/ --prefix');
  await expect(shop.run('put shop/k v')).rejects.toThrow('permission denied');
  await admin.run(['role', 'grant-permission', '--prefix=true', 'shop', 'readwrite', '']);
  await shop.run('put shop0 v');
  await admin.run('user revoke-role shop shop');
  expect(await admin.json('user get shop')).toEqual({ user: 'shop', roles: [] });
  for (const line of ['role delete shop', 'user delete shop']) await admin.run(line);
  expect([await admin.json('user list'), await admin.json('role list')]).toEqual([['root'], []]);
  expect(await admin.text('user get root --detail')).toContain('full access');
});

it('prompts for passwords, and rejects empty or mistyped ones', async () => {
  await expect(admin.run('user add ann')).rejects.toThrow('the password is empty');
  await expect(admin.run('user add ann', { typed: ['a', 'b'] })).rejects.toThrow('do not match');
  await admin.run('user add ann', { typed: ['a', 'a'] });
  await admin.run('user passwd ann', { input: 'new\n' });
  await expect(other.run('--user ann --password a lease list')).rejects.toThrow(
    'invalid username or password',
  );
  await other.run('--user ann lease list', { typed: ['new'] });
  await admin.run('user add robot --no-password');
  await expect(other.run('lease list --user robot:')).rejects.toThrow(/^exit 1/);
});

it.each([
  [{ CONCLAVE_CACERT: '' }, /^exit 1: .*pass its CA certificate with --cacert/],
  [{ CONCLAVE_CERT: '', CONCLAVE_KEY: '' }, /^exit 1: .*pass --cert and --key/],
  [{ CONCLAVE_KEY: '' }, /^exit 2: .*both --cert and --key/],
  [{ CONCLAVE_KEY: pem('server-key') }, /^exit 2: .*matches --cert/],
  [{ CONCLAVE_CACERT: pem('absent') }, /^exit 2: CONCLAVE_CACERT: cannot read/],
  [{ CONCLAVE_CACERT: folder }, /^exit 2: CONCLAVE_CACERT: .* is a directory; pass a PEM file/],
  [{ CONCLAVE_TOKEN: 'secret' }, /^exit 2: CONCLAVE_TOKEN must be NAME:PASSWORD/],
])('explains unusable connection settings: %j', async (environment, message) => {
  await expect(other.run('status', { environment })).rejects.toThrow(message);
});

it('uses the same flags and variables for conclave config', async () => {
  const env = { ...tls, ...root, CONCLAVE_CENTER_URL: member.address };
  await conclave('config set shop/main greeting=你好 --create', env);
  const flags = `--cacert ${pem('ca')} --cert ${pem('client')} --key ${pem('client-key')} --user root --password pass:word`;
  expect(
    await conclave(`config get shop/main greeting --draft -w json --center ${member.url} ${flags}`),
  ).toBe('"你好"\n');
  await expect(conclave('config instances', { ...env, CONCLAVE_CACERT: '' })).rejects.toThrow(
    'cannot be reached: the server certificate is not trusted; pass its CA certificate with --cacert',
  );
});

it.each(['user delete root', 'user revoke-role root root'])('explains why %s is rejected', async (line) => {
  await expect(admin.run(line)).rejects.toThrow('until you run `conclave auth disable`');
});

it('rejects a malformed role of the config center', async () => {
  await expect(admin.run('role add config:editr:shop')).rejects.toThrow('config:ROLE:ENV/APP/NAMESPACE');
  expect(await admin.text('role list')).not.toContain('editr');
  expect((await admin.run('role add config:editor:*/shop/*')).stderr).toBe('');
});

it('disables authentication', async () => {
  expect(await admin.json('auth status')).toEqual({ enabled: true });
  await admin.run('auth disable');
  expect(await other.text('auth status')).toBe('authentication is disabled\n');
});

it('lists every cluster command in the help of the executable', async () => {
  const help = (await conclave('help --all')) + (await conclave('help aliases'));
  for (const command of operatorProgram({} as InteractiveTerminal, () => undefined).commands)
    expect(help).toContain(`\n  ${command.name()} `);
  expect(await conclave('snapshot --help')).toMatch(/ save .* status .* restore /s);
  expect(await conclave('snapshot save --help')).toContain('--endpoints');
});
