import { addressNumber, etcdserverpb as pb, GrpcStatus, protocolErrors } from '@conclave/protocol';
import { describe, expect, it, vi } from 'vitest';
import { pause } from '../../base/cancellation.js';
import { repeatable } from '../../base/kv-store.js';
import { TransportError, type TransportOptions } from '../../base/transport.js';
import { type ClientOptions, createClient } from '../../client.js';
import { type FakeMember, FakeNetwork } from '../../testing/fake-transport.js';
import { outcomeOf } from '../../testing/outcome.js';
import { VirtualClock } from '../../testing/virtual-clock.js';

/** A client that is connected to `a`, the leader of term 3. */
async function world(options: Partial<ClientOptions> = {}, all: Partial<FakeMember> = {}) {
  const clock = new VirtualClock();
  const network = new FakeNetwork((ms, callback) => clock.setTimer(ms, callback));
  const [a, b, c] = [network.add('a'), network.add('b', { id: 2n }), network.add('c', { id: 3n })];
  for (const member of [a, b, c]) Object.assign(member, all);
  const dialled: TransportOptions[] = [];
  const client = createClient({
    endpoints: ['a', 'b', 'c'],
    clock,
    random: () => 0.25,
    onWarning: () => undefined,
    transport: (endpoint, given) => {
      dialled.push(given);
      return network.factory(endpoint, given);
    },
    ...options,
  });
  await client.ready();
  await clock.settle();
  // The vote on the cluster has also dialed b and c, and closed those connections.
  dialled.splice(1);
  const states: string[] = [];
  client.connection$.subscribe((state) =>
    states.push(state.kind === 'connected' ? state.endpoint : state.kind),
  );
  const elect = (view: Partial<FakeMember> = {}): void => {
    for (const member of [b, c]) Object.assign(member, { term: 4n, leader: 2n }, view);
  };
  const put = () => outcomeOf(client.store.put(pb.PutRequest.create()));
  const delay = (ms: number) => () => pause(clock, ms, undefined);
  const read = () => outcomeOf(client.store.range(pb.RangeRequest.create()));
  const keepReading = async (ms: number) => {
    for (let left = ms; left > 0; left -= 1_000) {
      read();
      await clock.advance(1_000);
    }
  };
  return { clock, network, client, a, b, c, dialled, states, elect, put, read, delay, keepReading };
}

describe('a frozen leader', () => {
  it.each([0, 60_000])(
    'is left right after the election, with %i ms of idle time: reads are retried, and a write is not sent twice',
    async (idleMs) => {
      const { clock, network, client, a, states, elect, put } = await world();
      await clock.advance(idleMs);
      a.mode = 'silent';
      const write = put();
      const read = outcomeOf(client.store.range(pb.RangeRequest.create()));
      await clock.advance(1_600);
      expect(write.settled).toBe(false);
      elect();
      await clock.advance(400);
      expect(write.error?.code).toBe('maybe-applied');
      expect(read.value).toBeDefined();
      expect(states).toEqual(['a', 'suspended', 'b']);
      expect(network.connections).toEqual(['b']);
      expect(network.calls.filter(({ path }) => path.endsWith('/Put'))).toHaveLength(1);
    },
  );

  it.each<Partial<FakeMember>>([{ mode: 'down' }, { mode: 'silent' }, { hasLeader: false }])(
    'is left by an idle client, even if the first other member has %o',
    async (fault) => {
      const { clock, a, b, dialled, states, elect } = await world();
      a.mode = 'silent';
      elect({ leader: 3n });
      Object.assign(b, fault);
      dialled[0]?.onOverdue?.();
      await clock.advance(5_500);
      expect(states).toEqual(['a', 'suspended', 'c']);
    },
  );

  it('is left by an idle client whose token is no longer accepted', async () => {
    const { clock, a, b, dialled, states, elect } = await world({ auth: { username: 'u', password: 'p' } });
    const { code, message } = protocolErrors.InvalidAuthToken;
    b.answer = () =>
      Promise.resolve(pb.AuthenticateResponse.encode({ header: undefined, token: 'new' }).finish());
    b.beforeResponse = (path, { metadata }) =>
      path.endsWith('/Status') && metadata['token'] !== 'new'
        ? Promise.reject(new TransportError(code, message, true))
        : Promise.resolve();
    a.mode = 'silent';
    elect();
    dialled[0]?.onOverdue?.();
    await clock.advance(1_000);
    expect(states).toEqual(['a', 'suspended', 'b']);
  });

  it('leaves no connection open when the client closes during the check', async () => {
    const { clock, network, client, a, dialled } = await world();
    a.mode = 'silent';
    dialled[0]?.onOverdue?.();
    await clock.advance(600);
    expect(network.connections).toEqual(['a', 'b']);
    await client.close();
    await clock.settle();
    expect(network.connections).toEqual([]);
  });
});

describe('a frozen follower', () => {
  it('is left without an election: reads and lock requests retry, and a plain write keeps its timeout', async () => {
    const { clock, network, client, a, dialled, states, elect, put, read } = await world();
    elect({ term: 3n });
    a.mode = 'silent';
    const success = [{ request: { $case: 'request_put' as const, value: pb.PutRequest.create() } }];
    const claim = outcomeOf(
      client.store.txn(pb.TxnRequest.create({ success }), { [repeatable]: true } as object),
    );
    const [write, range] = [put(), read()];
    await clock.advance(2_200);
    expect(states).toEqual(['a', 'suspended', 'b']);
    expect(range.value).toBeDefined();
    expect(claim.error?.code).toBe('maybe-applied');
    expect(dialled, 'the connection of the check is kept').toHaveLength(2);
    await clock.advance(2_700);
    expect(write.settled).toBe(false);
    await clock.advance(200);
    expect(write.error?.code).toBe('maybe-applied');
    expect(network.connections).toEqual(['b']);
  });

  it('delays neither the release of a lock nor the next one', async () => {
    const { clock, network, client, a, b, elect } = await world();
    a.answer = b.answer = (path) => {
      const header = { cluster_id: 1n, member_id: 0n, revision: 11n, raft_term: 0n };
      const range = { response: { $case: 'response_range' as const, value: pb.RangeResponse.create() } };
      return Promise.resolve(
        path.endsWith('/LeaseGrant')
          ? pb.LeaseGrantResponse.encode({ header, ID: 7n, TTL: 15n, error: '' }).finish()
          : pb.TxnResponse.encode({ header, succeeded: true, responses: [range] }).finish(),
      );
    };
    const lock = await client.locks.mutex('a').acquire();
    elect({ term: 3n });
    a.mode = 'silent';
    const [released, next] = [outcomeOf(lock.release()), outcomeOf(client.locks.mutex('b').acquire())];
    await clock.advance(3_000);
    expect([released.settled, next.value?.isHeld()]).toEqual([true, true]);
    expect(network.connections).toEqual(['b']);
  });

  it('can still acknowledge a write after the client has left', async () => {
    const { clock, network, a, states, elect, put, delay } = await world();
    elect({ term: 3n });
    a.beforeResponse = delay(4_000);
    const write = put();
    await clock.advance(4_100);
    expect(states).toEqual(['a', 'suspended', 'b']);
    expect(write.value).toBeDefined();
    expect(network.connections).toEqual(['b']);
  });

  it('is left by an idle client', async () => {
    const { clock, a, dialled, states, elect } = await world();
    elect({ term: 3n });
    a.mode = 'silent';
    dialled[0]?.onOverdue?.();
    await clock.advance(1_600);
    expect(states).toEqual(['a', 'suspended', 'b']);
  });
});

describe.each([
  ['a password', { username: 'u', password: 'p' }],
  ['a token', { token: () => Promise.resolve('issued') }],
])('a client that has logged in with %s, and made no call yet', (_name, auth) => {
  const { code, message } = protocolErrors.UserEmpty;
  const secured: Partial<FakeMember> = {
    beforeResponse: (path, { metadata }) =>
      path.endsWith('/Authenticate') || metadata['token'] === 'issued'
        ? Promise.resolve()
        : Promise.reject(new TransportError(code, message, true)),
    answer(this: FakeMember, path) {
      const header = { cluster_id: 1n, member_id: this.id, revision: 10n, raft_term: this.term };
      const token = path.endsWith('/Authenticate') ? 'issued' : '';
      return Promise.resolve(pb.AuthenticateResponse.encode({ header, token }).finish());
    },
  };

  it.each([
    ['leader', 4n],
    ['follower', 3n],
  ])('leaves a frozen %s as fast as any other', async (_role, term) => {
    const { clock, a, states, elect, read } = await world({ auth }, secured);
    elect({ term });
    a.mode = 'silent';
    const range = read();
    await clock.advance(3_000);
    expect(states).toEqual(['a', 'suspended', 'b']);
    expect(range.value).toBeDefined();
  });
});

describe('a member that asks the client to move', () => {
  it('serves it until it has logged in elsewhere, and finishes its writes', async () => {
    const { clock, network, a, b, dialled, states, put, delay } = await world({
      auth: { username: 'u', password: 'p' },
    });
    b.beforeResponse = delay(400);
    dialled[0]?.onAskedToMove?.(() => undefined);
    await clock.advance(500);
    expect(network.calls.at(-1)).toMatchObject({ endpoint: 'b', path: '/etcdserverpb.Auth/Authenticate' });
    a.beforeResponse = delay(1_000);
    const write = put();
    await clock.advance(1_000);
    expect(network.calls.filter(({ path }) => path.endsWith('/Put'))).toMatchObject([{ endpoint: 'a' }]);
    expect(write.value).toBeDefined();
    expect(states).toEqual(['a', 'b']);
    expect(network.connections).toEqual(['b']);
  });

  it.each<Partial<FakeMember>>([
    { mode: 'down' },
    { mode: 'silent' },
    { hasLeader: false },
    { clusterId: 9n },
  ])('keeps it when the others have %o', async (view) => {
    const { clock, network, dialled, states, elect } = await world();
    elect(view);
    const decline = vi.fn();
    dialled[0]?.onAskedToMove?.(decline);
    await clock.advance(10_000);
    expect(decline).toHaveBeenCalledOnce();
    expect(states).toEqual(['a']);
    expect(network.connections).toEqual(['a']);
  });

  it.each([
    ['https://c:2379', 'c'],
    ['https://unknown:2379', 'b'],
  ])('suggests %s, and the client moves to %s', async (url, endpoint) => {
    const { clock, dialled, states } = await world();
    dialled[0]?.onAskedToMove?.(() => undefined, addressNumber(url));
    await clock.advance(1_000);
    expect(states).toEqual(['a', endpoint]);
  });

  it('leaves no connection open when the client closes meanwhile', async () => {
    const { clock, network, client, b, dialled, delay } = await world();
    b.beforeResponse = delay(400);
    dialled[0]?.onAskedToMove?.(() => undefined);
    await clock.advance(100);
    await client.close();
    await clock.advance(1_000);
    expect(network.connections).toEqual([]);
  });
});

describe('no false failover', () => {
  it.each<[string, Partial<FakeMember>]>([
    ['no election', { term: 3n, leader: 1n }],
    ['an unfinished election', { hasLeader: false }],
    ['the same leader in a newer term', { leader: 1n }],
    ['another cluster', { clusterId: 9n }],
    ['the ID of the loaded member', { id: 1n }],
    ['nothing', { mode: 'silent' }],
  ])('from a loaded member, when the others report %s', async (_name, view) => {
    const { clock, network, a, dialled, states, elect, put, delay } = await world();
    a.beforeResponse = delay(4_900);
    elect(view);
    const write = put();
    await clock.advance(15_000);
    expect(dialled.length).toBeGreaterThan(1);
    expect(write.value).toBeDefined();
    expect(states).toEqual(['a']);
    expect(network.connections).toEqual(['a']);
  });

  it('from a loaded follower that responds to other requests', async () => {
    const { clock, a, states, elect, put, delay, keepReading } = await world();
    elect({ term: 3n });
    a.beforeResponse = (path) => delay(path.endsWith('/Range') ? 1 : 4_900)();
    const write = put();
    await clock.advance(600);
    await keepReading(5_000);
    expect(write.value).toBeDefined();
    expect(states).toEqual(['a']);
  });

  it('from a loaded member that has already reported the new term', async () => {
    const { clock, a, states, elect, put, delay, keepReading } = await world();
    elect();
    a.term = 4n;
    put();
    await clock.settle();
    a.beforeResponse = (path) => delay(path.endsWith('/Range') ? 1 : 4_000)();
    const write = put();
    await clock.advance(1_100);
    await keepReading(5_000);
    expect(write.value).toBeDefined();
    expect(states).toEqual(['a']);
  });

  it('that fails a write, after an earlier election that the idle client has missed', async () => {
    const { clock, a, elect, put, delay } = await world();
    elect();
    a.term = 4n;
    await clock.advance(60_000);
    a.beforeResponse = delay(4_000);
    const write = put();
    await clock.advance(5_000);
    expect(write.value).toBeDefined();
  });

  it('with 200 ms of latency each way and a slow write, even after an election', async () => {
    const { clock, a, dialled, elect, put, delay } = await world();
    a.beforeResponse = (path) => delay(path.endsWith('/Put') ? 4_000 : 400)();
    elect();
    const write = put();
    await clock.advance(5_000);
    expect(write.value).toBeDefined();
    expect(dialled).toHaveLength(1);
  });

  it('with a busy event loop, where timers fire before responses are read', async () => {
    const { clock, a, states, elect, put, delay } = await world();
    elect({ term: 3n });
    a.beforeResponse = delay(4_000);
    const write = put();
    for (let stalls = 0; stalls < 4; stalls += 1) {
      await clock.advance(1);
      clock.stall(1_000);
    }
    await clock.advance(15_000);
    expect(write.value).toBeDefined();
    expect(states).toEqual(['a']);
  });

  it('and no second connection after a stall of its own process', async () => {
    const { clock, a, dialled, delay } = await world();
    a.beforeResponse = delay(2_010);
    dialled[0]?.onOverdue?.();
    clock.stall(2_000);
    await clock.advance(1_000);
    expect(dialled).toHaveLength(1);
  });

  it('and few probes of a member that responds to them', async () => {
    const { clock, network, a, put, delay } = await world();
    a.beforeResponse = (path) => delay(path.endsWith('/Put') ? 4_400 : 1)();
    network.calls.length = 0;
    put();
    await clock.advance(5_000);
    expect(network.calls.filter(({ path }) => path.endsWith('/Status'))).toHaveLength(2);
  });

  it('when the status request to the own member fails', async () => {
    const { clock, a, dialled, states } = await world();
    a.beforeResponse = () => Promise.reject(new TransportError(GrpcStatus.ResourceExhausted, 'busy', true));
    dialled[0]?.onOverdue?.();
    await clock.advance(15_000);
    expect(states).toEqual(['a']);
  });
});

it.each<[Partial<ClientOptions>, number | undefined]>([
  [{}, 2_000],
  [{ endpoints: ['a'] }, undefined],
  [{ keepalive: { time: '30s' } }, undefined],
])('with the options %j, the probe interval is %s', async (options, probeMs) => {
  expect((await world(options)).dialled[0]?.keepalive.probeMs).toBe(probeMs);
});

describe.each([
  ['a password', { username: 'u', password: 'p' }],
  ['a token', { token: () => Promise.resolve('issued') }],
])('a client with %s, whose members report their status only to root', (_name, auth) => {
  const { NoLeader, PermissionDenied } = protocolErrors;
  const restricted: Partial<FakeMember> = {
    async beforeResponse(this: FakeMember, path, { metadata }) {
      if (path.endsWith('/Status'))
        throw new TransportError(PermissionDenied.code, PermissionDenied.message, true);
      if (metadata['hasleader'] === 'true' && !this.hasLeader)
        throw new TransportError(NoLeader.code, NoLeader.message, true);
    },
    answer(this: FakeMember, path) {
      const header = { cluster_id: this.clusterId, member_id: this.id, revision: 10n, raft_term: this.term };
      const token = path.endsWith('/Authenticate') ? 'issued' : '';
      return Promise.resolve(pb.AuthenticateResponse.encode({ header, token }).finish());
    },
  };

  it.each([
    ['leader', 4n],
    ['follower', 3n],
  ])('leaves a frozen %s, where a write can still succeed', async (_role, term) => {
    const { clock, a, states, elect, put, read } = await world({ auth }, restricted);
    elect({ term });
    a.mode = 'silent';
    const [write, range] = [put(), read()];
    await clock.advance(3_000);
    expect(states).toEqual(['a', 'suspended', 'b']);
    expect([range.value !== undefined, write.settled]).toEqual([true, false]);
  });

  it.each<Partial<FakeMember>>([{ hasLeader: false }, { clusterId: 2n }])(
    'stays while the other members have %o',
    async (view) => {
      const { clock, a, states, elect, read } = await world({ auth }, restricted);
      elect(view);
      a.mode = 'silent';
      read();
      await clock.advance(4_500);
      expect(states).toEqual(['a']);
    },
  );
});
