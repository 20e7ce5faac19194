import { Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { afterAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { BodyReader } from './body-reader.js';
import { ConversionThread } from './conversion-thread.js';
import { type HttpFailure } from './http-error.js';
import { createMethodCodecs } from './message-codec.js';

const codec = createMethodCodecs().get('/etcdserverpb.KV/Txn')!;
const convertedHere = vi.spyOn(codec, 'encodeRequest');
const conversions = new ConversionThread();
const reading = { messageBytesMax: 1 << 20, depthMax: 10, conversions };
const txnOf = (length: number, key = 'YQ=='): string =>
  JSON.stringify({ success: Array.from({ length }, () => ({ request_put: { key } })) });
const long = txnOf(2_000);
const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

function read(
  chunks: readonly string[],
  message: (request: Uint8Array) => void,
): Promise<HttpFailure | void> {
  const body = Readable.from(chunks.map((chunk) => Buffer.from(chunk)));
  return new Promise(
    (resolve) => new BodyReader(body, codec, reading, { message, ended: resolve, failed: resolve }),
  );
}

beforeEach(() => void convertedHere.mockClear());
afterAll(() => conversions.end());

describe('a body', () => {
  it('has its long objects converted in another thread, and keeps their order', async () => {
    const texts = [txnOf(1), long, txnOf(2), long];
    const messages: string[] = [];
    await read([texts.slice(0, 3).join(''), texts[3]], (message) => messages.push(hex(message)));
    expect(convertedHere.mock.calls).toEqual([[txnOf(1)], [txnOf(2)]]);
    expect(messages).toEqual(texts.map((text) => hex(codec.encodeRequest(text))));
  });

  it('is refused in the same words whether it is long or short', async () => {
    const message = vi.fn();
    const failure = await read([txnOf(2_000, '?'), txnOf(1)], message);
    expect(failure?.message).toContain('base64');
    expect(failure).toEqual(await read([txnOf(1, '?')], message));
    expect(message).not.toHaveBeenCalled();
  });

  it('lets the event loop turn between many short objects', async () => {
    const perTurn = [0];
    await read(['{}'.repeat(3_000)], () => {
      if (perTurn[0]++ === 0) setImmediate(() => perTurn.unshift(0));
    });
    expect(perTurn.reduce((sum, count) => sum + count)).toBe(3_000);
    expect(Math.max(...perTurn)).toBeLessThanOrEqual(256);
  });

  it('passes nothing on when it is stopped during a conversion', async () => {
    const called = vi.fn();
    const body = Readable.from([Buffer.from(long)]);
    const encode: ConversionThread['encode'] = async (...request) => {
      const message = await conversions.encode(...request);
      reader.stop();
      body.emit('converted');
      return message;
    };
    const handler = { message: called, ended: called, failed: called };
    const reader = new BodyReader(body, codec, { ...reading, conversions: { encode } }, handler);
    await Promise.all([finished(body), new Promise((resolve) => body.once('converted', resolve))]);
    await new Promise(setImmediate);
    expect(called).not.toHaveBeenCalled();
  });
});

describe('the conversion thread', () => {
  it('leaves a request to its caller when too much waits, and when it ends', async () => {
    const small = new ConversionThread(long.length);
    const both = Promise.all([small.encode(codec, long), small.encode(codec, long)]);
    expect(convertedHere).toHaveBeenCalledTimes(1);
    small.end();
    const [first, second] = await both;
    expect(convertedHere).toHaveBeenCalledTimes(2);
    expect(hex(first)).toBe(hex(second));
  });
});
