import { type CenterClient } from '@conclave/center-api';
import { createClient } from '@conclave/client';
import { expect, it } from 'vitest';
import { centerOf, password } from '../../e2e/cluster/upgrade-center.js';
import { conclaveProgram } from '../../members/member-process.js';
import { releasedProgram } from '../../members/released-program.js';
import { startCluster, switchTo } from '../story.js';

const rehashed = 'rehashed an app token';

async function createToken(center: CenterClient): Promise<string> {
  await center.createEnv({ name: 'prod' });
  await center.createApp({ name: 'shop' });
  await center.createAdministrator({ password });
  const rights = [{ key: 'shop/', isPrefix: true, access: 'readwrite' as const }];
  const { token } = await center.createAppToken({ app: 'shop', env: 'prod', rights });
  await center.enableAuthentication({ mayShutOut: 10 });
  return token;
}

export function tokenRehash(commit: string): void {
  it('has its token rehashed during a rolling upgrade, and accepts it after a downgrade', async () => {
    const previous = releasedProgram(commit);
    const { cluster } = await startCluster(commit);
    const [first] = cluster.members;
    await first.waitForCenter();
    const [username, secret] = (await createToken(centerOf(first))).split(':');
    const writeEverywhere = async (): Promise<void> => {
      for (const { url, name } of cluster.members) {
        await using client = createClient({ endpoints: [url], auth: { username, password: secret } });
        await client.kv.put('shop/member', name);
        expect((await client.kv.get('shop/member'))?.text).toBe(name);
      }
    };

    await switchTo(conclaveProgram, [first]);
    await writeEverywhere();
    await expect.poll(() => first.output).toContain(rehashed);
    await writeEverywhere();
    await switchTo(previous, [first]);
    await writeEverywhere();

    await switchTo(conclaveProgram, cluster.members);
    await writeEverywhere();
    // It skipped the first rehash.
    await expect.poll(() => cluster.members[1].output).toContain(rehashed);
    await using root = createClient({
      endpoints: cluster.urls,
      auth: { username: 'root', password },
    });
    expect((await root.cluster.call('alarm', { action: 0, memberID: 0n, alarm: 0 })).alarms).toEqual([]);
  });
}
