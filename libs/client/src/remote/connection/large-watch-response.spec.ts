import { decodeWatchResponse, etcdserverpb as pb, MalformedMessageError } from '@conclave/protocol';
import { describe, expect, it, vi } from 'vitest';
import { createClient } from '../../client.js';
import { FakeNetwork } from '../../testing/fake-transport.js';
import { VirtualClock } from '../../testing/virtual-clock.js';
import { decodeLargeWatchResponse } from './large-watch-response.js';

function response(count: number, revision: bigint, rest: Partial<pb.WatchResponse> = {}): Uint8Array {
  const events = Array.from({ length: count }, (_, at) => ({
    kv: { key: Buffer.from(`k/${at}`), value: Buffer.alloc(at % 200), mod_revision: revision },
  }));
  const message = pb.WatchResponse.fromPartial({ header: { revision }, watch_id: 1n, events, ...rest });
  return pb.WatchResponse.encode(message).finish();
}

function decoded(bytes: Uint8Array): { readonly value: pb.WatchResponse; readonly pauses: number } {
  const steps = decodeLargeWatchResponse(bytes);
  for (let pauses = 0; ; pauses++) {
    const step = steps.next();
    if (step.done === true) return { value: step.value, pauses };
  }
}

/** A watch that has received a large and a small response, on a clock on which each step takes a slice. */
async function busyWatch() {
  const clock = new VirtualClock();
  const network = new FakeNetwork((ms, callback) => clock.setTimer(ms, callback));
  network.add('a');
  const client = createClient({ endpoints: ['a'], clock, transport: network.factory });
  const sizes: number[] = [];
  const stream = client.store.watch({
    next: ({ events }) => sizes.push(events.length),
    error: () => sizes.push(-1),
  });
  await clock.settle();
  let nowMs = 0;
  vi.spyOn(clock, 'monotonic').mockImplementation(() => (nowMs += 10));
  const observer = network.streams[0]?.observer;
  for (const bytes of [response(300, 5n), response(1, 6n)]) {
    observer?.message(bytes);
    bytes.fill(0);
  }
  return { clock, observer, sizes, stream };
}

describe('a large watch response', () => {
  it.each([
    ['no other field', []],
    ['a flag', [0x38, 1]],
    ['an unknown field of fixed size', [0x65, 1, 2, 3, 4]],
    ['an unknown field with a long tag', [0x82, 1, 1, 0x5a]],
  ])('is decoded in steps, with %s among the events', (_, field) => {
    const bytes = Buffer.concat([response(260, 5n, { watch_id: -1n }), Buffer.from(field), response(2, 6n)]);
    const { value, pauses } = decoded(bytes);
    const encoded = (message: pb.WatchResponse) => pb.WatchResponse.encode(message).finish();
    expect(Buffer.compare(encoded(value), encoded(decodeWatchResponse(bytes)))).toBe(0);
    expect(pauses).toBeGreaterThan(1);
  });

  it.each([[[0x5a]], [[0x5a, 9, 0]], [[0x5a, 0xff]], [[0, 0]]])('is refused when it ends in %j', (end) => {
    expect(() => decoded(Buffer.concat([response(2, 5n), Buffer.from(end)]))).toThrow(MalformedMessageError);
  });

  it('lets the event loop turn, and is not overtaken by a small one', async () => {
    const { clock, sizes } = await busyWatch();
    expect(sizes).toEqual([]);
    await clock.settle();
    expect(sizes).toEqual([300, 1]);
  });

  it('is delivered before the end of its stream', async () => {
    const { observer, sizes } = await busyWatch();
    observer?.end(undefined);
    expect(sizes).toEqual([300, 1, -1]);
  });

  it('is dropped when its stream is cancelled', async () => {
    const { clock, sizes, stream } = await busyWatch();
    stream.cancel('done');
    await clock.settle();
    expect(sizes).toEqual([]);
  });
});
