import { getEventListeners } from 'node:events';
import { describe, expect, it, vi } from 'vitest';
import { Stop } from '../base/stop.js';
import { FakeWorld } from '../testing/fake-client.js';
import { type Election } from './elections/election.js';
import { type LiveSession } from './claims/live-session.js';
import { LocalQueues } from './claims/local-queue.js';

describe('many waiters in one process', () => {
  it('share one listener of a signal, which goes with the last of them', async () => {
    const mutex = new FakeWorld().client().locks.mutex('m');
    const { signal } = new AbortController();
    const waits = Array.from({ length: 20 }, () => mutex.acquire({ signal }));
    for (const wait of waits) {
      expect(getEventListeners(signal, 'abort')).toHaveLength(1);
      await (await wait).release();
    }
    expect(getEventListeners(signal, 'abort')).toHaveLength(0);
  });

  it('give up with one error, and leave the place to the next one', async () => {
    const mutex = new FakeWorld().client().locks.mutex('m');
    const holder = await mutex.acquire();
    const stop = new AbortController();
    const waits = Array.from({ length: 20 }, () =>
      mutex.acquire({ signal: stop.signal }).catch((error: unknown) => error),
    );
    const patient = mutex.acquire();
    stop.abort('enough');
    expect([...new Set(await Promise.all(waits))]).toMatchObject([{ code: 'cancelled', cause: 'enough' }]);
    await holder.release();
    expect((await patient).isHeld()).toBe(true);
  });

  it('give up alone at their own limit or error, although they share a signal', async () => {
    const world = new FakeWorld();
    const mutex = world.client().locks.mutex('m');
    const holder = await mutex.acquire();
    const { signal } = new AbortController();
    const patient = mutex.acquire({ signal });
    const onQueued = (): never => {
      throw new Error('too long');
    };
    const others = Promise.allSettled([
      mutex.acquire({ signal, wait: 5 }),
      mutex.acquire({ signal, onQueued }),
    ]);
    await world.clock.advance(5);
    expect(await others).toMatchObject([
      { reason: { code: 'lock-timeout' } },
      { reason: { message: 'too long' } },
    ]);
    await holder.release();
    expect((await patient).isHeld()).toBe(true);
    expect(getEventListeners(signal, 'abort')).toHaveLength(0);
  });

  it('follow their own client and their signal, which others have used before', async () => {
    const world = new FakeWorld();
    const [closing, staying] = [world.client(), world.client()];
    const stop = new AbortController();
    await closing.locks.mutex('m').acquire({ signal: stop.signal });
    const waits = [closing, staying].map(({ locks }) => locks.mutex('m').acquire({ signal: stop.signal }));
    closing.stopAcquiring();
    stop.abort();
    expect(await Promise.allSettled(waits)).toMatchObject([
      { reason: { code: 'closed' } },
      { reason: { code: 'cancelled' } },
    ]);
  });

  it('keep the process running with one hold, until the last has left', () => {
    let holds = 0;
    const queues = new LocalQueues({ hold: () => (holds++, () => holds--) });
    const place = queues.tryEnter('q');
    const stop = new Stop();
    for (let count = 0; count < 3; count++) queues.enter('q', stop).catch(() => undefined);
    place?.leave();
    expect(holds).toBe(1);
    stop.abort();
    expect(holds).toBe(0);
  });

  it('are told their position when somebody ahead leaves, not somebody behind', () => {
    const queues = new LocalQueues();
    const place = queues.tryEnter('q');
    const told: number[] = [];
    const stops = [new Stop(), new Stop(), new Stop(), new Stop()];
    for (const [at, stop] of stops.entries())
      queues.enter('q', stop, at === 2 ? (ahead) => told.push(ahead) : undefined).catch(() => undefined);
    stops[3]?.abort();
    expect(told).toEqual([3]);
    stops[1]?.abort();
    place?.leave();
    expect(told).toEqual([3, 2, 1]);
  });
});

describe('holders that follow each other closely', () => {
  it('cause one keep-alive in 2% of the TTL', async () => {
    const world = new FakeWorld();
    const { locks } = world.client();
    const session = await locks.session();
    const states = vi.fn();
    session.state$.subscribe(states);
    for (let cycle = 0; cycle < 10; cycle++) {
      await (await locks.mutex('m', { session }).acquire()).release();
      await world.clock.advance(60);
    }
    expect(states).toHaveBeenCalledTimes(1 + 2);
  });

  it('do not put off a keep-alive that is due', async () => {
    const world = new FakeWorld();
    const session = (await world.client().locks.session()) as LiveSession;
    const timers = vi.spyOn(world.clock, 'setTimer');
    for (let cycle = 0; cycle < 10; cycle++) {
      session.use();
      session.unuse();
    }
    expect(timers).toHaveBeenCalledTimes(1);
  });
});

describe('many observers of an election in one client', () => {
  function observer(election: Election) {
    const seen: (string | undefined)[] = [];
    return { seen, subscription: election.observe().subscribe((leader) => seen.push(leader?.text)) };
  }

  it('read each new leader once, whenever they came and whoever has left', async () => {
    const world = new FakeWorld();
    const reads = (): number => world.store.calls.filter((call) => call === 'range').length;
    const ann = await world.client().elections.election('e').campaign({ value: 'ann' });
    void world.client().elections.election('e').campaign({ value: 'bob' });
    const { elections } = world.client();
    const early = Array.from({ length: 10 }, () => observer(elections.election('e')));
    await world.clock.settle();
    expect(reads()).toBe(1);
    const late = observer(elections.election('e'));
    await world.clock.settle();
    early.shift()?.subscription.unsubscribe();
    await ann.resign();
    await world.clock.settle();
    expect(reads()).toBe(3);
    for (const { seen } of [...early, late]) expect(seen).toEqual(['ann', 'bob']);
  });

  it('show a newcomer the current value while the watch of the others lags', async () => {
    const world = new FakeWorld();
    const leader = await world.client().elections.election('e').campaign({ value: 'old' });
    const election = world.client().elections.election('e');
    vi.spyOn(world.store, 'watch').mockReturnValueOnce({ send: vi.fn(), cancel: vi.fn() });
    const lagging = observer(election);
    await world.clock.settle();
    await leader.proclaim('new');
    const newcomer = observer(election);
    await world.clock.settle();
    await leader.proclaim('newest');
    await world.clock.settle();
    expect([lagging.seen, newcomer.seen]).toEqual([['old'], ['new', 'newest']]);
  });
});
