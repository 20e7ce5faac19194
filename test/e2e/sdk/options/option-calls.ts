import {
  type ClientOptions,
  compare,
  type ConclaveClient,
  configClass,
  createClient,
  fencingMigration,
  fileCache,
  liveMysqlPool,
  livePgPool,
  op,
  sqlFencingGate,
  typeOrmFencingGate,
} from '@conclave/client';
import { CronTime } from 'cron';
import * as nest from '@conclave/client/nest';
import { etcdserverpb as pb } from '@conclave/protocol';
import { type DynamicModule } from '@nestjs/common';
import { Test } from '@nestjs/testing';
import { firstValueFrom, NEVER } from 'rxjs';

export interface OptionWorld {
  readonly client: ConclaveClient;
  readonly endpoint: string;
  readonly connection: Pick<ClientOptions, 'endpoints' | 'onWarning'>;
}

/** A valid option, and a call that passes `typo`, which contains a misspelling of it. */
type OptionCall = readonly [meant: string, call: (typo: object, world: OptionWorld) => unknown];

const key = Buffer.from('key');
const nothing = (): Promise<void> => Promise.resolve();
const unused = (): Promise<never> => Promise.reject(new Error('the test runs no SQL'));
const definition = { name: 'Billing', namespace: 'billing', validate: () => ({ value: {} }) };
export const Billing = configClass(definition);

export async function started(...imports: DynamicModule[]): Promise<void> {
  await (await Test.createTestingModule({ imports }).compile()).close();
}

export const optionCalls: Readonly<Record<string, OptionCall>> = {
  createClient: [
    'requestTimeout',
    (typo, { connection }) => createClient({ ...connection, ...typo }).close(),
  ],
  'ConclaveClient.ready': ['timeout', (typo, { client }) => client.ready(typo)],
  'ConclaveClient.close': ['drain', (typo, { connection }) => createClient(connection).close(typo)],
  'ClusterApi.members': ['signal', (typo, { client }) => client.cluster.members(typo)],
  'ClusterApi.snapshot': ['signal', (typo, { client }) => client.cluster.snapshot(typo)],
  'ClusterApi.status': ['signal', (typo, { client, endpoint }) => client.cluster.status(endpoint, typo)],
  'ClusterApi.call': ['endpoint', (typo, { client }) => client.cluster.call('authStatus', {}, typo)],
  'KvStore.range': [
    'signal',
    (typo, { client }) => client.store.range(pb.RangeRequest.create({ key }), typo),
  ],
  'KvStore.rangeStream': [
    'signal',
    (typo, { client }) => client.store.rangeStream?.(pb.RangeRequest.create({ key }), typo),
  ],
  'KvStore.put': ['signal', (typo, { client }) => client.store.put(pb.PutRequest.create({ key }), typo)],
  'KvStore.deleteRange': [
    'signal',
    (typo, { client }) => client.store.deleteRange(pb.DeleteRangeRequest.create({ key }), typo),
  ],
  'KvStore.txn': ['signal', (typo, { client }) => client.store.txn(pb.TxnRequest.create(), typo)],
  'KvStore.compact': [
    'signal',
    (typo, { client }) => client.store.compact({ revision: 1n, physical: false }, typo),
  ],
  'KvStore.leaseGrant': ['signal', (typo, { client }) => client.store.leaseGrant({ ID: 0n, TTL: 5n }, typo)],
  'KvStore.leaseRevoke': ['signal', (typo, { client }) => client.store.leaseRevoke({ ID: 1n }, typo)],
  'KvStore.leaseTimeToLive': [
    'signal',
    (typo, { client }) => client.store.leaseTimeToLive({ ID: 1n, keys: false }, typo),
  ],
  'KvStore.leaseLeases': ['signal', (typo, { client }) => client.store.leaseLeases(typo)],
  'Kv.get': ['revision', (typo, { client }) => client.kv.get(key, typo)],
  'Kv.range': ['limit', (typo, { client }) => client.kv.range(key, typo)],
  'Kv.delete': ['prefix', (typo, { client }) => client.kv.delete(key, typo)],
  'Kv.pages': ['pageSize', (typo, { client }) => client.kv.pages(key, typo)],
  'Kv.stream': ['pageSize', (typo, { client }) => client.kv.stream(key, typo)],
  'Kv.put': ['lease', (typo, { client }) => client.kv.put(key, 'v', typo)],
  'Kv.compact': ['physical', (typo, { client }) => client.kv.compact(1n, typo)],
  'TxnBuilder.commit': ['signal', (typo, { client }) => client.kv.txn().commit(typo)],
  'op.get': ['revision', (typo) => op.get(key, typo)],
  'op.range': ['limit', (typo) => op.range(key, typo)],
  'op.delete': ['prefix', (typo) => op.delete(key, typo)],
  'op.put': ['lease', (typo) => op.put(key, 'v', typo)],
  'compare.version': ['prefix', (typo) => compare.version(key, typo)],
  'compare.createRevision': ['prefix', (typo) => compare.createRevision(key, typo)],
  'compare.modRevision': ['prefix', (typo) => compare.modRevision(key, typo)],
  'compare.lease': ['prefix', (typo) => compare.lease(key, typo)],
  'compare.value': ['prefix', (typo) => compare.value(key, typo)],
  'compare.missing': ['prefix', (typo) => compare.missing(key, typo)],
  'Watches.events': ['prefix', (typo, { client }) => client.watch.events(key, typo)],
  'Watches.iterate': ['prefix', (typo, { client }) => client.watch.iterate(key, typo)],
  'Watches.open': ['prefix', (typo, { client }) => client.watch.open(key, typo)],
  'Watches.state': ['keepWarm', (typo, { client }) => client.watch.state('key', typo)],
  'Leases.grant': ['ttl', (typo, { client }) => client.leases.grant(typo)],
  'Leases.grantOnce': ['signal', (typo, { client }) => client.leases.grantOnce('5s', typo)],
  'Leases.list': ['signal', (typo, { client }) => client.leases.list(typo)],
  'Leases.adopt': ['margin', (typo, { client }) => client.leases.adopt(1n, typo)],
  'Leases.revoke': ['signal', (typo, { client }) => client.leases.revoke(1n, typo)],
  'Leases.timeToLive': ['keys', (typo, { client }) => client.leases.timeToLive(1n, typo)],
  'Locks.mutex': ['ttl', (typo, { client }) => client.locks.mutex('a', typo)],
  'Locks.rwlock': ['ttl', (typo, { client }) => client.locks.rwlock('a', typo)],
  'Locks.semaphore': ['ttl', (typo, { client }) => client.locks.semaphore('a', { limit: 2, ...typo })],
  'Locks.session': ['ttl', (typo, { client }) => client.locks.session(typo)],
  'DistributedMutex.acquire': ['wait', (typo, { client }) => client.locks.mutex('a').acquire(typo)],
  'DistributedMutex.tryAcquire': ['signal', (typo, { client }) => client.locks.mutex('a').tryAcquire(typo)],
  'DistributedMutex.run': ['wait', (typo, { client }) => client.locks.mutex('a').run(nothing, typo)],
  'ReadLock.acquire': ['wait', (typo, { client }) => client.locks.rwlock('a').read.acquire(typo)],
  'ReadLock.tryAcquire': ['signal', (typo, { client }) => client.locks.rwlock('a').read.tryAcquire(typo)],
  'ReadLock.run': ['wait', (typo, { client }) => client.locks.rwlock('a').read.run(nothing, typo)],
  'DistributedMutex.hold$': [
    'wait',
    (typo, { client }) => firstValueFrom(client.locks.mutex('a').hold$(typo)),
  ],
  'DistributedMutex.queue': ['signal', (typo, { client }) => client.locks.mutex('a').queue(typo)],
  'ReadWriteLock.queue': ['signal', (typo, { client }) => client.locks.rwlock('a').queue(typo)],
  'Held.guardTxn': [
    'signal',
    (typo, { client }) => client.locks.mutex('a').run((lock) => lock.guardTxn((txn) => txn, typo)),
  ],
  'Held.verify': ['signal', (typo, { client }) => client.locks.mutex('a').run((lock) => lock.verify(typo))],
  'Elections.election': ['ttl', (typo, { client }) => client.elections.election('a', typo)],
  'Election.campaign': ['value', (typo, { client }) => client.elections.election('a').campaign(typo)],
  'Election.leader': ['signal', (typo, { client }) => client.elections.election('a').leader(typo)],
  'Election.candidates': ['signal', (typo, { client }) => client.elections.election('a').candidates(typo)],
  'Election.participate': [
    'cooldown',
    (typo, { client }) => firstValueFrom(client.elections.election('a').participate(typo)),
  ],
  'Election.runAsLeader': [
    'onLost',
    (typo, { client }) => client.elections.election('a').runAsLeader(nothing, typo),
  ],
  'Election.resume': [
    'margin',
    (typo, { client }) => client.elections.election('a').resume({ leaseId: 1n, key: 'a', token: 1n }, typo),
  ],
  'Leadership.proclaim': [
    'signal',
    (typo, { client }) =>
      client.elections
        .election('a')
        .campaign()
        .then((one) => one.proclaim('v', typo)),
  ],
  'Leadership.resign': [
    'drain',
    (typo, { client }) =>
      client.elections
        .election('a')
        .campaign()
        .then((one) => one.resign(typo)),
  ],
  'Services.register': [
    'metadata',
    (typo, { client }) => client.services.register('a', { address: 'a', ...typo }),
  ],
  'Services.instances$': ['all', (typo, { client }) => client.services.instances$('a', typo)],
  'Registration.update': [
    'address',
    (typo, { client }) => client.services.register('a', { address: 'a' }).then((one) => one.update(typo)),
  ],
  'Topics.publish': ['keep', (typo, { client }) => client.topics.publish('a', 'v', typo)],
  'Topics.subscribe': ['after', (typo, { client }) => client.topics.subscribe('a', typo)],
  'Schedules.claim': ['ttl', (typo, { client }) => client.schedules.claim('a', new Date(0), typo)],
  'Schedules.markRunning': ['ttl', (typo, { client }) => client.schedules.markRunning('a', typo)],
  'Schedules.job': [
    'catchUp',
    (typo, { client }) =>
      client.schedules
        .job('a', unused, { parser: CronTime, schedule: { expression: '0 0 1 1 *' }, ...typo })
        .stop(),
  ],
  'Configs.whenLive': ['timeout', (typo, { client }) => client.config.whenLive(typo)],
  'Configs.addValidator': ['timeout', (typo, { client }) => client.config.addValidator(() => [], typo)],
  'Configs.onChange': [
    'debounce',
    (typo, { client }) => client.config.onChange({ changes$: NEVER } as never, () => undefined, typo)(),
  ],
  'Configs.resource': [
    'drain',
    (typo, { client }) =>
      client.config.resource({ changes$: NEVER, value: {} } as never, {
        name: 'a',
        create: () => 1,
        dispose: unused,
        ...typo,
      }),
  ],
  'Configs.value$': ['codec', (typo, { client }) => client.config.value$('a', { default: '', ...typo })],
  configClass: ['onInvalid', (typo) => configClass({ ...definition, ...typo })],
  fileCache: ['directory', (typo) => fileCache(typo)],
  fencingMigration: ['table', (typo) => fencingMigration(typo)],
  sqlFencingGate: ['table', (typo) => sqlFencingGate({ dialect: 'sqlite', transaction: unused, ...typo })],
  typeOrmFencingGate: [
    'table',
    (typo) =>
      typeOrmFencingGate(
        { options: { type: 'postgres' }, manager: { query: unused }, transaction: unused },
        typo,
      ),
  ],
  'ConclaveModule.forRoot': [
    'endpoints',
    (typo, { connection }) => started(nest.ConclaveModule.forRoot({ ...connection, ...typo })),
  ],
  'ConclaveModule.forRootAsync': [
    'endpoints',
    (typo, { connection }) =>
      started(nest.ConclaveModule.forRootAsync({ useFactory: () => ({ ...connection, ...typo }) })),
  ],
  'ConclaveModule.forResource': [
    'drain',
    (typo) =>
      nest.ConclaveModule.forResource(Billing, { name: 'a', create: unused, dispose: unused, ...typo }),
  ],
  livePgPool: ['drain', (typo, { client }) => livePgPool(client, Billing, { driver: {} as never, ...typo })],
  liveMysqlPool: [
    'drain',
    (typo, { client }) => liveMysqlPool(client, Billing, { driver: {} as never, ...typo }),
  ],
  liveDataSource: ['drain', (typo) => nest.liveDataSource(Billing, { useFactory: unused }, typo)],
  InjectResource: ['connection', (typo) => nest.InjectResource('a', typo)],
  'ConclaveModule.forFeature': ['locks', (typo) => nest.ConclaveModule.forFeature([], typo)],
  configCenterLoader: ['app', (typo) => nest.configCenterLoader({ namespaces: [], ...typo })],
  'ConclaveHealthIndicator.isHealthy': [
    'maxStale',
    (typo) => new nest.ConclaveHealthIndicator(null!).isHealthy('a', typo),
  ],
  ConfigClass: ['onInvalid', (typo) => nest.ConfigClass({ namespace: 'a', ...typo })(class Settings {})],
  ConfigKey: ['default', (typo) => nest.ConfigKey('a', typo)],
  InjectConclave: ['connection', (typo) => nest.InjectConclave(typo)],
  InjectLock: ['connection', (typo) => nest.InjectLock('a', typo)],
  InjectElection: ['connection', (typo) => nest.InjectElection('a', typo)],
  InjectConfig: ['connection', (typo) => nest.InjectConfig(Billing, typo)],
  OnConfigChange: ['connection', (typo) => nest.OnConfigChange(Billing, typo)],
  RolloutHealthCheck: ['connection', (typo) => nest.RolloutHealthCheck(typo)],
  WithLock: ['connection', (typo) => nest.WithLock('a', typo)],
  LeaderOnly: ['connection', (typo) => nest.LeaderOnly('a', typo)],
  LeaderGuard: ['connection', (typo) => nest.LeaderGuard('a', typo)],
  OnElected: ['connection', (typo) => nest.OnElected('a', typo)],
  OnDeposed: ['connection', (typo) => nest.OnDeposed('a', typo)],
  LeaderCron: ['timeZone', (typo) => nest.LeaderCron('* * * * *', { election: 'a', ...typo })],
  CronOnce: ['timeZone', (typo) => nest.CronOnce('* * * * *', { name: 'a', ...typo })],
};

const calledBySdk = 'the application implements it, and the SDK passes the options';

/** The other functions with options, each with the reason why it has no call. */
export const exemptions: Readonly<Record<string, string>> = {
  'ConclaveModuleOptions.clientFactory': calledBySdk,
  'TracerLike.startActiveSpan': calledBySdk,
  'SpanLike.setStatus': calledBySdk,
  'Transport.serverStream': calledBySdk,
  'Transport.stream': calledBySdk,
  'Transport.unary': calledBySdk,
};
