import { getEventListeners } from 'node:events';
import { setImmediate } from 'node:timers/promises';
import { Injectable } from '@nestjs/common';
import { firstValueFrom } from 'rxjs';
import { afterEach, describe, expect, it } from 'vitest';
import { FakeWorld } from '../../testing/fake-client.js';
import { outcomeOf } from '../../testing/outcome.js';
import { derivedSignalCount } from '../../testing/signal-memory.js';
import { LeaderOnly } from '../leadership/leader-only.js';
import { LeaderSignal, StopSignal } from '../methods/marked-parameters.js';
import { NestWorld } from '../methods/testing/nest-world.js';
import { WithLock } from './with-lock.js';

@Injectable()
class Worker {
  @WithLock('report')
  async locked(@StopSignal() signal?: AbortSignal): Promise<AbortSignal | undefined> {
    return Promise.resolve(signal);
  }

  @LeaderOnly('billing', { onFollower: 'skip' })
  async leading(@LeaderSignal() signal?: AbortSignal): Promise<AbortSignal | undefined> {
    return Promise.resolve(signal);
  }
}

const world = new NestWorld();
afterEach(() => world.closeAll());

it('aborts the signal that background work derives from an injected one, also after a garbage collection', async () => {
  const module = await world.start({ providers: [Worker] });
  const worker = module.get(Worker);
  const derived = [AbortSignal.any([(await worker.locked())!]), AbortSignal.any([(await worker.leading())!])];
  for (let round = 0; round < 3; round++) {
    await setImmediate();
    gc!();
  }
  await world.close(module);
  expect(derived.map(({ aborted }) => aborted)).toEqual([true, true]);
});

describe('a lasting signal keeps no reference for each call', () => {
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
