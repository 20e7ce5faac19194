import { createHash } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { assert } from './assert.js';
import { clientPreface, FrameType } from './frame.js';
import { SettingId } from './settings.js';
import { Harness } from './testing/harness.js';
import { TestRandom } from './testing/random.js';
import * as wire from './testing/wire.js';

/** The number of runs, and of frames per run. Together they take a few seconds. */
const runs = 400;
const frames = 60;

/** The number of frames that arrived before the connection ended, over all runs. */
let lived = 0;

const limits = {
  maxConcurrentStreams: 20,
  maxQueuedBytes: 300_000,
  smallMessage: 0,
  maxControlOutput: 4_000,
  initialWindowSize: 30_000,
  connectionWindowSize: 100_000,
};

const blocks = [
  wire.requestBlock,
  wire.response,
  wire.trailerBlock,
  wire.block(...wire.requestFields, 'content-length', '3'),
  wire.block(':status', '100'),
  wire.block(...wire.requestFields, 'x', '~'.repeat(2000)),
  Buffer.from('4001610162be', 'hex'),
  Buffer.alloc(0),
];

/** Writes frames that are mostly valid: for open streams, with known blocks and correct lengths. */
class FrameSource {
  private next = 1;
  private stray = false;

  constructor(
    private readonly random: TestRandom,
    private readonly peer: Harness,
  ) {}

  frame(): Buffer {
    const { random } = this;
    this.stray = random.oneIn(100);
    const id = this.streamId();
    const octets = random.bytes(random.pick([0, 1, 4, 8, 100, 3000]));
    if (this.stray) return wire.frame(random.below(14), random.below(256), id, octets);
    if (id === 0) return this.peer.role === 'server' ? this.headers(0) : wire.ping(0, random.bytes(8));
    switch (random.below(9)) {
      case 0:
      case 1:
        return this.headers(id);
      case 2:
      case 3:
        return wire.data(id, octets, random.oneIn(6) ? 1 : 0);
      case 4:
        return wire.data(id, Buffer.concat([Buffer.of(octets.length >>> 1), octets]), 8);
      case 5:
        return wire.windowUpdate(
          random.oneIn(3) ? 0 : id,
          random.pick([1, 10, 5000, random.oneIn(30) ? 0 : 9]),
        );
      case 6:
        return random.oneIn(3)
          ? wire.rstStream(id, random.below(16))
          : wire.frame(FrameType.PRIORITY, 0, id, random.bytes(5));
      case 7:
        return wire.settings([
          random.pick([1, 3, 4, 6]),
          random.pick([0, 1, 100, 16_384, 65_535, 1_000_000]),
        ]);
      default:
        return random.oneIn(3) ? wire.settingsAck : wire.ping(random.below(2), random.bytes(8));
    }
  }

  /** A stream that was used before, or the next one on a server that has none. */
  private streamId(): number {
    const { random } = this;
    if (this.stray) return random.below(40);
    const known = [...this.peer.byId.keys()];
    return known.length > 0 ? random.pick(known) : 0;
  }

  private headers(id: number): Buffer {
    const { random } = this;
    const flags = random.pick([4, 5]);
    if (this.peer.role === 'client')
      return wire.headers(id, random.pick([wire.response, wire.trailerBlock, random.pick(blocks)]), flags);
    if (id > 0 && random.oneIn(4)) return wire.headers(id, random.pick(blocks), 5);
    const opened = this.next;
    this.next += random.oneIn(20) ? 4 : 2;
    if (!random.oneIn(4)) return wire.headers(opened, wire.requestBlock, flags);
    const octets = random.pick(blocks);
    const cut = random.below(octets.length + 1);
    return Buffer.concat([
      wire.headers(opened, octets.subarray(0, cut), flags & 1),
      wire.frame(FrameType.CONTINUATION, 4, opened, octets.subarray(cut)),
    ]);
  }
}

/** An application that does random things with its streams. */
function act(random: TestRandom, peer: Harness): void {
  const { connection } = peer;
  if (peer.role === 'client' && connection.canOpenStream && random.oneIn(3))
    peer.open(wire.requestFields, random.oneIn(2));
  const stream = random.pick([...peer.byId.values()]);
  if (stream === undefined) return;
  const { unconsumed } = stream;
  switch (random.below(7)) {
    case 0:
      if (peer.role === 'server' && !stream.headersSent)
        connection.sendHeaders(stream, [':status', '200'], random.oneIn(4));
      break;
    case 1:
      if (stream.headersSent)
        connection.sendData(stream, Buffer.alloc(random.below(40_000)), random.oneIn(5));
      break;
    case 2:
      if (stream.headersSent) connection.sendTrailers(stream, ['grpc-status', '0']);
      break;
    case 3:
      connection.consumed(stream, stream.closed ? unconsumed : random.below(unconsumed + 1));
      break;
    case 4:
      if (random.oneIn(4)) connection.reset(stream, random.below(14));
      break;
    case 5:
      if (random.oneIn(30)) connection.drain();
      break;
    default:
      connection.ping();
  }
}

/** Checks what must be true at any time, whatever the peer sends. */
function check(peer: Harness): void {
  const { connection } = peer;
  let queued = 0;
  connection.forEachStream((stream) => {
    queued += stream.queuedBytes;
    assert(!stream.closed, 'only open streams are listed');
  });
  assert(connection.queuedBytes === queued, 'the queued octets are counted');
  assert(queued <= limits.maxQueuedBytes + 40_000, 'the queued octets are bounded');
  assert(
    peer.role === 'client' || connection.openStreams <= limits.maxConcurrentStreams,
    'the streams are bounded',
  );
  const closed = peer.log.filter((entry) => entry.startsWith('closed')).length;
  assert(closed === (connection.isClosed ? 1 : 0), 'the end is reported once');
}

/** Runs once with a seed. Returns a digest of all events and output. */
function run(seed: number): string {
  const random = new TestRandom(seed);
  const peer = new Harness(random.oneIn(2) ? 'server' : 'client', limits);
  const source = new FrameSource(random, peer);
  const transcript = createHash('sha1');
  peer.autoConsume = random.oneIn(2);
  if (peer.role === 'server' && !random.oneIn(50)) peer.feed(clientPreface);
  if (!random.oneIn(50)) peer.feed(wire.settings([SettingId.MAX_FRAME_SIZE, 16_384]));
  let skip = peer.role === 'client' ? clientPreface.length : 0;
  let ended = 0;
  for (let i = 0; i < frames; i++) {
    const octets = random.oneIn(150) ? random.bytes(random.below(60)) : Buffer.from(source.frame());
    if (random.oneIn(100) && octets.length > 0) octets[random.below(octets.length)] = random.below(256);
    const cut = random.below(octets.length + 1);
    peer.feed(octets.subarray(0, cut)).feed(octets.subarray(cut));
    act(random, peer);
    peer.now += random.below(50);
    check(peer);
    if (peer.connection.isClosed) ended++;
    if (random.oneIn(4)) continue;
    const output = peer.take();
    expect(output.length).toBeLessThan(400_000);
    if (output.length > 0) {
      transcript.update(wire.parseFrames(output.subarray(skip)).map(wire.describeFrame).join());
      skip = 0;
    }
  }
  lived += frames - ended;
  return transcript.update(peer.log.join()).digest('hex');
}

describe('arbitrary and mutated frames', () => {
  it('never throw, never loop, stay within the limits, and give the same result every time', () => {
    const digests = new Set<string>();
    for (let seed = 1; seed <= runs; seed++) {
      const digest = run(seed);
      if (seed % 20 === 0) expect(run(seed)).toBe(digest);
      digests.add(digest);
    }
    // The runs differ, and most frames arrived before the connection ended.
    expect(lived).toBeGreaterThan(runs * frames * 0.5);
    expect(digests.size).toBeGreaterThan(runs * 0.9);
  });

  it('octets without any structure end the connection', () => {
    const random = new TestRandom(77);
    for (let i = 0; i < 200; i++) {
      const server = new Harness('server', limits).feed(clientPreface, random.bytes(500));
      expect(server.connection.isClosed || server.log.length === 0).toBe(true);
    }
  });
});

/**
 * Two connections talk to each other. Each acts at random within the rules, so neither may report a
 * violation.
 */
function converse(seed: number): { opened: number; trailers: number } {
  const random = new TestRandom(seed);
  const options = (): typeof limits => ({
    ...limits,
    initialWindowSize: random.pick([100, 5_000, 60_000, 200_000]),
    maxControlOutput: 1_000_000,
  });
  const client = new Harness('client', options());
  const server = new Harness('server', options());
  for (let i = 0; i < 150; i++) {
    for (const [from, to] of [[client, server] as const, [server, client] as const]) {
      if (random.oneIn(3)) act(random, from);
      const octets = from.take();
      for (let position = 0; position < octets.length;) {
        const end = position + 1 + random.below(5_000);
        to.feed(octets.subarray(position, end));
        position = end;
      }
    }
  }
  for (const peer of [client, server]) {
    expect(peer.closeReason).toBeUndefined();
    const faults = peer.log.filter(
      (entry) => /reset .* local/.test(entry) && !entry.includes('ENHANCE_YOUR_CALM'),
    );
    expect(faults).toEqual([]);
  }
  const all = [...client.log, ...server.log];
  return { opened: client.byId.size, trailers: all.filter((entry) => entry.startsWith('trailers')).length };
}

describe('two connections', () => {
  it("never break a rule in each other's eyes", () => {
    let opened = 0;
    let trailers = 0;
    for (let seed = 1; seed <= 150; seed++) {
      const result = converse(seed);
      opened += result.opened;
      trailers += result.trailers;
    }
    expect(opened).toBeGreaterThan(1000);
    expect(trailers).toBeGreaterThan(100);
  });
});
