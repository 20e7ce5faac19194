import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { WebhookReceiver } from '../../../apps/center/src/testing/webhook-receiver.js';
import { startReceiver } from '../../e2e/center/webhook-receiver.js';
import { quickTargets } from '../../members/targets.js';
import { useFixture } from '../behavior-fixture.js';

const patience = { timeout: 60_000 };

describe.each(quickTargets)('webhook commands on %s', (kind) => {
  const fixture = useFixture({ kind, isOnDisk: true });
  const run = (command: string, code = 0): Promise<string> => fixture.run(`config webhook ${command}`, code);
  const release = (max: number): Promise<void> =>
    fixture.publish({ env: 'prod', app: 'shop', namespace: 'billing' }, `retry.max=${max}`);
  beforeAll(() => fixture.run('config set shop/billing retry.max=1 --create --env prod'));

  it('manage a webhook whose delivery survives a restart', async () => {
    const receiver = await startReceiver();
    const add = `add ci ${receiver.url} --envs prod --apps shop --events`;
    expect(await run(`${add} released`, 2)).toContain('release.published');
    expect(await run(`${add} release.published,release.rolled_back`)).toMatch(/^whsec_\S{44}$/m);
    expect(await run('test ci', 1)).toContain('not delivered: HTTP 503');
    await release(3);
    await expect.poll(() => receiver.ids.length, patience).toBeGreaterThan(1);

    await fixture.member.stop();
    const failed = receiver.ids.splice(0)[1];
    receiver.status = 200;
    await fixture.member.start();
    // No request reaches the center until the message has arrived.
    await expect.poll(() => receiver.ids, patience).toEqual([failed]);
    await expect.poll(() => run('list'), patience).toMatch(/^ci +ok +1 +0 +HTTP 200 .* prod +shop/m);
    expect(await run('delete ci')).toContain('deleted');
  });

  it('need a kind for a URL that may belong to a chat', async () => {
    expect(
      await run('add flow https://example.logic.azure.com/workflows/1/triggers/manual/paths/invoke', 2),
    ).toContain('--kind teams or --kind generic');
  });

  it('read the credentials of a chat bot from stdin, and explain its errors', async () => {
    const receiver = await WebhookReceiver.start();
    onTestFinished(() => receiver.close());
    const add = 'config webhook add ops - --kind dingtalk --signing-secret-stdin --authorization-stdin';
    const input = `${receiver.url}?access_token=hunter1\nhunter2\n`;
    expect(await fixture.cli(add, { input })).toMatchObject({ code: 2 });
    expect(await fixture.cli(add, { input: `${input}Bearer hunter3\n` })).toMatchObject({ code: 0 });
    expect(await fixture.config('keyring', 'rewrap')).toMatchObject({ code: 0 });
    receiver.response = (response) => void response.end('{"errcode":310000}');
    expect(await run('test ops', 1)).toContain('HTTP 200, code 310000; the chat service rejected it');
    expect(receiver.messages[0].url).toMatch(/hunter1&timestamp=\d{13}&sign=/);
    expect(receiver.messages[0].headers.authorization).toBe('Bearer hunter3');
    receiver.response = 410;
    await release(4);
    await expect
      .poll(() => run('list'), patience)
      .toMatch(/\d\/\.\.\. \(dingtalk, authorization\)\n.*dropped until a test succeeds/);
  });
});
