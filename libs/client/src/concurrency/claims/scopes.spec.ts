import { decodeInstance, instanceKey, type InstanceRow } from '@conclave/config-model';
import { firstValueFrom } from 'rxjs';
import { CronTime } from 'cron';
import { describe, expect, it } from 'vitest';
import { InvalidArgumentError } from '../../base/errors.js';
import { type ConclaveClient } from '../../client.js';
import { FakeWorld } from '../../testing/fake-client.js';
import { fakeConclave } from '../../testing/fake-conclave.js';
import { type MigrationOptions } from './scopes.js';

const prod = { app: 'shop', env: 'prod', cache: false, report: false } as const;

async function useEverything(client: ConclaveClient): Promise<void> {
  await client.locks.mutex('a/b').acquire();
  await client.locks.rwlock('r').read.acquire();
  await client.elections.election('e').campaign();
  await client.topics.publish('t', 'hello');
  await client.services.register('s', { address: 'x' });
  await client.schedules.claim('c', new Date(0));
  await client.kv.put('kv/key/', '');
}

describe('scopes', () => {
  it.each([
    [{ scope: 'global' }, 'p/'],
    [{ scope: 'env' }, '/conclave/scopes/prod/_env/'],
    [{ scope: 'app' }, '/conclave/scopes/prod/shop/'],
  ] as const)('%j stores names under %s, and plain keys under the key prefix', async (scoping, prefix) => {
    const world = new FakeWorld();
    await useEverything(world.client('p/', world.clock, prod, scoping));
    const names = ['elections/e', 'locks/a%2Fb', 'rwlocks/r', 'schedules/c', 'services/s', 'topics/t'];
    const expected = [...names.map((name) => `${prefix}${name}/`), 'p/kv/key/'].sort();
    expect(world.store.keys().map((key, at) => key.slice(0, expected[at]?.length))).toEqual(expected);
  });

  it('separate environments, unless a lock names a wider scope or is raw', async () => {
    const conclave = fakeConclave();
    const clientOf = (app: string, env: string) => conclave.client({ scope: 'app', config: { app, env } });
    const [shop, staging, mail] = [
      clientOf('shop', 'prod'),
      clientOf('shop', 'qa'),
      clientOf('mail', 'prod'),
    ];
    const takers = async (options: object): Promise<boolean[]> => {
      const handles = [];
      for (const client of [shop, staging, mail])
        handles.push(await client.locks.mutex('m', options).tryAcquire());
      return handles.map((handle) => handle !== null);
    };
    expect(await takers({})).toEqual([true, true, true]);
    expect(await takers({ scope: 'env' })).toEqual([true, true, false]);
    expect(await takers({ scope: 'global' })).toEqual([true, false, false]);
    expect(await takers({ raw: true, scope: 'app' })).toEqual([true, false, false]);
    expect(conclave.warnings).toEqual([]);
  });

  it('deliver messages and instances, also when the key prefix is a prefix of the scope', async () => {
    const world = new FakeWorld();
    const client = world.client('/', world.clock, prod, { scope: 'app' });
    const other = world.client('', world.clock, { ...prod, app: 'mail' }, { scope: 'app' });
    await client.services.register('s', { id: 'a/1', address: 'x', scope: 'env' });
    await client.topics.publish('t', 'own');
    const listed = (by: ConclaveClient, options = {}) => firstValueFrom(by.services.instances$('s', options));
    expect(await listed(client, { scope: 'env' })).toMatchObject([{ service: 's', id: 'a/1' }]);
    expect([await listed(other, { scope: 'env' }), await listed(other)]).toMatchObject([[{ id: 'a/1' }], []]);
    const message = await firstValueFrom(client.topics.subscribe('t', { after: 'beginning' }));
    expect([message.text, message.id.startsWith('host:1-')]).toEqual(['own', true]);
  });

  it.each([
    [{ scope: 'app' }, undefined, "scope: 'app' requires an explicit app and env"],
    [{ scope: 'env' }, { app: 'shop' }, "scope: 'env' requires an explicit app and env"],
    [{ scope: 'app' }, { app: 'shop', env: '' }, 'config.env: has 0 bytes'],
    [{ scope: 'prod' }, prod, "scope: is 'prod', and must be 'app', 'env' or 'global'"],
    [{ scope: 'app', migrateFrom: true }, prod, 'migrateFrom: is true, and must be'],
    [{ migrateFrom: 'global' }, prod, "migrateFrom: 'global' is already the scope of this client"],
  ])('reject %j with %j', (scoping, config, message) => {
    const world = new FakeWorld();
    const create = () => world.client('', world.clock, config, scoping as MigrationOptions);
    expect(create).toThrow(InvalidArgumentError);
    expect(create).toThrow(message);
  });
});

describe('a client with an environment and no scope', () => {
  const job = { parser: CronTime, schedule: { expression: '* * * * *' } };

  it.each<[string, (client: ConclaveClient) => unknown]>([
    ['lock', ({ locks }) => locks.mutex('m')],
    ['lock', ({ locks }) => locks.mutex(['m', 'n'])],
    ['lock', ({ locks }) => locks.semaphore('m', { limit: 2 })],
    ['read-write lock', ({ locks }) => locks.rwlock('m')],
    ['election', ({ elections }) => elections.election('m')],
    ['schedule', ({ schedules }) => schedules.claim('m', new Date(0))],
    ['schedule', ({ schedules }) => schedules.markRunning('m')],
    ['schedule', ({ schedules }) => schedules.job('m', () => undefined, job)],
  ])('cannot use a %s (%#)', async (noun, use) => {
    const client = fakeConclave().client({ config: prod });
    await expect(async () => use(client)).rejects.toThrow(
      new RegExp(
        `^${noun} 'm' needs a scope.*env 'prod'.*scope: 'app'.*scope: 'global'.*migrateFrom: 'global'`,
      ),
    );
    expect((await client.kv.range('', { prefix: true })).entries).toEqual([]);
  });

  it('needs one next to a key prefix too, and keeps its keys with global', async () => {
    const conclave = fakeConclave();
    const { locks } = conclave.client({ config: prod, keyPrefix: 'p/' });
    expect(() => locks.mutex('m')).toThrow('the scope of CONCLAVE_URL does not apply next to a keyPrefix');
    await locks.mutex('m', { scope: 'global' }).acquire();
    expect(await conclave.client({ keyPrefix: 'p/' }).locks.mutex('m').tryAcquire()).toBeNull();
  });

  it('can use raw names, topics and services', async () => {
    const client = fakeConclave().client({ config: prod });
    expect((await client.locks.mutex('m', { raw: true }).acquire()).key).toMatch(/^m\//);
    await client.topics.publish('t', 'v');
    await client.services.register('s', { address: 'a' });
    expect((await client.kv.range('topics/t/', { prefix: true })).entries).not.toEqual([]);
    expect((await client.kv.range('services/s/', { prefix: true })).entries).toHaveLength(1);
  });
});

describe('the instance report of a client with locks', () => {
  const config = { ...prod, instanceId: 'pod-1', report: true };
  const reported = async (world: FakeWorld): Promise<InstanceRow> => {
    const entry = await world.client().kv.get(instanceKey({ env: 'prod', app: 'shop', instance: 'pod-1' }));
    return decodeInstance(entry?.text ?? '');
  };

  it('lists the scope, the leases of holders and the claimed schedules', async () => {
    const world = new FakeWorld();
    const client = world.client('p/', world.clock, config, { scope: 'app', migrateFrom: 'global' });
    const shared = await client.locks.mutex('invoice/1').acquire();
    const own = await client.locks.mutex('invoice/2', { session: await client.locks.session() }).acquire();
    await client.schedules.claim('daily', new Date(0));
    await world.clock.advance(7_000);
    const prefixes = ['/conclave/scopes/prod/shop/schedules/daily/', 'p/schedules/daily/'];
    expect((await reported(world)).coordination).toEqual({
      scope: 'app',
      migrateFrom: 'global',
      keyPrefix: 'p/',
      leases: [shared.leaseId, own.leaseId],
      declared: [{ folder: 'schedules', name: 'daily', prefixes }],
    });
  });

  it('adds no write to an acquisition, even with a new name and session each time', async () => {
    const world = new FakeWorld();
    const client = world.client('', world.clock, config, { scope: 'app' });
    await client.locks.mutex('first').run(() => world.clock.advance(2_000));
    const before = world.store.revision;
    for (let id = 0; id < 10; id++) {
      await using session = await client.locks.session();
      const options = id % 2 === 0 ? { session } : {};
      await client.locks.mutex(`invoice/${id}`, options).run(() => world.clock.advance(2_000));
    }
    expect(world.store.revision - before).toBe(20n);
  });
});
