import {
  type DistributedMutex,
  type LockHandle,
  type LockOptions,
  type Locks,
  LockTimeoutError,
} from '@conclave/client';
import { type Application, type HoldKind, outageErrors, waitErrors } from './application.js';
import { type Access, type Hold, semaphoreLimit } from './holds.js';
import { messageBytesMax } from './link.js';
import { ApplicationError } from './world.js';

interface LockChoice extends Access {
  of(locks: Locks, options: LockOptions): DistributedMutex;
}

const mutex: LockChoice = {
  names: ['a'],
  kind: 'exclusive',
  of: (locks, options) => locks.mutex('a', options),
};

/** The plain mutex is listed several times, so that most calls meet another one. */
const lockChoices: readonly LockChoice[] = [
  mutex,
  mutex,
  mutex,
  { names: ['b'], kind: 'exclusive', of: (locks, options) => locks.mutex('b', options) },
  { names: ['a', 'b'], kind: 'exclusive', of: (locks, options) => locks.mutex(['a', 'b'], options) },
  {
    names: ['a'],
    kind: 'semaphore',
    of: (locks, options) => locks.semaphore('a', { ...options, limit: semaphoreLimit }),
  },
  // The type of a read lock hides its token, which the model only logs.
  {
    names: ['rw'],
    kind: 'reader',
    of: (locks, options) => locks.rwlock('rw', options).read as DistributedMutex,
  },
  { names: ['rw'], kind: 'exclusive', of: (locks, options) => locks.rwlock('rw', options).write },
];

const errors = [...waitErrors, ...outageErrors, 'lock-lost', 'hold-limit'];

/** Makes one random call of the lock API. */
export async function callLock(application: Application): Promise<void> {
  const { world, client } = application;
  const { draw } = world;
  const choice = draw.pick(lockChoices);
  const method = draw.pick(['run', 'run', 'run', 'acquire', 'tryAcquire', 'hold$'] as const);
  const lease = await application.leaseOptions();
  const wait = draw.pick([undefined, undefined, undefined, 0, 50, 3_000]);
  const limits =
    method !== 'run'
      ? {}
      : { maxHold: draw.pick([undefined, 1_000, 4_000]), abortGrace: draw.pick([undefined, 0, 1_500]) };
  const title = world.begin(`${application.name} ${choice.kind} ${choice.names.join('+')} ${method}`, {
    ...lease,
    wait,
    ...limits,
  });
  const lock = choice.of(client.locks, lease);
  const signal = application.signal(title);
  const granted = (handle: LockHandle, kind: HoldKind): Hold =>
    application.adopt(world.granted(title, choice, handle, lease.ttl), kind);
  const use = async (handle: LockHandle | null): Promise<void> => {
    if (handle === null) return;
    const isKnown = draw.chance(0.5);
    const hold = granted(handle, isKnown ? 'handle with function' : 'handle');
    const work = (): Promise<void> => lockedWork(application, hold, isKnown);
    await (isKnown ? handle.runWithin(work) : work()).finally(() => handle.release());
  };

  async function run(): Promise<void> {
    let endedAt: number | undefined;
    const work = (handle: LockHandle): Promise<void> => {
      const hold = granted(handle, 'function');
      hold.mayEndAt(world.now + (limits.maxHold ?? Infinity) + (limits.abortGrace ?? 5_000));
      return lockedWork(application, hold, true).finally(() => (endedAt = world.runningMs));
    };
    try {
      await lock.run(work, { wait, signal, ...limits });
    } finally {
      if (endedAt !== undefined && world.runningMs - endedAt > 1_001)
        world.fail('prompt result', `${title} settles more than 1 s after its function`);
    }
  }

  async function subscribe(): Promise<void> {
    if (choice.kind === 'reader') return lock.acquire({ wait, signal }).then(use);
    let used = Promise.resolve();
    await lock
      .hold$({ wait, signal })
      .forEach((handle) => void (used = world.track(`${title} work`, use(handle), errors)));
    await used;
  }

  const calls = {
    run,
    acquire: () => lock.acquire({ wait, signal }).then(use),
    tryAcquire: () => lock.tryAcquire({ signal }).then(use),
    hold$: subscribe,
  };
  await world.track(title, calls[method](), errors);
}

const oversizedValue = new Uint8Array(messageBytesMax + 1);

/** Requests a lock that no other call uses, so it is free. Some of these claims are too large. */
export async function callUnusedLock({ world, client, name }: Application): Promise<void> {
  const wait = world.draw.pick([0, 1, 50, 300, 3_000]);
  const isTooLarge = world.draw.chance(0.2);
  const title = world.begin(`${name} unused lock`, { wait, isTooLarge });
  const { faults, isHealthy } = world;
  const lock = client.locks.mutex(title, isTooLarge ? { value: oversizedValue } : {});
  const call = lock
    .run(() => Promise.resolve(), { wait })
    .catch((error: unknown) => {
      if (error instanceof LockTimeoutError && isHealthy && world.faults === faults)
        world.fail('free lock', `${title} is called busy`);
      throw error;
    });
  await world.track(title, call, isTooLarge ? [...errors, 'resource-exhausted'] : errors);
}

/**
 * A function that may ignore its signal, close its own client or fail.
 *
 * @param isKnown true if the SDK calls the function.
 */
function lockedWork(application: Application, hold: Hold, isKnown: boolean): Promise<void> {
  const { world } = application;
  const { draw } = world;
  return application.work(hold, async () => {
    for (let steps = draw.below(4); steps > 0 && !world.isCalm; steps -= 1) {
      if (draw.chance(0.04)) application.closeInHandler();
      if (draw.chance(0.04))
        await (isKnown ? application.closeInFunction(hold) : application.close(hold.title));
      else if (draw.chance(0.15)) await application.ignoreSignals(hold);
      else await application.step(hold);
    }
    if (draw.chance(0.1)) throw new ApplicationError('planted');
  });
}
