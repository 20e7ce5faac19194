import { getEventListeners } from 'node:events';
import { Injectable } from '@nestjs/common';
import { firstValueFrom } from 'rxjs';
import { afterEach, describe, expect, it } from 'vitest';
import { type Leadership } from '../../concurrency/elections/leadership.js';
import { FakeWorld } from '../../testing/fake-client.js';
import { outcomeOf } from '../../testing/outcome.js';
import { derivedSignalCount } from '../../testing/signal-memory.js';
import { LeaderOnly } from '../leadership/leader-only.js';
import { OnElected } from '../leadership/role-events.js';
import { LeaderSignal, StopSignal } from '../methods/marked-parameters.js';
import { NestWorld } from '../methods/testing/nest-world.js';
import { Connections } from '../module/connections.js';
import { applicationOf } from '../shutdown/application.js';
import { WithLock } from './with-lock.js';

@Injectable()
class Worker {
  leadership: Leadership | undefined;

  @OnElected('billing')
  start(leadership: Leadership): void {
    this.leadership = leadership;
  }

  @WithLock('report')
  async locked(@StopSignal() signal?: AbortSignal): Promise<AbortSignal | undefined> {
    return Promise.resolve(signal);
  }

  @LeaderOnly('billing')
  async leading(@LeaderSignal() signal?: AbortSignal): Promise<AbortSignal | undefined> {
    return Promise.resolve(signal);
  }
}

describe('a lasting signal keeps no reference for each call', () => {
  const world = new NestWorld();
  afterEach(() => world.closeAll());

  it('with @StopSignal and @LeaderSignal, which still abort after their call has ended', async () => {
    const module = await world.start({ providers: [Worker] });
    const worker = module.get(Worker);
    const signals = [await worker.locked(), await worker.leading()];
    const lasting = [applicationOf(module.get(Connections)).work.stopping, worker.leadership!.stopping];
    expect(lasting.map(derivedSignalCount)).toEqual([0, 0]);
    expect(signals.map((signal) => signal?.aborted)).toEqual([false, false]);
    await world.close(module);
    expect(signals.map((signal) => signal?.aborted)).toEqual([true, true]);
  });

  it("with a caller's own signal, which still aborts the method's", async () => {
    const worker = (await world.start({ providers: [Worker] })).get(Worker);
    const own = new AbortController();
    const signal = await worker.locked(own.signal);
    expect(derivedSignalCount(own.signal)).toBe(0);
    own.abort();
    expect(signal?.aborted).toBe(true);
  });

  it('with ready()', async () => {
    const { signal } = new AbortController();
    await new FakeWorld().client().ready({ signal, timeout: '1s' });
    expect(derivedSignalCount(signal)).toBe(0);
  });

  it('with hold$', async () => {
    const { signal } = new AbortController();
    const sdk = new FakeWorld();
    const holding = sdk.client().locks.mutex('report').hold$({ signal }).subscribe();
    await sdk.clock.settle();
    holding.unsubscribe();
    expect([derivedSignalCount(signal), getEventListeners(signal, 'abort').length]).toEqual([0, 0]);
  });

  it('with hold$, whose signal still cancels the wait', async () => {
    const sdk = new FakeWorld();
    const mutex = sdk.client().locks.mutex('report');
    await mutex.acquire();
    const late = new AbortController();
    const waits = [AbortSignal.abort(), late.signal].map((signal) =>
      outcomeOf(firstValueFrom(mutex.hold$({ signal }))),
    );
    late.abort();
    await sdk.clock.settle();
    expect(waits.map(({ error }) => error)).toMatchObject([{ code: 'cancelled' }, { code: 'cancelled' }]);
  });
});
