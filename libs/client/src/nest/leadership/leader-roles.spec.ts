import { AsyncLocalStorage } from 'node:async_hooks';
import { Injectable } from '@nestjs/common';
import { defer, firstValueFrom } from 'rxjs';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { UnauthorizedError } from '../../base/errors.js';
import { type Leadership } from '../../concurrency/elections/leadership.js';
import { outcomeOf } from '../../testing/outcome.js';
import { LeaderSignal } from '../methods/marked-parameters.js';
import { NestWorld } from '../methods/testing/nest-world.js';
import { Connections } from '../module/connections.js';
import { applicationOf } from '../shutdown/application.js';
import { LeaderOnly } from './leader-only.js';
import { type Deposition, OnDeposed, OnElected } from './role-events.js';

/** The events of all instances, in order. */
let told: string[];
let world: NestWorld;
beforeEach(() => {
  world = new NestWorld();
  told = [];
  names = 0;
});
afterEach(() => world.closeAll());
let names: number;

@Injectable()
class Worker {
  readonly name = `worker ${(names += 1)}`;
  leadership: Leadership | undefined;
  upWaitsFor: Promise<void> = Promise.resolve();
  downWaitsFor: Promise<void> = Promise.resolve();
  runWaitsFor: Promise<void> = Promise.resolve();
  signal: AbortSignal | undefined;

  @OnElected('billing')
  async up(leadership: Leadership): Promise<void> {
    this.leadership = leadership;
    told.push(`${this.name} up`);
    await this.upWaitsFor;
    told.push(`${this.name} is up`);
  }

  @OnDeposed('billing')
  async down(how: Deposition): Promise<void> {
    told.push(`${this.name} down: ${how}`);
    await this.downWaitsFor;
  }

  @LeaderOnly('billing', { onFollower: 'skip' })
  async rebuild(@LeaderSignal() signal?: AbortSignal): Promise<string | undefined> {
    this.signal = signal;
    await this.runWaitsFor;
    return `rebuilt by ${this.name}`;
  }

  @LeaderOnly('billing', { onFollower: 'throw' })
  async mustLead(): Promise<number> {
    return Promise.resolve(1);
  }

  @LeaderOnly('billing', {
    onFollower(this: Worker, { election, leader, args }) {
      return `${this.name} asks ${leader} of ${election} for ${args.join()}`;
    },
  })
  async ask(what: string): Promise<string> {
    return Promise.resolve(`${this.name} gives ${what}`);
  }
}

@Injectable()
class Faulty {
  @OnElected('billing')
  up(): void {
    throw new Error('cannot begin');
  }
  @OnDeposed('billing')
  async down(): Promise<void> {
    told.push('faulty down');
    await Promise.reject(new Error('cannot end'));
  }
}

async function two(): Promise<[Worker, Worker]> {
  const a = await world.start({ providers: [Worker] }, { elections: { advertiseUrl: 'http://a:1' } });
  const b = await world.start({ providers: [Worker] }, { elections: { advertiseUrl: 'http://b:2' } });
  return [a.get(Worker), b.get(Worker)];
}

/** Ends the leadership by deleting its key, as an operator might. */
async function depose(leader: Worker): Promise<void> {
  world.store.deleteKey(leader.leadership?.key ?? '');
  await world.clock.settle();
}

describe('a voluntary handover', () => {
  const after = (ms: number) => new Promise<void>((resolve) => world.clock.setTimer(ms, resolve));

  it('elects the next leader only after the work and then @OnDeposed have finished', async () => {
    const [first] = await two();
    [first.runWaitsFor, first.downWaitsFor] = [after(1_000), after(4_000)];
    void first.rebuild();
    void first.leadership!.resign();
    told.length = 0;
    await world.clock.advance(900);
    expect(told).toEqual([]);
    await world.clock.advance(3_000);
    expect([told, first.leadership!.isHeld()]).toEqual([['worker 1 down: resigned'], true]);
    await world.clock.advance(200);
    expect(told).toEqual(['worker 1 down: resigned', 'worker 2 up', 'worker 2 is up']);
  });

  it.each([
    [undefined, 60_000],
    ['8s', 8_000],
  ] as const)(
    'with a drain of %s, waits for a slow @OnDeposed for %d ms, and names it',
    async (drain, keptMs) => {
      const first = (await world.start({ providers: [Worker] }, { shutdown: { drain } })).get(Worker);
      await world.start({ providers: [Worker] });
      first.downWaitsFor = after(60_000);
      told.length = 0;
      void first.leadership!.resign();
      await world.clock.advance(keptMs - 1);
      expect(told).toEqual(['worker 1 down: resigned']);
      await world.clock.advance(1);
      expect(told).toEqual(['worker 1 down: resigned', 'worker 2 up', 'worker 2 is up']);
      expect(world.logs.has('warn Worker.down did not finish within the drain')).toBe(true);
    },
  );

  it('does not let an @OnDeposed that awaits resign() wait for itself', async () => {
    @Injectable()
    class Resigner {
      leadership: Leadership | undefined;
      @OnElected('billing')
      up(leadership: Leadership): void {
        this.leadership = leadership;
      }
      @OnDeposed('billing')
      async down(): Promise<void> {
        await this.leadership?.resign();
        told.push('resigner down');
      }
    }
    const first = (await world.start({ providers: [Resigner] })).get(Resigner);
    await world.start({ providers: [Worker] });
    void first.leadership!.resign();
    await world.clock.settle();
    expect(told).toEqual(['resigner down', 'worker 1 up', 'worker 1 is up']);
  });

  it('calls @OnDeposed when the drain has passed, and elects the next leader when @OnElected has ended too', async () => {
    const module = await world.compile({ providers: [Worker] });
    const first = module.get(Worker);
    first.upWaitsFor = after(30_000);
    await module.init();
    await world.clock.settle();
    await world.start({ providers: [Worker] });
    told.length = 0;
    void first.leadership!.resign();
    await world.clock.advance(8_000);
    expect(told).toEqual(['worker 1 down: closed']);
    await world.clock.advance(22_000);
    expect(told.slice(1)).toEqual(['worker 1 is up', 'worker 2 up', 'worker 2 is up']);
  });

  it('hands over after the default drain when the leader yields after a failure', async () => {
    const first = (await world.start({ providers: [Faulty, Worker] })).get(Worker);
    first.downWaitsFor = after(60_000);
    const second = (await world.start({ providers: [Worker] })).get(Worker);
    await world.clock.advance(10_000);
    expect(second.leadership?.isHeld()).toBe(true);
  });
});

describe('a leader that drains', () => {
  const after = (ms: number) => new Promise<void>((resolve) => world.clock.setTimer(ms, resolve));

  @Injectable()
  class Outbox {
    leadership: Leadership | undefined;
    /** Calls a function in the async context of `@OnElected`, like a timer that it has started. */
    inTimer: <T>(fn: () => T) => T = (fn) => fn();

    @OnElected('outbox')
    elected(leadership: Leadership): void {
      this.leadership = leadership;
      this.inTimer = AsyncLocalStorage.snapshot();
    }

    @LeaderOnly('outbox', { onFollower: 'skip' })
    async run<T>(work: () => T | Promise<T>): Promise<T | undefined> {
      return work();
    }
  }

  it('admits @LeaderOnly calls only from its unsettled calls', async () => {
    const module = await world.start({ providers: [Outbox] });
    const outbox = module.get(Outbox);
    const send = (): Promise<string | undefined> => outbox.run(() => 'sent');
    const flushed = outcomeOf(outbox.run(() => after(1_000).then(send)));
    const source$ = await outbox.run(() => defer(() => after(2_000).then(send)));
    const streamed = outcomeOf(firstValueFrom(source$!));
    const closed = module.close();
    await world.clock.advance(500);
    expect(outbox.leadership?.stopping.aborted).toBe(true);
    expect([await send(), await outbox.inTimer(send)]).toEqual([undefined, undefined]);
    await world.clock.advance(1_500);
    expect([flushed.value, streamed.value]).toEqual(['sent', 'sent']);
    await closed;
  });

  it('keeps its key for a method that resigns, without waiting for that method', async () => {
    const outbox = (await world.start({ providers: [Outbox] })).get(Outbox);
    const { leadership } = outbox;
    const keys = await outbox.run(() => leadership!.resign().then(() => world.store.keys()));
    expect([keys, await leadership!.done]).toEqual([[leadership!.key], 'resigned']);
  });

  it('campaigns again after @OnElected has thrown its own loss error', async () => {
    class Asserting {
      terms = 0;
      @OnElected('outbox')
      elected(leadership: Leadership): void {
        if (++this.terms === 1) leadership.assertHeld('1m');
      }
    }
    const module = await world.start({ providers: [Asserting] });
    await world.clock.advance(2_000);
    expect(module.get(Asserting).terms).toBe(2);
    expect(world.logs.has('warn Asserting.elected has ended with a loss error')).toBe(true);
  });
});

describe('an election that decorators name', () => {
  it('is taken part in once per application, from its start to its end', async () => {
    const module = await world.compile({ providers: [Worker, Faulty] });
    expect(world.store.keys()).toEqual([]);
    await module.init();
    await world.clock.settle();
    expect(world.store.keys()).toHaveLength(1);
    expect(applicationOf(module.get(Connections)).roles.all()).toHaveLength(1);
    await world.close(module);
    expect(world.store.keys()).toEqual([]);
  });

  it('is begun again after it failed', async () => {
    const module = await world.start({ providers: [Worker] });
    world.store.cutStreams(new UnauthorizedError('permission denied'));
    await world.clock.advance(4_000);
    expect(world.logs.has('cannot join', "'billing'", 'permission denied')).toBe(true);
    expect(told).toEqual(['worker 1 up', 'worker 1 is up', 'worker 1 down: resigned']);
    await world.clock.advance(2_000);
    expect(told.slice(3)).toEqual(['worker 1 up', 'worker 1 is up']);
    expect(module.get(Worker).leadership?.isHeld()).toBe(true);
  });

  it('has a leader that proclaims its URL, also one that is known only later', async () => {
    let port = 0;
    const advertiseUrl = (): Promise<string> => Promise.resolve(`http://late:${port}`);
    port = 81;
    const module = await world.start({ providers: [Worker] }, { elections: { advertiseUrl } });
    const leader = await module.get(Connections).client().elections.election('billing').leader();
    expect(leader?.text).toBe('http://late:81');
  });

  it.each(['its function', 'the write'])('retries to proclaim its URL when %s has failed', async (part) => {
    let calls = 0;
    const advertiseUrl = (): string => {
      calls += 1;
      if (calls === 1 && part === 'its function') throw new Error('the server does not listen yet');
      if (calls === 1) world.store.refuse('txn');
      return 'http://late:81';
    };
    await world.start({ providers: [Worker] }, { elections: { advertiseUrl } });
    expect(world.logs.has('could not proclaim its URL')).toBe(true);
    await world.clock.advance(10_000);
    const leader = await world.client().elections.election('billing').leader();
    expect([leader?.text, calls]).toEqual(['http://late:81', 2]);
  });

  it('logs each new cause of a failed proclamation, but no repetition', async () => {
    const causes = ['not listening', 'not listening', 'no address'];
    const advertiseUrl = (): string => {
      throw new Error(causes.shift() ?? 'no address');
    };
    await world.start({ providers: [Worker] }, { elections: { advertiseUrl } });
    await world.clock.advance(30_000);
    expect(world.logs.lines.filter((line) => line.includes('could not proclaim'))).toEqual([
      expect.stringContaining('not listening'),
      expect.stringContaining('no address'),
    ]);
  });

  it('is a line of the log at each change, unless the client has a logger', async () => {
    const leads = (): readonly string[] => world.logs.lines.filter((line) => line.includes('billing'));
    const module = await world.start({ providers: [Worker] });
    await depose(module.get(Worker));
    await world.clock.advance(20_000);
    await world.close(module);
    expect(leads()).toEqual([
      "log leads 'billing'",
      "warn the leadership 'billing' is lost: key-deleted",
      "log leads 'billing'",
      "log has resigned the leadership of 'billing'",
    ]);
    await world.start({ providers: [Worker] }, { telemetry: { logger: console } });
    expect(leads()).toHaveLength(4);
  });

  it('needs a connection that is there', async () => {
    class Elsewhere {
      @LeaderOnly('x', { connection: 'other', onFollower: 'skip' })
      async run(): Promise<void> {}
    }
    const module = await world.compile({ providers: [Elsewhere] });
    await expect(module.init()).rejects.toThrow(/there is no connection 'other'/);
  });
});

describe('@LeaderOnly', () => {
  it('runs in the leader, and skips, throws or asks in a follower', async () => {
    const [a, b] = await two();
    expect(await a.rebuild()).toBe('rebuilt by worker 1');
    expect(await a.mustLead()).toBe(1);
    expect(await a.ask('x')).toBe('worker 1 gives x');
    expect(await b.rebuild()).toBeUndefined();
    await expect(b.mustLead()).rejects.toMatchObject({ code: 'not-leader', leader: 'http://a:1' });
    expect(await b.ask('x')).toBe('worker 2 asks http://a:1 of billing for x');
  });

  it('does not run before the application has started', async () => {
    const module = await world.compile({ providers: [Worker] });
    await expect(module.get(Worker).mustLead()).rejects.toMatchObject({ code: 'not-leader' });
  });

  it('knows by the clock that it does not lead any more, before any timer has fired', async () => {
    const [a] = await two();
    world.clock.stall(16_000);
    expect(await a.rebuild()).toBeUndefined();
  });

  it('aborts the signal of a run that outlives the leadership, and rejects although it returns', async () => {
    const [a, b] = await two();
    let end = (): void => undefined;
    a.runWaitsFor = new Promise((resolve) => (end = resolve));
    const run = outcomeOf(a.rebuild());
    await world.clock.settle();
    expect(a.signal?.aborted).toBe(false);
    await depose(a);
    expect(a.signal?.aborted).toBe(true);
    expect(run.settled).toBe(false);
    expect(await b.rebuild()).toBe('rebuilt by worker 2');
    end();
    await world.clock.settle();
    expect(run.error).toMatchObject({ code: 'leadership-lost' });
  });

  it('P19 is waited for when the leader resigns', async () => {
    const [a, b] = await two();
    let end = (): void => undefined;
    a.runWaitsFor = new Promise((resolve) => (end = resolve));
    const run = outcomeOf(a.rebuild());
    await world.clock.settle();
    void a.leadership?.resign();
    await world.clock.advance(1_000);
    expect([a.signal?.aborted, a.leadership?.isHeld()]).toEqual([true, true]);
    expect([await a.rebuild(), await b.rebuild()]).toEqual([undefined, undefined]);
    end();
    await world.clock.settle();
    expect(run.value).toBe('rebuilt by worker 1');
    expect(await b.rebuild()).toBe('rebuilt by worker 2');
  });
});

describe('@OnElected and @OnDeposed', () => {
  it('P21 are told in pairs and in order, by each of several leaders', async () => {
    const [a, b] = await two();
    await depose(a);
    await world.clock.advance(2_000);
    await depose(b);
    await world.clock.advance(2_000);
    expect(told).toEqual([
      'worker 1 up',
      'worker 1 is up',
      'worker 1 down: key-deleted',
      'worker 2 up',
      'worker 2 is up',
      'worker 2 down: key-deleted',
      'worker 1 up',
      'worker 1 is up',
    ]);
  });

  it.each(['upWaitsFor', 'downWaitsFor'] as const)(
    'P21 report a loss at once, and campaign again only when both have settled: %s',
    async (handler) => {
      const module = await world.compile({ providers: [Worker] });
      const worker = module.get(Worker);
      const { promise, resolve } = Promise.withResolvers<void>();
      worker[handler] = promise;
      await module.init();
      await world.clock.settle();
      await depose(worker);
      expect(told.at(-1)).toBe('worker 1 down: key-deleted');
      await world.clock.advance(60_000);
      expect(world.store.keys()).toEqual([]);
      resolve();
      await world.clock.settle();
      expect(told.slice(-2)).toEqual(['worker 1 up', 'worker 1 is up']);
    },
  );

  it('logs what a handler throws, tells the others, and still tells the end', async () => {
    const module = await world.start({ providers: [Faulty, Worker] });
    expect(told).toEqual(['worker 1 up', 'worker 1 is up']);
    expect(world.logs.has('Faulty.up', 'cannot begin')).toBe(true);
    await depose(module.get(Worker));
    expect(told).toContain('faulty down');
    expect(told).toContain('worker 1 down: key-deleted');
    expect(world.logs.has('Faulty.down', 'cannot end')).toBe(true);
  });

  it('tells a loss with its reason: nothing is heard of the store', async () => {
    const [a, b] = await two();
    world.store.partition();
    await world.clock.advance(20_000);
    expect(told.at(-1)).toMatch(/^worker 1 down: lease-expired-local/);
    expect([await a.rebuild(), await b.rebuild()]).toEqual([undefined, undefined]);
    world.store.heal();
    await world.clock.advance(30_000);
    expect(told.at(-2)).toMatch(/^worker [12] up/);
  });
});
