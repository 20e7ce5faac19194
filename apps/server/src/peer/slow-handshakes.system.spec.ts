import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { defaultLimits } from './peer-dependencies.js';
import { SlowNetwork } from './testing/slow-network.js';
import { TestMember } from './testing/test-member.js';

const lanes = 2;
const silentUrl = 'http://127.0.0.1:1';
const { connectAttemptsMax, connectTimeoutMs, retryLongestMs } = defaultLimits;
let network: SlowNetwork;
let a: TestMember;
let b: TestMember;

beforeEach(async () => {
  network = new SlowNetwork();
  a = await TestMember.start(1n, { runtime: network.runtime });
  b = await TestMember.start(2n, { runtime: network.runtime });
  network.members.push(a, b);
});

afterEach(async () => {
  await whileTimePasses(Promise.all([a.remove(), b.remove()]));
  expect([...a.defects, ...b.defects]).toEqual([]);
});

/** Completes work that also waits for the disk. The clock advances by `stepMs` between its steps. */
async function whileTimePasses(work: Promise<unknown>, stepMs = 1_000): Promise<void> {
  let isDone = false;
  const settled = (): void => void (isDone = true);
  work.then(settled, settled);
  const step = (): boolean => {
    network.clock.advance(stepMs);
    return isDone;
  };
  await vi.waitUntil(step, { interval: 1, timeout: 20_000 });
  await work;
}

const call = (...urls: string[]): void => a.transport.setPeers(new Map([[b.id, urls]]));
const activeLanes = (): number => a.metric('etcd_network_active_peers');

describe('a slow handshake between members', () => {
  it.each([4_000, 20_000])('completes after %i ms, and the other attempts are closed', (handshakeMs) => {
    network.handshakeMs = () => handshakeMs;
    call(b.url);
    network.clock.advance(handshakeMs + retryLongestMs);
    a.transport.send([{ kind: 'heartbeat', from: a.id, to: b.id, term: 1, commit: 0, readSequence: 1 }]);
    network.clock.advance(0);
    expect(b.received).toHaveLength(1);
    network.clock.advance(60_000);
    expect(network.openConnections).toBe(2 * lanes);
    expect(a.sendFailures).toEqual([]);
  });

  it('is used if it completes in the pause between two attempts', () => {
    network.handshakeMs = () => connectTimeoutMs + 1;
    call(b.url);
    network.clock.advance(connectTimeoutMs + retryLongestMs);
    expect(activeLanes()).toBe(lanes);
  });

  it('does not replace the stream of an attempt that completes at the same time', () => {
    network.handshakeMs = () => Math.max(0, 10_000 - network.clock.now());
    call(b.url);
    network.clock.advance(10_000);
    expect(activeLanes()).toBe(lanes);
    expect(a.sendFailures).toEqual([]);
  });

  it('completes although another URL of the member is silent', () => {
    network.handshakeMs = () => 4_000;
    call(silentUrl, b.url);
    network.clock.advance(8_000);
    expect(activeLanes()).toBe(lanes);
    call(b.url);
    expect(a.sendFailures).toEqual([]);
  });

  it('is abandoned when the member no longer has that URL', () => {
    network.handshakeMs = () => 5_000;
    call(b.url);
    network.clock.advance(4_000);
    call(silentUrl);
    network.clock.advance(10_000);
    expect(activeLanes()).toBe(0);
  });

  it('completes for a snapshot', async () => {
    call(b.url);
    network.clock.advance(0);
    network.handshakeMs = () => 4_000;
    const path = join(a.directory, 'snapshot');
    writeFileSync(path, 'state');
    const confState = {
      voters: [a.id, b.id],
      learners: [],
      outgoing: [],
      learnersNext: [],
      autoLeave: false,
    };
    await whileTimePasses(a.transport.sendSnapshot(b.id, 1, { index: 1, term: 1, confState, path }), 10);
    expect(b.states).toHaveLength(1);
    expect(network.openConnections).toBe(2 * lanes);
  });
});

describe('attempts that get no response', () => {
  beforeEach(() => {
    network.handshakeMs = () => Infinity;
    call(b.url);
  });

  it('are limited in number, and closed when the member is removed', () => {
    let most = 0;
    while (network.clock.now() < 120_000 && network.clock.step())
      most = Math.max(most, network.openConnections);
    expect(most).toBe(lanes * connectAttemptsMax);
    a.transport.setPeers(new Map());
    expect(network.openConnections).toBe(0);
  });

  it('are logged, but do not report the member as gone', () => {
    network.clock.advance(7_000);
    expect(a.lines).toMatchObject([{ level: 'warn', error: 'no connection within 3000 ms' }]);
    expect(a.unreachable).toEqual([]);
  });

  it.each([1_000, 26_000, 120_000])('do not delay the recovery from a partition of %i ms', (durationMs) => {
    network.clock.advance(durationMs);
    network.handshakeMs = () => 0;
    network.clock.advance(connectTimeoutMs + retryLongestMs);
    expect(activeLanes()).toBe(lanes);
  });
});

describe('an established connection', () => {
  beforeEach(() => {
    call(b.url);
    network.clock.advance(0);
  });

  it('survives a stall that begins while both ends wait for the response to a ping', () => {
    const deliver = network.hold();
    network.clock.advance(2_500);
    network.stall(5_000);
    deliver();
    network.clock.advance(10_000);
    expect([...a.sendFailures, ...b.sendFailures]).toEqual([]);
  });

  it('is closed after 3 s of silence without a stall', () => {
    network.hold();
    network.clock.advance(3_000);
    expect(a.sendFailures).toContain(b.id);
  });
});

it('a member reaches a majority once enough peers are connected in both directions', () => {
  network.handshakeMs = () => 1_000;
  a.transport.setPeers(
    new Map([
      [b.id, [b.url]],
      [3n, [silentUrl]],
    ]),
  );
  network.clock.advance(1_000);
  expect([activeLanes(), a.transport.reachesMajority]).toEqual([lanes, false]);
  network.clock.advance(2_000);
  expect(a.transport.reachesMajority).toBe(true);
});
