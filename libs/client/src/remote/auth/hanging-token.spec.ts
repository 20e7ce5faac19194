import { etcdserverpb as pb, GrpcStatus, protocolErrors } from '@conclave/protocol';
import { describe, expect, it, onTestFinished } from 'vitest';
import { TransportError } from '../../base/transport.js';
import { type ClientOptions, createClient } from '../../client.js';
import { FakeNetwork } from '../../testing/fake-transport.js';
import { outcomeOf } from '../../testing/outcome.js';
import { VirtualClock } from '../../testing/virtual-clock.js';

const header = { cluster_id: 1n, member_id: 1n, revision: 10n, raft_term: 3n };
const never = new Promise<never>(() => undefined);
const { UserEmpty } = protocolErrors;

/** A connected client, and a member that treats simple tokens as etcd does. */
async function world(
  { statusNeedsToken }: { statusNeedsToken: boolean },
  options: Partial<ClientOptions> = {},
) {
  const clock = new VirtualClock();
  const network = new FakeNetwork((ms, callback) => clock.setTimer(ms, callback));
  const issued: string[] = [];
  const issueToken = () => {
    issued.push(`login${issued.length}.${member.raftIndex}`);
    return issued.at(-1)!;
  };
  const member = network.add('localhost', {
    raftIndex: 100n,
    beforeResponse: async (path, { metadata: { token } }) => {
      if (path.endsWith('/Authenticate') || (path.endsWith('/Status') && !statusNeedsToken)) return;
      if (token === undefined) throw new TransportError(UserEmpty.code, UserEmpty.message, true);
      if (BigInt(token.split('.')[1]!) > member.raftIndex!) await never;
    },
    answer: async (path) =>
      path.endsWith('/Authenticate')
        ? pb.AuthenticateResponse.encode({ header, token: issueToken() }).finish()
        : pb.RangeResponse.encode(pb.RangeResponse.create({ header })).finish(),
  });
  const client = createClient({
    endpoints: ['localhost'],
    clock,
    random: () => 0.25,
    transport: network.factory,
    auth: { username: 'app', password: 'secret' },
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
    restore: () => void (member.raftIndex = 5n),
    watch: () => client.watch.events('key', { fromRevision: 5n, trackKeys: false }).subscribe(),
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

    it('is replaced for a watch that gets no response, over the same connection', async () => {
      const { clock, restore, watch, streamTokens, states } = await world(etcd);
      restore();
      watch();
      await clock.advance(4_000);
      expect(streamTokens()).toEqual(['login0.100', 'login1.5']);
      expect(states).toEqual(['connected']);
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
      await clock.settle();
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
      expect(states).toEqual(['connected']);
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
      const { clock, network, watch } = await world(etcd);
      watch();
      const second = watch();
      await clock.settle();
      expect(network.streams).toHaveLength(2);
      second.unsubscribe();
      const created = pb.WatchResponse.create({ header, watch_id: 1n, created: true });
      network.streams[0]!.observer.message(pb.WatchResponse.encode(created).finish());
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
