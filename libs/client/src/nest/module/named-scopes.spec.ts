import { decodeInstance, instanceKey } from '@conclave/config-model';
import { Injectable, Scope, type Type } from '@nestjs/common';
import { ScheduleModule } from '@nestjs/schedule';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type DistributedMutex } from '../../concurrency/locks/mutex.js';
import { LeaderGuard } from '../leadership/leader-guard.js';
import { LeaderOnly } from '../leadership/leader-only.js';
import { OnElected } from '../leadership/role-events.js';
import { WithLock } from '../locks/with-lock.js';
import { NestWorld } from '../methods/testing/nest-world.js';
import { CronOnce } from '../schedules/cron-once.js';
import { LeaderCron } from '../schedules/leader-cron.js';
import { ConclaveModule } from './conclave.module.js';
import { type ConclaveModuleOptions } from './options.js';
import { clientOptionsOf } from './started-client.js';
import { getLockToken } from './tokens.js';

let world: NestWorld;
beforeEach(() => void (world = new NestWorld()));
afterEach(() => world.closeAll());

const queues = (): Promise<string[]> =>
  Promise.resolve(world.store.keys().filter((key) => key.includes('locks/')));

@Injectable()
class Billing {
  @WithLock('ledger', { scope: 'env', migrateFrom: 'global' })
  book(): Promise<string[]> {
    return queues();
  }

  @WithLock((name: string) => name)
  pay(_name: string): Promise<string[]> {
    return queues();
  }

  @LeaderOnly('jobs', { onFollower: 'skip' })
  async lead(): Promise<void> {}

  @CronOnce('0 3 1 1 *', { name: 'yearly', scope: 'global', disabled: true })
  async yearly(): Promise<void> {}
}

function start(options: Partial<ConclaveModuleOptions>, provider: Type = Billing, locks = ['printer']) {
  const imports = [ScheduleModule.forRoot(), ConclaveModule.forFeature([], { locks })];
  const clientFactory = (all: ConclaveModuleOptions) => {
    const client = clientOptionsOf(all);
    return world.client('', world.clock, client.config, client);
  };
  const identity = { app: 'shop', instanceId: 'pod-1', cache: false } as const;
  return world.start({ imports, providers: [provider] }, { ...identity, clientFactory, ...options });
}

const [app, env] = ['/conclave/scopes/prod/shop/', '/conclave/scopes/prod/_env/'];
const folderOf = (key: string): string => key.replace(/[^/]+$/, '');
const scopes = { locks: { printer: { scope: 'env' } }, elections: { jobs: { migrateFrom: 'env' } } } as const;

describe('scopes in a Nest application', () => {
  it('come from the decorator, the entry of the name, or the connection', async () => {
    const application = await start({ env: 'prod', scope: 'app', scopes, report: false });
    expect(world.store.keys().map(folderOf)).toEqual([`${env}elections/jobs/`, `${app}elections/jobs/`]);
    const billing = application.get(Billing);
    expect((await billing.book()).map(folderOf)).toEqual([`${env}locks/ledger/`, 'locks/ledger/']);
    expect((await billing.pay('printer')).map(folderOf)).toEqual([`${env}locks/printer/`]);
    expect((await billing.pay('constructor')).map(folderOf)).toEqual([`${app}locks/constructor/`]);
    const injected = application.get<DistributedMutex>(getLockToken('printer'), { strict: false });
    expect((await injected.run(queues)).map(folderOf)).toEqual([`${env}locks/printer/`]);
  });

  it('are reported with every fixed name before its first use', async () => {
    await start({ env: 'prod', scope: 'app', scopes });
    await world.clock.advance(2_000);
    const entry = await world.client().kv.get(instanceKey({ env: 'prod', app: 'shop', instance: 'pod-1' }));
    expect(decodeInstance(entry?.text ?? '').coordination?.declared).toEqual([
      { folder: 'locks', name: 'printer', prefixes: [`${env}locks/printer/`] },
      { folder: 'locks', name: 'ledger', prefixes: [`${env}locks/ledger/`, 'locks/ledger/'] },
      { folder: 'elections', name: 'jobs', prefixes: [`${app}elections/jobs/`, `${env}elections/jobs/`] },
      { folder: 'schedules', name: 'yearly', prefixes: ['schedules/yearly/'] },
    ]);
  });

  it('fail the startup when a decorator needs an environment that the connection lacks', async () => {
    await expect(start({})).rejects.toThrow('requires an explicit app and env');
    // Nest repeats the failed initialization when it closes the module.
    await world.closeAll().catch(() => undefined);
  });
});

describe('a connection with an environment and no scope', () => {
  const byId = (): string => 'invoice/7';

  function workerWith(decorator: unknown, scope = Scope.DEFAULT): Type {
    @Injectable({ scope })
    class Worker {
      @(decorator as MethodDecorator)
      async work(): Promise<void> {}
    }
    return Worker;
  }

  it.for<[string, () => Type]>([
    ["lock 'a'", () => workerWith(WithLock('a'))],
    ["lock 'a'", () => workerWith(WithLock('a'), Scope.REQUEST)],
    ['the lock of Worker.work', () => workerWith(WithLock(byId))],
    ['the lock of Worker.work', () => workerWith(WithLock(byId), Scope.REQUEST)],
    ["election 'a'", () => workerWith(LeaderOnly('a', { onFollower: 'skip' }))],
    ["election 'a'", () => workerWith(LeaderOnly('a', { onFollower: 'skip' }), Scope.REQUEST)],
    ["election 'a'", () => workerWith(OnElected('a'))],
    ["election 'a'", () => LeaderGuard('a')],
    ["election 'a'", () => workerWith(LeaderCron('* * * * *', { election: 'a' }))],
    ["schedule 'a'", () => workerWith(CronOnce('* * * * *', { name: 'a' }))],
  ])('fails the startup for %s (%#)', async ([subject, provider]) => {
    await expect(start({ env: 'prod' }, provider(), [])).rejects.toThrow(`${subject} needs a scope`);
    await world.closeAll().catch(() => undefined);
  });

  it('fails the startup for an injected lock', async () => {
    await expect(start({ env: 'prod' }, class {})).rejects.toThrow("lock 'printer' needs a scope");
  });

  it.for<[() => unknown, Partial<ConclaveModuleOptions>]>([
    [() => WithLock(byId, { scope: 'global' }), {}],
    [() => WithLock(byId, { raw: true }), {}],
    [() => WithLock(byId), { scopes: { locks: { 'invoice/7': { scope: 'app' } } } }],
  ])('uses a lock that has its own choice (%#)', async ([decorator, options]) => {
    const Worker = workerWith(decorator());
    const application = await start({ env: 'prod', ...options }, Worker, []);
    await expect(application.get<{ work(): Promise<void> }>(Worker).work()).resolves.toBeUndefined();
  });
});
