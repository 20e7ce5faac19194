import { describe, expect, it } from 'vitest';
import { type GrpcServerOptions } from '../grpc/server-options.js';
import { GrpcChannel } from '../grpc/channel.js';
import { GrpcServer } from '../grpc/server.js';
import { VirtualRuntime } from '../testing/virtual-runtime.js';
import { type Pipe } from './pipe.js';
import { openPort } from './port.js';

/** An idle stream on a channel with probes. Pausing `pipe` freezes the server. */
async function idleStream(options: GrpcServerOptions) {
  const runtime = new VirtualRuntime();
  const server = new GrpcServer(options, runtime);
  const ignore = (): void => {};
  server.register('/t.T/Stream', {
    kind: 'stream',
    open: () => ({ message: ignore, halfClose: ignore, cancel: ignore }),
  });
  const pipes: Pipe[] = [];
  await openPort(
    runtime,
    { port: 1 },
    {
      http2: (pipe, head) => {
        pipes.push(pipe);
        server.serve(pipe, head);
      },
    },
  );
  const start = runtime.now();
  const overdueAt: number[] = [];
  const probe = { intervalMs: 2_000, timeoutMs: 500, onOverdue: () => overdueAt.push(runtime.now() - start) };
  const channel = new GrpcChannel(
    { target: { host: 'h', port: 1 }, probe, keepaliveToleratesStalls: true },
    runtime,
  );
  channel.stream('/t.T/Stream');
  await runtime.advance(1);
  return { runtime, channel, pipe: pipes[0], overdueAt };
}

describe('probes', () => {
  const advertising = { minPingIntervalMs: 1_000, advertisePingInterval: true };

  it.each<[GrpcServerOptions, number[]]>([
    [advertising, [2_500]],
    [{ ...advertising, minPingIntervalMs: 0 }, [2_500]],
    [{ ...advertising, minPingIntervalMs: 3_000 }, [6_500]],
    [{ ...advertising, minPingIntervalMs: 5_000 }, []],
    [{}, []],
  ])(
    'of a frozen server with %j are overdue at %j, and only the keepalive disconnects',
    async (options, times) => {
      const { runtime, channel, pipe, overdueAt } = await idleStream(options);
      pipe?.pause();
      await runtime.advance(12_900);
      expect(overdueAt).toEqual(times);
      expect(channel.openCalls).toBe(1);
      await runtime.advance(200);
      expect(channel.state).toBe('disconnected');
    },
  );

  it('stay within the limit of the server, and resume after a silence', async () => {
    const { runtime, channel, pipe, overdueAt } = await idleStream(advertising);
    for (const silences of [1, 2]) {
      pipe?.pause();
      await runtime.advance(5_000);
      pipe?.resume();
      await runtime.advance(60_000);
      expect(overdueAt).toHaveLength(silences);
    }
    expect(channel.openCalls).toBe(1);
  });
});

it.each([true, false])('a stall during a ping closes only a dead connection (alive: %s)', async (isAlive) => {
  const { runtime, channel, pipe } = await idleStream({});
  pipe?.pause();
  await runtime.advance(10_000);
  runtime.stall(60_000);
  await runtime.advance(10);
  if (isAlive) pipe?.resume();
  await runtime.advance(750);
  expect(channel.openCalls).toBe(isAlive ? 1 : 0);
});
