import { decodeInstance, instanceKey } from '@conclave/config-model';
import { Global, Inject, Injectable, Module, type Provider, Scope } from '@nestjs/common';
import { LazyModuleLoader, NestFactory } from '@nestjs/core';
import { FastifyAdapter } from '@nestjs/platform-fastify';
import { ScheduleModule, SchedulerRegistry } from '@nestjs/schedule';
import { Test } from '@nestjs/testing';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { configClass } from '../../config/model/config-class.js';
import { FakeCenter } from '../../config/testing/fake-center.js';
import { outcomeOf } from '../../testing/outcome.js';
import { OnConfigChange } from '../config/on-config-change.js';
import { RolloutHealthCheck } from '../health/rollout-health-check.js';
import { OnDeposed, OnElected } from '../leadership/role-events.js';
import { WithLock } from '../locks/with-lock.js';
import { LogLines } from '../methods/testing/nest-world.js';
import { CronOnce } from '../schedules/cron-once.js';
import { LeaderCron } from '../schedules/leader-cron.js';
import { connectedTo } from '../testing/connected-to.js';
import { ConclaveModule } from './conclave.module.js';
import { Connections } from './connections.js';
import { type ConclaveModuleOptions } from './options.js';

const Settings = configClass({ name: 'Settings', namespace: 'main', validate: (value) => ({ value }) });

let center: FakeCenter;
let logs: LogLines;
let cleanups: (() => unknown)[];

beforeEach(() => {
  [center, logs, cleanups] = [new FakeCenter(), new LogLines(), []];
  vi.useFakeTimers({ toFake: ['Date', 'setTimeout', 'clearTimeout'], now: center.clock.wall() });
  release(1);
});
afterEach(async () => {
  const closed = Promise.all(cleanups.map((cleanup) => cleanup()));
  await center.clock.advance(60_000);
  await closed;
  vi.useRealTimers();
});

const release = (size: number) => center.publish({ main: { content: `size: ${size}\n` } });
const pause = (ms: number) => new Promise<void>((resolve) => center.clock.setTimer(ms, resolve));

async function pass(seconds: number) {
  for (let step = 0; step < seconds * 2; step++) {
    await center.clock.advance(500);
    await vi.advanceTimersByTimeAsync(500);
    await center.clock.settle();
  }
}

interface Setup extends ConclaveModuleOptions {
  readonly hookMs?: number;
}

async function start(instanceId: string, providers: Provider[], { hookMs = 0, ...options }: Setup = {}) {
  @Global()
  @Module({})
  class Slow {
    onApplicationBootstrap = () => pause(hookMs);
    onModuleDestroy = () => pause(hookMs);
  }
  const conclave = ConclaveModule.forRoot(connectedTo(center, { instanceId, report: true, ...options }));
  const imports = [ScheduleModule.forRoot(), conclave, Slow, ConclaveModule.forFeature([Settings])];
  const app = await Test.createTestingModule({ imports, providers }).setLogger(logs).compile();
  const started = outcomeOf(app.init());
  cleanups.push(() => app.close());
  await pass(1);
  const client = app.get(Connections).client();
  return { app, client, started, report: () => reportOf(instanceId) };
}

async function reportOf(instance: string) {
  const row = decodeInstance(
    (await center.world.client().kv.get(instanceKey({ env: 'dev', app: 'shop', instance })))!.text,
  );
  return { ...row, outcome: row.namespaces.get('shop/main')?.outcome };
}

@Injectable()
class Work {
  readonly calls = new Set<string>();
  isBroken = false;
  @CronOnce('* * * * * *', { name: 'once' })
  async once() {
    await Promise.resolve(this.use('job'));
  }
  @LeaderCron('* * * * * *', { election: 'jobs', name: 'led' })
  async led() {
    await Promise.resolve(this.use('leader job'));
  }
  @RolloutHealthCheck() check() {
    this.use('check');
  }
  @OnConfigChange(Settings) follow() {
    this.use('handler');
  }
  private use(call: string) {
    this.calls.add(call);
    if (this.isBroken && call !== 'leader job') throw new Error('the database is closed');
  }
}

describe('an application that is starting', () => {
  it('begins its jobs, handlers and health checks after the last bootstrap hook', async () => {
    const { app, report } = await start('a', [Work], { hookMs: 8_000 });
    expect(await report()).toMatchObject({
      starting: true,
      outcome: { state: 'not-exercised', cause: 'start' },
    });
    release(2);
    await pass(5);
    expect([app.get(Work).calls.size, (await report()).outcome]).toEqual([
      0,
      { state: 'in-progress', cause: 'start' },
    ]);
    await pass(8);
    expect([...app.get(Work).calls].sort()).toEqual(['check', 'handler', 'job', 'leader job']);
    const { starting, outcome } = await report();
    expect([starting, outcome]).toEqual([
      undefined,
      { state: 'working', checks: { handler: 1, 'health-check': 1 } },
    ]);
  });

  it('is up although a module that was loaded lazily gets no bootstrap hook', async () => {
    @Module({})
    class Plugin {}
    @Global()
    @Module({})
    class Plugins {
      @Inject(LazyModuleLoader) loader!: LazyModuleLoader;
      onModuleInit = () => this.loader.load(() => Plugin);
    }
    const imports = [Plugins, ConclaveModule.forRoot(connectedTo(center))];
    const app = await Test.createTestingModule({ imports }).setLogger(logs).compile();
    cleanups.push(() => app.close());
    await app.init();
    expect(app.get(Connections).lifecycle.application.current).toBe('up');
  });

  it('waits for the providers of a module whose class is request-scoped', async () => {
    const phases: string[] = [];
    @Injectable({ scope: Scope.REQUEST })
    class Tenant {}
    @Injectable()
    class Cache {
      @Inject(Connections) connections!: Connections;
      onApplicationBootstrap = () => phases.push(this.connections.lifecycle.application.current);
    }
    @Module({ imports: [ConclaveModule.forRoot(connectedTo(center))], providers: [Tenant, Cache] })
    class Root {
      @Inject(Tenant) tenant!: Tenant;
    }
    const app = await NestFactory.createApplicationContext(Root, { logger: logs, abortOnError: false });
    cleanups.push(() => app.close());
    expect([...phases, app.get(Connections).lifecycle.application.current]).toEqual(['starting', 'up']);
  });

  it('waits for markUp() if the option says so, and warns when that call does not come', async () => {
    const { app, client } = await start('a', [Work], { start: { up: 'manual' } });
    await pass(60);
    expect([app.get(Work).calls.size, logs.has('still starting', 'markUp()')]).toEqual([0, true]);
    client.markUp();
    await pass(2);
    expect(app.get(Work).calls.size).toBe(3);
  });

  it('warns if it is never initialized, as a hybrid application without an HTTP server can be', async () => {
    const imports = [ConclaveModule.forRoot(connectedTo(center))];
    const app = await Test.createTestingModule({ imports }).setLogger(logs).compile();
    cleanups.push(() => app.close());
    await center.clock.advance(60_000);
    expect(logs.has('still starting', 'app.init()')).toBe(true);
  });

  it('delays no release while its microservices listen without init(), until its first hook', async () => {
    const conclave = ConclaveModule.forRoot(connectedTo(center, { instanceId: 'a', report: true }));
    const imports = [conclave, ConclaveModule.forFeature([Settings])];
    const providers = [{ provide: 'slow', useValue: { onModuleInit: () => pause(10_000) } }];
    const module = await Test.createTestingModule({ imports, providers }).setLogger(logs).compile();
    const app = await module.createNestApplication(new FastifyAdapter()).startAllMicroservices();
    cleanups.push(() => app.close());
    release(2);
    await pass(4);
    const waiting = { starting: true, outcome: { state: 'in-progress' } };
    expect(await reportOf('a')).toMatchObject(waiting);
    await pass(3);
    const { starting, outcome } = await reportOf('a');
    expect([starting, outcome]).toEqual([undefined, { state: 'not-exercised', cause: 'unchecked' }]);
    void module.init();
    await pass(3);
    expect(await reportOf('a')).toMatchObject(waiting);
  });

  it('reports a crash, and no stop, if a hook fails', async () => {
    const rows: string[] = [];
    const key = instanceKey({ env: 'dev', app: 'shop', instance: 'a' });
    center.world
      .client()
      .watch.events(key)
      .subscribe(({ changes }) => {
        for (const change of changes)
          rows.push(
            change.type === 'put'
              ? `stopping: ${decodeInstance(Buffer.from(change.value).toString()).stopping}`
              : 'gone',
          );
      });
    const onModuleInit = () => pause(2_000).then(() => Promise.reject(new Error('no database')));
    const { started } = await start('a', [{ provide: 'failing', useValue: { onModuleInit } }]);
    await pass(3);
    expect(started.error).toMatchObject({ message: 'no database' });
    expect(rows.slice(-2)).toEqual(['stopping: undefined', 'gone']);
  });

  it('lets a bootstrap hook await its leadership, a lock, an initial handler and a job', async () => {
    @Injectable()
    class Eager extends Work {
      @OnElected('e') elected() {
        this.calls.add('elected');
      }
      @OnConfigChange(Settings, { initial: true }) first() {
        this.calls.add('initial');
      }
      @WithLock('migration')
      async onApplicationBootstrap() {
        await this.once();
        while (!['elected', 'initial', 'job'].every((call) => this.calls.has(call))) await pause(10);
      }
    }
    expect((await start('a', [Eager])).started).toMatchObject({ settled: true, value: expect.anything() });
  });

  it("lets a bootstrap hook await a leader of a job's election, and joins early only if there is none", async () => {
    @Injectable()
    class Waiting extends Work {
      @Inject(Connections) connections!: Connections;
      async onApplicationBootstrap() {
        const election = this.connections.client().elections.election('jobs');
        while ((await election.leader()) === null) await pause(100);
      }
    }
    const { started, client } = await start('a', [Waiting]);
    await pass(6);
    expect(started).toMatchObject({ settled: true, value: expect.anything() });
    await start('b', [Work], { hookMs: 20_000 });
    await pass(12);
    expect(await client.elections.election('jobs').candidates()).toHaveLength(1);
  });
});

describe('an application that is stopping', () => {
  it('claims no runs and fails no release, but keeps its leadership and stops no other application', async () => {
    const leaving = await start('a', [Work], { hookMs: 10_000 });
    await pass(11);
    const staying = await start('b', [Work]);
    const work = leaving.app.get(Work);
    void leaving.app.close();
    work.isBroken = true;
    work.calls.clear();
    release(2);
    await pass(8);
    expect([...work.calls]).toEqual(['handler', 'leader job']);
    expect(await leaving.report()).toMatchObject({
      stopping: true,
      outcome: { state: 'not-exercised', cause: 'stop' },
    });
    expect([staying.app.get(Work).calls.has('job'), (await staying.report()).stopping]).toEqual([
      true,
      undefined,
    ]);
  });

  it('keeps an earlier failure, but does not pass it on to the rollback', async () => {
    const { app, report } = await start('a', [Work], { hookMs: 10_000 });
    await pass(11);
    app.get(Work).isBroken = true;
    release(2);
    await pass(1);
    void app.close();
    await pass(3);
    expect((await report()).outcome).toMatchObject({ state: 'failed', cause: 'handler' });
    release(1);
    await pass(4);
    expect((await report()).outcome).toEqual({ state: 'not-exercised', cause: 'stop' });
  });

  it('claims no runs after client.stopAcquiring()', async () => {
    const { app, client } = await start('a', [Work]);
    client.stopAcquiring();
    app.get(Work).calls.clear();
    await pass(3);
    expect(app.get(Work).calls).not.toContain('job');
  });

  it('still elects a bootstrap hook that awaits its leadership, because Nest waits for that hook', async () => {
    @Injectable()
    class Eager {
      isLeader = false;
      @OnElected('e') elected() {
        this.isLeader = true;
      }
      onModuleInit = () => pause(2_000);
      async onApplicationBootstrap() {
        for (let left = 100; left > 0 && !this.isLeader; left--) await pause(100);
      }
    }
    const { app } = await start('a', [Eager]);
    const closed = outcomeOf(app.close());
    await pass(3);
    expect([app.get(Eager).isLeader, closed.settled]).toEqual([true, true]);
  });

  it('begins at a signal for which the application listens', async () => {
    const others = process.rawListeners('SIGINT') as (() => void)[];
    process.removeAllListeners('SIGINT');
    onTestFinished(() => others.forEach((listener) => process.on('SIGINT', listener)));
    const { report } = await start('a', []);
    expect(process.listenerCount('SIGINT')).toBe(0);
    process.once('SIGINT', () => undefined);
    await pass(1);
    process.emit('SIGINT');
    await pass(1);
    expect([(await report()).stopping, process.listenerCount('SIGINT')]).toEqual([true, 0]);
  });
});

describe('only a process that can work leads', () => {
  const leaderOf = (events: string[], name: string, error?: Error) => {
    @Injectable()
    class Leader {
      @OnElected('e') elected() {
        events.push(`${name} leads`);
        if (error !== undefined) throw error;
      }
      @OnDeposed('e') deposed() {
        events.push(`${name} ends`);
      }
    }
    return [Leader];
  };

  it('a failed leader stays while it is alone, and yields to a standby', async () => {
    const events: string[] = [];
    const { report } = await start('a', leaderOf(events, 'a', new TypeError('a password')));
    const failure = { name: 'e', reason: 'Leader.elected threw TypeError' };
    await pass(10);
    expect([events, (await report()).coordination?.failedElections]).toEqual([
      ['a leads'],
      [{ ...failure, state: 'leading' }],
    ]);
    await start('b', leaderOf(events, 'b'));
    await pass(10);
    expect(events).toEqual(['a leads', 'a ends', 'b leads']);
    expect((await report()).coordination?.failedElections).toEqual([{ ...failure, state: 'yielded' }]);
  });

  it('leaders that all fail take turns ever more slowly', async () => {
    const events: string[] = [];
    for (const name of ['a', 'b']) await start(name, leaderOf(events, name, new Error('no broker')));
    await center.clock.advance(140_000);
    expect(events.splice(0).length).toBeGreaterThan(18);
    await center.clock.advance(124_000);
    expect(events).toHaveLength(4);
  });

  it('an abort is no failure', async () => {
    const events: string[] = [];
    await start('a', leaderOf(events, 'a', AbortSignal.abort().reason));
    await start('b', leaderOf(events, 'b'));
    await pass(10);
    expect(events).toEqual(['a leads']);
  });

  it('a disabled job joins its election when its timer is started', async () => {
    @Injectable()
    class Sweeper {
      @LeaderCron('* * * * * *', { election: 'e', name: 'sweep', disabled: true })
      async sweep() {}
    }
    const { app, client } = await start('a', [Sweeper]);
    await pass(15);
    expect(await client.elections.election('e').candidates()).toHaveLength(0);
    app.get(SchedulerRegistry).getCronJob('sweep').start();
    await pass(1);
    expect(await client.elections.election('e').candidates()).toHaveLength(1);
  });

  it('a process without background work takes no job and no leadership', async () => {
    const events: string[] = [];
    const { app } = await start('a', [Work, ...leaderOf(events, 'a')], { background: false });
    await pass(5);
    expect([[...app.get(Work).calls], events]).toEqual([['check'], []]);
  });
});
