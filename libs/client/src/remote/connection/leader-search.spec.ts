import { protocolErrors, type ProtocolErrorName } from '@conclave/protocol';
import { expect, it } from 'vitest';
import { TransportError } from '../../base/transport.js';
import { type ClientOptions } from '../../client.js';
import { type ConnectionWorld, world } from '../../testing/connection-world.js';
import { type FakeMember } from '../../testing/fake-transport.js';
import { outcomeOf } from '../../testing/outcome.js';

function rejection(name: ProtocolErrorName): TransportError {
  return new TransportError(protocolErrors[name].code, protocolErrors[name].message, true);
}

interface Balanced extends ConnectionWorld {
  /** `target` gets the next connections, and `dials` counts them. */
  readonly balancer: { target: string; dials: number };
  readonly a: FakeMember;
  readonly b: FakeMember;
}

/** A client of one address that leads to member a, which has just rejected its watch for lack of a leader. */
async function cutOff(options: Partial<ClientOptions> = {}): Promise<Balanced> {
  const balancer = { target: 'a', dials: 0 };
  const created: ConnectionWorld = world(
    {
      random: () => 0.5,
      transport: (_, rest) => {
        balancer.dials += 1;
        return created.network.factory(balancer.target, rest);
      },
      ...options,
    },
    ['localhost'],
  );
  const { client, clock, network } = created;
  const a = network.add('a');
  const b = network.add('b', { id: 2n, leader: 2n, hasLeader: false });
  client.watch.events('k', { fromRevision: 5n, trackKeys: false }).subscribe({ error: () => undefined });
  await clock.settle();
  a.hasLeader = false;
  Object.assign(balancer, { target: 'b', dials: 0 });
  network.streams[0]?.observer.end(rejection('NoLeader'));
  return { ...created, balancer, a, b };
}

it('keeps its connection and backs off, until the address leads to a member with a leader', async () => {
  const { client, clock, network, states, balancer, b } = await cutOff();
  client.store.expediteReconnection?.();
  await clock.advance(30_000);
  expect(balancer.dials).toBe(16);
  expect(network.connections).toEqual(['a']);
  expect(states).not.toContain('suspended');
  await client.kv.get('k', { serializable: true });
  b.hasLeader = true;
  await clock.advance(5_000);
  expect(network.connections).toEqual(['b']);
  expect(network.streams.at(-1)?.endpoint).toBe('b');
});

it('stays, and stops dialing, when its own member has a leader again', async () => {
  const { clock, network, balancer, a, b } = await cutOff();
  await clock.advance(1_000);
  a.hasLeader = b.hasLeader = true;
  balancer.dials = 0;
  await clock.advance(30_000);
  expect([balancer.dials, ...network.connections]).toEqual([0, 'a']);
});

it('repeats a pending read at the new member', async () => {
  const { client, clock, a, b } = await cutOff();
  a.answer = () => new Promise(() => undefined);
  const read = outcomeOf(client.kv.get('k'));
  b.hasLeader = true;
  await clock.advance(500);
  expect(read.value).toBeNull();
});

it.each([[['localhost']], [['a', 'b']]])(
  'leaves a member without a leader after a read has timed out, with %j',
  async (endpoints) => {
    let target = 'a';
    const created: ConnectionWorld = world(
      {
        transport: (endpoint, rest) =>
          created.network.factory(endpoints.length > 1 ? endpoint : target, rest),
      },
      endpoints,
    );
    const { client, clock, network } = created;
    const members = { a: network.add('a'), b: network.add('b', { id: 2n }) };
    await client.kv.get('k');
    const [first] = network.connections as ('a' | 'b')[];
    Object.assign(members[first!], { hasLeader: false, answer: () => new Promise(() => undefined) });
    target = first === 'a' ? 'b' : 'a';
    outcomeOf(client.kv.get('k'));
    await clock.advance(8_000);
    expect(network.connections).toEqual([target]);
  },
);

it('does not move to another cluster', async () => {
  const { clock, network, b } = await cutOff();
  Object.assign(b, { hasLeader: true, clusterId: 2n });
  await clock.advance(5_000);
  expect(network.connections).toEqual(['a']);
});

it('finds the member with a leader although all members reject its token', async () => {
  const { clock, network, a, b } = await cutOff({ auth: { token: () => Promise.resolve('expired') } });
  for (const member of [a, b])
    member.beforeResponse = (_, { metadata }) =>
      Promise.reject(
        rejection(metadata['hasleader'] === 'true' && !member.hasLeader ? 'NoLeader' : 'InvalidAuthToken'),
      );
  await clock.advance(2_000);
  expect(network.connections).toEqual(['a']);
  b.hasLeader = true;
  await clock.advance(5_000);
  expect(network.connections).toEqual(['b']);
});

it('stops at close', async () => {
  const { client, clock, network, balancer } = await cutOff();
  await client.close();
  await clock.advance(10_000);
  expect([balancer.dials, ...network.connections]).toEqual([0]);
});
