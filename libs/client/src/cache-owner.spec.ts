import { NEVER } from 'rxjs';
import { describe, expect, it } from 'vitest';
import { assembleClient, type ConclaveClient } from './client.js';
import { configClass } from './config/model/config-class.js';
import { FakeCenter, MemoryCache } from './config/testing/fake-center.js';
import { outcomeOf } from './testing/outcome.js';

const Main = configClass<{ database?: unknown }>({
  name: 'Main',
  namespace: 'main',
  validate: (value) => (value['database'] === 'bad' ? { violations: ['is bad'] } : { value }),
});

function clientOf(center: FakeCenter, cache: MemoryCache, endpoints: string[]): ConclaveClient {
  const network = { connection$: NEVER, ready: () => Promise.resolve(), close: () => undefined };
  const config = { app: 'shop', env: 'dev', cache, report: false, environment: {} };
  return assembleClient(
    { endpoints, config, clock: center.clock, onWarning: (warning) => center.warnings.push(warning) },
    () => ({ store: center.store, network }),
  );
}

/** Returns the database that a start reads, or its error. */
async function start(center: FakeCenter, cache: MemoryCache, ...endpoints: string[]): Promise<unknown> {
  const client = clientOf(center, cache, endpoints);
  const outcome = outcomeOf(client.config.ref(Main));
  await center.clock.advance(6_000);
  const closing = client.close();
  await center.clock.advance(6_000);
  await closing;
  return outcome.value?.value.database ?? outcome.error?.message;
}

async function cachedBy(...endpoints: string[]) {
  const [center, cache] = [new FakeCenter(), new MemoryCache()];
  center.publish({ main: { content: 'database: team' } });
  await start(center, cache, ...endpoints);
  return { center, cache };
}

describe('the cached configuration', () => {
  it('is ignored offline with other endpoints, and the error says how to accept it', async () => {
    const { center, cache } = await cachedBy('team:2379');
    center.store.partition();
    expect(await start(center, cache, 'local:2379')).toMatch(
      /saved for the endpoints team:2379, not local:2379.*add one of its earlier endpoints/,
    );
    expect(await start(center, cache, 'local:2379', 'https://TEAM/')).toBe('team');
  });

  it('is used offline if it lists no endpoints', async () => {
    const { center, cache } = await cachedBy('team:2379');
    for (const [id, state] of cache.states) cache.states.set(id, { ...state, endpoints: undefined });
    center.store.partition();
    expect(await start(center, cache, 'local:2379')).toBe('team');
  });

  it('is used online with other endpoints of its cluster, and then knows both', async () => {
    const { center, cache } = await cachedBy('old:2379');
    center.publish({ main: { content: 'database: bad' } });
    center.clock.setTimer(1_000, center.store.holdAnswer('range'));
    expect(await start(center, cache, 'new:2379')).toBe('team');
    center.store.partition();
    expect([await start(center, cache, 'old:2379'), await start(center, cache, 'new:2379')]).toEqual([
      'team',
      'team',
    ]);
  });
});

describe('a cached state of a watch', () => {
  it.each([
    ['team:2379', ['a']],
    ['local:2379', []],
  ])('that team:2379 has saved gives %s the keys %j offline', async (endpoint, keys) => {
    const [center, cache] = [new FakeCenter(), new MemoryCache()];
    center.store.putKey('a', '1');
    const read = async (from: string): Promise<string[]> => {
      let seen: string[] = [];
      const state$ = clientOf(center, cache, [from]).watch.state('a', { cache });
      state$.subscribe(({ entries }) => (seen = [...entries.keys()]));
      await center.clock.advance(1_000);
      return seen;
    };
    await read('team:2379');
    center.store.partition();
    expect(await read(endpoint)).toEqual(keys);
  });
});
