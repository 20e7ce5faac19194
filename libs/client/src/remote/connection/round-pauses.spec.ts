import { etcdserverpb as pb } from '@conclave/protocol';
import { expect, it } from 'vitest';
import { type ClientOptions } from '../../client.js';
import { type ConnectionWorld, world } from '../../testing/connection-world.js';
import { outcomeOf } from '../../testing/outcome.js';

interface Outage extends ConnectionWorld {
  /** The longest time without a connection attempt during the next `ms`. */
  readonly longestPause: (ms: number) => Promise<number>;
}

/** A client of one member, whose pauses are 99% of their upper bounds. */
function dialing(options: Partial<ClientOptions> = {}): Outage {
  const attempts: number[] = [];
  const created: ConnectionWorld = world(
    {
      random: () => 0.99,
      onWarning: () => undefined,
      transport: (...parts) => {
        attempts.push(created.clock.monotonic());
        return created.network.factory(...parts);
      },
      ...options,
    },
    ['a'],
  );
  const longestPause = async (ms: number): Promise<number> => {
    attempts.splice(0, Infinity, created.clock.monotonic());
    await created.clock.advance(ms);
    const ends = [...attempts.slice(1), created.clock.monotonic()];
    return Math.round(Math.max(...ends.map((end, at) => end - (attempts[at] ?? 0))));
  };
  return { ...created, longestPause };
}

/** The connection is lost, and the backoff has reached its maximum. */
async function longOutage(options: Partial<ClientOptions> = {}): Promise<Outage> {
  const outage = dialing(options);
  await outage.client.ready();
  outage.network.crash('a');
  await outage.clock.advance(12_000);
  return outage;
}

it('pauses for at most 1 s while a reconnection is expedited, from the running pause on', async () => {
  const { client, longestPause } = await longOutage();
  expect(await longestPause(10_000)).toBe(4_950);
  const release = client.store.expediteReconnection?.();
  expect(await longestPause(10_000)).toBe(990);
  release?.();
  expect(await longestPause(12_000)).toBe(4_950);
});

it('keeps an explicit retry.max', async () => {
  const { client, longestPause } = await longOutage({ retry: { max: '5s' } });
  client.store.expediteReconnection?.();
  expect(await longestPause(12_000)).toBe(4_950);
});

it('neither overlaps nor shortens the rounds of an expedited reconnection', async () => {
  const { client, network, longestPause } = await longOutage();
  network.add('a', { mode: 'silent' });
  client.store.expediteReconnection?.();
  expect(await longestPause(10_000)).toBe(2_990);
  expect(network.connections.length).toBeLessThan(2);
});

it('pauses for at most 1 s until a lost lease is revoked', async () => {
  const { client, clock, network, longestPause } = dialing();
  const grant = pb.LeaseGrantResponse.encode(pb.LeaseGrantResponse.create({ ID: 1n, TTL: 15n })).finish();
  const header = { cluster_id: 1n, member_id: 1n, revision: 11n, raft_term: 3n };
  const queue = { response: { $case: 'response_range', value: pb.RangeResponse.create() } } as const;
  const owned = pb.TxnResponse.encode({ header, succeeded: true, responses: [queue] }).finish();
  const member = network.add('a', {
    answer: (path) =>
      Promise.resolve(
        path.endsWith('/LeaseGrant') ? grant : path.endsWith('/Txn') ? owned : new Uint8Array(),
      ),
  });
  const lock = await client.locks.mutex('m').acquire();
  network.crash('a');
  await clock.advance(14_000);
  expect(lock.isHeld()).toBe(false);
  outcomeOf(lock.release());
  expect(await longestPause(15_000)).toBe(990);
  member.mode = 'up';
  await clock.advance(2_000);
  expect(network.calls.map(({ path }) => path)).toContain('/etcdserverpb.Lease/LeaseRevoke');
  network.crash('a');
  expect(await longestPause(15_000)).toBe(4_950);
});
