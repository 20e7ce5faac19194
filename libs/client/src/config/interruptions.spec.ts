import { currentKey, decodeInstance, devStoreKey, instanceKey } from '@conclave/config-model';
import { type etcdserverpb as pb } from '@conclave/protocol';
import { BehaviorSubject, firstValueFrom } from 'rxjs';
import { describe, expect, it, vi } from 'vitest';
import { UnauthorizedError, UnavailableError } from '../base/errors.js';
import { type ConclaveClient } from '../client.js';
import { outcomeOf } from '../testing/outcome.js';
import { configClass } from './model/config-class.js';
import { type Draft, FakeCenter } from './testing/fake-center.js';

const Mail = configClass<{ host?: unknown }>({
  name: 'Mail',
  namespace: 'mail',
  properties: { host: { default: 'localhost' } },
  validate: (value) => ({ value }),
});
const mailKey = currentKey({ env: 'dev', app: 'shop', namespace: 'mail' });
const dependent = (content: string): Draft => ({ content, extends: ['shop/base'] });

/** Starts a client, and records each host that its class gets. */
async function start(center: FakeCenter): Promise<{ client: ConclaveClient; hosts: unknown[] }> {
  const client = center.client({ report: true });
  const loading = client.config.ref(Mail);
  await center.clock.advance(6_000);
  const hosts: unknown[] = [];
  (await loading).select(({ host }) => host).subscribe((host) => hosts.push(host));
  return { client, hosts };
}

function centerWithHost(): FakeCenter {
  const center = new FakeCenter();
  for (const host of ['a', 'b', 'smtp']) center.publish({ mail: { content: `host: ${host}` } });
  return center;
}

function centerWithInheritedHost(): FakeCenter {
  const center = new FakeCenter();
  center.publish({ base: { content: 'host: smtp' } });
  center.publish({ mail: dependent('n: 1') });
  return center;
}

function readsBase(request: unknown): boolean {
  return String((request as pb.RangeRequest).key).includes('/base/');
}

/** Watches stay permitted, as etcd's open watches do. */
function denyReadsOfBase({ store }: FakeCenter): void {
  const range = store.range.bind(store);
  const denial = new UnauthorizedError('permission denied', { reason: 'PermissionDenied' });
  vi.spyOn(store, 'range').mockImplementation((request, options) =>
    readsBase(request) ? Promise.reject(denial) : range(request, options),
  );
}

function missingWarnings(center: FakeCenter): readonly string[] {
  return center.warnings.flatMap(({ code, message }) => (code === 'release-missing' ? message : []));
}

describe('after a reconnection', () => {
  it('whenLive() resolves only when the missed release is applied, also with a slow validator', async () => {
    const center = centerWithHost();
    const { client, hosts } = await start(center);
    client.config.addValidator(() => new Promise((resolve) => center.clock.setTimer(300, () => resolve([]))));
    center.store.cutStreams();
    center.publish({ mail: { content: 'host: new' } });
    await center.clock.settle();
    const seen = client.config.whenLive().then(() => hosts.at(-1));
    await center.clock.advance(3_000);
    expect(await seen).toBe('new');
  });

  it.each(['base', 'mail'])(
    'a key that has moved never has its default, if %s resumes late',
    async (late) => {
      const center = new FakeCenter();
      center.publish({ base: { content: 'n: 0' } });
      center.publish({ mail: dependent('host: smtp') });
      const { client, hosts } = await start(center);
      const watcher = center.store.watchers.find(({ created }) => String(created?.key).includes(`/${late}/`));
      watcher?.fail(new UnavailableError('the connection was lost'));
      await center.clock.settle();
      center.publish({ base: { content: 'host: smtp' } });
      center.publish({ mail: dependent('n: 1') });
      await center.clock.settle();
      center.publish({ mail: dependent('host: smtp') });
      center.publish({ base: { content: 'n: 2' } });
      await center.clock.advance(3_000);
      expect([watcher === undefined, hosts]).toEqual([false, ['smtp']]);
      expect(client.config.current('mail')?.tree).toEqual({ host: 'smtp', n: 2 });

      center.publish({ base: { content: 'n: 3' } });
      await center.clock.settle();
      expect(client.config.current('mail')?.tree['n']).toBe(3);
    },
  );

  it('a base whose read is denied holds back no release of its dependent', async () => {
    const center = centerWithInheritedHost();
    const { hosts } = await start(center);
    denyReadsOfBase(center);
    center.store.cutStreams();
    center.publish({ mail: dependent('host: new') });
    await center.clock.advance(3_000);
    expect(hosts).toEqual(['smtp', 'new']);
    expect(center.warnings.map(({ code }) => code)).toEqual(['base-unreadable']);
  });

  it('a key that has moved never has its default, if only one watch was denied before the outage', async () => {
    const center = centerWithInheritedHost();
    const { client, hosts } = await start(center);
    const watcher = center.store.watchers.find(({ created }) => String(created?.key).includes('/mail/'));
    watcher?.fail(new UnauthorizedError('permission denied'));
    await center.clock.settle();
    center.store.partition();
    center.publish({ mail: dependent('host: smtp') });
    center.publish({ base: { content: 'n: 2' } });
    center.store.heal();
    await center.clock.advance(10_000);
    expect([watcher === undefined, hosts]).toEqual([false, ['smtp']]);
    expect(client.config.current('mail')?.tree).toEqual({ host: 'smtp', n: 2 });
  });

  it('an unchanged namespace is neither downloaded nor rejected again', async () => {
    const center = centerWithHost();
    const { client } = await start(center);
    center.publish({ mail: { content: 'host: [', unchecked: true } });
    await center.clock.advance(2_000);
    center.store.putKey('other', 'x');
    center.store.cutStreams();
    const isDownload = (request: unknown): boolean => !(request as pb.RangeRequest).keys_only;
    center.store.delayRequest('range', isDownload);
    await center.clock.advance(3_000);
    await client.config.whenLive();
    expect(center.warnings.map(({ code }) => code)).toEqual(['release-rejected']);
  });
});

describe('a process that has started from its cache', () => {
  async function startOffline(center: FakeCenter): ReturnType<typeof start> {
    await (await start(center)).client.close();
    center.store.partition();
    return start(center);
  }

  it('resolves whenLive() only when it has the values of the store', async () => {
    const center = centerWithInheritedHost();
    const { client, hosts } = await startOffline(center);
    center.publish({ base: { content: 'host: new' } });
    const sendRequest = center.store.delayRequest('range', readsBase);
    const seen = client.config.whenLive({ timeout: '1m' }).then(() => hosts.at(-1));
    center.store.heal();
    await center.clock.advance(8_000);
    sendRequest();
    await center.clock.advance(8_000);
    expect(await seen).toBe('new');
  });

  it.each<[string, (center: FakeCenter) => unknown]>([
    ['is denied', denyReadsOfBase],
    ['cannot be parsed', (center) => center.publish({ base: { content: 'host: [', unchecked: true } })],
  ])('keeps the values of a base that %s, until it can read the base', async (_, damage) => {
    const center = centerWithInheritedHost();
    const { client, hosts } = await startOffline(center);
    damage(center);
    center.store.heal();
    await center.clock.advance(10_000);
    center.publish({ mail: dependent('n: 2') });
    await center.clock.advance(3_000);
    expect(client.config.current('mail')?.tree).toEqual({ host: 'smtp', n: 2 });

    vi.restoreAllMocks();
    center.publish({ base: { content: 'host: new' } });
    await center.clock.advance(31_000);
    expect(hosts).toEqual(['smtp', 'new']);
  });
});

describe('a replaced store without a release', () => {
  const sameCluster = 0x1001n;
  const replacements: [string, (center: FakeCenter) => void][] = [
    ['another cluster ID', ({ store }) => store.replaceStore()],
    ['the same cluster ID', ({ store }) => store.replaceStore(sameCluster)],
    [
      'the same cluster ID and a higher revision',
      ({ store }) => {
        store.replaceStore(sameCluster);
        for (let count = 0; count < 20; count += 1) store.putKey('other', 'x');
      },
    ],
  ];

  it.each(replacements)('with %s changes no running value', async (_, replace) => {
    const center = centerWithHost();
    const { client, hosts } = await start(center);
    replace(center);
    await center.clock.advance(30_000);
    await client.config.whenLive();
    const error = expect.stringContaining(
      'keeps its values, but a new one gets them only from its cache',
    ) as string;
    expect([hosts, missingWarnings(center)]).toEqual([['smtp'], [error]]);
    const status = (await firstValueFrom(client.config.status$)).get('mail');
    expect(status).toEqual({ state: 'applied', release: '3', error, freshness: { kind: 'live' } });
    const report = await client.kv.get(instanceKey({ env: 'dev', app: 'shop', instance: 'pod-1' }));
    expect(decodeInstance(report?.text ?? '').namespaces.get('shop/mail')).toMatchObject({ error });

    await client.close();
    const cached = center.cache.states.get('config/dev/shop')?.entries.map(({ key }) => key);
    expect(cached).toEqual([mailKey]);
  });

  it.each(replacements)('with %s changes no value of a start from the cache', async (_, replace) => {
    const center = centerWithHost();
    await (await start(center)).client.close();
    center.store.partition();
    const { hosts } = await start(center);
    replace(center);
    center.store.heal();
    await center.clock.advance(30_000);
    expect([hosts, missingWarnings(center).length]).toEqual([['smtp'], 1]);
  });

  it('changes no value of a start that could not parse the newest release', async () => {
    const center = centerWithHost();
    await (await start(center)).client.close();
    center.publish({ mail: { content: 'host: [', unchecked: true } });
    const { hosts } = await start(center);
    center.store.replaceStore();
    await center.clock.advance(3_000);
    expect([hosts, missingWarnings(center).length]).toEqual([['smtp'], 1]);
  });

  it('changes no inherited value of a new start', async () => {
    const center = centerWithInheritedHost();
    await (await start(center)).client.close();
    center.store.replaceStore(sameCluster);
    center.publish({ mail: dependent('n: 1') });
    expect((await start(center)).hosts).toEqual(['smtp']);
    expect(missingWarnings(center)).toEqual([expect.stringContaining('no release of shop/base')]);
  });

  it('changes no value if it denies the watch at first', async () => {
    const center = centerWithHost();
    const { hosts } = await start(center);
    center.store.cutStreams(new UnauthorizedError('permission denied'));
    center.store.replaceStore(sameCluster);
    await center.clock.advance(40_000);
    expect([hosts, missingWarnings(center).length]).toEqual([['smtp'], 1]);
  });

  it('is followed from its next release on, also into a purge', async () => {
    const center = centerWithHost();
    const { client, hosts } = await start(center);
    center.store.replaceStore();
    await center.clock.advance(3_000);
    center.publish({ mail: { content: 'host: new' } });
    await center.clock.settle();
    expect((await firstValueFrom(client.config.status$)).get('mail')?.error).toBeUndefined();
    center.remove(mailKey);
    await center.clock.settle();
    expect(hosts).toEqual(['smtp', 'new', 'localhost']);
  });

  it('is not assumed after a purge whose history was compacted', async () => {
    const center = centerWithHost();
    const { hosts } = await start(center);
    center.store.cutStreams();
    center.remove(mailKey);
    center.store.compactTo(center.store.putKey('other', 'x'));
    await center.clock.advance(3_000);
    expect([hosts, missingWarnings(center)]).toEqual([['smtp', 'localhost'], []]);
  });

  /** A center whose release is in the cache of a client with this address. */
  async function cachedAt(address: string): Promise<FakeCenter> {
    const center = centerWithHost();
    center.world.endpoints = new BehaviorSubject([address]);
    await (await start(center)).client.close();
    return center;
  }

  async function hostsOfOneRun(center: FakeCenter): Promise<unknown[]> {
    const { client, hosts } = await start(center);
    await client.close();
    return hosts;
  }

  it.each(replacements)('with %s changes no value of later starts, until a release', async (_, replace) => {
    const center = await cachedAt('one:2379');
    replace(center);
    expect(await hostsOfOneRun(center)).toEqual(['smtp']);
    for (let count = 0; count < 20; count += 1) center.store.putKey('other', 'x');
    center.store.compactTo(center.store.revision);
    expect(await hostsOfOneRun(center)).toEqual(['smtp']);
    center.store.partition();
    expect(await hostsOfOneRun(center)).toEqual(['smtp']);
    center.store.heal();
    center.publish({ mail: { content: 'host: new' } });
    expect(await hostsOfOneRun(center)).toEqual(['new']);
    center.remove(mailKey);
    expect(await hostsOfOneRun(center)).toEqual(['localhost']);
    expect(missingWarnings(center)).toHaveLength(2);
  });

  it('is not assumed for another cluster at other endpoints', async () => {
    const center = await cachedAt('one:2379');
    center.store.replaceStore();
    center.world.endpoints = new BehaviorSubject(['two:2379']);
    expect([await hostsOfOneRun(center), missingWarnings(center)]).toEqual([['localhost'], []]);
  });

  it.each(replacements)('with %s is followed if it belongs to conclave dev', async (_, replace) => {
    const center = await cachedAt('one:2379');
    replace(center);
    center.store.putKey(devStoreKey, '');
    expect([await hostsOfOneRun(center), missingWarnings(center)]).toEqual([['localhost'], []]);
  });

  it('fails a start that must not use the cache', async () => {
    const center = await cachedAt('one:2379');
    center.store.replaceStore();
    const outcome = outcomeOf(center.client({ start: { mode: 'require-live' } }).config.ref(Mail));
    await center.clock.advance(6_000);
    expect(outcome.error).toMatchObject({ code: 'config-unavailable' });
    expect(outcome.error?.message).toContain('require-live: the store has lost the release of shop/mail');
  });
});

describe.each<[string, (center: FakeCenter) => unknown, string]>([
  ['is denied', denyReadsOfBase, 'its base shop/base cannot be read (permission denied)'],
  [
    'cannot be parsed',
    (center) => center.publish({ base: { content: 'host: [', unchecked: true } }),
    'of its base shop/base cannot be read',
  ],
])('a base that %s', (_, damage, reason) => {
  it('fails a start without a cache, until it can be read', async () => {
    const center = centerWithInheritedHost();
    damage(center);
    const { config } = center.client();
    const outcome = outcomeOf(config.ref(Mail));
    await center.clock.advance(6_000);
    expect(outcome.error).toMatchObject({ code: 'config-unavailable' });
    expect(outcome.error?.message).toContain(reason);

    vi.restoreAllMocks();
    center.publish({ base: { content: 'host: new' } });
    await center.clock.advance(31_000);
    expect((await config.ref(Mail)).value).toEqual({ host: 'new' });
  });

  it('lets a start use the cache', async () => {
    const center = centerWithInheritedHost();
    await (await start(center)).client.close();
    damage(center);
    expect((await start(center)).hosts).toEqual(['smtp']);
  });

  it('gives the defaults to a start that asks for them', async () => {
    const center = centerWithInheritedHost();
    damage(center);
    const outcome = outcomeOf(center.client({ start: { mode: 'defaults' } }).config.ref(Mail));
    await center.clock.advance(6_000);
    expect(outcome.value?.value).toEqual({ host: 'localhost' });
  });

  it('holds back the release that adds it', async () => {
    const center = centerWithHost();
    const { client, hosts } = await start(center);
    center.publish({ base: { content: 'host: smtp' } });
    damage(center);
    center.publish({ mail: dependent('n: 1') });
    await center.clock.advance(3_000);
    const status = (await firstValueFrom(client.config.status$)).get('mail');
    expect([hosts, status?.state]).toEqual([['smtp'], 'rejected']);
    expect(status?.error).toContain(reason);
  });
});

describe('plain keys without permission', () => {
  const denial = new UnauthorizedError('permission denied');

  it('cause a warning, and continue after the grant', async () => {
    const center = new FakeCenter();
    center.store.putKey('flags/a', 'old');
    const { config } = center.client();
    const ref = await config.ref(
      configClass({ name: 'Flags', keys: 'flags/', validate: (value) => ({ value }) }),
    );
    const seen: string[] = [];
    config.value$('flags/a', { default: 'none' }).subscribe((value) => seen.push(value));
    await center.clock.settle();
    center.store.cutStreams(denial);
    center.store.putKey('flags/a', 'new');
    await center.clock.advance(1_000);
    expect(center.warnings.map(({ code }) => code)).toEqual(['keys-unreadable', 'keys-unreadable']);
    expect(ref.freshness.kind).toBe('stale');
    await center.clock.advance(30_000);
    expect([seen, ref.value, ref.freshness.kind]).toEqual([['old', 'new'], { a: 'new' }, 'live']);
  });

  it('complete when the client closes', async () => {
    const center = new FakeCenter();
    const client = center.client();
    const subscription = client.config.value$('flags/a', { default: 'none' }).subscribe();
    await center.clock.settle();
    center.store.cutStreams(denial);
    await center.clock.settle();
    await client.close();
    expect(subscription.closed).toBe(true);
  });
});
