import { etcdserverpb as pb, GrpcStatus, protocolErrors } from '@conclave/protocol';
import { BehaviorSubject } from 'rxjs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { type ClientWarning } from '../../base/host.js';
import { TransportError, type UnaryOptions } from '../../base/transport.js';
import { type ClientOptions, createClient } from '../../client.js';
import { type FakeMember, FakeNetwork } from '../../testing/fake-transport.js';
import { outcomeOf } from '../../testing/outcome.js';
import { VirtualClock } from '../../testing/virtual-clock.js';
import { fromUrl } from '../remote-network.js';

const header = { cluster_id: 1n, member_id: 1n, revision: 10n, raft_term: 3n };
const never = new Promise<never>(() => undefined);
const { AuthFailed, InvalidAuthToken, UserEmpty, UserNotFound } = protocolErrors;
const reconnected = ['connected', 'suspended', 'connected'];

interface Etcd {
  readonly statusNeedsToken: boolean;
  /** The error for a request without a token. Default: `UserEmpty`. */
  readonly withoutToken?: { readonly code: number; readonly message: string };
}

/** Treats a simple token as etcd does. */
async function checkToken(
  etcd: Etcd,
  member: FakeMember,
  path: string,
  { metadata: { token } }: UnaryOptions,
) {
  if (path.endsWith('/Authenticate') || (path.endsWith('/Status') && !etcd.statusNeedsToken)) return;
  const { code, message } = etcd.withoutToken ?? UserEmpty;
  if (token === undefined) throw new TransportError(code, message, true);
  if (BigInt(token.split('.')[1]!) > member.raftIndex!) await never;
}

/** A client that has logged in at its member. */
async function world(etcd: Etcd, options: Partial<ClientOptions> = {}, advertisedUrls: string[] = []) {
  const clock = new VirtualClock();
  const network = new FakeNetwork((ms, callback) => clock.setTimer(ms, callback));
  const issued: string[] = [];
  const issueToken = () => {
    issued.push(`login${issued.length}.${member.raftIndex}`);
    return issued.at(-1)!;
  };
  const member = network.add('localhost', {
    raftIndex: 100n,
    beforeResponse: (path, call) => checkToken(etcd, member, path, call),
    answer: async (path) => {
      if (path.endsWith('/Authenticate'))
        return pb.AuthenticateResponse.encode({ header, token: issueToken() }).finish();
      if (!path.endsWith('/MemberList'))
        return pb.RangeResponse.encode(pb.RangeResponse.create({ header })).finish();
      const members = [pb.Member.create({ ID: 2n, name: 'other', clientURLs: advertisedUrls })];
      return pb.MemberListResponse.encode({ header, members }).finish();
    },
  });
  const warnings: ClientWarning[] = [];
  const client = createClient({
    endpoints: ['localhost'],
    clock,
    random: () => 0.25,
    transport: network.factory,
    auth: { username: 'app', password: 'secret' },
    onWarning: (warning) => void warnings.push(warning),
    ...options,
  });
  onTestFinished(() => client.close());
  await client.kv.get('key');
  await clock.settle();
  const states: string[] = [];
  client.connection$.subscribe(({ kind }) => states.push(kind));
  return {
    clock,
    network,
    member,
    client,
    issued,
    states,
    loginWarnings: () => warnings.filter(({ code }) => code === 'login-failed').map(({ message }) => message),
    /** Makes every request with this path suffix end as given. */
    override: (suffix: string, respond: () => Promise<void>) => {
      const { beforeResponse } = member;
      member.beforeResponse = (path, call) =>
        path.endsWith(suffix) ? respond() : beforeResponse!(path, call);
    },
    restore: () => void (member.raftIndex = 5n),
    watch: () => client.watch.events('key', { fromRevision: 5n, trackKeys: false }).subscribe(),
    confirmWatch: () => {
      const created = pb.WatchResponse.create({ header, watch_id: 1n, created: true });
      network.streams[0]!.observer.message(pb.WatchResponse.encode(created).finish());
    },
    streamTokens: () => network.streams.map(({ metadata }) => (metadata as { token?: string }).token),
  };
}

describe.each([
  { name: 'reports its status to anyone', statusNeedsToken: false },
  { name: 'needs a token for its status', statusNeedsToken: true },
])('a simple token at a member that $name', (etcd) => {
  describe('after a restore', () => {
    it('is replaced when the client reconnects', async () => {
      const { clock, network, member, client, restore, issued } = await world(etcd);
      network.crash('localhost');
      restore();
      member.mode = 'up';
      const read = outcomeOf(client.kv.get('key'));
      await clock.advance(2_000);
      expect(read).toEqual({ settled: true, value: null });
      expect(issued).toEqual(['login0.100', 'login1.5']);
    });

    it('is replaced by a login that takes longer than a round of connection attempts', async () => {
      const { clock, network, member, client, restore, override, issued } = await world(etcd);
      network.crash('localhost');
      restore();
      override('/Authenticate', () => new Promise((resolve) => clock.setTimer(3_000, resolve)));
      member.mode = 'up';
      const read = outcomeOf(client.kv.get('key', { timeoutMs: 9_000 }));
      await clock.advance(9_000);
      expect(read).toEqual({ settled: true, value: null });
      expect(issued).toEqual(['login0.100', 'login1.5']);
    });

    it('is replaced for a watch that gets no response', async () => {
      const { clock, restore, watch, streamTokens, states } = await world(etcd);
      restore();
      watch();
      await clock.advance(4_000);
      expect(streamTokens()).toEqual(['login0.100', 'login1.5']);
      expect(states).toEqual(reconnected);
    });

    it('is replaced for a read that hangs, which then succeeds, and for the running watches', async () => {
      const { clock, client, restore, watch, confirmWatch, streamTokens } = await world(etcd);
      watch();
      await clock.settle();
      confirmWatch();
      restore();
      const read = outcomeOf(client.kv.get('key'));
      await clock.advance(3_000);
      expect(read).toEqual({ settled: true, value: null });
      expect(streamTokens()).toEqual(['login0.100', 'login1.5']);
    });

    it('is replaced after a call to one member has timed out', async () => {
      const { clock, client, restore, issued } = await world(etcd);
      restore();
      outcomeOf(client.cluster.call('defragment', {}, { endpoint: 'localhost', timeoutMs: 1_000 }));
      await clock.advance(3_000);
      expect(issued).toEqual(['login0.100', 'login1.5']);
    });

    it('is discarded if the restored store rejects the password, so calls report that', async () => {
      const { clock, client, restore, override } = await world(etcd);
      restore();
      override('/Authenticate', () =>
        Promise.reject(new TransportError(AuthFailed.code, AuthFailed.message, true)),
      );
      const read = outcomeOf(client.kv.get('key'));
      await clock.advance(3_000);
      expect(read).toMatchObject({ error: { name: 'UnauthorizedError', reason: 'AuthFailed' } });
    });

    it('is replaced even if the first check of a watch found nothing', async () => {
      const { clock, restore, watch, streamTokens } = await world(etcd);
      watch();
      await clock.advance(2_500);
      restore();
      await clock.advance(4_000);
      expect(streamTokens()).toEqual(['login0.100', 'login1.5']);
    });

    it('is replaced although the caller cancels each call before its timeout', async () => {
      const { clock, client, restore } = await world(etcd);
      restore();
      const caller = new AbortController();
      outcomeOf(client.kv.get('key', { signal: caller.signal }));
      await clock.advance(1_000);
      caller.abort();
      await clock.advance(1_000);
      const read = outcomeOf(client.kv.get('key'));
      await clock.advance(400);
      expect(read).toEqual({ settled: true, value: null });
    });

    it('is replaced after a call with a very short timeout', async () => {
      const { clock, client, restore, states } = await world(etcd);
      restore();
      outcomeOf(client.kv.get('key', { timeoutMs: 50 }));
      await clock.advance(1_500);
      const read = outcomeOf(client.kv.get('key', { timeoutMs: 50 }));
      await clock.settle();
      expect(read).toEqual({ settled: true, value: null });
      await clock.advance(9_000);
      expect(states).toEqual(reconnected);
    });

    it('is requested again from auth.token', async () => {
      let token = 'given.100';
      const { clock, restore, watch, streamTokens } = await world(etcd, {
        auth: { token: async () => token },
      });
      restore();
      token = 'given.5';
      watch();
      await clock.advance(4_000);
      expect(streamTokens()).toEqual(['given.100', 'given.5']);
    });
  });

  describe('without a restore', () => {
    it('stays, and so does the connection, while the member is silent', async () => {
      const { clock, member, watch, issued, states, streamTokens } = await world(etcd);
      member.mode = 'silent';
      watch();
      await clock.advance(9_000);
      member.mode = 'up';
      await clock.advance(9_000);
      expect(issued).toHaveLength(1);
      expect(streamTokens()).toHaveLength(1);
      expect(states).toEqual(['connected']);
    });

    it('causes no login at a member of another cluster that a failover check tries', async () => {
      const endpoints = new BehaviorSubject(['localhost']);
      const { clock, network, member, client, states } = await world(etcd, { endpoints });
      const other = network.add('127.0.0.2', {
        clusterId: 2n,
        raftIndex: 50n,
        beforeResponse: (path, call) => checkToken(etcd, other, path, call),
      });
      endpoints.next(['localhost', '127.0.0.2']);
      member.mode = 'silent';
      outcomeOf(client.kv.get('key'));
      await clock.advance(2_400);
      member.mode = 'up';
      const read = outcomeOf(client.kv.get('key'));
      await clock.advance(9_000);
      const paths = network.calls.filter(({ endpoint }) => endpoint === '127.0.0.2').map(({ path }) => path);
      expect(new Set(paths)).toEqual(new Set(['/etcdserverpb.Maintenance/Status']));
      expect(read).toEqual({ settled: true, value: null });
      expect(states).toEqual(['connected']);
    });

    it('causes no login at a discovered address that now belongs to another cluster', async () => {
      const url = 'http://127.0.0.2:2379';
      const { clock, network, client } = await world(etcd, { [fromUrl]: true } as ClientOptions, [url]);
      const other = network.add(url, {
        clusterId: 2n,
        raftIndex: 50n,
        beforeResponse: (path, call) => checkToken(etcd, other, path, call),
      });
      await clock.advance(60_000);
      network.crash('localhost');
      outcomeOf(client.kv.get('key'));
      await clock.advance(30_000);
      const paths = network.calls.filter(({ endpoint }) => endpoint === url).map(({ path }) => path);
      expect(new Set(paths)).toEqual(new Set(['/etcdserverpb.Maintenance/Status']));
    });

    it('stays in use while a lagging member cannot issue another', async () => {
      const { clock, member, client, watch, override, states } = await world(etcd);
      member.raftIndex = 99n;
      override('/Authenticate', () => never);
      watch();
      await clock.advance(4_000);
      member.raftIndex = 100n;
      const read = outcomeOf(client.kv.get('key'));
      await clock.advance(9_000);
      expect(read).toEqual({ settled: true, value: null });
      expect(states).toEqual(['connected']);
    });

    it('keeps the connection when a new login shows that the member only lags', async () => {
      const { clock, member, watch, override, issued, states } = await world(etcd);
      member.raftIndex = 99n;
      override('/Authenticate', async () => void (member.raftIndex = 101n));
      watch();
      await clock.advance(9_000);
      expect(issued).toEqual(['login0.100', 'login1.101']);
      expect(states).toEqual(['connected']);
    });

    it('stays when a load balancer sends the first request to a silent member', async () => {
      const { clock, member, watch, issued } = await world(etcd);
      const { beforeResponse } = member;
      let requests = 0;
      member.beforeResponse = (path, call) => (requests++ % 3 === 0 ? never : beforeResponse!(path, call));
      watch();
      await clock.advance(9_000);
      expect(requests).toBeGreaterThan(3);
      expect(issued).toHaveLength(1);
    });

    it('stays when a stalled member responds to the later request first', async () => {
      const { clock, member, watch, issued, streamTokens } = await world(etcd);
      const { beforeResponse } = member;
      const resumesAt = clock.monotonic() + 3_000;
      member.beforeResponse = async (path, options) => {
        const delayMs = resumesAt - clock.monotonic() + (options.metadata['token'] === undefined ? 0 : 100);
        await new Promise<void>((resolve) => clock.setTimer(Math.max(0, delayMs), resolve));
        await beforeResponse!(path, options);
      };
      watch();
      await clock.advance(9_000);
      expect(issued).toHaveLength(1);
      expect(streamTokens()).toHaveLength(1);
    });

    it('causes no probe once a stream has had a response, or has ended', async () => {
      const { clock, network, watch, confirmWatch } = await world(etcd);
      watch();
      const second = watch();
      await clock.settle();
      expect(network.streams).toHaveLength(2);
      second.unsubscribe();
      confirmWatch();
      const { length } = network.calls;
      await clock.advance(9_000);
      expect(network.calls).toHaveLength(length);
    });

    it('keeps the connection when a stream is reset and the next probe fails', async () => {
      const { clock, network, member, watch, states } = await world(etcd);
      watch();
      await clock.settle();
      member.beforeResponse = () => Promise.reject(new TransportError(GrpcStatus.Internal, 'reset', true));
      network.streams[0]!.observer.end(new TransportError(GrpcStatus.Internal, 'reset', true));
      await clock.advance(9_000);
      expect(network.calls.at(-1)?.path).toMatch(/Status$/);
      expect(states).toEqual(['connected']);
    });
  });
});

describe('the login that tests a hanging token', () => {
  const etcd = { statusNeedsToken: true };
  const rejection = ({ code, message }: { code: number; message: string }) =>
    Promise.reject(new TransportError(code, message, true));

  /** The client's member has crashed, and its token hangs at the only other endpoint. */
  async function outage(login: () => Promise<void>) {
    const endpoints = new BehaviorSubject(['localhost']);
    const state = await world(etcd, { endpoints, requestTimeout: '30s', retry: { max: '200ms' } });
    const other = state.network.add('127.0.0.2', {
      raftIndex: 50n,
      beforeResponse: (path, call) =>
        path.endsWith('/Authenticate') ? login() : checkToken(etcd, other, path, call),
    });
    endpoints.next(['localhost', '127.0.0.2']);
    state.network.crash('localhost');
    await state.clock.advance(5_000);
    const logins = () =>
      state.network.calls.filter(
        ({ endpoint, path }) => endpoint === '127.0.0.2' && path.endsWith('/Authenticate'),
      );
    return { ...state, logins };
  }

  it('does not delay the login at a member that has restarted', async () => {
    const { clock, member, client, logins, issued } = await outage(() => never);
    expect(logins()).toHaveLength(1);
    const { beforeResponse } = member;
    member.beforeResponse = (path, call) =>
      call.metadata['token'] === issued[0] ? rejection(InvalidAuthToken) : beforeResponse!(path, call);
    member.mode = 'up';
    const read = outcomeOf(client.kv.get('key'));
    await clock.advance(3_000);
    expect(read).toEqual({ settled: true, value: null });
  });

  it('opens no further connections while it waits', async () => {
    const { clock, network } = await outage(() => never);
    await clock.advance(20_000);
    // One is for the login, and one for the current round.
    expect(network.connections.length).toBeLessThanOrEqual(2);
  });

  it('does not replace a token that a call has obtained meanwhile', async () => {
    const { clock, network, member, client, watch, issued } = await world({ statusNeedsToken: false });
    const pending: (() => void)[] = [];
    member.raftIndex = 99n;
    member.beforeResponse = async (path, { metadata }) => {
      if (path.endsWith('/Range') && metadata['token'] === issued[0]) return rejection(InvalidAuthToken);
      if (path.endsWith('/Authenticate') && pending.length === 0)
        await new Promise<void>((resolve) => pending.push(resolve));
    };
    watch();
    await clock.advance(3_000);
    expect(pending).toHaveLength(1);
    member.raftIndex = 101n;
    await client.kv.get('key');
    pending[0]!();
    await clock.settle();
    await client.kv.get('key');
    expect(issued).toHaveLength(3);
    expect(network.calls.at(-1)?.metadata).toMatchObject({ token: issued[1] });
  });

  it('keeps the token if the login succeeds after the client has reconnected', async () => {
    let complete = (): void => undefined;
    const { clock, network, member, client, issued } = await outage(
      () => new Promise((resolve) => (complete = resolve)),
    );
    network.members.get('127.0.0.2')!.answer = async () =>
      pb.AuthenticateResponse.encode({ header, token: 'other.50' }).finish();
    member.mode = 'up';
    await clock.advance(3_000);
    complete();
    await clock.settle();
    await client.kv.get('key');
    expect(network.calls.at(-1)).toMatchObject({ endpoint: 'localhost', metadata: { token: issued[0] } });
  });

  it('keeps the token if a member of an unknown cluster rejects the password', async () => {
    const { clock, member, client, issued, loginWarnings } = await outage(() => rejection(AuthFailed));
    expect(loginWarnings()).toEqual([expect.stringContaining("127.0.0.2 rejected the user 'app'")]);
    member.mode = 'up';
    const read = outcomeOf(client.kv.get('key'));
    await clock.advance(3_000);
    expect(read).toEqual({ settled: true, value: null });
    expect(issued).toHaveLength(1);
  });

  it.each([
    { problem: 'is partitioned', login: () => never, faulty: 'localhost' },
    { problem: 'is partitioned', login: () => never, faulty: '127.0.0.2' },
    { problem: 'rejects the password', login: () => rejection(AuthFailed), faulty: 'localhost' },
    { problem: 'rejects the password', login: () => rejection(AuthFailed), faulty: '127.0.0.2' },
  ])('succeeds after a long outage and a restore although $faulty $problem', async ({ login, faulty }) => {
    const endpoints = new BehaviorSubject(['localhost']);
    const state = await world(etcd, { endpoints, retry: { max: '200ms' } });
    const { clock, network, member, client, restore, issued } = state;
    restore();
    const restored = network.add(faulty === 'localhost' ? '127.0.0.2' : 'localhost', {
      ...member,
      mode: 'down',
    });
    network.crash('localhost');
    network.add(faulty, {
      raftIndex: 5n,
      beforeResponse: (path, call) =>
        path.endsWith('/Authenticate') ? login() : checkToken(etcd, member, path, call),
    });
    endpoints.next(['localhost', '127.0.0.2']);
    await clock.advance(70_000);
    restored.mode = 'up';
    const read = outcomeOf(client.kv.get('key', { timeoutMs: 20_000 }));
    await clock.advance(20_000);
    expect(read).toEqual({ settled: true, value: null });
    expect(issued).toEqual(['login0.100', 'login1.5']);
  });

  it('offers a rejected password again only after a growing pause', async () => {
    const { clock, logins } = await outage(() => rejection(AuthFailed));
    await clock.advance(60_000);
    expect(logins().length).toBeGreaterThan(4);
    expect(logins().length).toBeLessThan(8);
  });

  describe.each([{ keepsConnection: true }, { keepsConnection: false }])(
    'after a restore (%o)',
    ({ keepsConnection }) => {
      /** The password function behaves as given from the restore on, until `repair` is called. */
      async function restoredWith(fault: (clock: VirtualClock) => Promise<string>) {
        const secret = { calls: 0, get: async () => 'secret' };
        const password = () => {
          secret.calls += 1;
          return secret.get();
        };
        const state = await world(etcd, { auth: { username: 'app', password } });
        const { get } = secret;
        secret.get = () => fault(state.clock);
        if (!keepsConnection) state.network.crash('localhost');
        state.restore();
        state.member.mode = 'up';
        state.watch();
        await state.clock.advance(20_000);
        return { ...state, secret, repair: () => void (secret.get = get) };
      }

      it.each([
        { problem: 'auth.password failed: sealed', fault: () => Promise.reject(new Error('sealed')) },
        { problem: 'the function auth.password has not returned', fault: () => never },
      ])('warns once, and recovers: $problem', async ({ problem, fault }) => {
        const { clock, loginWarnings, repair, streamTokens } = await restoredWith(fault);
        expect(loginWarnings()).toEqual([expect.stringContaining(problem)]);
        repair();
        await clock.advance(60_000);
        expect(streamTokens().at(-1)).toBe('login1.5');
      });

      it('does not warn of a slow password function that returns within requestTimeout', async () => {
        const { loginWarnings, streamTokens } = await restoredWith(
          (clock) => new Promise((resolve) => clock.setTimer(4_000, () => resolve('secret'))),
        );
        expect([loginWarnings(), streamTokens().at(-1)]).toEqual([[], 'login1.5']);
      });

      it('stops calling a password function that hangs when the client is closed', async () => {
        const { clock, client, secret } = await restoredWith(() => never);
        await client.close();
        const { calls } = secret;
        expect(calls).toBeGreaterThan(2);
        await clock.advance(120_000);
        expect(secret.calls).toBe(calls);
      });
    },
  );
});

it('connects to a member that does not know the user in the client certificate', async () => {
  const { client } = await world({ statusNeedsToken: true, withoutToken: UserNotFound });
  expect(await client.kv.get('key')).toBeNull();
});
