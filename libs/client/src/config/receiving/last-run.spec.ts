import { beforeEach, expect, it } from 'vitest';
import { type CachedState, type CacheStore } from '../../cache/cache-store.js';
import { internalsOf } from '../config-internals.js';
import { internal, type InternalConfigOptions } from '../model/config-options.js';
import { FakeCenter } from '../testing/fake-center.js';

let center: FakeCenter;
let cache: CacheStore;
let starts = 0;

beforeEach(() => {
  center = new FakeCenter();
  const states = new Map<string, CachedState>();
  cache = {
    load: (id) => Promise.resolve(states.get(id.join())),
    save: (id, state) => Promise.resolve(void states.set(id.join(), state)),
  };
});

const publish = (password: string) => center.publish({ db: { content: `password: ${password}` } });

/** Each call is another process, unless it says otherwise. Resolves to the password with which it starts. */
async function run({ succeeds = false, isSameProcess = false, meanwhile = (): unknown => undefined } = {}) {
  const process = {
    program: 'main.js',
    pid: 1,
    startedAt: isSameProcess ? starts : (starts += 1),
    isAlive: () => false,
  };
  const options: Partial<InternalConfigOptions> = {
    cache,
    restartOnly: ['password'],
    [internal]: { process },
  };
  const client = center.client(options);
  client.config.document$('db').subscribe();
  await center.clock.advance(6_000);
  const password = client.config.current('db')?.tree['password'];
  meanwhile();
  await center.clock.advance(1_000);
  if (succeeds) internalsOf(client.config)!.outcomes.started();
  await Promise.all([client.close(), center.clock.advance(5_000)]);
  return password;
}

it('alternates between the newest release and the last that ran, until a start succeeds', async () => {
  publish('first');
  await run({ succeeds: true });
  publish('ran');
  await run({ succeeds: true, meanwhile: () => publish('newest') });
  center.store.partition();
  expect([await run(), await run({ isSameProcess: true })]).toEqual(['newest', 'newest']);
  expect([await run(), await run(), await run({ succeeds: true })]).toEqual(['ran', 'newest', 'ran']);
  expect(await run()).toBe('ran');
});

it('stays with the newest release once that has started', async () => {
  publish('ran');
  await run({ meanwhile: () => publish('newest') });
  center.store.partition();
  expect([await run({ succeeds: true }), await run()]).toEqual(['newest', 'newest']);
});

it('does not keep a release whose start failed while the store was there', async () => {
  publish('ran');
  await run({ succeeds: true });
  publish('bad');
  await run();
  center.store.partition();
  expect([await run(), await run()]).toEqual(['bad', 'ran']);
});
