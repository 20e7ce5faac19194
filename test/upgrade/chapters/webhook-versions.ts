import { randomBytes } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { WebhookReceiver } from '../../../apps/center/src/testing/webhook-receiver.js';
import { billing, documents, env, expectExit, patience } from '../../e2e/cluster/shop-fixture.js';
import { centerOf } from '../../e2e/cluster/upgrade-center.js';
import { type MemberCluster } from '../../members/member-cluster.js';
import { conclaveProgram } from '../../members/member-process.js';
import { releasedProgram } from '../../members/released-program.js';
import { startCluster, switchWithCenter } from '../story.js';

function writeKeyrings({ members }: MemberCluster, ...keys: readonly string[]): void {
  for (const { dataDirectory } of members) {
    mkdirSync(join(dataDirectory, 'center'), { recursive: true, mode: 0o700 });
    writeFileSync(join(dataDirectory, 'center/master.keys'), keys.join('\n'));
  }
}

export function webhookVersions(commit: string): void {
  it('keeps serving version 1 webhooks, and loses no event of version 2 webhooks', async () => {
    const previous = releasedProgram(commit);
    const { cluster } = await startCluster(commit);
    const receiver = await WebhookReceiver.start();
    onTestFinished(() => receiver.close());
    receiver.response = (response) => void response.end('{"errcode":0}');
    const sentTo = (name: string) => receiver.messages.filter(({ url }) => url.startsWith(`/hook/${name}`));
    // A failover may repeat a message.
    const releasesAt = (name: string) =>
      [...new Set(sentTo(name).map(({ body }) => /release(?: |":")(\d)/.exec(body)?.[1]))].join('');
    const received = () => expect.poll(() => ['plain', 'chat', 'header'].map(releasesAt), patience);
    const hook = (name: string) => ({ name, url: `${receiver.url}/${name}` });

    const [oldKey, newKey] = [1, 2].map(() => randomBytes(32).toString('base64'));
    writeKeyrings(cluster, oldKey);
    const [first, second, third] = cluster.members;
    const [center, upgraded] = [first, third].map((member) => centerOf(member));
    await expect.poll(() => center.webhooks.list(), patience).toEqual([]);
    await center.createEnv({ name: 'prod' });
    await center.createApp({ name: 'shop' });
    await center.createNamespace('shop', { name: 'billing' });
    const release = async (max: number): Promise<void> => {
      await center.editDraft(billing, { set: { max } });
      await center.release({ env, documents });
    };
    await expectExit(0, conclaveProgram, first, `webhook add plain ${hook('plain').url}`);
    await release(1);
    await received().toEqual(['1', '', '']);

    // The upgraded center joins the election last, so an old one keeps delivering.
    await switchWithCenter(conclaveProgram, [third]);
    for (const webhook of [
      { ...hook('chat'), kind: 'dingtalk', signingSecret: 'SECexample' } as const,
      { ...hook('header'), authorization: 'Bearer abc' },
    ]) {
      await expect(center.webhooks.create(webhook)).rejects.toMatchObject({ code: 'invalid' });
      await upgraded.webhooks.create(webhook);
    }
    await expect(center.webhooks.create(hook('chat'))).rejects.toMatchObject({ code: 'already-exists' });
    await expect(center.webhooks.test('chat')).rejects.toMatchObject({ code: 'not-found' });
    await release(2);
    await release(3);
    await received().toEqual(['123', '', '']);

    // An old center rewraps the key of webhooks that it cannot read.
    writeKeyrings(cluster, oldKey, newKey);
    expect(await expectExit(0, conclaveProgram, first, 'keyring rewrap')).toContain('unused');
    writeKeyrings(cluster, newKey);
    await switchWithCenter(conclaveProgram, [second, first]);
    await release(4);
    await received().toEqual(['1234', '234', '234']);

    await switchWithCenter(previous, [first, second, third]);
    await release(5);
    await received().toEqual(['12345', '234', '234']);
    await switchWithCenter(conclaveProgram, [first, second, third]);
    await received().toEqual(['12345', '2345', '2345']);
    for (const { url, body } of sentTo('chat')) expect(url + body).toMatch(/&sign=.*"msgtype":"text"/);
    for (const { headers } of sentTo('header')) expect(headers.authorization).toBe('Bearer abc');
  });
}
