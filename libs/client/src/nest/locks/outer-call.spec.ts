import { AsyncResource } from 'node:async_hooks';
import { Readable } from 'node:stream';
import { Module, SetMetadata, type Type } from '@nestjs/common';
import { LazyModuleLoader } from '@nestjs/core';
import { lastValueFrom, type Observable, of } from 'rxjs';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { pause } from '../../base/cancellation.js';
import { outcomeOf } from '../../testing/outcome.js';
import { decorated } from '../methods/testing/decorated.js';
import { NestWorld } from '../methods/testing/nest-world.js';
import { copyMetadata } from '../methods/wrapped-method.js';
import { Connections } from '../module/connections.js';
import { WithLock } from './with-lock.js';

type Call = (...args: unknown[]) => Promise<unknown>;
type Worker = { work: Call };

let world: NestWorld;
let events: string[];

beforeEach(() => {
  world = new NestWorld();
  events = [];
});
afterEach(() => world.closeAll());

const locks = (): string =>
  world.store
    .keys()
    .map((key) => key.split('/')[1])
    .join() || 'no lock';
const note = (event: string): void => void events.push(`${event}: ${locks()}`);
const sell = (): void => note('method');

function Around(around: (call: Call, instance: Worker) => unknown): MethodDecorator {
  return (_target, _key, descriptor: PropertyDescriptor) => {
    const method = descriptor.value as Call;
    descriptor.value = function (this: Worker, ...args: unknown[]): unknown {
      return around((...others) => method.apply(this, others.length > 0 ? others : args), this);
    };
    copyMetadata(method, descriptor.value as object);
  };
}

const Transactional = Around(async (call) => {
  note('begin');
  const [outcome] = await Promise.allSettled([call()]);
  await pause(world.clock, 100);
  note(outcome.status === 'fulfilled' ? 'commit' : 'rollback');
  if (outcome.status === 'rejected') throw outcome.reason;
  return outcome.value;
});

const committed = ['begin: no lock', 'method: stock', 'commit: stock'];

async function instanceOf(Provider: Type<Worker>): Promise<Worker> {
  return (await world.start({ providers: [Provider] })).get(Provider);
}

async function callOnce(worker: Worker | Promise<Worker>) {
  const outcome = outcomeOf((await worker).work().finally(() => note('settled')));
  await world.clock.advance(1_000);
  expect(events.pop()).toBe('settled: no lock');
  return outcome;
}

describe('@WithLock below a transaction', () => {
  it('acquires inside it, and releases after the commit', async () => {
    const worker = instanceOf(decorated(() => (sell(), 'sold'), Transactional, WithLock('stock')));
    expect([(await callOnce(worker)).value, events]).toEqual(['sold', committed]);
  });

  it("releases after the rollback, and passes on the method's error", async () => {
    const error = new Error('sold out');
    const worker = instanceOf(decorated(() => Promise.reject(error), Transactional, WithLock('stock')));
    expect([(await callOnce(worker)).error, events.at(-1)]).toEqual([error, 'rollback: stock']);
  });

  it('holds each of several locks, on either side of it', async () => {
    await callOnce(instanceOf(decorated(sell, WithLock('order'), Transactional, WithLock('stock'))));
    expect(events).toEqual(['begin: order', 'method: order,stock', 'commit: order,stock']);
  });

  it.for([
    ['the method', 50, 'rollback'],
    ['the commit', 150, 'commit'],
  ] as const)('rejects if the hold ends during %s', async ([, maxHold, ending]) => {
    const Provider = decorated(() => pause(world.clock, 100), Transactional, WithLock('stock', { maxHold }));
    expect((await callOnce(instanceOf(Provider))).error).toMatchObject({ name: 'HoldLimitError' });
    expect(events.at(-1)).toContain(ending);
  });

  it('keeps the lock when the method starts a call of itself, which it does not await', async () => {
    const Provider = decorated(
      (name) => {
        if (name === undefined) void pause(world.clock, 50).then(() => worker.work('other'));
      },
      Transactional,
      WithLock((name?: string) => name ?? 'stock'),
    );
    const worker: Worker = await instanceOf(Provider);
    void worker.work();
    await world.clock.advance(1_000);
    expect(events.slice(2)).toEqual(['commit: other,stock', 'commit: other']);
  });

  it('holds the lock until both the commit and a lazy result have ended', async () => {
    const worker = await instanceOf(
      decorated(() => Readable.from(['row']), Transactional, WithLock('stock')),
    );
    const outcome = outcomeOf(worker.work());
    await world.clock.advance(1_000);
    expect(locks()).toBe('stock');
    expect(await (outcome.value as Readable).toArray()).toEqual(['row']);
    await world.clock.settle();
    expect(locks()).toBe('no lock');
  });
});

describe('a decorator above @WithLock', () => {
  const failingOnce = (): void => {
    sell();
    if (events.length === 1) throw new Error('conflict');
  };

  it.for([
    ['its function', Around((call) => call().catch(() => call()))],
    ['the instance', Around((call, worker) => call().catch(() => worker.work()))],
  ] as const)('can retry through %s, with a new hold', async ([, Retry]) => {
    const outcome = await callOnce(instanceOf(decorated(failingOnce, Retry, WithLock('stock', { wait: 0 }))));
    expect([outcome.error, events]).toEqual([undefined, ['method: stock', 'method: stock']]);
  });

  it('can call the method several times at once', async () => {
    const Each = Around((call) => Promise.all([call(1), call(2), call(3)]));
    const outcome = await callOnce(instanceOf(decorated((id) => id, Each, WithLock('stock'))));
    expect(outcome.value).toEqual([1, 2, 3]);
  });

  it("can replace the method's error", async () => {
    const Fallback = Around((call) => call().catch(() => 'cached'));
    const outcome = await callOnce(instanceOf(decorated(failingOnce, Fallback, WithLock('stock'))));
    expect(outcome.value).toBe('cached');
  });

  it('can consume a lazy result', async () => {
    const Last = Around(async (call) => lastValueFrom((await call()) as Observable<number>));
    const outcome = await callOnce(
      instanceOf(decorated(() => of(1, 2), Transactional, Last, WithLock('stock'))),
    );
    expect([outcome.value, events.at(-1)]).toEqual([2, 'commit: stock']);
  });

  it('can return before the method, which keeps its lock', async () => {
    const Detached = Around((call) => (void call(), 'started'));
    const worker = await instanceOf(decorated(() => pause(world.clock, 100), Detached, WithLock('stock')));
    expect(worker.work()).toBe('started');
    await world.clock.advance(99);
    expect(locks()).toBe('stock');
    await world.clock.advance(1);
    expect(locks()).toBe('no lock');
  });

  it('gets DeadlockError if it requests the same lock after the method', async () => {
    const Audited = Around(async (call) => {
      await call();
      return app.get(Connections).client().locks.mutex('stock').acquire();
    });
    const Provider = decorated(sell, Audited, WithLock('stock'));
    const app = await world.start({ providers: [Provider] });
    expect((await callOnce(app.get(Provider))).error).toMatchObject({ name: 'DeadlockError' });
  });
});

describe('a decorator above @WithLock that changes the async context', () => {
  /** Runs each call in the context of the call that has found the queue idle. */
  function Queued(): MethodDecorator {
    const jobs: (() => Promise<void>)[] = [];
    const drain = async (): Promise<void> => {
      for (; jobs.length > 0; jobs.shift()) await jobs[0]!();
    };
    return Around((call) => {
      const { promise, resolve, reject } = Promise.withResolvers<unknown>();
      if (jobs.push(() => call().then(resolve, reject)) === 1) void drain();
      return promise;
    });
  }

  /** Runs the calls in no call's context, and the later ones first. */
  function Pooled(): MethodDecorator {
    const pool = new AsyncResource('pool');
    let delayMs = 10;
    return Around((call) => pause(world.clock, (delayMs -= 1)).then(() => pool.runInAsyncScope(call)));
  }

  async function callAll(Provider: Type<Worker>, ids: readonly number[], ms = 1_000): Promise<unknown[]> {
    const worker = await instanceOf(Provider);
    const outcomes = ids.map((id) => outcomeOf(worker.work(id)));
    await world.clock.advance(ms);
    expect(locks()).toBe('no lock');
    return outcomes.map(({ value, error }) => value ?? error);
  }

  const sellOne = (id: unknown): unknown => (sell(), id);

  it.for<[string, () => MethodDecorator[], number[]]>([
    ['a queue above the transaction', () => [Queued(), Transactional], [1, 2, 3]],
    ['a queue above the transaction, with equal arguments', () => [Queued(), Transactional], [1, 1, 1]],
    ['a queue below the transaction', () => [Transactional, Queued()], [1, 2, 3]],
    ['a pool', () => [Pooled(), Transactional], [1, 2, 3]],
    ['a pool, with equal arguments', () => [Pooled(), Transactional], [1, 1, 1]],
  ])('commits under the lock with %s', async ([, decorators, ids]) => {
    expect(await callAll(decorated(sellOne, ...decorators(), WithLock('stock')), ids)).toEqual(ids);
    expect(events.filter((event) => !event.startsWith('begin'))).toEqual(
      ids.flatMap(() => committed.slice(1)),
    );
  });

  it('can queue a retry behind another call', async () => {
    const Retry = Around((call) => call().catch(() => call()));
    const failingOnce = (id: unknown): unknown =>
      events.push('method') === 1 ? Promise.reject(new Error('conflict')) : id;
    expect(await callAll(decorated(failingOnce, Retry, Queued(), WithLock('stock')), [1, 2])).toEqual([1, 2]);
  });

  it('gets DeadlockError if it settles several calls together', async () => {
    const batch: Promise<unknown>[] = [];
    const Together = Around(async (call) => {
      const result = call();
      batch.push(result);
      await Promise.resolve();
      await Promise.allSettled(batch);
      return result;
    });
    const Provider = decorated(sellOne, Together, Pooled(), WithLock('stock'));
    expect(await callAll(Provider, [1, 2], 31_000)).toMatchObject([{ name: 'DeadlockError' }, 2]);
  });
});

describe('the outer wrapper', () => {
  const transactional = (): Type<Worker> => decorated(sell, Transactional, WithLock('stock'));

  class Binding extends transactional() {
    constructor() {
      super();
      this.work = this.work.bind(this);
    }
  }

  it('has the metadata, name and length of the method', async () => {
    const Provider = decorated(sell, SetMetadata('role', 'admin'), Transactional, WithLock('stock'));
    const before = (Provider.prototype as Worker).work;
    const { work } = await instanceOf(Provider);
    expect(work).not.toBe(before);
    expect([Reflect.getMetadata('role', work), work.name, work.length]).toEqual([
      'admin',
      before.name,
      before.length,
    ]);
  });

  it('is there when a constructor binds the method', async () => {
    await callOnce(instanceOf(Binding));
    expect(events).toEqual(committed);
  });

  it('is there in a lazy module', async () => {
    const loader = (await world.start({})).get(LazyModuleLoader);
    const Provider = transactional();
    @Module({ providers: [Provider] })
    class Lazy {}
    await callOnce((await loader.load(() => Lazy)).get(Provider));
    expect(events).toEqual(committed);
  });

  it('covers a method that a mixin has copied', async () => {
    class Mixed {
      declare work: Call;
    }
    Mixed.prototype.work = (transactional().prototype as Worker).work;
    await callOnce(instanceOf(Mixed));
    expect(events).toEqual(committed);
  });

  it('covers a decorator that a subclass adds', async () => {
    const Base = decorated(
      sell,
      Around((call) => call()),
      WithLock('stock'),
    );
    await instanceOf(Base);
    class Derived extends Base {}
    const descriptor = Object.getOwnPropertyDescriptor(Base.prototype, 'work');
    Object.defineProperty(
      Derived.prototype,
      'work',
      Reflect.decorate([Transactional], Derived.prototype, 'work', descriptor),
    );
    await callOnce(instanceOf(Derived));
    expect(events).toEqual(committed);
  });

  it('covers an accessor that binds the method', async () => {
    const Bound = (_target: object, key: string, { value }: PropertyDescriptor): PropertyDescriptor => ({
      configurable: true,
      get(this: Worker): Call {
        const bound = (value as Call).bind(this);
        Object.defineProperty(this, key, { value: bound, configurable: true });
        return bound;
      },
    });
    const worker = await instanceOf(decorated(sell, Bound, Transactional, WithLock('stock')));
    await callOnce(worker);
    await callOnce(worker);
    expect(events).toEqual([...committed, ...committed]);
  });
});
