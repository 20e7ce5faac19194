import { Buffer } from 'node:buffer';
import { describe, expect, it } from 'vitest';
import { ErrorCode } from '../http2/error-code.js';
import { GrpcPair, text } from '../testing/grpc-pair.js';
import { FrameKind, preface, RawClient, rawFrame, rawRequestBlock } from '../testing/raw-client.js';
import { VirtualRuntime } from '../testing/virtual-runtime.js';
import { ClientMemory } from '../transport/client-memory.js';
import { createMemoryPipePair } from '../transport/memory-pipe.js';

const settings = rawFrame(FrameKind.SETTINGS, 0, 0);
/** The settings of a client that reads no data: its INITIAL_WINDOW_SIZE is 0. */
const noWindow = rawFrame(FrameKind.SETTINGS, 0, 0, Buffer.from([0, 4, 0, 0, 0, 0]));

function attach(pair: GrpcPair, announced = settings): RawClient {
  const [near, far] = createMemoryPipePair(pair.runtime);
  pair.server.serve(far);
  const client = new RawClient(near);
  client.send(preface, announced);
  return client;
}

function call(stream: number, path: string): Buffer {
  return rawFrame(FrameKind.HEADERS, 4, stream, rawRequestBlock(path));
}

function wholeRequest(stream: number): Buffer {
  return rawFrame(FrameKind.DATA, 1, stream, Buffer.alloc(5));
}

/** What {@link beginning} sends of a request. */
const sentOctets = 16_000;

/** The beginning of a request of `length` octets. */
function beginning(stream: number, length: number): Buffer {
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(length, 1);
  return rawFrame(FrameKind.DATA, 0, stream, Buffer.concat([prefix, Buffer.alloc(sentOctets)]));
}

describe('a server with as many connections as it may have', () => {
  it('ends an idle one for each new one: first those that never had a call, and none that has one', async () => {
    const pair = await GrpcPair.create({ connectionsMax: 4 });
    const [busy, answered, silent, late] = [attach(pair), attach(pair), attach(pair), attach(pair)];
    busy.send(call(1, '/t.T/Stream'));
    answered.send(call(1, '/t.T/Echo'), wholeRequest(1));
    await pair.runtime.settle();
    expect(answered.hasEnded(1)).toBe(true);
    const closed = (): boolean[] => [busy, answered, silent, late].map((client) => client.isClosed);
    const next = attach(pair);
    await pair.runtime.advance(2_000);
    expect(closed()).toEqual([false, false, true, false]);
    next.send(call(1, '/t.T/Stream'));
    late.send(call(1, '/t.T/Stream'));
    await pair.runtime.settle();
    attach(pair);
    await pair.runtime.advance(2_000);
    expect(closed()).toEqual([false, true, true, false]);
    expect(pair.server.stats).toMatchObject({ connectionsOpen: 4, connectionsDisplaced: 2 });
  });
});

describe('the memory of a server', () => {
  it('is taken from a connection whose requests are never finished, and others go on', async () => {
    const time = new VirtualRuntime();
    const memory = new ClientMemory(100_000, time);
    const pair = await GrpcPair.create({ memory });
    const [stuck, other] = [attach(pair), attach(pair)];
    const streams = [1, 3, 5, 7];
    for (const stream of streams) stuck.send(call(stream, '/t.T/Echo'), beginning(stream, 40_000));
    await pair.runtime.settle();
    expect(memory.used).toBeGreaterThanOrEqual(streams.length * sentOctets);
    await time.advance(1);
    for (const stream of streams) other.send(call(stream, '/t.T/Echo'), beginning(stream, sentOctets + 100));
    await pair.runtime.settle();
    await time.settle();
    await pair.runtime.settle();
    expect(stuck.goaway?.code).toBe(ErrorCode.ENHANCE_YOUR_CALM);
    for (const stream of streams) other.send(rawFrame(FrameKind.DATA, 1, stream, Buffer.alloc(100)));
    await pair.runtime.settle();
    expect(streams.every((stream) => other.hasEnded(stream))).toBe(true);
    expect(other.goaway).toBeUndefined();
    expect(memory.used).toBe(0);
  });

  it.each([
    ['is taken from the only connection if its incomplete requests exceed it', [1, 3, 5], true],
    ['may be exceeded by the only request', [1], false],
  ])('%s', async (_, streams, isEnded) => {
    const length = 120_000 / streams.length;
    const time = new VirtualRuntime();
    const memory = new ClientMemory(100_000, time);
    const pair = await GrpcPair.create({ memory, maxReceiveBytes: length });
    const client = attach(pair);
    for (const stream of streams) client.send(call(stream, '/t.T/Echo'), beginning(stream, length));
    await pair.runtime.settle();
    expect(memory.used).toBe(120_000);
    await time.settle();
    await pair.runtime.settle();
    expect([client.goaway?.code, memory.used]).toEqual(
      isEnded ? [ErrorCode.ENHANCE_YOUR_CALM, 0] : [undefined, 120_000],
    );
  });

  it('is released when answers are read', async () => {
    const memory = new ClientMemory(1 << 20, new VirtualRuntime());
    const pair = await GrpcPair.create({ memory });
    const answer = pair.channel.unary('/t.T/Wait', text('x'));
    await pair.runtime.settle();
    pair.unaryCalls[0]!.respond(new Uint8Array(3_000_000));
    expect(memory.used).toBeGreaterThan(2_000_000);
    expect((await pair.outcome(answer)).message).toHaveLength(3_000_000);
    expect(memory.used).toBe(0);
  });
});

describe('a client that does not read', () => {
  it('is told so instead of a further large answer, and small ones wait for it', async () => {
    const pair = await GrpcPair.create({ http2: { maxQueuedBytes: 1_000_000 } });
    const client = attach(pair, noWindow);
    for (const stream of [1, 3, 5]) client.send(call(stream, '/t.T/Wait'), wholeRequest(stream));
    await pair.runtime.settle();
    for (const [at, octets] of [900_000, 200_000, 1_000].entries())
      pair.unaryCalls[at]!.respond(new Uint8Array(octets));
    await pair.runtime.settle();
    expect(client.fieldsOn(3)).toContain('grpc-status: 8');
    expect(client.fieldsOn(3).join()).toContain('read them first');
    expect([1, 5].map((stream) => client.hasEnded(stream))).toEqual([false, false]);
    expect(client.resets.size).toBe(0);
    client.send(rawFrame(FrameKind.WINDOW_UPDATE, 0, 5, Buffer.from([0, 0, 0xff, 0xff])));
    await pair.runtime.settle();
    expect(client.hasEnded(5)).toBe(true);
  });
});
