import { etcdserverpb as pb, GrpcStatus, protocolErrors } from '@conclave/protocol';
import { describe, expect, it } from 'vitest';
import { TransportError } from '../../base/transport.js';
import { type ConclaveClient, createClient } from '../../client.js';
import { FakeNetwork } from '../../testing/fake-transport.js';
import { outcomeOf } from '../../testing/outcome.js';
import { VirtualClock } from '../../testing/virtual-clock.js';

function world() {
  const clock = new VirtualClock();
  const network = new FakeNetwork((ms, callback) => clock.setTimer(ms, callback));
  const member = network.add('proxy');
  const client = createClient({
    endpoints: ['proxy'],
    clock,
    random: () => 0.25,
    transport: network.factory,
  });
  return { clock, network, member, client };
}

const watching = (client: ConclaveClient) =>
  outcomeOf(
    new Promise((resolve, reject) =>
      client.watch
        .events('k', { fromRevision: 5n, trackKeys: false })
        .subscribe({ error: reject, complete: () => resolve('completed') }),
    ),
  );

/** The gRPC codes that a client sees when a proxy or a restarting member resets a stream. */
const interruptions = [
  [GrpcStatus.Internal, 'the stream was reset with INTERNAL_ERROR'],
  [GrpcStatus.Internal, 'the response ended without trailers'],
  [GrpcStatus.Canceled, 'the stream was reset with CANCEL'],
  [GrpcStatus.Canceled, protocolErrors.WatchCanceled.message],
  [GrpcStatus.Aborted, 'upstream aborted'],
  [GrpcStatus.Unknown, 'the response ended without grpc-status'],
  [GrpcStatus.ResourceExhausted, 'the stream was reset with ENHANCE_YOUR_CALM'],
  [GrpcStatus.DeadlineExceeded, 'stream timeout'],
] as const;

describe('a stream that is broken on the way', () => {
  it.each(interruptions)('is opened again by its watch: code %s, %s', async (code, message) => {
    const { clock, network, client } = world();
    const watch = watching(client);
    await clock.settle();
    for (let round = 1; round <= 3; round += 1) {
      expect(network.streams).toHaveLength(round);
      network.streams.at(-1)?.observer.end(new TransportError(code, message, true));
      await clock.advance(5_000);
    }
    expect(network.streams).toHaveLength(4);
    expect(watch.settled).toBe(false);
    await client.close();
  });

  it('ends the watch when the member says why it is pointless', async () => {
    const { clock, network, client } = world();
    const watch = watching(client);
    await clock.settle();
    const { code, message } = protocolErrors.PermissionDenied;
    network.streams.at(-1)?.observer.end(new TransportError(code, message, true));
    await clock.advance(5_000);
    expect(watch.error).toMatchObject({ code: 'unauthorized', reason: 'PermissionDenied' });
    expect(network.streams).toHaveLength(1);
    await client.close();
  });

  it.each([GrpcStatus.Internal, GrpcStatus.Canceled])(
    'repeats a read, and no write: code %s',
    async (code) => {
      const { clock, network, member, client } = world();
      let failures = 1;
      member.answer = () => {
        if (failures === 0)
          return Promise.resolve(pb.RangeResponse.encode(pb.RangeResponse.create()).finish());
        failures -= 1;
        return Promise.reject(new TransportError(code, 'the stream was reset', true));
      };
      const read = outcomeOf(client.kv.get('k'));
      await clock.advance(1_000);
      expect(read).toEqual({ settled: true, value: null });
      failures = 1;
      const write = outcomeOf(client.kv.put('k', 'v'));
      await clock.advance(1_000);
      expect(write.error).toMatchObject({ code: 'maybe-applied' });
      expect(network.calls.filter(({ path }) => path.endsWith('/Put'))).toHaveLength(1);
      await client.close();
    },
  );
});

describe('closing a client', () => {
  it.each(['open', 'waiting to reopen'])('completes a watch that is %s, without a timer', async (state) => {
    const { clock, network, client } = world();
    const watch = watching(client);
    const loop = outcomeOf(
      client.watch.iterate('k', { fromRevision: 5n, trackKeys: false })[Symbol.asyncIterator]().next(),
    );
    await clock.settle();
    if (state !== 'open') {
      for (const { observer } of network.streams)
        observer.end(new TransportError(GrpcStatus.Internal, 'reset', true));
      await clock.settle();
    }
    await client.close();
    await clock.settle();
    expect(watch.value).toBe('completed');
    expect(loop.value).toMatchObject({ done: true });
  });
});
