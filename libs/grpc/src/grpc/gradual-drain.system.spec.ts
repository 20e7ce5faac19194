import { describe, expect, it } from 'vitest';
import { GrpcPair, string, text } from '../testing/grpc-pair.js';
import { GrpcChannel } from './channel.js';

/** Clients with an open stream. With `moveMs`, each leaves that long after it was asked, except the first `declining`. */
async function fleet(count: number, moveMs?: number, declining = 0) {
  const pair = await GrpcPair.create();
  const { runtime, server } = pair;
  const askedAt: number[] = [];
  const endedAt: number[] = [];
  const destinations: number[] = [];
  const channels = Array.from({ length: count }, (_, at) => {
    const onAskedToMove = (decline: () => void, destination: number) => {
      if (at < declining) return decline();
      askedAt.push(runtime.now());
      destinations.push(destination);
      runtime.after(moveMs!, () => void channel.close());
    };
    const channel: GrpcChannel = new GrpcChannel(
      { target: { host: 'server', port: 2379 }, ...(moveMs === undefined ? {} : { onAskedToMove }) },
      runtime,
    );
    channel.stream('/t.T/Stream').onEnd = () => endedAt.push(runtime.now());
    return channel;
  });
  await runtime.advance(10);
  const state = { prepared: 0, hasAlternative: true, tookMs: NaN };
  const drain = (loads = new Map<number, number>()) => {
    const start = runtime.now();
    void server
      .drainGradually({
        prepare: (clients) => Promise.resolve(void (state.prepared = clients)),
        loads: () => Promise.resolve(loads),
        hasAlternative: () => state.hasAlternative,
      })
      .then((counts) => Object.assign(state, counts, { tookMs: runtime.now() - start }));
  };
  return { pair, runtime, server, channels, askedAt, endedAt, destinations, state, drain };
}

const mostWithin = (times: number[], ms: number) =>
  Math.max(...times.map((from) => times.filter((at) => at >= from && at < from + ms).length));

describe('a gradual drain', () => {
  it('takes no time with few clients', async () => {
    const { runtime, askedAt, state, drain } = await fleet(32, 100);
    drain();
    await runtime.advance(1);
    expect(state).toMatchObject({ prepared: 0, tookMs: 0 });
    expect(askedAt).toEqual([]);
  });

  it.each([100, 1_000])('asks the next client when one has moved, which takes %i ms', async (moveMs) => {
    const { runtime, server, askedAt, state, drain } = await fleet(200, moveMs);
    drain();
    await runtime.advance(7 * (moveMs + 100));
    expect(state.prepared).toBe(200);
    expect(mostWithin(askedAt, moveMs)).toBe(32);
    expect(server.stats.connectionsOpen).toBe(0);
  });

  it('counts the clients that have moved, and those that have not', async () => {
    const { runtime, state, drain } = await fleet(100, 100, 7);
    drain();
    await runtime.advance(1_000);
    expect(state).toMatchObject({ moved: 93, remaining: 7 });
  });

  it('evens out the clients of the other servers', async () => {
    const { runtime, destinations, drain } = await fleet(100, 100);
    drain(new Map().set(0xffff_ffff, 70).set(7, 10));
    await runtime.advance(1_000);
    expect([0xffff_ffff, 7].map((to) => destinations.filter((each) => each === to).length)).toEqual([20, 80]);
  });

  it('serves new calls of a client that is moving', async () => {
    const { pair, runtime, channels, askedAt, drain } = await fleet(40, 1_000);
    drain();
    await runtime.advance(500);
    expect(askedAt).toHaveLength(32);
    const { message } = await pair.outcome(channels[0]!.unary('/t.T/Echo', text('a')));
    expect(string(message)).toBe('a');
  });

  it.each([200, 1_000])('closes %i other clients in batches within 4 s', async (count) => {
    const { runtime, server, endedAt, state, drain } = await fleet(count);
    drain();
    await runtime.advance(4_100);
    expect(state.tookMs).toBeLessThanOrEqual(4_000);
    expect(mostWithin(endedAt, 1_000)).toBeLessThanOrEqual(Math.max(100, count * 0.3));
    expect(server.stats.connectionsOpen).toBeLessThanOrEqual(32);
  });

  it('answers a running request before it closes the connection', async () => {
    const { pair, runtime, channels, endedAt, drain } = await fleet(200);
    const response = channels[0]!.unary('/t.T/Wait', text('a'));
    await runtime.advance(1);
    drain();
    await runtime.advance(500);
    expect(endedAt.length).toBeGreaterThan(10);
    pair.unaryCalls[0]!.respond(text('b'));
    expect(string((await pair.outcome(response)).message)).toBe('b');
  });

  it('stops waiting when no client can move', async () => {
    const { runtime, askedAt, state, drain } = await fleet(200, 60_000);
    drain();
    await runtime.advance(5_000);
    expect(askedAt).toHaveLength(32);
    expect(state.tookMs).toBeLessThan(5_000);
  });

  it('moves the other clients at full pace when many decline', async () => {
    const { runtime, server, askedAt, drain } = await fleet(200, 100, 136);
    drain();
    await runtime.advance(700);
    expect(askedAt).toHaveLength(64);
    await runtime.advance(4_000);
    expect(server.stats.connectionsOpen).toBeLessThanOrEqual(32);
  });

  it.each([
    { declining: 0, movingMs: 25_000, open: 400 },
    { declining: 100, movingMs: 21_000, open: 50 },
  ])('ends after 25 s, of which closing gets 4 s if $declining clients need that', async (row) => {
    const { runtime, server, askedAt, state, drain } = await fleet(1_000, 1_000, row.declining);
    const start = runtime.now();
    drain();
    await runtime.advance(25_100);
    expect(state.tookMs).toBeLessThanOrEqual(25_050);
    expect(askedAt.at(-1)! - start).toBeGreaterThan(row.movingMs - 1_200);
    expect(askedAt.at(-1)! - start).toBeLessThan(row.movingMs + 50);
    expect(server.stats.connectionsOpen).toBeLessThan(row.open);
  });

  it('ends when the clients have nowhere to go', async () => {
    const { runtime, state, drain } = await fleet(200, 1_000);
    drain();
    await runtime.advance(500);
    state.hasAlternative = false;
    await runtime.advance(100);
    expect(state.tookMs).toBeLessThanOrEqual(550);
  });
});
