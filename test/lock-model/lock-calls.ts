import { type DistributedMutex, type LockHandle, type LockOptions, type Locks } from '@conclave/client';
import { type Application, outageErrors, waitErrors } from './application.js';
import { type Access, type Hold, semaphoreLimit } from './holds.js';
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
  const wait = draw.pick([undefined, undefined, undefined, 0, 3_000]);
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
  const granted = (handle: LockHandle): Hold =>
    application.adopt(
      world.granted(title, choice, handle, lease.ttl),
      method === 'run' ? 'function' : 'handle',
    );
  const use = async (handle: LockHandle | null): Promise<void> => {
    if (handle !== null) await lockedWork(application, granted(handle)).finally(() => handle.release());
  };

  async function run(): Promise<void> {
    let endedAt: number | undefined;
    const work = (handle: LockHandle): Promise<void> => {
      const hold = granted(handle);
      hold.mayEndAt(world.now + (limits.maxHold ?? Infinity) + (limits.abortGrace ?? 5_000));
      return lockedWork(application, hold).finally(() => (endedAt = world.runningMs));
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

/** A function that ignores its signal, and may close its own client or fail. */
function lockedWork(application: Application, hold: Hold): Promise<void> {
  const { world } = application;
  return application.work(hold, async () => {
    for (let steps = world.draw.below(4); steps > 0 && !world.isCalm; steps -= 1) {
      if (world.draw.chance(0.04)) await application.close(hold);
      else await application.step(hold);
    }
    if (world.draw.chance(0.1)) throw new ApplicationError('planted');
  });
}
