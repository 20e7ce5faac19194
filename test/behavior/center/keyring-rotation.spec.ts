import { randomBytes } from 'node:crypto';
import { appendFileSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { CenterClient } from '@conclave/center-api';
import { expect, it } from 'vitest';
import { quickTargets } from '../../members/targets.js';
import { startFixture } from '../behavior-fixture.js';
import { clusterFlag, createMembers, type InProcessMember } from '../in-process-member.js';
import { runCli } from '../run-cli.js';

function addKey(...members: readonly InProcessMember[]): void {
  const line = `${randomBytes(32).toString('base64')}\n`;
  for (const { dataDirectory } of members) {
    mkdirSync(join(dataDirectory, 'center'), { recursive: true, mode: 0o700 });
    appendFileSync(join(dataDirectory, 'center', 'master.keys'), line);
  }
}

const keyringAt = (url: string) => new CenterClient({ url }).secrets.keyring();
const rewrap = (url: string, ...flags: string[]) =>
  runCli(['config', 'keyring', 'rewrap', `--center=${url}`, ...flags]);

it('rewrap needs the key on every member with a center, or --force', async () => {
  const members = await createMembers('m1', 'm2', 'm3');
  const [first, second, third] = members;
  const cluster = clusterFlag(members);
  await Promise.all([first.start(cluster), second.start(cluster), third.start(cluster, '--center=off')]);
  for (const { url } of [first, second])
    await expect.poll(() => keyringAt(url), { timeout: 90_000 }).toBeDefined();
  const needed = async () => (await keyringAt(first.url)).needed;
  addKey(first, second);
  const warned = await rewrap(first.url);
  expect(warned.stderr).toContain(`warning: member ${third.name} runs no config center`);
  expect(warned.code).toBe(0);
  const before = await needed();

  addKey(first);
  await third.stop();
  const { code, stderr } = await rewrap(first.url);
  expect(stderr).toContain(`member ${second.name} does not have the key`);
  expect(stderr).toContain(`member ${third.name} is unreachable`);
  expect(code).toBe(3);
  const admin = new CenterClient({ url: first.url, author: { kind: 'person', name: 'Ann' } });
  await expect(admin.secrets.rewrap()).rejects.toMatchObject({
    code: 'conflict',
  });
  expect(await rewrap(second.url, '--force')).toMatchObject({
    code: 3,
    stderr: expect.stringContaining('this member does not have the master key'),
  });
  expect(await needed()).toEqual(before);

  expect(await rewrap(first.url, '--force')).toMatchObject({ code: 0 });
  expect(await needed()).not.toEqual(before);
  // The key is active now, so a rerun needs no override.
  expect(await rewrap(first.url)).toMatchObject({ code: 0 });
});

it.each(quickTargets)('rewrap only warns on a standalone center for %s', async (kind) => {
  const fixture = await startFixture({ kind, isLazy: true });
  const url = await fixture.startStandalone();
  const { code, stderr } = await rewrap(url);
  expect(stderr).toContain('warning: this is a standalone center');
  expect(code).toBe(0);
  expect((await keyringAt(url)).needed).toHaveLength(1);
});
