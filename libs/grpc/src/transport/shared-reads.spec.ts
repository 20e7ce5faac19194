import { expect, test } from 'vitest';
import { shareReads } from './shared-reads.js';
import { connected } from './socket-pair.fixture.js';

/** Collects copies of received bytes. `until` resolves when there are `count`. */
function collector(): { take(bytes: Uint8Array): void; until(count: number): Promise<Buffer> } {
  let received = Buffer.alloc(0);
  let wake = (): void => {};
  return {
    take(bytes) {
      received = Buffer.concat([received, bytes]);
      wake();
    },
    async until(count) {
      while (received.length < count) await new Promise<void>((resolve) => (wake = resolve));
      return received;
    },
  };
}

test('an accepted socket of this version of Node reads into the one buffer', async () => {
  const { client, accepted } = await connected();
  const views: Buffer[] = [];
  const all = collector();
  accepted.on('data', (chunk: Buffer) => all.take(chunk));
  client.write('in the usual way, ');
  await all.until(18);
  expect(shareReads(accepted, (bytes) => (views.push(bytes), all.take(bytes)))).toBe(true);
  client.write('then shared, ');
  await all.until(31);
  client.write('and shared again');
  expect((await all.until(47)).toString()).toBe('in the usual way, then shared, and shared again');
  expect(views).toHaveLength(2);
  expect(views[0].buffer).toBe(views[1].buffer);
});

test('more bytes than the buffer holds arrive in order, with and without pauses', async () => {
  const { client, accepted } = await connected();
  const all = collector();
  let reads = 0;
  const read = (bytes: Buffer): void => {
    all.take(bytes);
    if (++reads % 3 !== 0) return;
    accepted.pause();
    setImmediate(() => accepted.resume());
  };
  accepted.on('data', () => expect.unreachable('nothing is emitted any more'));
  expect(shareReads(accepted, read)).toBe(true);
  const sent = Buffer.alloc(1_000_003, 'the quick brown fox ');
  client.end(sent);
  expect((await all.until(sent.length)).equals(sent)).toBe(true);
  expect(accepted.bytesRead).toBe(sent.length);
});

test('the end of the peer is reported as before', async () => {
  const { client, accepted } = await connected();
  accepted.on('data', () => {});
  expect(shareReads(accepted, () => {})).toBe(true);
  const ended = new Promise<void>((resolve) => accepted.once('end', resolve));
  client.end('last words');
  await ended;
});

test('a socket that already shares the buffer is left unchanged', async () => {
  const { accepted } = await connected();
  expect(shareReads(accepted, () => {})).toBe(true);
  expect(shareReads(accepted, () => {})).toBe(false);
});
