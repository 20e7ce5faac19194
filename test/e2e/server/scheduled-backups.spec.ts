import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { getPriority, tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { MemberCluster } from '../../members/member-cluster.js';
import { MemberProcess } from '../../members/member-process.js';
import { parseExposition } from './exposition.js';

const enabled = 'conclave_backup_enabled';
const lastSuccess = 'conclave_backup_last_success_timestamp_seconds';
const failures = 'conclave_backup_failures_total';

async function metric(member: MemberProcess, name: string): Promise<number | undefined> {
  const text = await (await fetch(`${member.ownUrl}/metrics`)).text();
  return parseExposition(text).get(name)?.samples[0]?.value;
}

it('backs up two members into one folder, but not without quorum', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'backups-'));
  const flags = [`--backup-dir=${folder}`, '--backup-interval=1s', '--backup-keep=2'];
  const cluster = await MemberCluster.create('conclave', 2, { flags });
  onTestFinished(async () => {
    await cluster.remove();
    rmSync(folder, { recursive: true });
  });
  await cluster.start();
  const [first, second] = cluster.members as [MemberProcess, MemberProcess];
  const backupsOf = ({ name }: MemberProcess): string[] =>
    readdirSync(folder).filter((file) => file.includes(`-${name}-`));
  await expect.poll(() => backupsOf(first).length * backupsOf(second).length).toBeGreaterThan(0);
  const early = [backupsOf(first)[0], backupsOf(second)[0]];
  const body = JSON.stringify({ key: btoa('key'), value: btoa('a value to back up') });
  expect((await fetch(`${first.ownUrl}/v3/kv/put`, { method: 'POST', body })).status).toBe(200);
  const written = Date.now() / 1_000;
  await expect.poll(() => metric(second, lastSuccess)).toBeGreaterThan(written);
  await expect.poll(() => readdirSync(folder).filter((file) => early.includes(file))).toEqual([]);

  const failed = (await metric(first, failures)) ?? 0;
  await second.stop();
  expect(await second.ended()).toBe(0);
  expect(readFileSync(join(folder, backupsOf(second).at(-1)!)).includes('a value to back up')).toBe(true);
  await expect.poll(() => metric(first, failures)).toBeGreaterThan(failed);
  expect(first.output).toContain('cannot confirm that its data is current');
  expect(backupsOf(first)).toHaveLength(2);
  expect(readdirSync(join(first.dataDirectory, 'member/spool'))).toEqual([]);
  expect(await metric(first, enabled)).toBe(1);
});

it('reports that backups are off', async () => {
  const member = await MemberProcess.create('conclave');
  onTestFinished(() => member.remove());
  await member.start();
  for (const name of [enabled, lastSuccess, failures]) expect(await metric(member, name)).toBe(0);
});

it('starts and backs up with a low priority, which its threads may not raise', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'backups-'));
  const unprivileged = process.getuid?.() === 0 ? ['setpriv', '--bounding-set=-sys_nice'] : [];
  const member = await MemberProcess.create('conclave', {
    wrapper: ['nice', '-n', String(Math.max(0, 11 - getPriority())), ...unprivileged],
    flags: [`--backup-dir=${folder}`, '--backup-interval=1s'],
  });
  onTestFinished(async () => {
    await member.remove();
    rmSync(folder, { recursive: true });
  });
  await member.start();
  await expect.poll(() => readdirSync(folder).filter((file) => file.endsWith('.db'))).not.toEqual([]);
});
