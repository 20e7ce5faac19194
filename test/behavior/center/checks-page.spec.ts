import { type ConfigRef } from '@conclave/client';
import { expect, it, vi } from 'vitest';
import { useSamples } from '../../docs/samples.js';
import { servingRequests } from '../../e2e/center/served-requests.js';
import { loadSample } from '../../e2e/sdk/page-files.js';
import { type BehaviorFixture, startFixture } from '../behavior-fixture.js';
import { SampleTerminal } from '../sample-terminal.js';

const samples = await useSamples('checks');
const overrides = await useSamples('checks-override');

const prod = { env: 'prod', app: 'shop', namespace: 'billing' };

/** Starts two instances with the code of the page. Their requests fail unless the currency is EUR. */
async function startShop(): Promise<BehaviorFixture> {
  const fixture = await startFixture();
  await fixture.publish(prod, 'retry.max=3', 'currency=EUR');
  const code = [samples.take('addValidator').code, `export ${samples.take('config.ref').code}`].join('\n');
  for (const instanceId of ['shop-1', 'shop-2']) {
    const requests = servingRequests(() => (shop.billing.value.currency === 'EUR' ? 200 : 500));
    const client = fixture.instance({ app: 'shop', env: 'prod', instanceId, build: 'v42', ...requests });
    const shop = await loadSample<{ billing: ConfigRef<{ currency: string }> }>(code, { client });
  }
  await expect.poll(() => fixture.api.progress(prod)).toMatchObject({ applied: 2 });
  await vi.waitFor(async () =>
    expect(await fixture.run('config declared shop/billing --env prod')).toContain('retry.max'),
  );
  return fixture;
}

it('blocks invalid values, and rolls back one that fails requests', async () => {
  const fixture = await startShop();
  await fixture.run('config env create live');
  await fixture.run('config env create staging');
  const terminal = new SampleTerminal(fixture, {
    replacements: { '412 requests, 412 failed (0 of 380 before)': '… requests, … failed (0 of … before)' },
  });
  await terminal.run(samples.takeAll(({ language }) => language === 'sh'));

  expect(await fixture.run('config release shop/billing --env prod', 5)).toContain('retry.mxa');
  await fixture.run('config discard shop/billing --env prod');
  await fixture.run('config set shop/billing retry.max=50 --env prod');
  expect(await fixture.run('config check shop/billing --env prod', 5)).toContain('must be at most 10');
});

it('releases a rejected value with a reason, and clears its failure', async () => {
  const fixture = await startShop();
  const terminal = new SampleTerminal(fixture, { environment: { CONCLAVE_ENV: 'prod' } });
  await fixture.run('config set shop/billing retry.max=five --env prod');
  await terminal.run(overrides.take('--override-check'));
  await fixture.run('config verdict shop/billing --env prod', 4);
  expect(await terminal.run(overrides.take('--expect-errors'))).toContain('cleared');
});
