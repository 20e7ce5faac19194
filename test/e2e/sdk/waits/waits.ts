import { compare, configClass, type ConclaveClient, latest, op } from '@conclave/client';
import { etcdserverpb as pb } from '@conclave/protocol';
import { CronTime } from 'cron';
import { setTimeout } from 'node:timers/promises';
import {
  call,
  expecting,
  first,
  firstOf,
  holding,
  subscribed,
  type Wait,
  type WaitWorld,
  whileAway,
} from './wait-world.js';

interface Poked {
  readonly n: number;
}
const key = ({ mark }: WaitWorld): string => `poke/${mark}/`;
const keyBytes = (world: WaitWorld): Buffer => Buffer.from(key(world));
const pokedClass = (world: WaitWorld) =>
  configClass<Poked>({
    name: 'Poked',
    keys: key(world),
    properties: { n: { path: 'n', default: 0, parse: Number } },
    validate: ({ n }) => ({ value: { n: Number(n) } }),
  });

const lock = ({ client, mark }: WaitWorld) => client.locks.mutex(`own-${mark}`);
const taken = ({ client, mark }: WaitWorld) => client.locks.mutex(`taken-${mark}`);
const takenRead = ({ client, mark }: WaitWorld) => client.locks.rwlock(`taken-${mark}`).read;
const election = ({ client, mark }: WaitWorld) => client.elections.election(`own-${mark}`);
const takenElection = ({ client, mark }: WaitWorld) => client.elections.election(`taken-${mark}`);
const nothing = (): Promise<void> => Promise.resolve();

const acquired = (world: WaitWorld) => lock(world).acquire();
const elected = (world: WaitWorld) => election(world).campaign();
const registered = ({ client, mark }: WaitWorld) =>
  client.services.register(`own-${mark}`, { address: 'http://127.0.0.1:1' });
const granted = ({ client }: WaitWorld) => client.leases.grant();
const session = ({ client }: WaitWorld) => client.locks.session();
/** `tryAcquire` waits only as long as a failover takes. It rejects if the test needs longer to restore the store. */
const attempted = (attempt: Promise<{ release(): Promise<unknown> } | null>) =>
  attempt.then((handle) => handle?.release(), expecting('unavailable'));

/** These begin while the store is unreachable. */
const calls: Readonly<Record<string, Wait>> = {
  'ConclaveClient.ready': call(({ client }) => client.ready()),
  'ConclaveClient.close': whileAway(acquired, (_, { client }) => client.close({ drain: '60s' })),
  'ClusterApi.members': call(({ client }) => client.cluster.members()),
  // This call asks a single member, and reports at once that it is unreachable.
  'ClusterApi.status': call(({ client, endpoint }) =>
    client.cluster.status(endpoint).catch(expecting('unavailable')),
  ),
  'ClusterApi.call': call(({ client }) => client.cluster.call('status', {})),
  'ClusterApi.snapshot': call(async ({ client }) => {
    for await (const _ of client.cluster.snapshot());
  }),
  'Kv.get': call((world) => world.client.kv.get(key(world))),
  'Kv.range': call((world) => world.client.kv.range(key(world), { prefix: true })),
  'Kv.put': call((world) => world.client.kv.put(`own/${world.mark}`, 'x')),
  'Kv.delete': call((world) => world.client.kv.delete(`own/${world.mark}`)),
  'Kv.compact': call(({ client }) => client.kv.compact(1n).catch(expecting('compacted'))),
  'Kv.pages': call((world) => firstOf(world.client.kv.pages(key(world)))),
  'Kv.stream': call((world) => firstOf(world.client.kv.stream(key(world)))),
  'TxnBuilder.commit': call((world) =>
    world.client.kv.txn().if(compare.missing('a')).do(op.get('a')).commit(),
  ),
  'KvStore.range': call((world) => world.client.store.range(rangeOf(world))),
  'KvStore.rangeStream': call(async (world) => {
    const answers = world.client.store.rangeStream?.(rangeOf(world));
    return answers && firstOf(answers);
  }),
  'KvStore.put': call((world) => world.client.store.put(pb.PutRequest.create({ key: keyBytes(world) }))),
  'KvStore.deleteRange': call((world) =>
    world.client.store.deleteRange(pb.DeleteRangeRequest.create({ key: keyBytes(world) })),
  ),
  'KvStore.txn': call(({ client }) => client.store.txn(pb.TxnRequest.create())),
  'KvStore.compact': call(({ client }) =>
    client.store.compact({ revision: 1n, physical: false }).catch(expecting('compacted')),
  ),
  'KvStore.leaseGrant': call(({ client }) => client.store.leaseGrant({ ID: 0n, TTL: 5n })),
  'KvStore.leaseRevoke': call(({ client }) =>
    client.store.leaseRevoke({ ID: 1n }).catch(expecting('lease-not-found')),
  ),
  'KvStore.leaseTimeToLive': call(({ client }) => client.store.leaseTimeToLive({ ID: 1n, keys: false })),
  'KvStore.leaseLeases': call(({ client }) => client.store.leaseLeases()),
  'Leases.grant': call(async (world) => (await granted(world)).revoke()),
  'Leases.adopt': call(({ client }) => client.leases.adopt(1n).catch(expecting('lease-not-found'))),
  'Leases.grantOnce': call(({ client }) => client.leases.grantOnce('5s')),
  'Leases.revoke': call(({ client }) => client.leases.revoke(1n).catch(expecting('lease-not-found'))),
  'Leases.timeToLive': call(({ client }) => client.leases.timeToLive(1n)),
  'Leases.list': call(({ client }) => client.leases.list()),
  'Lease.revoke': whileAway(granted, (lease) => lease.revoke()),
  'Locks.session': call(async (world) => (await session(world)).close()),
  'Session.close': whileAway(session, (one) => one.close()),
  'DistributedMutex.tryAcquire': call((world) => attempted(lock(world).tryAcquire())),
  'DistributedMutex.queue': call((world) => lock(world).queue()),
  'LockHandle.release': whileAway(acquired, (handle) => handle.release()),
  'Held.guardTxn': whileAway(acquired, async (handle) => {
    await handle.guardTxn((txn) => txn.do(op.get('a')));
    await handle.release();
  }),
  'Held.verify': whileAway(acquired, async (handle) => {
    await handle.verify();
    await handle.release();
  }),
  'ReadLock.tryAcquire': call(({ client, mark }) =>
    attempted(client.locks.rwlock(`own-${mark}`).read.tryAcquire()),
  ),
  'ReadWriteLock.queue': call(({ client, mark }) => client.locks.rwlock(`own-${mark}`).queue()),
  'Election.leader': call((world) => election(world).leader()),
  'Election.candidates': call((world) => election(world).candidates()),
  'Election.resume': whileAway(
    async ({ client, mark }) => {
      const own = client.elections.election(`own-${mark}`, { session: await client.locks.session() });
      return { own, record: (await own.campaign()).record() };
    },
    async ({ own, record }, { client }) => {
      await own.resume(record);
      await client.close();
    },
  ),
  'Leadership.proclaim': whileAway(elected, async (leadership) => {
    await leadership.proclaim('x');
    await leadership.resign();
  }),
  'Leadership.resign': whileAway(elected, (leadership) => leadership.resign()),
  'Schedules.claim': call(({ client, mark }) => client.schedules.claim(mark, new Date(0))),
  'Schedules.markRunning': call(async ({ client, mark }) =>
    (await client.schedules.markRunning(mark))?.revoke(),
  ),
  'ScheduledJob.stop': call(async ({ client, mark }) => {
    let job: { stop(): Promise<void> } | undefined;
    const options = { parser: CronTime, schedule: { expression: '* * * * * *' } };
    await new Promise<void>((resolve) => {
      // Like the write of a run's record, this timer does not keep the process running.
      const run = (): Promise<void> => (resolve(), setTimeout(500, undefined, { ref: false }));
      job = client.schedules.job(mark, run, options);
    });
    await job?.stop();
  }),
  'Services.register': call(async (world) => (await registered(world)).deregister()),
  'Registration.update': whileAway(registered, async (registration) => {
    await registration.update({ address: 'http://127.0.0.1:2' });
    await registration.deregister();
  }),
  'Registration.deregister': whileAway(registered, (registration) => registration.deregister()),
  'Topics.publish': call(({ client, mark }) => client.topics.publish(`own-${mark}`, 'x')),
  'Configs.ref': call((world) => world.client.config.ref(pokedClass(world))),
  'Configs.whenLive': call(({ client }) => {
    client.config.document$('absent').subscribe().unsubscribe();
    return client.config.whenLive();
  }),
  'ConclaveHealthIndicator.isHealthy': async (world) => (await nest()).healthIndicator(world),
};

/**
 * These begin while the store is reachable. They end through changes by others, after the store was
 * unreachable.
 */
export const follows: Readonly<Record<string, Wait>> = {
  'ConclaveClient.connection$': subscribed(({ client }) => client.connection$),
  'ClusterApi.endpoints$': subscribed(({ client }) => client.cluster.endpoints$),
  'KvStore.replaced$': subscribed(({ client }) => client.store.replaced$),
  'Watches.events': first((world) => world.client.watch.events(key(world), { prefix: true })),
  'Watches.iterate': (world) => firstOf(world.client.watch.iterate(key(world), { prefix: true })),
  'Watches.open': first(
    (world) => world.client.watch.open(key(world), { prefix: true }),
    (signal) => signal.kind === 'batch',
  ),
  'Watches.state': first(
    (world) => world.client.watch.state(key(world)),
    (view) => view.entries.size > 0,
  ),
  latest: (world) => firstOf(latest(world.client.watch.state(key(world))), (view) => view.entries.size > 0),
  'DistributedMutex.acquire': async (world) => (await taken(world).acquire()).release(),
  'DistributedMutex.run': (world) => taken(world).run(nothing),
  'DistributedMutex.hold$': first((world) => taken(world).hold$()),
  'DistributedMutex.queue$': first(
    (world) => taken(world).queue$(),
    (queue) => queue.length === 0,
  ),
  'Held.validity$': holding(
    acquired,
    (handle) => handle.release(),
    (handle) => handle.validity$,
  ),
  'ReadLock.acquire': async (world) => (await takenRead(world).acquire()).release(),
  'ReadLock.run': (world) => takenRead(world).run(nothing),
  'ReadWriteLock.queue$': first(
    ({ client, mark }) => client.locks.rwlock(`taken-${mark}`).queue$(),
    (queue) => queue.length === 0,
  ),
  'Election.campaign': async (world) => (await takenElection(world).campaign()).resign(),
  'Election.participate': first(
    (world) => takenElection(world).participate(),
    (state) => state.role === 'leader',
  ),
  'Election.runAsLeader': (world) => takenElection(world).runAsLeader(nothing),
  'Election.observe': first(
    (world) => takenElection(world).observe(),
    (leader) => leader === null,
  ),
  'Leadership.done': async (world) => {
    const leadership = await elected(world);
    void world.back.then(() => leadership.resign());
    return leadership.done;
  },
  'Lease.state$': holding(
    granted,
    (lease) => lease.revoke(),
    (lease) => lease.state$,
  ),
  'Session.state$': holding(
    session,
    (one) => one.close(),
    (one) => one.state$,
  ),
  'Registration.state$': holding(
    registered,
    (registration) => registration.deregister(),
    (registration) => registration.state$,
  ),
  'Services.instances$': first(
    ({ client, mark }) => client.services.instances$(`taken-${mark}`),
    (instances) => instances.length > 0,
  ),
  'Topics.subscribe': first(({ client, mark }) => client.topics.subscribe(mark)),
  'Configs.value$': first(
    (world) => world.client.config.value$(`${key(world)}n`, { default: '' }),
    (value) => value !== '',
  ),
  'Configs.status$': subscribed(({ client }) => client.config.status$),
  'Configs.current$': subscribed(({ client }) => client.config.current$('absent')),
  'Configs.document$': subscribed(({ client }) => client.config.document$('absent')),
  'Configs.snapshot$': subscribed(({ client }) => client.config.snapshot$()),
  'ConfigRef.changes$': refThat((ref) => subscribed(() => ref.changes$)),
  'Configs.onChange': refThat((ref) => async (world) => {
    const stop = world.client.config.onChange(ref, () => undefined);
    await world.back;
    await stop();
  }),
  'Configs.resource': refThat((ref) => async (world) => {
    const resource = await world.client.config.resource(ref, {
      name: 'n',
      create: nothing,
      dispose: nothing,
    });
    await world.back;
    await resource.close();
  }),
  'ConfigRef.current$': refThat((ref) => subscribed(() => ref.current$)),
  'ConfigRef.select': refThat((ref) => subscribed(() => ref.select((value) => value.n))),
  configCenterLoader: async (world) => (await nest()).configurationLoader(world),
  'start of a Nest application': async (world) => (await nest()).applicationStart(world),
};

function refThat(wait: (ref: Awaited<ReturnType<typeof pokedRef>>) => Wait): Wait {
  return async (world) => wait(await pokedRef(world.client, world))(world);
}

function pokedRef(client: ConclaveClient, world: WaitWorld) {
  return client.config.ref(pokedClass(world));
}

function rangeOf(world: WaitWorld): pb.RangeRequest {
  return pb.RangeRequest.create({ key: keyBytes(world) });
}

/** Loaded on demand, because that takes longer than most waits. */
const nest = () => import('./nest-waits.js');

/** All waits of the public API, by the name of the member. */
export const waits: Readonly<Record<string, Wait>> = { ...calls, ...follows };

const twice = 'the same function under another name';
const theirs = 'given by the application, which waits for its own work';
const database = 'waits for a database, whose connections keep the process';
const member = 'the member is in the process that waits';

/** Other members of the public API, with the reason why they do not wait for the store. */
export const others: Readonly<Record<string, string>> = {
  'StoreClient.ready': twice,
  'StoreClient.close': twice,
  'StoreClient.connection$': twice,
  'StoreClient.[Symbol.asyncDispose]': twice,
  'ClientNetwork.connection$': theirs,
  'ClientNetwork.ready': theirs,
  'Transport.unary': theirs,
  'TransportOptions.nextTls': theirs,
  'NetworkOptions.endpoints': theirs,
  'ParticipateOptions.eligible$': theirs,
  'RegisterOptions.healthy$': theirs,
  'ConclaveModuleAsyncOptions.useFactory': theirs,
  'ScrapedRegistry.metrics': theirs,
  'ResourceOptions.create': theirs,
  'TypeOrmAsyncOptions.useFactory': theirs,
  ...all('Resource', ['use', 'close'], "waits for the application's own code"),
  'ConclaveMetrics.text': 'the registry of prom-client answers',
  ...all(
    'CacheFiles',
    ['makeFolder', 'read', 'remove', 'rename', 'syncFolder', 'write'],
    'waits for the disk',
  ),
  ...all('CacheStore', ['load', 'pinned', 'save'], 'waits for the disk'),
  ...all('CacheNote', ['load', 'save'], 'waits for the disk'),
  'ConfigInternals.checkOverrideFile': 'waits for the disk',
  livePgPool: 'waits for Configs.ref, and then for the database',
  liveMysqlPool: 'waits for Configs.ref, and then for the database',
  ...all('FencingGate', ['adopt', 'run'], database),
  ...all('FencingMigration', ['up', 'down'], database),
  ...all('SqlTransaction', ['query'], database),
  ...all('SqlFencingGateOptions', ['transaction'], database),
  ...all('TypeOrmDataSource', ['transaction'], database),
  ...all('TypeOrmManager', ['query'], database),
  ...all('TypeOrmTransactionManager', ['transaction'], database),
  ...all('TypeOrmQueryRunner', ['query'], database),
  ...all('EmbeddedMember', ['compact', 'expireLease', 'replaceStore', 'stop'], member),
  ...all('FakeConclave', ['advance', 'expireLease', 'publish', 'publishAll', 'settle'], member),
  ...all('TestConclave', ['fireCron', 'publish', 'publishAll'], member),
  startEmbedded: member,
};

function all(owner: string, names: readonly string[], why: string): Record<string, string> {
  return Object.fromEntries(names.map((name) => [`${owner}.${name}`, why]));
}
