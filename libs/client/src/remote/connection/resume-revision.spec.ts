import { etcdserverpb as pb, GrpcStatus } from '@conclave/protocol';
import { expect, it } from 'vitest';
import { type Transport, TransportError, type TransportObserver } from '../../base/transport.js';
import { world } from '../../testing/connection-world.js';

it.each([
  ['3.4.23', 6n],
  ['3.5.9', 6n],
  ['3.6.0', 7n],
  ['3.10.0', 7n],
])('on version %s, a watch from revision 7 resumes at revision %i', async (version, resumedAt) => {
  const status = pb.StatusResponse.encode(pb.StatusResponse.create({ version, leader: 1n })).finish();
  const starts: bigint[] = [];
  const observers: TransportObserver[] = [];
  const send = (bytes: Uint8Array): void => {
    const { request_union: request } = pb.WatchRequest.decode(bytes);
    if (request?.$case === 'create_request') starts.push(request.value.start_revision);
  };
  const transport: Transport = {
    unary: () => Promise.resolve(status),
    stream: (_path, _options, observer) => {
      observers.push(observer);
      return { send, cancel: () => undefined };
    },
    close: () => undefined,
  };
  const { client, clock } = world({ transport: () => transport }, ['a']);
  await client.ready();
  client.watch.events('key', { fromRevision: 7n, trackKeys: false }).subscribe();
  await clock.settle();
  observers[0].end(new TransportError(GrpcStatus.Unavailable, 'connection reset', true));
  await clock.advance(1_000);
  expect(starts).toEqual([7n, resumedAt]);
});
