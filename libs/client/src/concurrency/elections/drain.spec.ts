import { BehaviorSubject } from 'rxjs';
import { describe, expect, it } from 'vitest';
import { pause } from '../../base/cancellation.js';
import { FakeWorld } from '../../testing/fake-client.js';
import { outcomeOf } from '../../testing/outcome.js';
import { type RunAsLeaderOptions } from './leader-task.js';
import { type Leadership } from './leadership.js';

type Work = (leadership: Leadership, sleep: (ms: number) => Promise<void>) => Promise<void>;

const hang: Work = () => new Promise(() => undefined);

/** A leader with a lease of 54 s, and the candidates `second` and `third` behind it. */
async function leading(work: Work, options: RunAsLeaderOptions = {}) {
  const world = new FakeWorld();
  const { clock } = world;
  const client = world.client();
  const terms: Leadership[] = [];
  const fn = (leadership: Leadership): Promise<void> => {
    terms.push(leadership);
    return work(leadership, (ms) => pause(clock, ms));
  };
  const result = outcomeOf(client.elections.election('e', { ttl: '60s' }).runAsLeader(fn, options));
  await clock.settle();
  const [second, third] = ['second', 'third'].map((value) =>
    outcomeOf(world.client().elections.election('e').campaign({ value })),
  );
  await clock.settle();
  return { world, clock, client, leadership: terms[0]!, result, second: second!, third: third! };
}

describe("a leader's drain", () => {
  it.each([
    ['20s', '25s', 20_000, 20_000],
    ['20s', '3s', 2_000, 2_000],
    ['2s', '25s', 2_000, 2_000],
    ['2m', '2m', 54_000, 119_000],
    ['20s', undefined, 5_000, 20_000],
    [undefined, '25s', 5_000, 24_000],
    [undefined, undefined, 5_000, 300_000],
  ] as const)(
    'P19 with a drain of %s and of %s at close(), leads for %d ms, and keeps the key for %d ms',
    async (drain, closeDrain, ledMs, keptMs) => {
      const { clock, client, leadership, result, second } = await leading((_, sleep) => sleep(300_000), {
        drain,
      });
      const closed = outcomeOf(client.close({ drain: closeDrain }));
      expect(leadership.remainingMs()).toBe(ledMs);
      await clock.advance(ledMs - 1);
      expect([leadership.stopping.aborted, leadership.signal.aborted]).toEqual([true, false]);
      expect(second.settled).toBe(false);
      await clock.advance(1);
      expect([leadership.signal.aborted, closed.settled]).toEqual([true, true]);
      expect(result).toEqual({ settled: true, value: undefined });
      if (keptMs > ledMs) {
        await clock.advance(keptMs - ledMs - 1);
        expect(second.settled).toBe(false);
        await clock.advance(1);
      }
      expect(second.settled).toBe(true);
    },
  );

  it('resolves resign() after 5 s, warns, and transfers the leadership when the work has ended', async () => {
    const { world, clock, leadership, second, third } = await leading((_, sleep) => sleep(100_000));
    const resigned = outcomeOf(leadership.resign({ to: 'third' }));
    await clock.advance(5_000);
    expect([resigned.settled, await leadership.done]).toEqual([true, 'closed']);
    expect(world.warnings).toMatchObject([{ code: 'release-delayed' }]);
    await clock.advance(94_999);
    expect(third.settled).toBe(false);
    await clock.advance(1);
    expect([second.settled, third.settled]).toEqual([false, true]);
  });

  it('is limited by the drain of a later resign()', async () => {
    const { clock, leadership, second } = await leading(hang);
    void leadership.resign();
    await clock.advance(60_000);
    void leadership.resign({ drain: '2s' });
    await clock.advance(1_999);
    expect(second.settled).toBe(false);
    await clock.advance(1);
    expect(second.settled).toBe(true);
  });

  it.each([
    ['becomes ineligible', true],
    ['unsubscribes', false],
  ])('of 5 s limits the key of a participant that %s: %s', async (_, isIneligible) => {
    const world = new FakeWorld();
    const eligible$ = new BehaviorSubject(true);
    const participation = world
      .client()
      .elections.election('e')
      .participate({ eligible$ })
      .subscribe(
        (state) => state.role === 'leader' && state.leadership.waitUntil(pause(world.clock, 60_000)),
      );
    await world.clock.settle();
    if (isIneligible) eligible$.next(false);
    else participation.unsubscribe();
    await world.clock.advance(5_000);
    expect(world.store.keys()).toHaveLength(isIneligible ? 0 : 1);
  });

  it.each(['resign', 'close'])(
    'lets work that awaits %s() continue at once, and keeps its key',
    async (method) => {
      const world = new FakeWorld();
      const client = world.client();
      const leadership = await client.elections.election('e').campaign();
      const work = leadership.runWithin(async () => {
        await pause(world.clock, 100);
        await (method === 'close' ? client.close() : leadership.resign());
        return world.store.keys();
      });
      leadership.waitUntil(work);
      const keys = outcomeOf(work);
      await world.clock.advance(100);
      expect([keys.value, world.store.keys()]).toEqual([[leadership.key], []]);
    },
  );

  it('keeps the key at close() for a function of runWithin', async () => {
    const world = new FakeWorld();
    const client = world.client();
    const leadership = await client.elections.election('e').campaign();
    void leadership.runWithin(() => pause(world.clock, 60_000));
    await client.close();
    await world.clock.advance(59_999);
    expect([leadership.signal.aborted, world.store.keys()]).toEqual([true, [leadership.key]]);
    await world.clock.advance(1);
    expect(world.store.keys()).toEqual([]);
  });

  it.each([
    [undefined, 60_000],
    [2_000, 2_000],
  ])('of %s at resign() keeps the key for a function of runWithin for %d ms', async (drain, keptMs) => {
    const world = new FakeWorld();
    const leadership = await world.client().elections.election('e').campaign();
    void leadership.runWithin(() => pause(world.clock, 60_000));
    await leadership.resign({ drain });
    expect([leadership.signal.aborted, await leadership.done]).toEqual([true, 'resigned']);
    await world.clock.advance(keptMs - 1);
    expect(world.store.keys()).toEqual([leadership.key]);
    await world.clock.advance(1);
    expect(world.store.keys()).toEqual([]);
  });

  it('is shortened by a later close()', async () => {
    const { clock, client, leadership, second } = await leading(hang, { drain: '20s' });
    void leadership.resign();
    await clock.advance(6_000);
    void client.close({ drain: '3s' });
    await clock.advance(1_999);
    expect(second.settled).toBe(false);
    await clock.advance(1);
    expect(second.settled).toBe(true);
  });

  it('gets 1 s for the release after the default of 5 s', async () => {
    const { world, clock, client } = await leading((_, sleep) => sleep(4_999));
    world.store.partition();
    const closed = outcomeOf(client.close());
    await clock.advance(5_999);
    expect(closed.settled).toBe(false);
    await clock.advance(1);
    expect(closed.settled).toBe(true);
  });

  it('P19 waits for work that is added after it began', async () => {
    const { clock, leadership, second } = await leading(async (own, sleep) => {
      await sleep(1_000);
      own.waitUntil(sleep(1_000).then(() => own.waitUntil(sleep(1_000))));
    });
    void leadership.resign();
    await clock.advance(2_999);
    expect([leadership.isHeld(), second.settled]).toEqual([true, false]);
    await clock.advance(1);
    expect([await leadership.done, second.settled]).toEqual(['resigned', true]);
  });

  it.each([
    [1_000, 3_000, 'resigned'],
    [60_000, 8_000, 'closed'],
  ])(
    'lets a function resign and work for %d ms more, and transfers after %d ms',
    async (restMs, keptMs, how) => {
      let resignedAt: number | undefined;
      const work: Work = async (own, sleep) => {
        own.waitUntil(sleep(2_000));
        await sleep(1_000);
        await own.resign({ to: 'third' });
        resignedAt = clock.monotonic();
        await sleep(restMs);
      };
      const { clock, leadership, second, third } = await leading(work, { drain: '7s' });
      await clock.advance(keptMs - 1);
      expect([resignedAt, leadership.isHeld(), third.settled]).toEqual([2_000, true, false]);
      await clock.advance(1);
      expect([await leadership.done, second.settled, third.settled]).toEqual([how, false, true]);
    },
  );

  it('keeps a resign() from a timer waiting for the transfer once the function has ended', async () => {
    let keysAtResignation: readonly string[] | undefined;
    const work: Work = async (own, sleep) => {
      own.waitUntil(sleep(3_000));
      void sleep(1_000).then(async () => {
        await own.resign();
        keysAtResignation = world.store.keys();
      });
      await sleep(2_000);
    };
    const { world, clock, leadership } = await leading(work);
    const applyDeletion = world.store.delayRequest('txn');
    await clock.advance(3_000);
    applyDeletion();
    await clock.settle();
    expect(keysAtResignation).toHaveLength(2);
    expect(keysAtResignation).not.toContain(leadership.key);
  });

  it('transfers to the candidate that the function names during close()', async () => {
    const { clock, client, second, third } = await leading(async (own, sleep) => {
      await sleep(1_000);
      await own.resign({ to: 'third' });
    });
    void client.close();
    await clock.advance(1_000);
    expect([second.settled, third.settled]).toEqual([false, true]);
  });

  it('ends runAsLeader at close() although its function hangs after a loss', async () => {
    const { world, clock, client, leadership, result } = await leading(hang);
    world.store.deleteKey(leadership.key);
    await clock.advance(1_000);
    void client.close();
    await clock.advance(5_000);
    expect(result).toEqual({ settled: true, value: undefined });
  });

  it('waits at close() for work that a listener of stopping adds', async () => {
    const world = new FakeWorld();
    const client = world.client();
    const leadership = await client.elections.election('e').campaign();
    leadership.stopping.addEventListener('abort', () => leadership.waitUntil(pause(world.clock, 1_000)));
    void client.close();
    await world.clock.advance(999);
    expect([leadership.isHeld(), world.store.keys()]).toEqual([true, [leadership.key]]);
    await world.clock.advance(1);
    expect(await leadership.done).toBe('resigned');
  });

  it('aborts the signal at close() of a leader whose work is unknown', async () => {
    const world = new FakeWorld();
    const client = world.client();
    const leadership = await client.elections.election('e').campaign();
    await client.close();
    expect([leadership.signal.aborted, await leadership.done, world.store.keys()]).toEqual([
      true,
      'closed',
      [],
    ]);
  });
});
