import { etcdserverpb as pb } from '@conclave/protocol';
import { describe, expect, it } from 'vitest';
import { pause } from '../../base/cancellation.js';
import { createClient } from '../../client.js';
import { type FakeMember, FakeNetwork } from '../../testing/fake-transport.js';
import { outcomeOf } from '../../testing/outcome.js';
import { VirtualClock } from '../../testing/virtual-clock.js';

/** A client that is connected to `a`. `dials` lists its later connection attempts. */
async function connected(endpoints: readonly string[] = ['a']) {
  const clock = new VirtualClock();
  const network = new FakeNetwork((ms, callback) => clock.setTimer(ms, callback));
  const member = network.add('a');
  network.add('b', { id: 2n });
  const dials: string[] = [];
  const transport: typeof network.factory = (endpoint, options) => {
    dials.push(endpoint);
    return network.factory(endpoint, options);
  };
  const client = createClient({ endpoints, clock, random: () => 0.25, transport });
  await client.ready();
  dials.length = 0;
  const put = (timeoutMs = 5_000) => outcomeOf(client.store.put(pb.PutRequest.create(), { timeoutMs }));
  const read = () => outcomeOf(client.store.range(pb.RangeRequest.create(), { timeoutMs: 30_000 }));
  const sent = (method: string): number => network.calls.filter(({ path }) => path.endsWith(method)).length;
  const respondAfter = (ms: number): void => void (member.beforeResponse = () => pause(clock, ms));
  return { clock, network, member, client, dials, put, read, sent, respondAfter };
}

describe('a connection that was dropped during a freeze', () => {
  it.each(['stall', 'jumpWall'] as const)(
    'is replaced before the first write is sent (%s)',
    async (freeze) => {
      const { clock, network, dials, put, sent } = await connected(['a', 'b']);
      for (const count of [1, 2]) {
        network.dropSilently();
        clock[freeze](60_000);
        const write = put();
        await clock.advance(200);
        expect(write.value).toBeDefined();
        expect([sent('Put'), dials.length]).toEqual([count, count]);
        expect(network.connections).toEqual(['a']);
      }
    },
  );

  it('is replaced without a request', async () => {
    const { clock, network, dials } = await connected();
    network.dropSilently();
    clock.stall(60_000);
    await clock.advance(200);
    expect(dials).toEqual(['a']);
  });

  it('is replaced as quickly after the process has read an earlier probe late', async () => {
    const { clock, network, dials, respondAfter } = await connected();
    respondAfter(10);
    for (const ms of [60_000, 1_000]) {
      clock.stall(ms);
      await clock.advance(1);
    }
    network.dropSilently();
    clock.stall(60_000);
    await clock.advance(200);
    expect(dials).toEqual(['a']);
  });

  it('has its pending read retried, but not its pending write', async () => {
    const { clock, network, put, read, sent } = await connected();
    network.dropSilently();
    const [write, range] = [put(30_000), read()];
    await clock.settle();
    clock.stall(6_000);
    await clock.advance(500);
    expect(range.value).toBeDefined();
    await clock.advance(30_000);
    expect([write.error?.code, sent('Put')]).toEqual(['maybe-applied', 1]);
    expect(network.connections).toEqual(['a']);
  });

  it('is not confirmed by a response from before a second freeze', async () => {
    const { clock, network, put, respondAfter } = await connected();
    respondAfter(10);
    clock.stall(60_000);
    await clock.advance(1);
    network.dropSilently();
    clock.stall(60_000);
    const write = put();
    await clock.advance(500);
    expect(write.value).toBeDefined();
  });

  it.each(['reset', 'silent'])('loses no write when its member is gone (%s)', async (fault) => {
    const { clock, network, member, put, sent } = await connected(['a', 'b']);
    member.mode = 'silent';
    clock.stall(60_000);
    const write = put();
    await clock.settle();
    if (fault === 'reset') network.crash('a');
    await clock.advance(fault === 'reset' ? 200 : 2_200);
    expect([write.value?.header?.member_id, sent('Put')]).toEqual([2n, 1]);
  });

  it('fails a write as not sent while nothing responds, and is closed with the client', async () => {
    const { clock, network, member, client, put, sent } = await connected();
    member.mode = 'silent';
    clock.stall(60_000);
    const write = put(1_000);
    await clock.advance(1_000);
    expect(write.error?.message).toContain('not sent: a has not responded since this process was frozen');
    expect(network.connections).toEqual(['a', 'a']);
    await client.close();
    await clock.settle();
    expect([network.connections, sent('Put')]).toEqual([[], 0]);
  });
});

describe('an intact connection', () => {
  it('costs one probe per freeze, and none while the process is idle', async () => {
    const { clock, dials, put, sent } = await connected();
    const before = sent('Status');
    await clock.advance(60_000);
    clock.stall(60_000);
    const writes = [put(), put()];
    await clock.settle();
    expect(writes.map(({ value }) => value !== undefined)).toEqual([true, true]);
    await clock.advance(60_000);
    expect([sent('Status') - before, dials]).toEqual([1, []]);
  });

  it.each([1_000, 6_000])('is the only one while each turn of the event loop takes %i ms', async (turnMs) => {
    const { clock, dials, put, respondAfter } = await connected();
    respondAfter(3 * turnMs);
    clock.stall(6_000);
    const write = put(600_000);
    for (let turn = 0; turn < 10; turn += 1) {
      await clock.advance(0);
      clock.stall(turnMs);
    }
    expect(write.value).toBeDefined();
    expect(dials).toEqual([]);
  });

  it('to a slow member causes one attempt, not one per freeze', async () => {
    const { clock, network, dials, respondAfter } = await connected();
    respondAfter(700);
    for (let freeze = 0; freeze < 5; freeze += 1) {
      clock.stall(6_000);
      await clock.advance(1_000);
    }
    expect([dials, network.connections]).toEqual([['a'], ['a']]);
  });

  it('is the only one while it delivers a backlog', async () => {
    const { clock, dials, read, respondAfter } = await connected();
    for (const ms of [6_100, 6_300, 6_500]) {
      respondAfter(ms);
      read();
      await clock.settle();
    }
    respondAfter(700);
    clock.stall(6_000);
    await clock.advance(1_000);
    expect(dials).toEqual([]);
  });

  it('completes its pending write even if a new connection responds first', async () => {
    const { clock, network, put, sent, respondAfter } = await connected();
    respondAfter(7_000);
    const write = put(30_000);
    await clock.settle();
    clock.stall(6_000);
    await clock.advance(100);
    respondAfter(1);
    await clock.advance(500);
    expect(network.connections).toEqual(['a', 'a']);
    await clock.advance(500);
    expect(write.value).toBeDefined();
    expect([network.connections, sent('Put')]).toEqual([['a'], 1]);
  });

  it.each<Partial<FakeMember>>([{ clusterId: 9n }, { hasLeader: false }])(
    'is not given up for a member with %o',
    async (other) => {
      const { clock, network, dials, respondAfter } = await connected(['a', 'b']);
      network.add('b', other);
      respondAfter(4_000);
      clock.stall(6_000);
      await clock.advance(5_000);
      expect([dials, network.connections]).toEqual([['a', 'b'], ['a']]);
    },
  );
});
