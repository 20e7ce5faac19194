import { once } from 'node:events';
import { PassThrough } from 'node:stream';
import { beforeEach, expect, it } from 'vitest';
import { VirtualRuntime } from '../testing/virtual-runtime.js';
import { HandshakeQueue } from './handshake-queue.js';

let runtime: VirtualRuntime;
let queue: HandshakeQueue;
let isThrottled: boolean;
let events: string[];

beforeEach(() => {
  runtime = new VirtualRuntime();
  queue = new HandshakeQueue(runtime, () => isThrottled);
  isThrottled = false;
  events = [];
});

function arrive(hello: string): PassThrough {
  const socket = new PassThrough();
  socket.write(hello);
  queue.add(socket, (isOpen) => events.push(isOpen ? String(socket.read()) : 'closed'));
  return socket;
}

it('starts handshakes in order, and lets other work run in between', async () => {
  for (const hello of 'abcde') arrive(hello);
  runtime.defer(() => events.push('other'));
  await runtime.settle();
  expect(events).toEqual(['a', 'b', 'other', 'c', 'd', 'e']);
});

it('slows a crowd down only while it is throttled, and starts the first client at once', async () => {
  isThrottled = true;
  arrive('probe');
  await runtime.settle();
  expect(events.splice(0)).toEqual(['probe']);
  for (let client = 0; client < 100; client++) arrive('client');
  await runtime.advance(1_000);
  expect(events).toHaveLength(40);
  isThrottled = false;
  await runtime.advance(50);
  expect(events).toHaveLength(100);
  expect(runtime.pendingTimers).toBe(0);
});

it('starts no handshake for a client that has left', async () => {
  const [ended, reset] = ['a', 'b', 'c'].map(arrive);
  // A socket reads once more when its end arrives.
  ended.push(null);
  ended.read(0);
  await once(ended, 'close');
  reset.destroy(new Error('reset'));
  await runtime.settle();
  expect(events).toEqual(['closed', 'closed', 'c']);
});
