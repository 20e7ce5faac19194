import { type ConclaveClient, type ConclaveError, configClass } from '@conclave/client';
import { type Observable, Subscription } from 'rxjs';
import { beforeAll, describe, expect, it, vi } from 'vitest';
import { readPage, readSection } from '../../docs/markdown.js';
import { password, rootAuth, useFixture } from '../behavior-fixture.js';
import { type InProcessMember } from '../in-process-member.js';

const fixture = useFixture();
const Settings = configClass({ name: 'Settings', namespace: 'main', validate: (value) => ({ value }) });

type Source = Observable<unknown>;

const sources: Record<string, (client: ConclaveClient) => Source | Promise<Source>> = {
  'client.connection$': (client) => client.connection$,
  'cluster.endpoints$': ({ cluster }) => cluster.endpoints$,
  'store.replaced$': ({ store }) => store.replaced$,
  'watch.events()': ({ watch }) => watch.events('key'),
  'watch.open()': ({ watch }) => watch.open('key'),
  'watch.state()': ({ watch }) => watch.state('key', { keepWarm: 0 }),
  'config.value$()': ({ config }) => config.value$('key', { default: '' }),
  'config.document$()': ({ config }) => config.document$('main'),
  'config.current$()': ({ config }) => config.current$('main'),
  'config.snapshot$()': ({ config }) => config.snapshot$(),
  'config.status$': ({ config }) => config.status$,
  'ref.current$': async ({ config }) => (await config.ref(Settings)).current$,
  'ref.changes$': async ({ config }) => (await config.ref(Settings)).changes$,
  'ref.select()': async ({ config }) => (await config.ref(Settings)).select((value) => value),
  'lease.state$': async ({ leases }) => (await leases.grant()).state$,
  'session.state$': async ({ locks }) => (await locks.session()).state$,
  'lock.hold$()': ({ locks }) => locks.semaphore('slots', { limit: 2 }).hold$(),
  'lock.queue$()': ({ locks }) => locks.mutex('lock').queue$(),
  'rwlock.queue$()': ({ locks }) => locks.rwlock('lock').queue$(),
  'handle.validity$': async ({ locks }) => (await locks.mutex('lock').acquire()).validity$,
  'election.observe()': ({ elections }) => elections.election('outbox').observe(),
  'election.participate()': ({ elections }) => elections.election('outbox').participate(),
  'services.instances$()': ({ services }) => services.instances$('api'),
  'registration.state$': async ({ services }) => (await services.register('api', { address: 'a' })).state$,
  'topics.subscribe()': ({ topics }) => topics.subscribe('news'),
};

/** The reference's table is the expectation. */
const documented = [
  ...readSection('docs/reference/sdk.md', 'Observables').matchAll(
    /^\| `(\S+)` \| (.+?) \| (.+?) \| (.+?) \|$/gm,
  ),
].map(([, name, first, denied, closed]) => ({ name: name!, first, denied, closed }));

function observe(source$: Source, all = new Subscription()) {
  const seen = { values: 0, end: 'Stays open' };
  all.add(
    source$.subscribe({
      next: () => void (seen.values += 1),
      error: (error: ConclaveError) => void (seen.end = `\`${error.name}\``),
      complete: () => void (seen.end = 'Completes'),
    }),
  );
  return seen;
}

const connect = (auth = rootAuth) =>
  fixture.instance({ app: 'shop', env: 'dev', report: false }, { auth, scope: 'global' });

/** Each response follows the earlier requests of the connection, so a few of them outlast a subscription's start. */
async function roundTrips({ cluster }: ConclaveClient) {
  for (let count = 0; count < 8; count++) await cluster.members();
}

/** What a subscription can leave in the store. */
async function footprint({ kv }: ConclaveClient) {
  const metrics = await (await fetch(`${fixture.url}/metrics`)).text();
  const { entries } = await kv.range('/', { prefix: true, keysOnly: true });
  return {
    watches: /^etcd_debugging_mvcc_watcher_total (\d+)/m.exec(metrics)![1],
    claims: entries.map(({ key }) => key).filter((key) => /slots|outbox/.test(key)),
  };
}

beforeAll(async () => {
  await fixture.publish({ env: 'dev', app: 'shop', namespace: 'main' }, 'size=1');
  // The center has watches of its own, and an open verdict would start it again.
  await vi.waitFor(async () =>
    expect(await fixture.run('get /conclave/open-verdicts/ --prefix --keys-only')).toBe(''),
  );
  await (fixture.member as InProcessMember).center?.discard();
  await fixture.enableAuthentication({ guest: [] });
});

it('documents every Observable of the API', () => {
  expect(documented.map(({ name }) => name)).toEqual(Object.keys(sources));
  const members = readPage('libs/client/api/client.api.md').matchAll(
    /^ {4}(?:readonly )?([\w$]+)(?:[(<].*)?: Observable</gm,
  );
  const known = Object.keys(sources).map((name) => /\.([\w$]+)/.exec(name)![1]);
  expect(known).toEqual(expect.arrayContaining([...members].map(([, name]) => name)));
});

describe.each(documented)('$name', ({ name, first, denied, closed }) => {
  it('starts each subscriber as documented, leaves nothing behind, and ends at close', async () => {
    const client = connect();
    // A client follows a requested namespace until it closes.
    await client.config.ref(Settings);
    const source$ = await sources[name]!(client);
    await roundTrips(client);
    const before = await footprint(client);
    const subscribe = async (all?: Subscription) => {
      const seen = observe(source$, all);
      await roundTrips(client);
      await expect.poll(() => seen.values > 0).toBe(first !== 'Nothing');
      return seen;
    };
    const both = new Subscription();
    await subscribe(both);
    await subscribe(both);
    both.unsubscribe();
    // A handle begins to watch its own key by itself.
    if (name !== 'handle.validity$')
      await vi.waitFor(async () => expect(await footprint(client)).toEqual(before));
    const last = await subscribe();
    const starting = observe(source$);
    await client.close();
    await expect.poll(() => last.end).toBe(closed);
    const late = observe(source$);
    await expect.poll(() => [starting.end, late.end]).not.toContain('Stays open');
  });

  if (denied !== 'Does not apply')
    it('handles a missing permission as documented', async () => {
      const client = connect({ username: 'guest', password });
      const seen = observe(await sources[name]!(client));
      await roundTrips(client);
      await expect.poll(() => seen.end).toBe(denied);
      await client.close();
    });
});
