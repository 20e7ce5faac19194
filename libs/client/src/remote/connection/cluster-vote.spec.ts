import { protocolErrors } from '@conclave/protocol';
import { describe, expect, it } from 'vitest';
import { TransportError } from '../../base/transport.js';
import { world } from '../../testing/connection-world.js';
import { outcomeOf } from '../../testing/outcome.js';

/** A client of the endpoints a, b, c and so on. Each is a cluster ID, `silent`, `down`, or `locked`, which shows no ID. */
function clientOf(members: readonly (bigint | 'silent' | 'down' | 'locked')[], options = {}) {
  const names = members.map((_, index) => 'abcde'.charAt(index));
  const created = world(options, names);
  const { code, message } = protocolErrors.UserEmpty;
  const beforeResponse = () => Promise.reject(new TransportError(code, message, true));
  for (const [index, member] of members.entries()) {
    if (typeof member === 'bigint') created.network.add(names[index]!, { clusterId: member });
    else created.network.add(names[index]!, member === 'locked' ? { beforeResponse } : { mode: member });
  }
  return created;
}

describe('the first connection', () => {
  it.each([
    ['the majority', [2n, 1n, 1n], 'b'],
    ['the most frequent cluster', [2n, 1n, 1n, 3n, 'down'], 'b'],
    ['the only cluster that responds', ['down', 'down', 1n], 'c'],
    ['the only endpoint that shows an ID', ['locked', 1n], 'b'],
    ['a cluster that shows no ID', ['down', 'locked'], 'b'],
    ['a majority that shows no ID, next to an open server', [2n, 'locked', 'locked'], 'b'],
    ['a majority, next to a silent endpoint', [1n, 1n, 'silent'], 'a'],
  ] as const)('goes to %s without a delay', async (_, members, endpoint) => {
    const { clock, network, client, states } = clientOf(members);
    outcomeOf(client.ready());
    await clock.advance(0);
    expect(states.at(-1)).toBe(`connected ${endpoint}`);
    expect(network.connections).toEqual([endpoint]);
  });

  it('waits 250 ms for silent endpoints', async () => {
    const { clock, network, client, states } = clientOf([1n, 'silent', 'silent']);
    outcomeOf(client.ready());
    await clock.advance(249);
    expect(states.at(-1)).toBe('connecting');
    await clock.advance(1);
    expect(states.at(-1)).toBe('connected a');
    expect(network.connections).toEqual(['a']);
  });

  it('connects although the dial timeout is shorter than that', async () => {
    const { clock, client, states } = clientOf([1n, 'silent'], { dialTimeout: '100ms' });
    outcomeOf(client.ready());
    await clock.advance(100);
    expect(states.at(-1)).toBe('connected a');
  });

  it('counts members that respond later than a stray endpoint', async () => {
    const { clock, network, client, states } = clientOf([2n, 1n, 1n]);
    for (const name of ['b', 'c'])
      network.add(name, { beforeResponse: () => new Promise((resolve) => clock.setTimer(200, resolve)) });
    outcomeOf(client.ready());
    await clock.advance(200);
    expect(states.at(-1)).toBe('connected b');
  });

  it('treats a tie as an outage that names the endpoints, and retries', async () => {
    const { clock, network, client, states } = clientOf([1n, 2n, 'silent']);
    const failure = client.kv.put('k', 'v').catch((error) => error);
    await clock.advance(60_000);
    expect(await failure).toMatchObject({
      code: 'timeout',
      message: expect.stringContaining('cluster 1 at a; cluster 2 at b'),
    });
    expect(network.calls.filter(({ path }) => !path.endsWith('/Status'))).toEqual([]);
    network.add('c', { clusterId: 2n });
    await clock.advance(60_000);
    expect(states.at(-1)).toBe('connected b');
    expect(network.connections).toEqual(['b']);
  });

  it('leaves no connection open when the client closes during the vote', async () => {
    const { clock, network, client } = clientOf([1n, 'silent', 'silent']);
    outcomeOf(client.ready());
    await clock.advance(100);
    await client.close();
    await clock.advance(0);
    expect(network.connections).toEqual([]);
  });
});

describe('a client that knows its cluster', () => {
  it('waits for that cluster instead of moving to a stray endpoint', async () => {
    const { clock, network, client, states } = clientOf([1n, 1n, 2n]);
    const replacements: unknown[] = [];
    client.store.replaced$.subscribe((replacement) => replacements.push(replacement));
    await client.ready();
    network.crash('b');
    network.crash('a');
    await clock.advance(60_000);
    expect(states.at(-1)).toBe('suspended');
    network.add('b');
    await clock.advance(60_000);
    expect(states.at(-1)).toBe('connected b');
    expect(replacements).toEqual([]);
  });

  it('adopts the cluster of the majority, not that of the first endpoint to respond', async () => {
    const { clock, network, client } = clientOf([1n, 1n, 1n]);
    const replacements: unknown[] = [];
    client.store.replaced$.subscribe((replacement) => replacements.push(replacement));
    await client.ready();
    network.add('b', { clusterId: 2n });
    network.add('c', { clusterId: 3n });
    network.crash('a');
    network.add('a', { clusterId: 3n });
    await clock.advance(1_000);
    expect(replacements).toEqual([{ previousClusterId: 1n, clusterId: 3n }]);
  });
});
