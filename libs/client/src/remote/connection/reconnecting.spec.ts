import { etcdserverpb as pb, protocolErrors } from '@conclave/protocol';
import { expect, it } from 'vitest';
import { pause } from '../../base/cancellation.js';
import { TransportError } from '../../base/transport.js';
import { world } from '../../testing/connection-world.js';
import { outcomeOf } from '../../testing/outcome.js';

it('keeps a slow attempt open while it tries the next member, and closes the others', async () => {
  const { clock, network, client, states } = world();
  for (const member of network.members.values()) member.beforeResponse = () => pause(clock, 4_500);
  outcomeOf(client.ready());
  await clock.advance(4_400);
  expect(network.connections).toEqual(['a', 'b', 'c']);
  await clock.advance(100);
  expect(states.at(-1)).toBe('connected a');
  expect(network.connections).toEqual(['a']);
});

it('does not count a stall of its own process against a member', async () => {
  const { clock, network, client, states } = world({}, ['a']);
  network.add('a', { beforeResponse: () => pause(clock, 3_010) });
  outcomeOf(client.ready());
  await clock.settle();
  clock.stall(3_000);
  await clock.advance(10);
  expect(states.at(-1)).toBe('connected a');
});

it('closes slow attempts at the end of a round and with the client, and names the silent member', async () => {
  const { clock, network, client } = world();
  for (const member of network.members.values()) member.mode = 'silent';
  const read = outcomeOf(client.kv.get('k'));
  await clock.advance(6_000);
  expect(read.error?.message).toContain('b did not respond within 2000 ms');
  expect(network.connections).toEqual([]);
  await clock.advance(3_000);
  expect(network.connections).toHaveLength(3);
  await client.close();
  await clock.settle();
  expect(network.connections).toEqual([]);
});

it('names the member that did not respond to a read', async () => {
  const { clock, network, client } = world();
  await client.ready();
  network.add('a', { mode: 'silent' });
  const read = outcomeOf(client.kv.get('k'));
  await clock.advance(5_000);
  expect(read.error?.message).toContain('a did not respond in time');
});

it('reconnects before a lease expires, however long the backoff has become', async () => {
  const { clock, network, client, states } = world({ random: () => 0.99 }, ['a']);
  const grant = pb.LeaseGrantResponse.encode(pb.LeaseGrantResponse.create({ ID: 1n, TTL: 15n })).finish();
  const member = network.add('a', { answer: () => Promise.resolve(grant) });
  const lease = await client.leases.grant();
  await clock.advance(4_900);
  network.crash('a');
  await clock.advance(6_500);
  member.mode = 'up';
  await clock.advance(1_000);
  expect(states.at(-1)).toBe('connected a');
  expect(lease.isAlive()).toBe(true);
});

it('logs in as soon as a restarted member rejects its token', async () => {
  const { clock, network, client } = world({ auth: { username: 'u', password: 'p' } }, ['localhost']);
  const issue = (token: string) => () =>
    Promise.resolve(pb.AuthenticateResponse.encode({ header: undefined, token }).finish());
  network.add('localhost', { answer: issue('old') });
  await client.ready();
  await clock.settle();
  network.crash('localhost');
  const { code, message } = protocolErrors.InvalidAuthToken;
  network.add('localhost', {
    answer: issue('new'),
    beforeResponse: (_, { metadata }) =>
      metadata['token'] === 'old'
        ? Promise.reject(new TransportError(code, message, true))
        : Promise.resolve(),
  });
  client.store.leaseKeepAlive({ next: () => undefined, error: () => undefined });
  await clock.advance(100);
  expect(network.streams).toMatchObject([{ metadata: { token: 'new' } }]);
});
