import { Injectable, Scope, type Type } from '@nestjs/common';
import { ScheduleModule } from '@nestjs/schedule';
import { type TestingModule } from '@nestjs/testing';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { configClass } from '../../config/model/config-class.js';
import { OnConfigChange } from '../config/on-config-change.js';
import { RolloutHealthCheck } from '../health/rollout-health-check.js';
import { LeaderOnly } from '../leadership/leader-only.js';
import { OnElected } from '../leadership/role-events.js';
import { WithLock } from '../locks/with-lock.js';
import { Connections } from '../module/connections.js';
import { CronOnce } from '../schedules/cron-once.js';
import { LeaderCron } from '../schedules/leader-cron.js';
import { applicationOf } from '../shutdown/application.js';
import { HeldLock, StopSignal } from './marked-parameters.js';
import { decorated } from './testing/decorated.js';
import { NestWorld } from './testing/nest-world.js';
import { copyMetadata } from './wrapped-method.js';

type Method = (...args: unknown[]) => unknown;
type Decorator = (target: object, key: string, descriptor: PropertyDescriptor) => void;

let world: NestWorld;
let calls: string[];

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['Date', 'setTimeout', 'clearTimeout'] });
  vi.setSystemTime('2026-03-01T02:59:00Z');
  world = new NestWorld();
  calls = [];
});
afterEach(async () => {
  await world.closeAll();
  vi.useRealTimers();
});

/** Replaces the method by a function without its metadata, as error trackers do. */
const Traced: Decorator = (_target, _key, descriptor) => {
  const method = descriptor.value as Method;
  descriptor.value = function (this: unknown, ...args: unknown[]): unknown {
    calls.push('traced');
    return method.apply(this, args);
  };
};

const TracedWithMetadata: Decorator = (target, key, descriptor) => {
  const method = descriptor.value as Method;
  Traced(target, key, descriptor);
  copyMetadata(method, descriptor.value as Method);
};

/** Replaces the method by an accessor. */
function Bound(_target: object, _key: string, { value }: PropertyDescriptor): PropertyDescriptor {
  return {
    get(this: object): Method {
      return (value as Method).bind(this);
    },
  };
}

/** @param decorators from top to bottom. */
function providerWith(...decorators: readonly unknown[]): Type<{ work(): Promise<void> }> {
  return decorated(() => void calls.push('work'), ...decorators);
}

/** Starts an application, and lets 03:00 pass. */
async function run(provider: Type): Promise<TestingModule> {
  const { clock } = world;
  const application = await world.start(
    { imports: [ScheduleModule.forRoot()], providers: [provider] },
    {
      clock: {
        monotonic: () => clock.monotonic(),
        wall: () => Date.now(),
        setTimer: (delayMs, callback) => clock.setTimer(delayMs, callback),
      },
    },
  );
  await vi.advanceTimersByTimeAsync(61_000);
  await clock.settle();
  return application;
}

describe.for([
  ['@OnElected', () => OnElected('billing')],
  ['@CronOnce', () => CronOnce('0 3 * * *', { name: 'bills', timeZone: 'UTC' })],
  ['@LeaderCron', () => LeaderCron('0 3 * * *', { election: 'billing', timeZone: 'UTC' })],
] as const)('a method with %s', ([, ours]) => {
  it.for([
    ['above', () => [Traced, ours()]],
    ['above, and copies the metadata', () => [TracedWithMetadata, ours()]],
    ['below', () => [ours(), Traced]],
  ] as const)('runs once, through a decorator that wraps it %s', async ([, decorators]) => {
    await run(providerWith(...decorators()));
    expect(calls).toEqual(['traced', 'work']);
  });

  it('runs once in a subclass', async () => {
    await run(class extends providerWith(Traced, ours()) {});
    expect(calls).toEqual(['traced', 'work']);
  });

  it('runs once after a mixin has copied it', async () => {
    class Mixed {}
    Reflect.set(Mixed.prototype, 'work', Reflect.get(providerWith(ours()).prototype as object, 'work'));
    await run(Mixed);
    expect(calls).toEqual(['work']);
  });

  it('passes no registration to an undecorated override', async () => {
    class Override extends providerWith(ours()) {
      override async work(): Promise<void> {
        calls.push('override');
      }
    }
    await run(Override);
    expect([calls, world.store.keys()]).toEqual([[], []]);
  });

  it('fails the start in a request-scoped class, also when it is wrapped', async () => {
    const provider = providerWith(Traced, ours());
    Injectable({ scope: Scope.REQUEST })(provider);
    await expect(run(provider)).rejects.toThrow('Nest creates this class for each request');
  });
});

describe.for([
  ['@CronOnce', () => CronOnce('0 3 * * *', { name: 'bills', timeZone: 'UTC' })],
  ['@LeaderCron', () => LeaderCron('0 3 * * *', { election: 'billing', timeZone: 'UTC' })],
] as const)('the timer of %s', ([, ours]) => {
  it('fails the start if a property overrides the method', async () => {
    class Override extends providerWith(ours()) {
      override work = async (): Promise<void> => void calls.push('override');
    }
    await expect(run(Override)).rejects.toThrow('the job Override.work would never run, because a property');
  });

  it('runs a method that the constructor has bound', async () => {
    class Binding extends providerWith(ours()) {
      constructor() {
        super();
        this.work = this.work.bind(this);
      }
    }
    await run(Binding);
    expect(calls).toEqual(['work']);
  });

  it('fails the start behind an accessor', async () => {
    await expect(run(providerWith(Bound, ours()))).rejects.toThrow(
      /the job Worker.work would never run.*accessor/,
    );
  });
});

describe('the registrations of a method', () => {
  it('include those on both sides of a wrapper', async () => {
    const application = await run(
      providerWith(
        LeaderOnly('upper', { onFollower: 'skip' }),
        Traced,
        LeaderOnly('lower', { onFollower: 'skip' }),
      ),
    );
    const roles = applicationOf(application.get(Connections)).roles.all();
    expect(roles.filter((role) => role.leadership !== undefined).map((role) => role.election)).toEqual([
      'lower',
      'upper',
    ]);
  });

  it.for([
    [
      '@OnConfigChange',
      () =>
        OnConfigChange(
          configClass({ name: 'Settings', namespace: 'main', validate: (value) => ({ value }) }),
        ),
    ],
    ['@RolloutHealthCheck', () => RolloutHealthCheck()],
  ] as const)('include %s below a wrapper', async ([name, ours]) => {
    const provider = providerWith(Traced, ours());
    // The error shows that the start has found the registration.
    Injectable({ scope: Scope.REQUEST })(provider);
    await expect(run(provider)).rejects.toThrow(`${name} on Worker.work`);
  });

  it('survive a decorator that replaces it by an accessor', async () => {
    await run(providerWith(Bound, OnElected('billing')));
    expect(calls).toEqual(['work']);
  });
});

describe('the length of a method', () => {
  class Mailer {
    @WithLock('mail')
    async trailing(_job: object, @HeldLock() _lock?: unknown, @StopSignal() _stop?: unknown): Promise<void> {}

    @WithLock('mail')
    async leading(@HeldLock() _lock: unknown, _job: object): Promise<void> {}
  }

  it('omits only the marked parameters at its end', () => {
    expect([Mailer.prototype.trailing.length, Mailer.prototype.leading.length]).toEqual([1, 2]);
  });
});
