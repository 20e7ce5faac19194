import { inspect } from 'node:util';
import { configClass } from '@conclave/client';
import { CronTime } from 'cron';
import { expect, it } from 'vitest';
import { password, rootAuth, useFixture } from '../behavior-fixture.js';

const fixture = useFixture();

it('prints a client and its objects briefly and without the password, also as JSON', async () => {
  await fixture.publish({ env: 'dev', app: 'shop', namespace: 'main' }, 'size=1');
  await fixture.enableAuthentication();
  const client = fixture.instance({ app: 'shop', env: 'dev' }, { auth: rootAuth, scope: 'global' });
  const { kv, watch, leases, locks, elections, services, topics, schedules, config, store } = client;
  const ref = await config.ref(
    configClass({ name: 'Settings', namespace: 'main', validate: (value) => ({ value }) }),
  );
  const lock = await locks.mutex('cart').acquire();
  const objects = [
    [client, kv, watch, leases, locks, elections, services, topics, schedules, config, store, kv.txn()],
    [lock, locks.mutex('a'), locks.rwlock('b'), locks.semaphore('c', { limit: 2 }), await locks.session()],
    [elections.election('e'), await elections.election('e').campaign(), await leases.grant({ ttl: '15s' })],
    [ref, await config.resource(ref, { name: 'pool', create: () => ({}), dispose: () => undefined })],
    await services.register('api', { address: 'http://api' }),
    schedules.job('job', () => undefined, { parser: CronTime, schedule: { expression: '0 0 1 1 *' } }),
    fixture.as('root'),
  ].flat();
  for (const text of objects.flatMap((each) => [inspect(each, { depth: null }), JSON.stringify(each)])) {
    expect.soft(text.length, text.slice(0, 100)).toBeLessThan(200);
    expect.soft(text).not.toContain(password);
  }
  expect(inspect(lock)).toBe(`LockHandle { names: [ 'cart' ], token: '${lock.token}', isHeld: true }`);
  expect(inspect(client.cluster, { depth: null })).not.toContain(password);
});
