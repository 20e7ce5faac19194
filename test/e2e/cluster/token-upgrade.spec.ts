import { CenterClient } from '@conclave/center-api';
import { createClient } from '@conclave/client';
import { expect, it, onTestFinished } from 'vitest';
import { MemberCluster } from '../../members/member-cluster.js';
import { conclaveProgram, type MemberProcess } from '../../members/member-process.js';
import { hasRelease, releasedProgram } from '../../members/released-program.js';

const commit = process.env['CONCLAVE_FULL'] === '1' ? '63fc425' : '6c23ad2';
const rehashed = 'rehashed an app token';

async function createToken(url: string): Promise<string> {
  const center = new CenterClient({ url, author: { kind: 'person', name: 'root' } });
  await center.createEnv({ name: 'prod' });
  await center.createApp({ name: 'shop' });
  await center.createAdministrator({ password: 'a-password-for-root' });
  const rights = [{ key: 'shop/', isPrefix: true, access: 'readwrite' as const }];
  const { token } = await center.createAppToken({ app: 'shop', env: 'prod', rights });
  await center.enableAuthentication({ mayShutOut: 10 });
  return token;
}

async function switchTo(program: string, member: MemberProcess): Promise<void> {
  await member.stop();
  member.program = program;
  await member.start();
}

it.runIf(hasRelease(commit))(
  `rehashes a token of ${commit} during a rolling upgrade, and accepts it after a downgrade`,
  { timeout: 1_200_000 },
  async () => {
    const previous = releasedProgram(commit);
    const cluster = await MemberCluster.create('conclave', 3);
    onTestFinished(() => cluster.remove());
    for (const member of cluster.members) member.program = previous;
    await cluster.start();
    const [first] = cluster.members;
    await first.waitForCenter();
    const [username, password] = (await createToken(first.url)).split(':');
    const writeEverywhere = async (): Promise<void> => {
      for (const { url, name } of cluster.members) {
        await using client = createClient({ endpoints: [url], auth: { username, password } });
        await client.kv.put('shop/member', name);
        expect((await client.kv.get('shop/member'))?.text).toBe(name);
      }
    };

    await switchTo(conclaveProgram, first);
    await writeEverywhere();
    await expect.poll(() => first.output).toContain(rehashed);
    await writeEverywhere();
    await switchTo(previous, first);
    await writeEverywhere();

    for (const member of cluster.members) await switchTo(conclaveProgram, member);
    await writeEverywhere();
    // It skipped the first rehash.
    await expect.poll(() => cluster.members[1].output).toContain(rehashed);
    await using root = createClient({
      endpoints: cluster.urls,
      auth: { username: 'root', password: 'a-password-for-root' },
    });
    expect((await root.cluster.call('alarm', { action: 0, memberID: 0n, alarm: 0 })).alarms).toEqual([]);
  },
);
