import { CenterClient } from '@conclave/center-api';
import { describe, expect, it, onTestFinished } from 'vitest';
import { quickTargets } from '../client/targets.js';
import { CenterFixture } from './center-fixture.js';
import { startReceiver } from './webhook-receiver.js';

const patience = { timeout: 60_000 };

/** Creates `prod` and `shop/billing`. Returns a function that releases it. */
async function prepare({ url }: CenterFixture) {
  const center = new CenterClient({ url, author: { kind: 'person', name: 'Ann' } });
  const billing = { app: 'shop', namespace: 'billing' };
  await center.createEnv({ name: 'prod' });
  await center.createApp({ name: 'shop' });
  await center.createNamespace('shop', { name: 'billing' });
  await center.editDraft({ env: 'prod', ...billing }, { set: { 'retry.max': 3 } });
  return () => center.release({ env: 'prod', documents: [billing] });
}

describe.each(quickTargets)('webhook commands on %s', (kind) => {
  it('manage a webhook whose delivery survives a restart', { timeout: 240_000 }, async () => {
    const fixture = await CenterFixture.start(kind);
    onTestFinished(() => fixture.end());
    const run = async (command: string, expectedCode = 0): Promise<string> => {
      const { code, stdout, stderr } = await fixture.config('webhook', ...command.split(' '));
      expect(code, stderr).toBe(expectedCode);
      return stdout.toString() + stderr;
    };
    const [receiver, release] = await Promise.all([startReceiver(), prepare(fixture)]);
    const add = `add ci ${receiver.url} --envs prod --apps shop --events`;
    expect(await run(`${add} released`, 2)).toContain('release.published');
    expect(await run(`${add} release.published,release.rolled_back`)).toMatch(/^whsec_\S{44}$/m);
    expect(await run('test ci', 1)).toContain('not delivered: HTTP 503');
    await release();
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
});
