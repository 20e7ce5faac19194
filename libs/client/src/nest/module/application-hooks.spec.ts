import { once } from 'node:events';
import { Global, Module, type ModuleMetadata, type Provider, Scope } from '@nestjs/common';
import { LazyModuleLoader } from '@nestjs/core';
import { ScheduleModule } from '@nestjs/schedule';
import { Test } from '@nestjs/testing';
import { BehaviorSubject, firstValueFrom } from 'rxjs';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { pause } from '../../base/cancellation.js';
import { currentLock } from '../../concurrency/locks/mutex.js';
import { outcomeOf } from '../../testing/outcome.js';
import { LeaderOnly } from '../leadership/leader-only.js';
import { OnElected } from '../leadership/role-events.js';
import { WithLock } from '../locks/with-lock.js';
import { StopSignal } from '../methods/marked-parameters.js';
import { NestWorld } from '../methods/testing/nest-world.js';
import { CronOnce } from '../schedules/cron-once.js';
import { LeaderCron } from '../schedules/leader-cron.js';
import { ConclaveModule } from './conclave.module.js';
import { Connections } from './connections.js';

let world: NestWorld;
let applications: { close(): Promise<void> }[];

beforeEach(() => void ([world, applications] = [new NestWorld(), []]));
afterEach(async () => {
  for (const each of applications) await world.close({ close: () => each.close().catch(() => undefined) });
  await world.closeAll();
});

class Orders {
  @WithLock('orders')
  async work(ms = 0): Promise<string | undefined> {
    if (ms > 0) await pause(world.clock, ms);
    return currentLock()?.key;
  }

  @WithLock('loop')
  async loop(@StopSignal() signal?: AbortSignal): Promise<void> {
    await once(signal!, 'abort');
  }
}

function moduleOf(metadata: ModuleMetadata) {
  @Module(metadata)
  class Part {}
  return Part;
}

const optionsOf = (own = world) => ({
  endpoints: ['memory'],
  clock: own.clock,
  clientFactory: () => own.client(),
});

/** Nest calls the hooks of these providers before the SDK's at the start, and after them at the stop. */
async function create(providers: Provider[], conclave = ConclaveModule.forRoot(optionsOf())) {
  const First = moduleOf({ providers: [Orders, ...providers], exports: [Orders] });
  Global()(First);
  const app = await Test.createTestingModule({ imports: [First, conclave] })
    .setLogger(world.logs)
    .compile();
  applications.push(app);
  return app;
}

const using = (useFactory: (orders: Orders) => unknown) => ({
  provide: 'user',
  inject: [Orders],
  useFactory,
});

describe('a locked method', () => {
  it.each([
    'onModuleInit',
    'onApplicationBootstrap',
    'onModuleDestroy',
    'beforeApplicationShutdown',
    'onApplicationShutdown',
  ])('works in %s', async (hook) => {
    let key: unknown;
    const app = await create([using((orders) => ({ [hook]: async () => (key = await orders.work()) }))]);
    await world.close(await app.init());
    expect(key).toContain('orders');
  });

  it('works in a factory and in a constructor, and waits for slow options', async () => {
    class Eager extends Orders {
      readonly key = this.work();
    }
    const useFactory = () => pause(world.clock, 500).then(() => optionsOf());
    const creating = create(
      [Eager, using((orders) => orders.work())],
      ConclaveModule.forRootAsync({ useFactory }),
    );
    await world.clock.advance(500);
    const app = await creating;
    expect(app.get('user')).toContain('orders');
    expect(await app.get(Eager).key).toContain('orders');
  });

  it('uses its own application while another one runs', async () => {
    await world.start({ providers: [Orders] });
    await world.client().locks.mutex('orders').acquire();
    const creating = outcomeOf(
      create([using((orders) => orders.work())], ConclaveModule.forRoot(optionsOf(new NestWorld()))),
    );
    await world.clock.settle();
    expect(creating.value?.get('user')).toContain('orders');
  });

  it.each([Scope.REQUEST, Scope.TRANSIENT])(
    'of a provider in scope %d uses the application that has created it',
    async (scope) => {
      const providers = [{ provide: 'scoped', useClass: Orders, scope }];
      await world.start({ providers });
      await world.client().locks.mutex('orders').acquire();
      const app = await (await create(providers, ConclaveModule.forRoot(optionsOf(new NestWorld())))).init();
      expect(await (await app.resolve<Orders>('scoped')).work()).toContain('orders');
    },
  );

  it('that begins during the drain ends before the last hooks', async () => {
    const events: string[] = [];
    const app = await create([using(() => ({ onApplicationShutdown: () => events.push('pool closed') }))]);
    const orders = (await app.init()).get(Orders);
    void orders.work(1_000);
    void app.close();
    await world.clock.advance(500);
    void orders.work(1_000).then(() => events.push('stored'));
    await world.clock.advance(2_000);
    expect(events).toEqual(['stored', 'pool closed']);
  });

  it('fails in an indirect dependency of forRootAsync', async () => {
    const imports = [moduleOf({ providers: [using((orders) => orders.work())], exports: ['user'] })];
    const conclave = ConclaveModule.forRootAsync({
      imports,
      inject: ['user'],
      useFactory: () => optionsOf(),
    });
    await expect(create([], conclave)).rejects.toThrow(
      "Orders.work needs the connection 'default', but the options of ConclaveModule.forRootAsync depend on its class",
    );
  });
});

describe('a hook', () => {
  it('can await a leadership during the bootstrap', async () => {
    class Outbox {
      private readonly elected = new AbortController();
      onApplicationBootstrap = () => once(this.elected.signal, 'abort');

      @OnElected('outbox')
      lead(): void {
        this.elected.abort();
      }
    }
    const started = outcomeOf((await create([Outbox])).init());
    await world.clock.settle();
    expect(started.value).toBeDefined();
  });

  it("that awaits a stop signal after the SDK's hook delays the shutdown only by the drain", async () => {
    const app = await create([using((orders) => ({ beforeApplicationShutdown: () => orders.loop() }))]);
    const closed = outcomeOf((await app.init()).close());
    await world.clock.advance(7_999);
    expect(closed.settled).toBe(false);
    await world.clock.advance(1);
    expect(closed.settled).toBe(true);
  });

  it.each([
    ['onModuleInit', 2_000],
    ['onApplicationBootstrap', 2_000],
    ['onApplicationBootstrap', 30_000],
  ])('that fails in %s closes the client after locked work of %d ms', async (hook, ms) => {
    const error = new Error('no database');
    const app = await create([using(() => ({ [hook]: () => Promise.reject(error) }))]);
    const work = outcomeOf(app.get(Orders).work(ms));
    await world.clock.settle();
    const next = outcomeOf(world.client().locks.mutex('orders').acquire());
    const started = outcomeOf(app.init());
    await world.clock.advance(ms - 1);
    expect([next.settled, started.settled]).toEqual([false, ms > 8_000]);
    await world.clock.advance(1);
    expect([started.error, work.error, next.settled]).toEqual([error, undefined, true]);
    expect(JSON.stringify(app.get(Connections).client())).toContain('"isClosed":true');
  });
});

it('takes a service off its list when the shutdown begins, and still accepts updates', async () => {
  const app = await create([using(() => ({ onModuleDestroy: () => pause(world.clock, 1_000) }))]);
  const healthy$ = new BehaviorSubject(true);
  const { services } = (await app.init()).get(Connections).client();
  const registration = await services.register('api', { address: 'http://api', healthy$ });
  const listed = () => firstValueFrom(world.client().services.instances$('api'));
  expect(await listed()).toHaveLength(1);
  void app.close();
  await world.clock.settle();
  expect(await listed()).toEqual([]);
  for (const healthy of [false, true]) healthy$.next(healthy);
  await registration.update({ metadata: { state: 'draining' } });
  expect(await listed()).toEqual([]);
});

describe('jobs and elections', () => {
  class Reports {
    @CronOnce('0 0 1 1 *', { name: 'yearly' })
    async send(): Promise<void> {}

    @LeaderCron('0 0 1 1 *', { election: 'cleanup' })
    async clean(): Promise<void> {}

    @LeaderOnly('outbox', { onFollower: 'skip' })
    async flush(): Promise<void> {}
  }

  it('begin with the load of a lazy module, where locks work too', async () => {
    class Outbox {
      @LeaderOnly('outbox', { onFollower: 'skip' })
      async flush(): Promise<void> {}
    }
    const loader = (await world.start({})).get(LazyModuleLoader);
    const Lazy = moduleOf({ providers: [Outbox, Orders] });
    await loader.load(() => Lazy);
    expect(await (await loader.load(() => Lazy)).get(Orders).work()).toContain('orders');
    await world.clock.settle();
    expect(await world.client().elections.election('outbox').candidates()).toHaveLength(1);
  });

  it('fail the load of a lazy module that has a handler for them', async () => {
    class Outbox {
      @OnElected('outbox')
      begin(): void {}
    }
    const loader = (await world.start({})).get(LazyModuleLoader);
    await expect(loader.load(() => moduleOf({ providers: [Outbox] }))).rejects.toThrow(
      'Outbox.begin is in a lazy module',
    );
  });

  it.each([
    ['forRoot', ScheduleModule.forRoot({ cronJobs: false })],
    ['forRootAsync', ScheduleModule.forRootAsync({ useFactory: () => ({ cronJobs: false }) })],
  ])("with cronJobs: false in %s, leave a job's election to other processes", async (_, schedule) => {
    const app = await world.start({ imports: [schedule], providers: [Reports] });
    await app.get(Reports).clean();
    await world.clock.advance(10_000);
    const { elections } = world.client();
    expect(await elections.election('cleanup').candidates()).toEqual([]);
    expect(await elections.election('outbox').candidates()).toHaveLength(1);
  });

  it('name a provider that is listed twice', async () => {
    const imports = [ScheduleModule.forRoot(), moduleOf({ providers: [Reports] })];
    await expect(world.start({ imports, providers: [Reports] })).rejects.toThrow(
      'the provider of Reports.send is listed twice',
    );
  });
});
