import { describe, expect, it } from 'vitest';
import { GrpcStatus } from '../status.js';
import { GrpcPair, string, text } from '../testing/grpc-pair.js';
import { FrameKind, RawClient, rawFrame } from '../testing/raw-client.js';
import { type Pipe } from '../transport/pipe.js';
import { GrpcChannel, type ChannelState } from './channel.js';
import { type GrpcChannelOptions } from './channel-options.js';
import { VirtualRuntime } from '../testing/virtual-runtime.js';

/** A channel to a server that the test plays frame by frame. */
async function played(options: Partial<GrpcChannelOptions> = {}): Promise<{
  runtime: VirtualRuntime;
  channel: GrpcChannel;
  servers: RawClient[];
}> {
  const runtime = new VirtualRuntime();
  const servers: RawClient[] = [];
  const ignore = (): void => {};
  await runtime.listen(
    { port: 1, handshakeTimeoutMs: 1, connectionsMax: 1 },
    {
      arrived: () => ({
        accepted: (pipe: Pipe) => servers.push(new RawClient(pipe, true)),
        dropped: ignore,
      }),
      refused: ignore,
      failed: ignore,
    },
  );
  const channel = new GrpcChannel({ target: { host: 'h', port: 1 }, ...options }, runtime);
  return { runtime, channel, servers };
}

function setting(id: number, value: number): Buffer {
  const payload = Buffer.alloc(6);
  payload.writeUInt16BE(id, 0);
  payload.writeUInt32BE(value, 2);
  return rawFrame(FrameKind.SETTINGS, 0, 0, payload);
}

function goawayFrame(lastStreamId: number, code = 0, debug = ''): Buffer {
  const payload = Buffer.alloc(8);
  payload.writeUInt32BE(lastStreamId, 0);
  payload.writeUInt32BE(code, 4);
  return rawFrame(FrameKind.GOAWAY, 0, 0, Buffer.concat([payload, Buffer.from(debug)]));
}

const settings = rawFrame(FrameKind.SETTINGS, 0, 0);
const resetPayload = (code: number): Buffer => Buffer.from([0, 0, 0, code]);

describe('connecting', () => {
  it('reports its states', async () => {
    const pair = await GrpcPair.create();
    const states: ChannelState[] = [];
    pair.channel.onState = (state) => states.push(state);
    await pair.outcome(pair.channel.connect());
    await pair.outcome(pair.channel.connect());
    const closed = pair.channel.close();
    await pair.runtime.advance(1_001);
    await closed;
    expect(states).toEqual(['connecting', 'ready', 'closed']);
    await expect(pair.channel.connect()).rejects.toMatchObject({ code: GrpcStatus.Canceled });
    await expect(pair.channel.unary('/t.T/Echo', text('x'))).rejects.toMatchObject({ notSent: true });
    expect(pair.runtime.pendingTimers).toBe(0);
  });

  it('fails calls and connect when nobody listens, and tries again only when asked to', async () => {
    const runtime = new VirtualRuntime();
    const channel = new GrpcChannel({ target: { host: 'nowhere', port: 7 } }, runtime);
    const call = channel.unary('/t.T/Echo', text('x'));
    call.catch(() => {});
    await runtime.settle();
    await expect(call).rejects.toMatchObject({ code: GrpcStatus.Unavailable, notSent: true });
    await expect(call).rejects.toThrow(/ECONNREFUSED nowhere:7/);
    expect(channel.state).toBe('disconnected');
    await expect(channel.unary('/t.T/Echo', text('x'))).rejects.toMatchObject({ notSent: true });
    const again = channel.connect();
    again.catch(() => {});
    await runtime.settle();
    await expect(again).rejects.toThrow(/ECONNREFUSED/);
  });

  it('gives up when the server does not complete the handshake in time', async () => {
    const { runtime, channel, servers } = await played({ connectTimeoutMs: 2_000 });
    const connected = channel.connect();
    connected.catch(() => {});
    await runtime.advance(1_999);
    expect(channel.state).toBe('connecting');
    expect(servers).toHaveLength(1);
    await runtime.advance(2);
    await expect(connected).rejects.toMatchObject({ code: GrpcStatus.Unavailable, notSent: true });
  });

  it('fails calls when the connection cannot even be started', async () => {
    const runtime = new VirtualRuntime();
    runtime.connect = () => {
      throw new Error('bad certificate');
    };
    const channel = new GrpcChannel({ target: { port: 1 } }, runtime);
    await expect(channel.unary('/t.T/Echo', text('x'))).rejects.toMatchObject({
      code: GrpcStatus.Unavailable,
      notSent: true,
      message: 'cannot connect: bad certificate',
    });
    expect(channel.state).toBe('disconnected');
    const stream = channel.stream('/t.T/Stream');
    const ended = new Promise((resolve) => (stream.onEnd = resolve));
    await runtime.settle();
    expect(await ended).toMatchObject({ notSent: true });
  });

  it('refuses paths and metadata that are malformed', async () => {
    const { channel } = await played();
    await expect(channel.unary('no path', text('x'))).rejects.toThrow(TypeError);
    await expect(channel.unary('/t.T/Echo', text('x'), { metadata: { 'A b': '' } })).rejects.toThrow(
      TypeError,
    );
    expect(() => channel.stream('/t.T/Stream\n')).toThrow(TypeError);
    expect(channel.state).toBe('idle');
  });

  it('counts sent and received octets, even on closed connections', async () => {
    const pair = await GrpcPair.create();
    await pair.outcome(pair.channel.unary('/t.T/Echo', text('x')));
    pair.runtime.acceptedPipes[0]?.destroy();
    await pair.runtime.settle();
    const first = pair.channel.stats;
    expect(first).toEqual({
      bytesReceived: pair.server.stats.bytesSent,
      bytesSent: pair.server.stats.bytesReceived,
    });
    await pair.outcome(pair.channel.connect());
    expect(pair.channel.stats.bytesSent).toBeGreaterThan(first.bytesSent);
  });

  it('reconnects after a lost connection when asked to', async () => {
    const pair = await GrpcPair.create();
    await pair.outcome(pair.channel.connect());
    pair.runtime.acceptedPipes[0]?.destroy();
    await pair.runtime.settle();
    expect(pair.channel.state).toBe('disconnected');
    await pair.outcome(pair.channel.connect());
    expect(string((await pair.outcome(pair.channel.unary('/t.T/Echo', text('again')))).message)).toBe(
      'again',
    );
  });
});

describe('requests that were certainly not processed', () => {
  it('are reported for streams above the last one of a GOAWAY, and for refused ones', async () => {
    const { runtime, channel, servers } = await played();
    const calls = Array.from({ length: 3 }, () => channel.unary('/t.T/Echo', text('x')));
    for (const call of calls) call.catch(() => {});
    await runtime.settle();
    const server = servers[0] as RawClient;
    server.send(settings);
    await runtime.settle();
    server.send(rawFrame(FrameKind.RST_STREAM, 0, 3, resetPayload(7)), goawayFrame(1));
    await runtime.settle();
    await expect(calls[1]).rejects.toMatchObject({ code: GrpcStatus.Unavailable, notSent: true });
    await expect(calls[2]).rejects.toMatchObject({ code: GrpcStatus.Unavailable, notSent: true });
    expect(channel.state).toBe('disconnected');
    server.pipe.destroy();
    await runtime.settle();
    await expect(calls[0]).rejects.toMatchObject({ code: GrpcStatus.Unavailable, notSent: false });
  });

  it.each([
    [2, GrpcStatus.Internal],
    [8, GrpcStatus.Canceled],
    [11, GrpcStatus.ResourceExhausted],
    [12, GrpcStatus.PermissionDenied],
  ])('is not claimed for a reset with code %i', async (reset, code) => {
    const { runtime, channel, servers } = await played();
    const call = channel.unary('/t.T/Echo', text('x'));
    call.catch(() => {});
    await runtime.settle();
    servers[0]?.send(settings);
    await runtime.settle();
    servers[0]?.send(rawFrame(FrameKind.RST_STREAM, 0, 1, resetPayload(reset)));
    await runtime.settle();
    await expect(call).rejects.toMatchObject({ code, notSent: false });
    expect(channel.state).toBe('ready');
  });
});

describe('a connection that the server ends without an error', () => {
  const served = async (options: Partial<GrpcChannelOptions> = {}) => {
    const world = await played({ replacesDrained: true, ...options });
    const states: ChannelState[] = [];
    world.channel.onState = (state) => states.push(state);
    /** Answers the handshake of the newest connection. */
    const greet = async (): Promise<RawClient> => {
      await world.runtime.settle();
      const server = world.servers.at(-1) as RawClient;
      server.send(settings);
      await world.runtime.settle();
      return server;
    };
    return { ...world, states, greet };
  };

  it('finishes its streams, while new calls go to another connection', async () => {
    const { runtime, channel, servers, states, greet } = await served();
    const stream = channel.stream('/t.T/Stream');
    let end: unknown = 'runs';
    stream.onEnd = (error) => (end = error);
    const first = await greet();
    first.send(goawayFrame(1));
    await runtime.settle();
    expect(channel.state).toBe('idle');
    expect(servers).toHaveLength(1);
    const call = channel.unary('/t.T/Echo', text('x'));
    call.catch(() => {});
    await greet();
    expect(servers).toHaveLength(2);
    expect(end).toBe('runs');
    first.pipe.destroy();
    await runtime.settle();
    // The old connection was replaced, so its error says nothing about the new one.
    expect(end).toMatchObject({ code: GrpcStatus.Unavailable, isAlone: true });
    expect(states).toEqual(['connecting', 'ready', 'idle', 'connecting', 'ready']);
  });

  it('is replaced with the current TLS options, while calls wait for them', async () => {
    let provide = (_: { cert: string }): void => {};
    const { runtime, channel, states, greet } = await served({
      nextTls: () => new Promise((resolve) => (provide = resolve)),
    });
    const certificates: unknown[] = [];
    const connect = runtime.connect.bind(runtime);
    runtime.connect = ({ tls, ...target }) => {
      certificates.push(tls?.cert);
      return connect(target);
    };
    channel.stream('/t.T/Stream');
    (await greet()).send(goawayFrame(1));
    await runtime.settle();
    channel.unary('/t.T/Echo', text('x')).catch(() => {});
    await runtime.settle();
    provide({ cert: 'renewed' });
    await greet();
    expect(certificates).toEqual([undefined, 'renewed']);
    expect(channel.openCalls).toBe(1);
    expect(states).not.toContain('disconnected');
  });

  it('is not replaced if the channel closes while it waits for the TLS options', async () => {
    const { runtime, channel, servers, greet } = await served({ nextTls: () => Promise.resolve(undefined) });
    channel.stream('/t.T/Stream');
    (await greet()).send(goawayFrame(1));
    await runtime.settle();
    channel.unary('/t.T/Echo', text('x')).catch(() => {});
    void channel.close();
    await runtime.settle();
    expect(servers).toHaveLength(1);
  });

  it('has its unprocessed calls started again, except when the server processes none at all', async () => {
    const { runtime, channel, servers, greet } = await served();
    const calls = Array.from({ length: 3 }, () => channel.unary('/t.T/Echo', text('x')));
    const failed: number[] = [];
    for (const [at, call] of calls.entries()) call.catch(() => failed.push(at));
    (await greet()).send(goawayFrame(1));
    const second = await greet();
    expect(servers).toHaveLength(2);
    expect(channel.openCalls).toBe(2);
    expect(failed).toEqual([]);
    second.send(goawayFrame(0));
    await runtime.settle();
    expect(failed).toEqual([1, 2]);
    await expect(calls[1]).rejects.toMatchObject({ notSent: true, isAlone: true });
  });

  it('differs from one that is closed because of too many pings: the next connection pings half as often', async () => {
    let complaints = 0;
    const { runtime, channel, servers, greet } = await served({
      keepaliveIntervalMs: 1_000,
      keepaliveTimeoutMs: 10_000,
      onTooManyPings: () => (complaints += 1),
    });
    channel.stream('/t.T/Stream');
    (await greet()).send(goawayFrame(1, 11, 'too_many_pings'));
    await runtime.settle();
    expect(channel.state).toBe('disconnected');
    expect(complaints).toBe(1);
    void channel.connect();
    const second = await greet();
    channel.stream('/t.T/Stream');
    await runtime.settle();
    const pings = (): number => second.frames.filter(({ type }) => type === FrameKind.PING).length;
    await runtime.advance(1_900);
    expect(pings()).toBe(0);
    await runtime.advance(200);
    expect(pings()).toBe(1);
    expect(servers).toHaveLength(2);
  });
});

describe('the limit for open streams', () => {
  it('is named by a call that waited for a stream until its deadline', async () => {
    const pair = await GrpcPair.create({ maxConcurrentStreams: 1 });
    await pair.outcome(pair.channel.connect());
    pair.channel.unary('/t.T/Wait', text('first')).catch(() => {});
    const late = pair.channel.unary('/t.T/Wait', text('second'), { timeoutMs: 100 });
    late.catch(() => {});
    await pair.runtime.advance(200);
    await expect(late).rejects.toThrow('all 1 streams that the server allows on a connection are in use');
  });

  it('is respected; further calls wait', async () => {
    const pair = await GrpcPair.create({ maxConcurrentStreams: 2 });
    await pair.outcome(pair.channel.connect());
    const calls = Array.from({ length: 5 }, (_, i) => pair.channel.unary('/t.T/Wait', text(`${i}`)));
    await pair.runtime.settle();
    expect(pair.unaryRequests).toEqual(['0', '1']);
    expect(pair.channel.openCalls).toBe(5);
    for (let i = 0; i < 5; i++) {
      pair.unaryCalls[i]?.respond(text('ok'));
      await pair.runtime.settle();
    }
    expect(pair.unaryRequests).toEqual(['0', '1', '2', '3', '4']);
    await pair.outcome(Promise.all(calls));
  });

  it('is not used up by cancelled calls, whether they were running or waiting', async () => {
    const pair = await GrpcPair.create({ maxConcurrentStreams: 1 });
    await pair.outcome(pair.channel.connect());
    const controllers = Array.from({ length: 3 }, () => new AbortController());
    const calls = controllers.map(({ signal }, i) =>
      pair.channel.unary('/t.T/Wait', text(`${i}`), { signal }),
    );
    for (const call of calls) call.catch(() => {});
    await pair.runtime.settle();
    controllers[1]?.abort();
    controllers[0]?.abort();
    await pair.runtime.settle();
    expect(pair.unaryRequests).toEqual(['0', '2']);
    await expect(calls[1]).rejects.toMatchObject({ code: GrpcStatus.Canceled, notSent: true });
    await expect(calls[0]).rejects.toMatchObject({ code: GrpcStatus.Canceled, notSent: false });
  });

  it('may be raised by the server later', async () => {
    const { runtime, channel, servers } = await played();
    const calls = Array.from({ length: 3 }, () => channel.unary('/t.T/Echo', text('x')));
    for (const call of calls) call.catch(() => {});
    await runtime.settle();
    const server = servers[0] as RawClient;
    const opened = (): number => server.frames.filter(({ type }) => type === FrameKind.HEADERS).length;
    server.send(setting(3, 1));
    await runtime.settle();
    expect(opened()).toBe(1);
    server.send(setting(3, 100));
    await runtime.settle();
    expect(opened()).toBe(3);
  });
});

describe('keepalive', () => {
  it('finds a silent server while a call is open', async () => {
    const { runtime, channel, servers } = await played();
    const call = channel.unary('/t.T/Echo', text('x'));
    call.catch(() => {});
    await runtime.settle();
    servers[0]?.send(settings);
    await runtime.advance(10_000);
    expect(servers[0]?.frames.some(({ type }) => type === FrameKind.PING)).toBe(true);
    await runtime.advance(2_999);
    expect(channel.state).toBe('ready');
    await runtime.advance(2);
    expect(channel.state).toBe('disconnected');
    await expect(call).rejects.toThrow(/keepalive/);
  });

  it('does not ping without calls, and pings at once when a call comes after a long silence', async () => {
    const { runtime, channel, servers } = await played();
    const connected = channel.connect();
    await runtime.settle();
    servers[0]?.send(settings);
    await runtime.settle();
    await connected;
    const pings = (): number => servers[0]?.frames.filter(({ type }) => type === FrameKind.PING).length ?? 0;
    await runtime.advance(600_000);
    expect(pings()).toBe(0);
    channel.unary('/t.T/Echo', text('x')).catch(() => {});
    await runtime.settle();
    expect(pings()).toBe(1);
    await runtime.advance(3_001);
    expect(channel.state).toBe('disconnected');
  });

  it('keeps a connection that answers', async () => {
    const pair = await GrpcPair.create();
    const call = pair.channel.unary('/t.T/Wait', text('x'));
    await pair.runtime.advance(300_000);
    expect(pair.channel.state).toBe('ready');
    pair.unaryCalls[0]?.respond(text('ok'));
    await pair.outcome(call);
  });
});

describe('answers that are no gRPC', () => {
  async function refusal(...fields: string[]): Promise<unknown> {
    const { runtime, channel, servers } = await played();
    const call = channel.unary('/t.T/Echo', text('x'));
    call.catch(() => {});
    await runtime.settle();
    servers[0]?.send(settings);
    await runtime.settle();
    servers[0]?.sendHeaders(1, true, ...fields);
    await runtime.settle();
    return call.then(
      () => undefined,
      (error: unknown) => error,
    );
  }
  const grpc = ['content-type', 'application/grpc'];

  it.each([
    [[':status', '503', 'content-type', 'text/plain'], GrpcStatus.Unavailable],
    [[':status', '404'], GrpcStatus.Unimplemented],
    [[':status', '401'], GrpcStatus.Unauthenticated],
    [[':status', '418'], GrpcStatus.Unknown],
    [[':status', '200', 'content-type', 'text/html'], GrpcStatus.Unknown],
    [[':status', '200', ...grpc], GrpcStatus.Unknown],
    [[':status', '200', ...grpc, 'grpc-status', 'x'], GrpcStatus.Unknown],
    [[':status', '200', ...grpc, 'grpc-status', '99'], GrpcStatus.Unknown],
    [[':status', '200', ...grpc, 'grpc-status', '0'], GrpcStatus.Internal],
    [[':status', '415', ...grpc, 'grpc-status', '13'], GrpcStatus.Internal],
  ])('%j', async (fields, code) => {
    expect(await refusal(...fields)).toMatchObject({ code, notSent: false });
  });
});
