import { etcdserverpb } from '@conclave/protocol';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { type MemberId } from '../engine/raft/message.js';
import { type GrpcPeerTransportOptions } from './grpc-peer-transport.js';
import { Line } from './testing/line.js';
import { clusterId, TestMember } from './testing/test-member.js';

const waiting = { timeout: 20_000, interval: 5 };
/** These members notice no dead connection during a test, and wait for every response of a running process. */
const patient = {
  keepaliveIntervalMs: 600_000,
  keepaliveTimeoutMs: 600_000,
  retryLongestMs: 50,
  cloneCheckMs: 600_000,
};
const open: { remove?(): Promise<void>; close?(): Promise<void> }[] = [];

afterEach(async () => {
  for (const one of open.splice(0).reverse()) await (one.remove?.() ?? one.close?.());
});

async function start(id: MemberId, overrides: Partial<GrpcPeerTransportOptions> = {}): Promise<TestMember> {
  const member = await TestMember.start(id, { limits: patient, ...overrides });
  open.push(member);
  return member;
}

async function line(member: TestMember): Promise<Line> {
  const made = await Line.to(() => member.port);
  open.push(made);
  return made;
}

function said(member: TestMember, pattern: RegExp): string[] {
  return member.lines.filter(({ message }) => pattern.test(message)).map(({ level }) => level);
}

/** Lets member 2 call the receiver, at `url` if given. Resolves when the receiver has heard it. */
async function speak(caller: TestMember, receiver: TestMember, url = receiver.url): Promise<void> {
  caller.transport.setPeers(new Map([[receiver.id, [url]]]));
  receiver.received.length = 0;
  await vi.waitFor(() => {
    const { id: from } = caller;
    caller.transport.send([
      { kind: 'heartbeat', from, to: receiver.id, term: 1, commit: 0, readSequence: 1 },
    ]);
    expect(receiver.received.length).toBeGreaterThan(0);
  }, waiting);
}

/** Registers member 2 at this URL. Resolves when the process there has responded to a probe. */
async function register(receiver: TestMember, url: string): Promise<void> {
  receiver.transport.setPeers(new Map([[2n, [url]]]));
  const probes = (): number => receiver.metric('etcd_network_peer_round_trip_time_seconds');
  await vi.waitFor(() => expect(probes()).toBeGreaterThan(0), waiting);
}

describe('a second process with the ID of a member', () => {
  it.each(['the same', 'other'])('is rejected with %s URLs until the first one stops', async (urls) => {
    const [a, b] = [await start(1n), await start(2n)];
    const copy = await start(2n, urls === 'other' ? {} : { peerUrls: [b.url] });
    await register(a, b.url);
    await speak(b, a);
    copy.transport.setPeers(new Map([[1n, [a.url]]]));
    await vi.waitFor(() => expect(said(copy, /runs twice/)).toEqual(['error']), waiting);
    expect(said(copy, new RegExp(`at the peer URLs ${b.url} .* Stop the copy`))).toEqual(['error']);
    expect(said(a, /rejected another member: member 2 runs twice/)).toEqual(['warn']);
    expect(b.sendFailures).toEqual([]);
    expect([copy.removals, copy.metric('etcd_network_active_peers')]).toEqual([0, 0]);
    await b.stop();
    await speak(copy, a);
  });

  it('is accepted when the first one is silent, although its connections are still open', async () => {
    const a = await start(1n, { limits: { ...patient, cloneCheckMs: 50 } });
    const b = await start(2n);
    const wire = await line(b);
    await register(a, wire.url);
    await speak(b, a);
    wire.silence();
    await speak(await start(2n, { peerUrls: [b.url] }), a);
    expect(said(a, /runs twice/)).toEqual([]);
  });

  it('does not count as the member at a new URL', async () => {
    const [a, b, copy] = [await start(1n), await start(2n), await start(2n)];
    const { MemberListResponse } = etcdserverpb;
    const list = MemberListResponse.fromPartial({ header: { cluster_id: clusterId, member_id: 2n } });
    for (const { transport } of [b, copy])
      transport.listMembers = () => Promise.resolve(MemberListResponse.encode(list).finish());
    await register(a, b.url);
    const secondAddress = await line(b);
    for (const { transport } of [a, b]) {
      expect(await transport.respondsAt(2n, [secondAddress.url], waiting.timeout)).toBe(true);
      expect(await transport.respondsAt(2n, [copy.url], waiting.timeout)).toBe(false);
      expect(await transport.respondsAt(2n, [secondAddress.url, copy.url], waiting.timeout)).toBe(false);
    }
    expect(await a.transport.respondsAt(3n, [b.url], waiting.timeout)).toBe(false);
  });

  it('replaces the first one when its URL is registered', async () => {
    const [a, b, moved] = [await start(1n), await start(2n), await start(2n)];
    await register(a, b.url);
    await speak(b, a);
    a.transport.setPeers(new Map([[2n, [moved.url]]]));
    await vi.waitFor(
      () => expect(a.metric('etcd_network_peer_round_trip_time_seconds')).toBeGreaterThan(1),
      waiting,
    );
    await speak(moved, a);
    await vi.waitFor(() => expect(said(b, /runs twice/)).toEqual(['error']), waiting);
    expect(moved.sendFailures).toEqual([]);
  });
});
