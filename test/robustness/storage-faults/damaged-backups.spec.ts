import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { runCommand } from '../../e2e/server/command.js';
import { createDataFolder } from '../../members/data-folder.js';
import { conclaveProgram, MemberProcess } from '../../members/member-process.js';
import { until } from '../../production/until.js';
import { damageValue } from './state-file.js';

const patiently = { timeout: 30_000, interval: 100 };
let member: MemberProcess;
let goodBackups: string[];

const backups = (prefix: string): string[] =>
  readdirSync(member.directory).filter((name) => name.startsWith(prefix));
const logged = (text: string): number => member.output.split(text).length - 1;

async function conclave(...words: string[]): Promise<string> {
  const { code, stdout, stderr } = await runCommand(process.execPath, [conclaveProgram, ...words]);
  return `${code} ${stdout.toString()}${stderr}`;
}

beforeAll(async () => {
  const directory = createDataFolder('damaged-backups-');
  const flags = [`--backup-dir=${directory}`, '--backup-interval=1s', '--backup-keep=1'];
  member = await MemberProcess.create('conclave', { directory, flags });
  await member.start();
  for (const [key, value] of [
    ['ledger', 'balance=100'],
    ['other', 'intact'],
  ])
    await conclave('put', key, value, `--endpoints=${member.url}`);
  const before = logged('verified a backup');
  await until('a backup of both keys', () => Promise.resolve(logged('verified a backup') > before + 1));
  await member.stop();
  goodBackups = backups('conclave-');
  await damageValue(member, 'balance=100');
  await member.start();
});

afterAll(() => member?.remove());

it('keeps the newest damaged backup of a lone member, and prunes no good one', async () => {
  await expect.poll(() => logged('The copy was kept as'), patiently).toBeGreaterThan(1);
  await expect.poll(() => backups('damaged-'), patiently).toHaveLength(1);
  expect(backups('conclave-')).toEqual(goodBackups);
  expect(await conclave('snapshot', 'status', join(member.directory, goodBackups[0]))).toMatch(/^0 /);
});

it('reports the damage, and stays ready', async () => {
  const get = async (path: string): Promise<string> => (await fetch(member.ownUrl + path)).text();
  const text = `member test has damaged data in ${member.dataDirectory}`;
  expect(await get('/health')).toContain(`"health":"true","reason":"","warning":"DAMAGED:${text}`);
  const metrics = await get('/metrics');
  expect(metrics).toContain('\nconclave_server_data_damaged 1');
  expect(metrics).toContain('\nconclave_server_data_damage_total 1');
  expect(metrics).toMatch(/^conclave_server_data_scans_total [1-9]/m);
  expect([await get('/livez'), await get('/readyz')]).toEqual(['ok\n', 'ok\n']);
  await expect.poll(() => get('/api/v1/cluster'), patiently).toContain('{"kind":"all-damaged"}');
  expect(await conclave('endpoint', 'status', `--endpoints=${member.url}`)).toContain(text);
});

it('saves a damaged snapshot under another name, and restores it only on request', async () => {
  const file = join(member.directory, 'saved.db');
  const marked = `${file}.damaged`;
  expect(await conclave('snapshot', 'save', file, `--endpoints=${member.url}`)).toMatch(
    /^1 .*saved\.db\.damaged/s,
  );
  expect(existsSync(file)).toBe(false);
  expect(await conclave('snapshot', 'status', marked)).toMatch(/^1 .*log row 2\/0 fails its checksum/s);
  const copy = await MemberProcess.create('conclave', { flags: ['--restore-grace=0s'] });
  onTestFinished(() => copy.remove());
  const restore = ['snapshot', 'restore', marked, ...copy.identityFlags];
  expect(await conclave(...restore)).toMatch(/^1 .*--allow-damaged/s);
  expect(await conclave(...restore, '--allow-damaged')).toMatch(/^0 /);
  await copy.start();
  expect(await conclave('get', 'ledger', `--endpoints=${copy.url}`)).toContain('has damaged data');
  expect(await conclave('get', 'other', `--endpoints=${copy.url}`)).toContain('intact');
});
