import { Writable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { etcdserverpb as pb } from '@conclave/protocol';
import { describe, expect, it, vi } from 'vitest';
import { createMethodCodecs } from './message-codec.js';
import { ResultLines } from './result-lines.js';

const { responses } = createMethodCodecs().get('/etcdserverpb.Watch/Watch')!;
const [short, long] = [1, 2_000].map((length) => {
  const events = Array.from({ length }, () => ({ kv: { key: Buffer.alloc(200) } }));
  return pb.WatchResponse.encode(pb.WatchResponse.fromPartial({ events })).finish();
});
const lineOf = (message: Uint8Array): string => `{"result":${responses.write(message)}}\n`;

describe.each([1, 1 << 24])('the lines of a stream whose peer takes %i bytes at once', (highWaterMark) => {
  const collecting = (writes: string[]): Writable =>
    new Writable({
      highWaterMark,
      write(chunk: Buffer, _encoding, done) {
        writes.push(chunk.toString());
        process.nextTick(done);
      },
    });

  it('are written in slices and in order, with the end behind them', async () => {
    const writes: string[] = [];
    const target = collecting(writes);
    const onDrain = vi.fn();
    const lines = new ResultLines(target, responses, onDrain);
    const messages = [long, short, long];
    expect(messages.map((message) => lines.send(message))).toEqual([false, false, false]);
    lines.end('last\n');
    await finished(target);
    expect(writes.join('')).toBe(`${messages.map(lineOf).join('')}last\n`);
    expect(Math.max(...writes.map(({ length }) => length))).toBeLessThan(70_000);
    expect(onDrain).not.toHaveBeenCalled();
  });

  it('ask for more when a long line is complete', async () => {
    const writes: string[] = [];
    const written = await new Promise((resolve) => {
      new ResultLines(collecting(writes), responses, () => resolve(writes.join(''))).send(long);
    });
    expect(written).toBe(lineOf(long));
  });
});
