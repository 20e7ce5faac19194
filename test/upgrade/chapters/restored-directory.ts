import { join } from 'node:path';
import * as currentSdk from '@conclave/client';
import { expect, it, onTestFinished } from 'vitest';
import { connect } from '../../e2e/cluster/shop-fixture.js';
import { conclaveProgram, MemberProcess, repositoryRoot } from '../../members/member-process.js';
import { releasedProgram } from '../../members/released-program.js';
import { restoreMember } from '../../members/restore-member.js';

const golden = join(repositoryRoot, 'apps/server/src/restore/testdata/6c23ad2.snapshot');

async function restored(...flags: string[]): Promise<[MemberProcess, currentSdk.ConclaveClient]> {
  const member = await MemberProcess.create('conclave');
  onTestFinished(() => member.remove());
  await restoreMember(member, golden, ...flags);
  return [member, connect(member, currentSdk, { auth: { username: 'root', password: 'secret' } })];
}

/** For a release that cannot complete a restore. */
export function restoredDirectory(commit: string): void {
  it('opens a directory at once after an exact restore', async () => {
    const [member, client] = await restored('--exact');
    member.program = releasedProgram(commit);
    await member.start();
    expect((await client.kv.put('greeting', 'again')).revision).toBe(7n);
  });

  it('rejects a restored directory until the revision was raised', async () => {
    const [member, client] = await restored();
    member.environment = { CONCLAVE_RESTORE_GRACE: '1h' };
    void member.startExpectingEnd();
    await expect.poll(async () => (await fetch(`${member.url}/livez`)).status, { timeout: 60_000 }).toBe(200);
    await member.stop();

    member.environment = {};
    member.program = releasedProgram(commit);
    expect(await member.startExpectingEnd()).toBe(1);
    expect(member.output).toContain('Start the release that wrote this data directory');

    member.environment = { CONCLAVE_RESTORE_GRACE: '0s' };
    member.program = conclaveProgram;
    await member.start();
    const { revision } = await client.kv.put('greeting', 'again');
    expect(revision).toBeGreaterThan(10n ** 15n);
    // A snapshot flushes the store, which otherwise happens within two seconds.
    for await (const part of client.cluster.snapshot()) expect(part).toBeDefined();
    await member.stop('SIGKILL');

    member.environment = {};
    member.program = releasedProgram(commit);
    await member.start();
    expect(await client.kv.get('greeting')).toMatchObject({ text: 'again', modRevision: revision });
    expect((await client.kv.put('greeting', 'still')).revision).toBe(revision + 1n);
  });
}
