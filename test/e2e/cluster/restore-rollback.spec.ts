import { join } from 'node:path';
import { type ConclaveClient, createClient } from '@conclave/client';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { conclaveProgram, MemberProcess, repositoryRoot } from '../../members/member-process.js';
import { hasRelease, releasedProgram } from '../../members/released-program.js';
import { restoreMember } from '../../members/restore-member.js';

const previousCommit = '6c23ad2';
const golden = join(repositoryRoot, 'apps/server/src/restore/testdata/6c23ad2.snapshot');

async function restored(
  grace: string,
  ...flags: string[]
): Promise<[MemberProcess, ConclaveClient, string[]]> {
  const serverFlags = [`--restore-grace=${grace}`];
  const member = await MemberProcess.create('conclave', { flags: serverFlags });
  const client = createClient({ endpoints: [member.url], auth: { username: 'root', password: 'secret' } });
  onTestFinished(async () => {
    await client.close();
    await member.remove();
  });
  await restoreMember(member, golden, ...flags);
  return [member, client, serverFlags];
}

describe.runIf(hasRelease(previousCommit))('a restored directory and the previous release', () => {
  let previous: string;

  beforeAll(() => {
    previous = releasedProgram(previousCommit);
  }, 1_200_000);

  it('works at once after an exact restore', async () => {
    const [member, client, flags] = await restored('1h', '--exact');
    flags.length = 0;
    member.program = previous;
    await member.start();
    expect((await client.kv.put('greeting', 'again')).revision).toBe(7n);
  });

  it('is rejected until the revision was raised, and works afterwards', async () => {
    const [member, client, flags] = await restored('1h');
    void member.startExpectingEnd();
    const probe = async (path: string): Promise<number> => (await fetch(`${member.url}/${path}`)).status;
    // A liveness probe must not restart a member that is waiting.
    await expect.poll(() => probe('livez'), { timeout: 60_000 }).toBe(200);
    expect([await probe('readyz'), await probe('health')]).toEqual([503, 503]);
    await member.stop();

    flags.length = 0;
    member.program = previous;
    expect(await member.startExpectingEnd()).toBe(1);
    expect(member.output).toContain('Start the release that wrote this data directory');

    flags.push('--restore-grace=0s');
    member.program = conclaveProgram;
    await member.start();
    const { revision } = await client.kv.put('greeting', 'again');
    expect(revision).toBeGreaterThan(10n ** 15n);
    // A snapshot flushes the store, which otherwise happens within two seconds.
    for await (const part of client.cluster.snapshot()) expect(part).toBeDefined();
    await member.stop('SIGKILL');

    flags.length = 0;
    member.program = previous;
    await member.start();
    expect(await client.kv.get('greeting')).toMatchObject({ text: 'again', modRevision: revision });
    expect((await client.kv.put('greeting', 'still')).revision).toBe(revision + 1n);
  });
});
