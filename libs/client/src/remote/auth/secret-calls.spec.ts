import { expect, it } from 'vitest';
import { pause } from '../../base/cancellation.js';
import { type Clock } from '../../base/runtime.js';
import { type ConnectionWorld, world } from '../../testing/connection-world.js';
import { outcomeOf } from '../../testing/outcome.js';

const never = new Promise<string>(() => undefined);

/** A client whose `auth.token` is the given function. `calls` has the time of each call. */
function calling(
  token: (count: number, clock: Clock) => Promise<string>,
): ConnectionWorld & { calls: number[] } {
  const calls: number[] = [];
  const auth = { token: () => token(calls.push(created.clock.monotonic()), created.clock) };
  const created: ConnectionWorld = world({ auth }, ['localhost']);
  return { ...created, calls };
}

it('names a function that hangs, calls it again, and recovers', async () => {
  const { client, clock } = calling((count) => (count < 3 ? never : Promise.resolve('t')));
  const first = outcomeOf(client.kv.put('k', 'v'));
  await clock.advance(14_000);
  expect(first.error).toMatchObject({ code: 'timeout' });
  expect(first.error?.message).toContain('the function auth.token has not returned');
  const second = outcomeOf(client.kv.put('k', 'v'));
  await clock.advance(1_000);
  expect(second.value).toMatchObject({ revision: 10n });
});

it('accepts a slow call, even if a later one has failed', async () => {
  const { client, clock, network, calls } = calling((count, time) =>
    count === 1 ? pause(time, 12_000).then(() => 'slow') : Promise.reject(new Error('busy')),
  );
  await client.ready();
  await clock.advance(6_000);
  const waiting = outcomeOf(client.kv.put('k', 'v'));
  await clock.advance(60_000);
  expect(waiting.error?.message).toContain('auth.token failed: busy');
  await client.kv.put('k', 'v');
  expect(network.calls.at(-1)?.metadata).toMatchObject({ token: 'slow' });
  expect(calls).toEqual([0, 5_000]);
});

it('calls less and less often, and never after close', async () => {
  const { client, clock, calls } = calling(() => never);
  await client.ready();
  await clock.advance(100_000);
  await client.close();
  await clock.advance(100_000);
  expect(calls).toEqual([0, 5_000, 15_000, 35_000, 65_000, 95_000]);
});
