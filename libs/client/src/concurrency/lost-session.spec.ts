import { beforeEach, describe, expect, it, vi } from 'vitest';
import { UnauthorizedError } from '../base/errors.js';
import { type StoreClient } from '../client.js';
import { FakeWorld } from '../testing/fake-client.js';
import { outcomeOf } from '../testing/outcome.js';

let world: FakeWorld;
let client: StoreClient;
let wallOffsetMs: number;
let work: Promise<void>;
let finish: () => void;

beforeEach(() => {
  world = new FakeWorld();
  wallOffsetMs = 0;
  client = world.client('', {
    wall: () => world.clock.wall() + wallOffsetMs,
    monotonic: () => world.clock.monotonic(),
    setTimer: (ms, callback) => world.clock.setTimer(ms, callback),
  });
  work = new Promise((resolve) => (finish = resolve));
});

/** Passes time in which the store expires no lease. */
async function pass(ms: number): Promise<void> {
  for (let leftMs = ms; leftMs > 0; leftMs -= 1_000) {
    world.store.moveLeader();
    await world.clock.advance(Math.min(leftMs, 1_000));
  }
}

/** Outlasts the default TTL of 15 s. Afterwards, the requests of the outage have timed out. */
async function outage(beforeReturn: () => unknown = () => undefined): Promise<void> {
  await world.clock.settle();
  world.store.partition();
  await pass(40_000);
  await beforeReturn();
  world.store.heal();
  await pass(7_000);
}

function holdUntilLost(): Promise<void> {
  client.locks
    .mutex('other')
    .hold$()
    .subscribe({ error: () => undefined });
  return world.clock.settle();
}

const holders: Readonly<Record<string, () => Promise<unknown>>> = {
  'a function that outlasts its abortGrace': () => client.locks.mutex('m').run(() => work),
  'a lock handle': async () => {
    const handle = await client.locks.mutex('m').acquire();
    await work;
    await handle.release();
  },
  'a function of runWithin, whose handle is released twice': async () => {
    const handle = await client.locks.semaphore('m', { limit: 2 }).acquire();
    handle.signal.addEventListener('abort', () => void handle.release().then(() => handle.release()));
    await handle.runWithin(() => work);
  },
  'a leadership that has not resigned': async () => {
    const leadership = await client.elections.election('e').campaign();
    await work;
    await leadership.resign();
  },
  'a function of runAsLeader': () =>
    client.elections.election('e').runAsLeader(() => work, { onLost: 'throw' }),
  'work that waitUntil receives after the loss': async () => {
    const leadership = await client.elections.election('e').campaign();
    await leadership.done;
    await leadership.resign();
    leadership.waitUntil(work.then(() => Promise.reject(new Error('aborted'))));
  },
};

describe('a shared session that was lost in an outage', () => {
  it('blocks no election, whether it was a leader or a candidate', async () => {
    const roles: string[] = [];
    for (const [at, each] of [client, world.client()].entries())
      each.elections
        .election('e')
        .participate()
        .subscribe(({ role }) => (roles[at] = role));
    await outage(() => expect(roles).not.toContain('leader'));
    expect(roles.toSorted()).toEqual(['candidate', 'leader']);
  });

  it.each(Object.entries(holders))('is revoked only after %s', async (_, hold) => {
    outcomeOf(hold());
    await holdUntilLost();
    await outage();
    expect(world.store.keys()).toHaveLength(2);
    finish();
    await world.clock.settle();
    expect(world.store.keys()).toEqual([]);
  });

  it('keeps its full TTL on the monotonic clock after the wall clock has jumped', async () => {
    const handle = await client.locks.mutex('m').acquire();
    await world.clock.advance(0);
    wallOffsetMs = 3_600_000;
    await handle.release();
    await pass(14_999);
    expect(world.store.keys()).toEqual([handle.key]);
    await pass(1);
    expect(world.store.keys()).toEqual([]);
  });

  it('waits for its holders also when it was retired', async () => {
    const handle = await client.locks.mutex('m').acquire();
    world.store.dropAnswers('txn');
    const giveUp = new AbortController();
    outcomeOf(client.locks.mutex('other').acquire({ signal: giveUp.signal }));
    await world.clock.advance(10);
    giveUp.abort();
    await world.clock.advance(1_000);
    expect((await client.locks.mutex('next').acquire()).leaseId).not.toBe(handle.leaseId);
    wallOffsetMs = 3_600_000;
    await pass(20_000);
    expect(world.store.keys()).toContain(handle.key);
    await handle.release();
    await world.clock.settle();
    expect(world.store.keys()).not.toContain(handle.key);
  });

  it('is not revoked in a replaced store, where its ID may be in use', async () => {
    const handle = await client.locks.mutex('m').acquire();
    await outage(() => world.store.replaceStore());
    await world.store.leaseGrant({ ID: handle.leaseId, TTL: 15n });
    await handle.release();
    await pass(7_000);
    expect(world.store.liveLeases).toEqual([handle.leaseId]);
  });

  it('is left to expire after a denial', async () => {
    const revoke = vi.spyOn(world.store, 'leaseRevoke').mockRejectedValue(new UnauthorizedError('denied'));
    await holdUntilLost();
    await outage();
    expect(revoke).toHaveBeenCalledOnce();
  });

  it('is left to expire after the client has closed', async () => {
    await holdUntilLost();
    await outage(() => client.close());
    expect(world.store.keys()).toHaveLength(1);
  });

  it('is the only lease that is revoked', async () => {
    await client.leases.grant();
    await client.leases.adopt(await client.leases.grantOnce('15s'));
    const session = await client.locks.session();
    const leadership = await client.elections.election('e', { session }).campaign();
    const resumed = await world.client().elections.election('e').resume(leadership.record());
    const others = world.store.liveLeases;
    await holdUntilLost();
    await outage(() => Promise.all([leadership.resign(), resumed.resign()]));
    expect(world.store.liveLeases).toEqual(others);
  });
});
