import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo } from 'node:net';
import { CenterClient } from '@conclave/center-api';
import { describe, expect, it, onTestFinished } from 'vitest';
import { quickTargets } from '../client/targets.js';
import { browserPath, obstacles } from './browser.js';
import { CenterFixture } from './center-fixture.js';
import { usePage } from './use-page.js';

const patience = { timeout: 60_000 };

/** A receiver that responds with `status`, and records the IDs of the messages. */
async function startReceiver() {
  const receiver = { url: '', status: 503, ids: [] as unknown[] };
  const server = createServer(({ headers }, response) => {
    receiver.ids.push(headers['webhook-id']);
    response.writeHead(receiver.status).end('private response');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  receiver.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/hook`;
  return receiver;
}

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

describe.skipIf(browserPath === undefined)('webhooks in the console', () => {
  const page = usePage();

  it('adds, reports, tests and removes a webhook', { timeout: 240_000 }, async () => {
    const fixture = await CenterFixture.start('conclave');
    onTestFinished(async () => {
      await page().goto('about:blank');
      await fixture.end();
    });
    const [receiver, release] = await Promise.all([startReceiver(), prepare(fixture)]);
    const dialog = page().getByRole('dialog');
    await page().goto(`${fixture.url}/console/-/webhooks`);
    await page().getByRole('button', { name: 'Add webhook' }).click();
    await dialog.getByLabel('Name', { exact: true }).fill('ci');
    await dialog.getByLabel('Receiver URL').fill(receiver.url);
    await dialog.getByLabel('Environments').fill('prod');
    expect(await obstacles(page())).toEqual([]);
    await dialog.getByRole('button', { name: 'Add webhook' }).click();
    await dialog.getByText(/^whsec_/).waitFor();
    await dialog.getByRole('button', { name: 'Done' }).click();

    await release();
    await page().getByText('Retrying').waitFor();
    await page().getByRole('link', { name: 'Overview' }).click();
    await page().getByRole('link', { name: 'Webhook ci is failing: HTTP 503' }).click();
    receiver.status = 200;
    await page().getByRole('button', { name: 'Send test' }).click();
    await page().getByText('Test delivered: HTTP 200').waitFor();
    await page().getByText('1 delivered, 0 dropped').waitFor();
    expect(await obstacles(page())).toEqual([]);
    expect(await page().content()).not.toMatch(/whsec_|private response/);
    await page().getByRole('button', { name: 'Remove' }).click();
    await dialog.getByRole('button', { name: 'Remove' }).click();
    await page().getByText('No webhooks yet.').waitFor();
  });
});
