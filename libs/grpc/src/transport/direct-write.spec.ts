import { once } from 'node:events';
import { buffer } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { writeDirectly } from './direct-write.js';
import { connected } from './socket-pair.fixture.js';

test('a socket of this version of Node takes chunks past its stream', async () => {
  const { client, accepted } = await connected();
  expect(writeDirectly(accepted, [Buffer.from('one, ')])).toEqual([]);
  expect(writeDirectly(accepted, [Buffer.from('two, '), Buffer.from('three')])).toEqual([]);
  accepted.end();
  expect((await buffer(client)).toString()).toBe('one, two, three');
});

test('bytes for which the kernel has no room are left to the stream, and later ones do not overtake them', async () => {
  const { client, accepted } = await connected();
  const chunks = [Buffer.from('first'), Buffer.alloc(32 << 20, 'the middle '), Buffer.from('last')];
  // The second write finds the kernel full.
  const rest = writeDirectly(accepted, writeDirectly(accepted, chunks));
  expect(rest).toHaveLength(2);
  accepted.write(rest[0]);
  const last = [rest[1]];
  expect(writeDirectly(accepted, last)).toBe(last);
  accepted.end(rest[1]);
  expect((await buffer(client)).equals(Buffer.concat(chunks))).toBe(true);
});

test('a reset is the error of the socket, and nothing is written to its descriptor afterwards', async () => {
  const { client, accepted } = await connected();
  if (client.connecting) await once(client, 'connect');
  const failed = once(accepted, 'error');
  const chunks = [Buffer.from('late')];
  client.resetAndDestroy();
  writeDirectly(accepted, chunks);
  expect(await failed).toMatchObject([{ code: 'ECONNRESET' }]);
  expect(writeDirectly(accepted, chunks)).toBe(chunks);
});
