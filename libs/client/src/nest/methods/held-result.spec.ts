import { Sse } from '@nestjs/common';
import {
  concatMap,
  defer,
  firstValueFrom,
  lastValueFrom,
  NEVER,
  type Observable,
  of,
  retry,
  Subject,
} from 'rxjs';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { pause } from '../../base/cancellation.js';
import { currentLock } from '../../concurrency/locks/mutex.js';
import { outcomeOf } from '../../testing/outcome.js';
import { LeaderOnly } from '../leadership/leader-only.js';
import { WithLock } from '../locks/with-lock.js';
import { StopSignal } from './marked-parameters.js';
import { NestWorld } from './testing/nest-world.js';

type Source = Observable<unknown>;

class Handlers {
  signal?: AbortSignal;

  @WithLock('cart', { maxHold: '1m' })
  locked(source$: Source, @StopSignal() signal?: AbortSignal): Promise<Source> {
    this.signal = signal;
    return Promise.resolve(source$);
  }

  @LeaderOnly('outbox', { onFollower: 'throw' })
  leading(source$: Source, @StopSignal() signal?: AbortSignal): Promise<Source> {
    this.signal = signal;
    return Promise.resolve(source$);
  }

  @WithLock('stock', { onBusy: 'throw' })
  atOnce(source$: Source): Promise<Source> {
    return Promise.resolve(source$);
  }

  @Sse()
  @WithLock('cart')
  events(source$: Source): Promise<Source> {
    return Promise.resolve(source$);
  }

  @WithLock('cart', { reentry: 'wait' })
  listener(): Promise<string> {
    return Promise.resolve('done');
  }
}

let world: NestWorld;
let app: Awaited<ReturnType<NestWorld['start']>>;
let handlers: Handlers;

beforeEach(async () => {
  world = new NestWorld();
  app = await world.start({ providers: [Handlers] });
  handlers = app.get(Handlers);
});
afterEach(() => world.closeAll());

const slow = (ms: number) => defer(() => pause(world.clock, ms).then(() => 'paid'));
const isLocked = () => world.store.keys().some((key) => key.includes('cart'));

describe.each([
  ['locked', 'cart', 'lock-lost'],
  ['leading', 'outbox', 'leadership-lost'],
] as const)('the Observable of a %s method', (method, name, lossCode) => {
  it('emits without a buffer, and ends with an error at a loss', async () => {
    const source$ = new Subject<number>();
    const observer = { next: vi.fn(), error: vi.fn() };
    (await handlers[method](source$.asObservable())).subscribe(observer);
    source$.next(1);
    expect(observer.next.mock.calls).toEqual([[1]]);
    await world.client().kv.delete(world.store.keys().find((key) => key.includes(name))!);
    await world.clock.advance(100);
    expect(observer.error.mock.calls).toMatchObject([[{ code: lossCode }]]);
    expect(source$.observed).toBe(false);
  });

  it('is awaited by the drain', async () => {
    const result = outcomeOf(lastValueFrom(await handlers[method](slow(3_000))));
    const closed = outcomeOf(app.close());
    await world.clock.advance(2_999);
    expect(closed.settled).toBe(false);
    await world.clock.advance(1);
    expect([result.value, closed.settled]).toEqual(['paid', true]);
  });

  it('keeps its key after the drain, until its source ends', async () => {
    const hasKey = () => world.store.keys().some((key) => key.includes(name));
    outcomeOf(lastValueFrom(await handlers[method](slow(50_000))));
    void app.close();
    await world.clock.advance(49_999);
    expect(hasKey()).toBe(true);
    await world.clock.advance(1);
    expect(hasKey()).toBe(false);
  });

  it('aborts its signal at an unsubscription, but not at its last value', async () => {
    await firstValueFrom(await handlers[method](defer(() => Promise.resolve(1))));
    await world.clock.settle();
    expect(handlers.signal?.aborted).toBe(false);
    (await handlers[method](NEVER)).subscribe().unsubscribe();
    await world.clock.settle();
    expect(handlers.signal?.aborted).toBe(true);
  });

  it('rejects a subscription after 1 s', async () => {
    const work = vi.fn(() => of(1));
    const result$ = await handlers[method](defer(work));
    await world.clock.advance(1_000);
    await expect(lastValueFrom(result$)).rejects.toMatchObject({ code: 'not-held' });
    expect([isLocked(), work.mock.calls]).toEqual([false, []]);
    expect(world.logs.has(`Handlers.${method} had no subscriber`)).toBe(true);
  });
});

describe('the lock of an Observable', () => {
  it('is current inside it, and free when it completes', async () => {
    expect(await lastValueFrom(await handlers.locked(defer(() => of(currentLock()?.isHeld()))))).toBe(true);
    expect(isLocked()).toBe(false);
  });

  it.each([
    [2_000, 2_000],
    [30_000, 5_000],
  ])('outlasts an unsubscription from work of %d ms by %d ms', async (workMs, heldMs) => {
    (await handlers.locked(slow(workMs))).subscribe().unsubscribe();
    await world.clock.advance(heldMs - 1);
    expect(isLocked()).toBe(true);
    await world.clock.advance(1);
    expect(isLocked()).toBe(false);
  });

  it('covers a retry, and is released after the last error', async () => {
    const attempt = vi.fn(() => Promise.reject(new Error('declined')));
    await expect(lastValueFrom((await handlers.locked(defer(attempt))).pipe(retry(2)))).rejects.toThrow(
      'declined',
    );
    await world.clock.settle();
    expect([attempt.mock.calls.length, isLocked()]).toEqual([3, false]);
  });

  it('cannot be requested inside it, but by its subscriber', async () => {
    const again = () => handlers.locked(of('again')).then(lastValueFrom);
    await expect(lastValueFrom(await handlers.locked(defer(again)))).rejects.toMatchObject({
      code: 'deadlock',
    });
    expect(await lastValueFrom((await handlers.locked(of(1))).pipe(concatMap(again)))).toBe('again');
  });

  it("is awaited by a listener with reentry: 'wait'", async () => {
    const [listened] = (await lastValueFrom(
      await handlers.locked(defer(() => of([handlers.listener()]))),
    )) as unknown[];
    expect(await listened).toBe('done');
  });

  it("is not busy for the subscriber's next call, after a first value or an error", async () => {
    await firstValueFrom(await handlers.atOnce(defer(() => Promise.resolve(1))));
    try {
      await lastValueFrom(await handlers.atOnce(defer(() => Promise.reject(new Error('declined')))));
    } catch (error) {
      expect(error).toMatchObject({ message: 'declined' });
    }
    expect(await lastValueFrom(await handlers.atOnce(of(3)))).toBe(3);
  });

  it("leaves its subscriber's own lock current", async () => {
    const outer = async () => {
      const inner$ = await handlers.atOnce(defer(() => Promise.resolve(1)));
      return lastValueFrom(inner$.pipe(concatMap(() => of(currentLock()?.names))));
    };
    expect(await lastValueFrom(await handlers.locked(defer(outer)))).toEqual(['cart']);
  });

  it('ends at maxHold', async () => {
    const result = outcomeOf(lastValueFrom(await handlers.locked(NEVER)));
    await world.clock.advance(60_000);
    expect([result.error, isLocked()]).toMatchObject([{ code: 'hold-limit' }, true]);
    await world.clock.advance(5_000);
    expect(isLocked()).toBe(false);
  });

  it('does not cover a Subject or an event stream, but covers the operators on a Subject', async () => {
    const subject = new Subject();
    expect(await handlers.locked(subject)).toBe(subject);
    expect(await handlers.events(NEVER)).toBe(NEVER);
    expect(isLocked()).toBe(false);
    await handlers.locked(subject.pipe(concatMap(() => slow(1))));
    await world.clock.settle();
    expect(isLocked()).toBe(true);
  });
});
