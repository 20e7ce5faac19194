import { describe, expect, it } from 'vitest';
import { FakeWorld } from '../../testing/fake-client.js';
import { outcomeOf } from '../../testing/outcome.js';

async function withDelayedRelease() {
  const world = new FakeWorld();
  const client = world.client();
  let deliver = (): void => undefined;
  const result = outcomeOf(
    client.locks.mutex('m').run(async ({ token }) => {
      deliver = world.store.delayRequest('txn');
      return token;
    }),
  );
  await world.clock.advance(999);
  expect(result.settled).toBe(false);
  await world.clock.advance(1);
  expect([result.settled, world.store.keys().length]).toEqual([true, 1]);
  return { world, client, token: result.value!, deliver };
}

describe('run with a slow release', () => {
  it('P12 returns after 1 s, and keeps the local place until the key is deleted', async () => {
    const { world, client, token, deliver } = await withDelayedRelease();
    const next = outcomeOf(client.locks.mutex('m').acquire());
    await world.clock.advance(1_000);
    expect(next.settled).toBe(false);
    deliver();
    await world.clock.settle();
    expect(next.value?.token).toBeGreaterThan(token);
  });

  it('is awaited by close()', async () => {
    const { world, client, deliver } = await withDelayedRelease();
    const closed = outcomeOf(client.close());
    await world.clock.advance(1_000);
    expect(closed.settled).toBe(false);
    deliver();
    await world.clock.settle();
    expect([closed.settled, world.store.keys()]).toEqual([true, []]);
  });
});
