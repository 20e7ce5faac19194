import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Queue } from '@conclave/center-api';
import { type ConclaveClient } from '@conclave/client';
import { type FakeClientOptions, type FakeConclave, fakeConclave } from '@conclave/client/testing';
import { centerPrefixes, decodeAudit } from '@conclave/config-model';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { StatusService } from '../../release/status/status.service.js';
import { openTestCenter, person, type TestCenter, userWith } from '../../testing/test-center.js';
import { DiscoveryService } from './discovery.service.js';
import { scanFolders } from './folder-scan.js';
import { ForceReleaseService } from './force-release.service.js';
import { KeyPrefixService } from './key-prefix.service.js';
import { QueueService } from './queue.service.js';

const root = person('Ann');
const env = 'prod';
const shopViewer = userWith('vera', 'config:viewer:prod/shop/*');
const shopReleaser = userWith('rita', 'config:releaser:prod/shop/*');
const shop = '/conclave/scopes/prod/shop/';
const job = `${shop}locks/job`;
const reason = 'stuck';

let fake: FakeConclave;
let store: ConclaveClient;
let center: TestCenter;
let queues: QueueService;
let force: ForceReleaseService;
let clients: ConclaveClient[];

async function openCenter(options: { readonly index?: string } = {}): Promise<void> {
  center = await openTestCenter(store, { wall: () => fake.clock.wall(), clock: fake.clock, ...options });
  [queues, force] = [center.app.get(QueueService), center.app.get(ForceReleaseService)];
  await fake.settle();
}

beforeEach(async () => {
  fake = fakeConclave();
  store = fake.client();
  clients = [store];
  await openCenter();
});
afterEach(async () => {
  await center.close();
  await Promise.all(clients.map((client) => client.close()));
});

function pod(instanceId: string, app = 'shop', options: FakeClientOptions = {}): ConclaveClient {
  const client = fake.client({ scope: 'app', config: { app, env, instanceId, report: true }, ...options });
  clients.push(client);
  return client;
}

/** Queues a claim, and returns its pending result. */
async function waiting<T>(acquire: Promise<T>): Promise<{ readonly result: Promise<T> }> {
  acquire.catch(() => undefined);
  await fake.settle();
  return { result: acquire };
}

const names = ({ items }: { readonly items: readonly { name: string }[] }) => items.map(({ name }) => name);
const states = ({ claims }: Queue) => claims.map(({ value, isHolder }) => `${value} ${isHolder}`);
const auditEntries = async () => (await store.kv.range(centerPrefixes.audit, { prefix: true })).entries;

describe('a lock', () => {
  it('shows its holder with instance, token and lease, and its waiters in order, without a write', async () => {
    const [a, b, c] = [pod('a'), pod('b'), pod('c')];
    // The leases, and so the keys, are in another order than the queue.
    await c.locks.mutex('warm').run(() => Promise.resolve());
    const held = await a.locks.mutex('invoice/7', { value: 'a' }).acquire();
    await waiting(b.locks.mutex('invoice/7', { value: 'b' }).acquire());
    await waiting(c.locks.mutex('invoice/7', { value: 'c' }).acquire());
    await fake.advance('10s');
    const { revision } = await store.kv.range('any');
    const [listed] = (await queues.locks(shopViewer, { env })).items;
    expect(listed).toMatchObject({
      id: `${shop}locks/invoice%2F7`,
      name: 'invoice/7',
      holderCount: 1,
      waiterCount: 2,
    });
    expect(listed?.claims).toMatchObject([
      { token: String(held.token), instance: { app: 'shop', instance: 'a' }, lease: { grantedSeconds: 15 } },
    ]);
    expect(states(await queues.lock(shopViewer, listed!.id))).toEqual(['a true', 'b false', 'c false']);
    expect((await store.kv.range('any')).revision).toBe(revision);
  });

  it('has all readers before the first writer as holders', async () => {
    const lock = (value: string) => pod(value).locks.rwlock('stock', { value });
    await Promise.all([lock('r').read.acquire(), lock('r').read.acquire()]);
    await waiting(lock('w').write.acquire());
    await waiting(lock('late').read.acquire());
    const queue = await queues.lock(root, `${shop}rwlocks/stock`);
    expect(queue).toMatchObject({ kind: 'rwlock', holderCount: 2, waiterCount: 2 });
    expect(states(queue)).toEqual(['r true', 'r true', 'w false', 'late false']);
  });

  it('is not held by a migrating claim that still waits in the old scope', async () => {
    await pod('old', 'shop', { scope: 'global' }).locks.mutex('job').acquire();
    await waiting(pod('new', 'shop', { migrateFrom: 'global' }).locks.mutex('job').acquire());
    expect(await queues.lock(shopViewer, job)).toMatchObject({
      holderCount: 0,
      waiterCount: 1,
      claims: [{ isHolder: false, migrationKey: expect.stringMatching(/^locks\/job\//) as string }],
    });
  });

  it('is held since it was granted, not since its holder queued, also when no page was open', async () => {
    const first = await pod('a').locks.mutex('job').acquire();
    await waiting(pod('b').locks.mutex('job').acquire());
    await fake.advance('61s');
    const grantedAt = fake.clock.wall();
    await first.release();
    await fake.advance('1m');
    const expected = [{ since: { at: grantedAt + 4_000, isStartObserved: true } }];
    expect((await queues.lock(root, job)).claims).toMatchObject(expected);
    fake.compact();
    expect((await queues.lock(root, job)).claims).toMatchObject(expected);
  });

  it.each(['restart', 'compaction'])('reports only a lower bound after a %s', async (cause) => {
    await pod('a').locks.mutex('job').acquire();
    await fake.advance('1m');
    await store.kv.put('other', '');
    if (cause === 'compaction') fake.compact();
    else await center.close().then(() => openCenter());
    const { claims } = await queues.lock(root, job);
    expect(claims[0]?.since).toEqual({ at: fake.clock.wall(), isStartObserved: false });
  });

  it('needs attention after five minutes with a waiter, and no longer after its release', async () => {
    const holder = pod('a');
    const held = await holder.locks.mutex('job').acquire();
    await holder.locks.mutex('uncontended').acquire();
    await waiting(pod('b').locks.mutex('job').acquire());
    await waiting(pod('c').locks.mutex('job').acquire());
    await fake.advance('290s');
    expect(await queues.longHeld(root, env)).toEqual([]);
    await fake.advance('20s');
    expect(await queues.longHeld(shopViewer, env)).toMatchObject([{ name: 'job', waiterCount: 2 }]);
    expect(await queues.longHeld(userWith('bo', 'config:viewer:prod/bank/*'), env)).toEqual([]);
    await held.release();
    expect(await queues.longHeld(shopViewer, env)).toEqual([]);
  });

  it('is a notice after an hour without a waiter, and an issue once it has one', async () => {
    await pod('a').locks.mutex('job').acquire();
    await fake.advance('59m');
    expect(await queues.longHeld(shopViewer, env)).toEqual([]);
    await fake.advance('2m');
    expect(await queues.longHeld(shopViewer, env)).toMatchObject([{ name: 'job', waiterCount: 0 }]);
    const status = async () => (await center.app.get(StatusService).read(shopViewer, env)).envs[0];
    await center.catalogue.createEnv(root, { name: env });
    expect(await status()).toMatchObject({ issues: [], notices: [{ kind: 'lock', severity: 'notice' }] });
    await waiting(pod('b').locks.mutex('job').acquire());
    expect(await status()).toEqual({ env, issues: [expect.objectContaining({ severity: 'warning' })] });
  });

  it('needs attention with a waiter, however many locks of other scopes are held for good', async () => {
    const { locks } = pod('a');
    for (let at = 0; at < 20; at++) await locks.mutex(`shard-${at}`).acquire();
    await locks.mutex('job', { scope: 'global' }).acquire();
    await waiting(pod('b').locks.mutex('job', { scope: 'global' }).acquire());
    await fake.advance('61m');
    expect((await queues.longHeld(root, env))[0]).toMatchObject({ name: 'job', waiterCount: 1 });
  });

  it('is listed for the instance that holds it, and not for one that waits', async () => {
    const [a, b] = [pod('a'), pod('b')];
    await a.locks.mutex('first').acquire();
    await b.locks.mutex('second').acquire();
    await waiting(b.locks.mutex('first').acquire());
    await fake.advance('10s');
    const heldBy = async (holder: string) => names(await queues.locks(shopViewer, { env, holder }));
    expect(await Promise.all(['shop/a', 'shop/b', 'bank/a'].map(heldBy))).toEqual([
      ['first'],
      ['second'],
      [],
    ]);
  });

  it('does not reach the index while it is busy', async ({ onTestFinished }) => {
    const folder = mkdtempSync(join(tmpdir(), 'conclave-index-'));
    onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
    const lock = pod('a', 'shop', { config: { app: 'shop', env } }).locks.mutex('job');
    const { revision } = await store.kv.put('/conclave/meta/x', '');
    await center.close().then(() => openCenter({ index: join(folder, 'index.db') }));
    await center.index.queries();
    expect(await center.index.has(revision)).toBe(true);
    await lock.run(() => Promise.resolve());
    await fake.settle();
    const hasLockEvent = center.index.has(revision + 1n);
    await center.search.find(root, { text: 'x', env });
    await fake.advance('10s');
    expect(await hasLockEvent).toBe(false);
  });
});

describe('the list', () => {
  it('pages and filters', async () => {
    const client = pod('a');
    for (const name of ['b', 'a/1', 'a/2', 'c']) await client.locks.mutex(name).acquire();
    await waiting(pod('b').locks.mutex('c').acquire());
    const first = await queues.locks(root, { env, limit: 3 });
    const second = await queues.locks(root, { env, limit: 3, after: first.next ?? '' });
    expect([names(first), names(second), second.total, second.next]).toEqual([
      ['a/1', 'a/2', 'b'],
      ['c'],
      4,
      undefined,
    ]);
    expect(names(await queues.locks(root, { env, text: 'A/ shop' }))).toEqual(['a/1', 'a/2']);
    expect(names(await queues.locks(root, { env, contended: true }))).toEqual(['c']);
  });

  it('shows wider names only to users who can view every team that shares them', async () => {
    await pod('a').locks.mutex('own').acquire();
    const before = await queues.locks(shopViewer, { env });
    const bank = pod('b', 'bank');
    for (const scope of ['app', 'env', 'global'] as const) await bank.locks.mutex(scope, { scope }).acquire();
    expect(await queues.locks(shopViewer, { env })).toEqual(before);
    const seenBy = async (role: string) =>
      names(await queues.locks(userWith('u', `config:viewer:${role}`), { env }));
    expect(await seenBy('prod/*/*')).toEqual(['env', 'app', 'own']);
    expect(await seenBy('prod/*/main')).toEqual(['app', 'own']);
    expect(await seenBy('*/*/*')).toEqual(['env', 'app', 'own', 'global']);
    expect(await seenBy('dev/*/*')).toEqual([]);
    for (const id of [
      '/conclave/scopes/prod/bank/locks/app',
      '/conclave/scopes/prod/_env/locks/env',
      'locks/global',
      'x',
    ]) {
      await expect(queues.lock(shopViewer, id)).rejects.toMatchObject({ code: 'forbidden' });
    }
  });

  it('includes a key prefix while root has it configured, and audits each change once', async () => {
    const prefixes = center.app.get(KeyPrefixService);
    await pod('a', 'shop', { scope: 'global', keyPrefix: 'team/' }).locks.mutex('job').acquire();
    await fake.advance('10s');
    expect(await prefixes.list(root)).toEqual({ configured: [], suggested: ['team/'] });
    expect(names(await queues.locks(root, { env }))).toEqual([]);
    await expect(prefixes.add(shopReleaser, 'team/')).rejects.toMatchObject({ code: 'forbidden' });
    await expect(prefixes.add(root, '/conclave/config/')).rejects.toMatchObject({ code: 'invalid' });
    await Promise.all([prefixes.add(root, 'team/'), prefixes.add(root, 'team/')]);
    expect((await queues.locks(root, { env })).items).toMatchObject([
      { id: 'team/locks/job', scope: { keyPrefix: 'team/' } },
    ]);
    await Promise.all([prefixes.remove(root, 'team/'), prefixes.remove(root, 'team/')]);
    expect(names(await queues.locks(root, { env }))).toEqual([]);
    expect(await auditEntries()).toHaveLength(2);
  });

  it('skips a large topic, joins a queue across pages, and reports its key limit', async () => {
    const keys = ['a/locks/x/1', 'a/locks/x/2', 'a/locks/x/3', 'b/locks/y/1'];
    for (let at = 0; at < 50; at += 1) keys.push(`a/topics/t/${at}`);
    for (const key of keys) await store.kv.put(`/conclave/scopes/prod/${key}`, '');
    const range = { prefix: '/conclave/scopes/prod/', keyPrefix: '', folders: ['locks'] } as const;
    const scan = await scanFolders(store.kv, range, { pageSize: 2, keysMax: 6 });
    expect([scan.isComplete, ...scan.names.map(({ entries }) => entries.length)]).toEqual([true, 3, 1]);
    expect((await scanFolders(store.kv, range, { pageSize: 2, keysMax: 2 })).isComplete).toBe(false);
  });

  it('has service instances, including values of other clients', async () => {
    await pod('a').services.register('web', { id: 'a/1', address: 'http://a', metadata: { zone: 'b' } });
    await store.kv.put(`${shop}services/web/go`, 'null');
    expect((await center.app.get(DiscoveryService).list(shopViewer, { env })).items).toMatchObject([
      { name: 'web', instanceId: 'a/1', address: 'http://a', isHealthy: true, metadata: { zone: 'b' } },
      { instanceId: 'go', address: 'null' },
    ]);
  });
});

describe('an election', () => {
  it('lists the earlier leaders across a vacancy, and keeps them after a compaction', async () => {
    const id = `${shop}elections/main`;
    const campaign = (value: string) => pod(value).elections.election('main', { value }).campaign();
    for (const value of ['a', 'b']) {
      const leadership = await campaign(value);
      await fake.advance('30s');
      await leadership.resign();
      await fake.advance('10s');
    }
    await campaign('c');
    const { formerLeaders } = await queues.election(shopViewer, id);
    expect(formerLeaders.map(({ value, since, lastSeenAt }) => [value, lastSeenAt - since.at])).toEqual([
      ['b', 25_000],
      ['a', 25_000],
    ]);
    fake.compact();
    expect((await queues.election(shopViewer, id)).formerLeaders).toEqual(formerLeaders);
  });

  it('passes to the next candidate after a step-down', async () => {
    const leader = await pod('a').elections.election('main').campaign();
    const next = await waiting(pod('b').elections.election('main').campaign());
    await force.stepDown(shopReleaser, { id: `${shop}elections/main`, token: String(leader.term), reason });
    expect((await next.result).term).toBeGreaterThan(leader.term);
    await fake.settle();
    expect(leader.signal.aborted).toBe(true);
  });
});

describe('force release', () => {
  it("deletes one key together with its audit entry, and keeps the holder's other locks", async () => {
    const holder = pod('a');
    const [held, other] = [
      await holder.locks.mutex('job').acquire(),
      await holder.locks.mutex('other').acquire(),
    ];
    const next = await waiting(pod('b').locks.mutex('job').acquire());
    await force.releaseLock(shopReleaser, { id: job, token: String(held.token), reason });
    await next.result;
    await fake.advance('1m');
    expect([held.signal.aborted, other.signal.aborted]).toEqual([true, false]);
    const [entry] = await auditEntries();
    expect(decodeAudit(entry!.text)).toMatchObject({
      action: 'lock-force-released',
      env,
      app: 'shop',
      subject: 'job',
      comment: reason,
    });
    const keysAt = async (revision: bigint) =>
      (await store.kv.range(`${job}/`, { prefix: true, revision })).count;
    expect([await keysAt(entry!.modRevision - 1n), await keysAt(entry!.modRevision)]).toEqual([2n, 1n]);
  });

  it('spares a holder that reacquired the same key during the request', async () => {
    const lock = pod('a').locks.mutex('job');
    const held = await lock.acquire();
    const timeToLive = store.leases.timeToLive.bind(store.leases);
    vi.spyOn(store.leases, 'timeToLive').mockImplementationOnce(async (...given) => {
      await held.release();
      await lock.acquire();
      return timeToLive(...given);
    });
    const request = { id: job, token: String(held.token), reason };
    await expect(force.releaseLock(root, request)).rejects.toMatchObject({ code: 'conflict' });
    expect([(await queues.lock(root, job)).holderCount, await auditEntries()]).toEqual([1, []]);
  });

  it.each([job, 'locks/job'])(
    'deletes both keys of a migrating claim at one revision, from %s',
    async (id) => {
      const held = await pod('a', 'shop', { migrateFrom: 'global' }).locks.mutex('job').acquire();
      await force.releaseLock(id === job ? shopReleaser : root, { id, token: String(held.token), reason });
      const revision = (await auditEntries())[0]!.modRevision;
      for (const key of [`${job}/`, 'locks/job/']) {
        expect((await store.kv.range(key, { prefix: true, revision })).count).toBe(0n);
      }
    },
  );

  it('needs a reason, the holder, releaser on the app, and root for wider names', async () => {
    const client = pod('a');
    const token = String((await client.locks.mutex('job').acquire()).token);
    await waiting(pod('b').locks.mutex('job').acquire());
    const waiter = (await queues.lock(root, job)).claims[1]!.token;
    const wide = String((await client.locks.mutex('job', { scope: 'env' }).acquire()).token);
    const attempts = [
      force.releaseLock(root, { id: job, token, reason: ' ' }),
      force.releaseLock(root, { id: job, token: waiter, reason }),
      force.releaseLock(userWith('ed', 'config:editor:prod/shop/*'), { id: job, token, reason }),
      force.releaseLock(userWith('one', 'config:releaser:prod/shop/main'), { id: job, token, reason }),
      force.releaseLock(userWith('all', 'config:admin:*/*/*'), {
        id: '/conclave/scopes/prod/_env/locks/job',
        token: wide,
        reason,
      }),
    ];
    const codes = await Promise.all(
      attempts.map((attempt) => attempt.catch(({ code }: { code: string }) => code)),
    );
    expect(codes).toEqual(['invalid', 'conflict', 'forbidden', 'forbidden', 'forbidden']);
  });

  it.each([
    [`${shop}services/web`, 'lease'],
    [`${shop}elections/main`, 'lease'],
    ['/conclave/instances/prod/locks/a', 'lease'],
    ['unlisted/locks/job', 'lease'],
    ['locks/job/below', 'lease'],
    ['locks/job', 'data'],
  ])('cannot delete a key under %s', async (id, name) => {
    const { id: lease } = await store.leases.grant({ ttl: '1m' });
    const key = `${id}/${name === 'lease' ? lease.toString(16) : name}`;
    const { revision } = await store.kv.put(key, '', { lease });
    await expect(force.releaseLock(root, { id, token: String(revision), reason })).rejects.toThrow(
      /nothing was changed/,
    );
    expect(await store.kv.get(key)).not.toBeNull();
  });
});
