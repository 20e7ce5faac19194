import { instanceKey } from '@conclave/config-model';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { MainConfig } from '../../production/example-config.js';
import { ProductionFixture } from '../../production/production-fixture.js';
import { until } from '../../production/until.js';

let fixture: ProductionFixture;
beforeAll(async () => void (fixture = await ProductionFixture.start()));
afterAll(() => fixture.end());

it('shows a team the rejected logins of its tokens on all members', async () => {
  const [token] = (await fixture.deploy('prod', 'shop')).token.split(':');
  for (const url of fixture.cluster.urls) {
    for (const username of [token, 'shop@prod/unknown', 'shop-editor']) {
      const client = fixture.client({ endpoints: [url], auth: { username, password: 'outdated' } });
      await expect(client.kv.get('a')).rejects.toMatchObject({ code: 'unauthorized' });
      await client.close();
    }
  }
  const { incidents } = fixture.shop.viewer;
  expect(await incidents.rejectedLogins('prod')).toMatchObject({
    isRecorded: true,
    logins: [{ app: 'shop', token, count: 3, addresses: ['127.0.0.1'] }],
  });
  expect((await incidents.rejectedLogins('dev')).logins).toEqual([]);
  expect((await fixture.pay.viewer.incidents.rejectedLogins('prod', 'shop')).logins).toEqual([]);
});

it('lists an instance that lost its token as missing, but not one that stopped', async () => {
  const deployment = await fixture.deploy('prod', 'shop');
  const root = fixture.client();
  const rowOf = (instance: string) => root.kv.get(instanceKey({ env: 'prod', app: 'shop', instance }));
  for (const instanceId of ['stopped', 'locked-out']) {
    const client = fixture.instance(deployment, { config: { instanceId }, onWarning: () => undefined });
    await client.config.ref(MainConfig);
    await until('its report', async () => (await rowOf(instanceId)) !== null);
    if (instanceId === 'stopped') await client.close();
  }
  await fixture.root.deleteAppToken(deployment.token.split(':')[0]);
  // Saves the wait for its lease.
  await root.kv.delete(instanceKey({ env: 'prod', app: 'shop', instance: 'locked-out' }));
  const missing = async () =>
    (await fixture.shop.viewer.instances('prod', 'shop', { missing: true })).filter(({ state }) => state === 'missing');
  await until('a missing instance', async () => (await missing()).length > 0);
  expect(await missing()).toMatchObject([{ instance: 'locked-out' }]);
});
