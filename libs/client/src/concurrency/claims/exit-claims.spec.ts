import { etcdserverpb as pb } from '@conclave/protocol';
import { describe, expect, it } from 'vitest';
import { stepsOf } from '../../base/application-phase.js';
import { FakeWorld } from '../../testing/fake-client.js';
import { outcomeOf } from '../../testing/outcome.js';

const releaseOnExit = true;

function exit(client: object): readonly Uint8Array[] {
  return stepsOf(client)!.exit();
}

async function keysAfter(world: FakeWorld, transactions: readonly Uint8Array[]): Promise<string[]> {
  await Promise.all(transactions.map((bytes) => world.store.txn(pb.TxnRequest.decode(bytes))));
  const { entries } = await world.client().kv.range('', { prefix: true });
  return entries.map(({ key }) => key);
}

describe('the exit of a process', () => {
  it('marks a leadership as lost before its key is deleted, and keeps a lock on the same lease', async () => {
    const world = new FakeWorld();
    const client = world.client();
    const leadership = await client.elections.election('e').campaign();
    const lock = await client.locks.mutex('m').acquire();
    const transactions = exit(client);
    expect([leadership.isHeld(), leadership.signal.aborted, lock.isHeld()]).toEqual([false, true, true]);
    expect(await keysAfter(world, transactions)).toEqual([lock.key]);
  });

  it('releases every kind of lock that opts in', async () => {
    const world = new FakeWorld();
    const client = world.client('prefix/');
    await client.locks.mutex('m', { releaseOnExit }).acquire();
    await client.locks.mutex(['a', 'b'], { releaseOnExit }).tryAcquire();
    await client.locks.semaphore('s', { limit: 2, releaseOnExit }).acquire();
    await client.locks.rwlock('r', { releaseOnExit }).read.acquire();
    expect(await keysAfter(world, exit(client))).toEqual([]);
    expect(world.warnings).toEqual([]);
  });

  it('removes a waiting candidate, and keeps the leader', async () => {
    const world = new FakeWorld();
    const leadership = await world.client().elections.election('e').campaign();
    const client = world.client();
    outcomeOf(client.elections.election('e').campaign());
    await world.clock.settle();
    expect(await keysAfter(world, exit(client))).toEqual([leadership.key]);
  });

  it('deletes a waiting or released lock without the option, also with an own session', async () => {
    const world = new FakeWorld();
    const held = await world.client().locks.mutex('busy').acquire();
    const client = world.client();
    outcomeOf(client.locks.mutex('busy').acquire());
    outcomeOf(client.locks.mutex('busy', { session: await client.locks.session() }).acquire());
    const released = await client.locks.mutex('m').acquire();
    await world.clock.settle();
    world.store.delayRequest('txn');
    void released.release();
    await world.clock.settle();
    expect(world.store.keys()).toHaveLength(4);
    expect(await keysAfter(world, exit(client))).toEqual([held.key]);
  });

  it.each([true, false])('follows releaseOnExit: %s after an unawaited close()', async (releaseOnExit) => {
    const world = new FakeWorld();
    const client = world.client();
    const hang = (): Promise<void> => new Promise(() => undefined);
    await client.locks.mutex('handle', { releaseOnExit }).acquire();
    await client.elections.election('handle', { releaseOnExit }).campaign();
    outcomeOf(client.locks.mutex('function', { releaseOnExit }).run(hang));
    outcomeOf(client.elections.election('function', { releaseOnExit }).runAsLeader(hang));
    await world.clock.settle();
    void client.close();
    expect(exit(client)).toHaveLength(releaseOnExit ? 4 : 0);
  });

  it('rejects any other value', () => {
    const { locks } = new FakeWorld().client();
    expect(() => locks.mutex('a', { releaseOnExit: 'Always' as 'always' })).toThrow(
      "releaseOnExit: is 'Always', and must be true, false or 'always'",
    );
  });

  it('keeps a newer key with the same name and lease', async () => {
    const world = new FakeWorld();
    const client = world.client();
    const { key, leaseId } = await client.elections.election('e').campaign();
    const transactions = exit(client);
    await keysAfter(world, transactions);
    await world.client().kv.put(key, 'successor', { lease: leaseId });
    expect(await keysAfter(world, transactions)).toEqual([key]);
  });

  it('sends nothing for an opt-out, an own session, a resumed leadership or one that has ended', async () => {
    const world = new FakeWorld();
    const [client, restarted] = [world.client(), world.client()];
    const session = await client.locks.session();
    await client.elections.election('off', { releaseOnExit: false }).campaign();
    await (await client.elections.election('ended').campaign()).resign();
    const resumable = await client.elections.election('e', { session, releaseOnExit }).campaign();
    expect(exit(client)).toEqual([]);
    await restarted.elections.election('e').resume(resumable.record());
    expect(exit(restarted)).toEqual([]);
  });
});
