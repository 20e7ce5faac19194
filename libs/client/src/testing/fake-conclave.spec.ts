import { describe, expect, it } from 'vitest';
import { type RevisionBatch } from '../watch/revision-batch.js';
import { FakeWorld } from './fake-client.js';
import { fakeConclave } from './fake-conclave.js';
import { outcomeOf } from './outcome.js';

describe('fakeConclave', () => {
  it('ends leases by its own clock, and not before', async () => {
    const conclave = fakeConclave();
    const client = conclave.client();
    const id = await client.leases.grantOnce('10s');
    await client.kv.put('a', '1', { lease: id });
    await conclave.advance('9900ms');
    expect(await client.kv.get('a')).not.toBeNull();
    await conclave.advance('100ms');
    expect(await client.kv.get('a')).toBeNull();
  });

  it('rejects the calls of a closed client, and of no other', async () => {
    const conclave = fakeConclave();
    const [closed, other] = [conclave.client(), conclave.client()];
    await closed.locks.mutex('invoices').acquire();
    await closed.close();
    for (const call of [
      closed.kv.put('a', '1'),
      closed.kv.get('a'),
      closed.leases.grant(),
      closed.store.leaseLeases(),
    ])
      await expect(call).rejects.toMatchObject({ name: 'ClosedError' });
    expect(await other.kv.get('a')).toBeNull();
    expect(await other.locks.mutex('invoices').queue()).toEqual([]);
  });

  it('has an integer wall time, like Date.now(), in a timer with a fractional delay', async () => {
    const conclave = fakeConclave();
    const { clock } = conclave;
    const start = clock.wall();
    const seen: number[] = [];
    clock.setTimer(1.75, () => seen.push(clock.monotonic(), clock.wall() - start));
    await conclave.advance('2ms');
    expect(seen).toEqual([1.75, 1]);
  });

  it('keeps the time of a stall that outlasts the current advance', async () => {
    const conclave = fakeConclave();
    conclave.clock.setTimer(1_000, () => conclave.stallEventLoop('20s'));
    await conclave.advance('2s');
    expect(conclave.clock.monotonic()).toBe(21_000);
  });

  it('shares no buffer with its callers', async () => {
    const conclave = fakeConclave();
    const { kv, watch } = conclave.client();
    watch.events('a').subscribe(({ changes }) => {
      for (const change of changes) if (change.type === 'put') change.value.fill('w'.charCodeAt(0));
    });
    await conclave.settle();
    const written = Buffer.from('1');
    await kv.put('a', written);
    await conclave.settle();
    written.fill('p');
    (await kv.get('a'))?.value.fill('g'.charCodeAt(0));
    expect((await kv.get('a'))?.text).toBe('1');
  });

  it('both directions cut: nothing is done, and callers know it', async () => {
    const conclave = fakeConclave();
    const [cut, after] = [conclave.client(), conclave.client()];
    conclave.partition();
    const put = outcomeOf(cut.kv.put('a', '1'));
    await conclave.advance('5s');
    expect(put.error?.code).toBe('timeout');
    conclave.heal();
    expect(await after.kv.get('a')).toBeNull();
  });

  it('requests cut: events arrive, keep-alives do not, and the outcome of writes is unknown', async () => {
    const conclave = fakeConclave();
    const client = conclave.client();
    const seen: RevisionBatch[] = [];
    client.watch.events('a').subscribe((batch) => seen.push(batch));
    const lease = await client.leases.grant({ ttl: '10s' });
    await conclave.settle();
    conclave.partition('requests');
    const put = outcomeOf(client.kv.put('b', '1'));
    await conclave.advance('5s');
    expect(put.error?.code).toBe('maybe-applied');
    await conclave.advance('4s');
    expect(lease.isAlive()).toBe(false);
    conclave.heal();
    await conclave.settle();
    expect(await client.kv.get('b')).toBeNull();
    await client.kv.put('a', '1');
    await conclave.advance('1s');
    expect(seen.map(({ revision }) => revision)).toEqual([2n]);
  });

  it('answers cut: writes are done, their outcome is unknown, and no event arrives until it heals', async () => {
    const conclave = fakeConclave();
    const client = conclave.client();
    const seen: bigint[] = [];
    client.watch.events('a').subscribe(({ revision }) => seen.push(revision));
    await conclave.settle();
    conclave.partition('answers');
    const put = outcomeOf(client.kv.put('a', '1'));
    await conclave.advance('5s');
    expect([put.error?.code, seen]).toEqual(['maybe-applied', []]);
    conclave.heal();
    await conclave.advance('5s');
    expect((await client.kv.get('a'))?.value.toString()).toBe('1');
    expect(seen).toEqual([2n]);
  });

  it.each(['both', 'requests', 'answers'] as const)(
    'suspends the connection and makes states stale after 13 s of a partition of %s, until it heals',
    async (direction) => {
      const conclave = fakeConclave();
      const client = conclave.client();
      const connection: string[] = [];
      const freshness: string[] = [];
      client.connection$.subscribe(({ kind }) => connection.push(kind));
      client.watch.state('a').subscribe((view) => freshness.push(view.freshness.kind));
      await conclave.settle();
      conclave.partition(direction);
      await conclave.advance('12s');
      expect([connection, freshness]).toEqual([['connected'], ['live']]);
      await conclave.advance('1m');
      const ready = client.ready().then(() => connection.at(-1));
      await conclave.settle();
      conclave.heal();
      await conclave.advance('1s');
      await client.close();
      expect(await ready).toBe('connected');
      expect(connection).toEqual(['connected', 'suspended', 'connected', 'closed']);
      expect(freshness).toEqual(['live', 'stale', 'live']);
    },
  );

  it('a new leader gives every lease its whole time again, and watches go on', async () => {
    const conclave = fakeConclave();
    const client = conclave.client();
    const seen: string[] = [];
    client.watch
      .events('k', { prefix: true })
      .subscribe(({ changes }) => seen.push(...changes.map(({ key }) => key)));
    const id = await client.leases.grantOnce('10s');
    await client.kv.put('k/1', '', { lease: id });
    await conclave.advance('9s');
    conclave.moveLeader();
    await conclave.advance('9s');
    await client.kv.put('k/2', '');
    await conclave.settle();
    expect(await client.kv.get('k/1')).not.toBeNull();
    await conclave.advance('1s');
    expect(await client.kv.get('k/1')).toBeNull();
    expect(seen).toEqual(['k/1', 'k/2', 'k/1']);
  });

  it('another store has nothing, and locks of the former one are lost', async () => {
    const conclave = fakeConclave();
    const client = conclave.client();
    const handle = await client.locks.mutex('m').acquire();
    conclave.replaceStore();
    await conclave.settle();
    expect(handle.signal.reason).toMatchObject({ lossReason: 'store-replaced' });
    expect((await client.kv.range('', { prefix: true })).count).toBe(0n);
  });

  it('reports compacted revisions and unknown leases', async () => {
    const conclave = fakeConclave();
    const client = conclave.client();
    await client.kv.put('a', '1');
    await client.kv.put('a', '2');
    conclave.compact();
    await expect(client.kv.get('a', { revision: 2n })).rejects.toMatchObject({ code: 'compacted' });
    expect(() => conclave.compact(99n)).toThrow('future revision');
    await expect(conclave.expireLease(1n)).rejects.toMatchObject({ code: 'lease-not-found' });
  });

  it('a compaction takes no event from a watch that follows the newest revision', async () => {
    const world = new FakeWorld();
    const seen: string[] = [];
    world
      .client()
      .watch.events('', { prefix: true })
      .subscribe(({ cause, changes }) => seen.push(`${cause} ${changes.map(({ type }) => type).join(' ')}`));
    await world.clock.settle();
    world.store.putKey('a', '1');
    world.store.putKey('a', '2');
    world.store.compactTo(world.store.revision);
    await world.clock.settle();
    expect(seen).toEqual(['change put', 'change put']);
  });

  it('a stall of the event loop ends a lock before any timer has fired', async () => {
    const conclave = fakeConclave();
    const handle = await conclave.client().locks.mutex('m', { ttl: '10s' }).acquire();
    conclave.stallEventLoop('20s');
    expect(handle.signal.aborted).toBe(false);
    expect(handle.isHeld()).toBe(false);
  });
});
