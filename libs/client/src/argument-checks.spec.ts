import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type ConclaveClient, createClient } from './index.js';
import { FakeWorld } from './testing/fake-client.js';

type Call = (client: ConclaveClient) => unknown;

/** Calls the method as plain JavaScript does, without types. */
const wrong = (call: (client: any) => unknown): Call => call; // eslint-disable-line @typescript-eslint/no-explicit-any

const rejected: readonly (readonly [message: string, call: Call])[] = [
  ['key: is a number, and must be a string or a Uint8Array', wrong(({ kv }) => kv.get(5))],
  ['value: is missing, and must be a string or a Uint8Array; convert', wrong(({ kv }) => kv.put('n'))],
  ['value: is a number, and must be a string or a Uint8Array; convert', wrong(({ kv }) => kv.put('n', 5))],
  ['options: is a string, and must be an object, or omitted', wrong(({ kv }) => kv.put('n', '5', '10s'))],
  ['revision: is a number, and must be a bigint', wrong(({ kv }) => kv.compact(5))],
  ['fn: is missing, and must be a function', wrong(({ locks }) => locks.mutex('a').run())],
  ['options: is a number, and must be an object', wrong(({ locks }) => locks.mutex('a').acquire(5))],
  [
    'fn: is an object, and must be a function',
    wrong(({ elections }) => elections.election('a').runAsLeader({})),
  ],
  ['topic: is null, and must be a string', wrong(({ topics }) => topics.publish(null, 'x'))],
  ['options: is missing, and must be an object', wrong(({ services }) => services.register('web'))],
  ['dueAt: is a string, and must be a Date', wrong(({ schedules }) => schedules.claim('a', '2026-01-01'))],
  ['configClass: is missing, and must be a namespace, a class', wrong(({ config }) => config.ref())],
  ['endpoint: is missing, and must be a string', wrong(({ cluster }) => cluster.status())],
];

const thrown: readonly (readonly [message: string, call: Call])[] = [
  ['key: is a list, and must be a string or a Uint8Array', wrong(({ watch }) => watch.events(['a']))],
  ['options: is a string, and must be an object, or omitted', wrong(({ watch }) => watch.state('a', 'b'))],
  ['name: is missing, and must be a string', wrong(({ locks }) => locks.mutex())],
  ['name: is an object, and must be a string', wrong(({ elections }) => elections.election({}))],
  ['options: is a string, and must be an object', wrong(() => createClient('127.0.0.1:2379' as never))],
];

describe('arguments that only plain JavaScript can give', () => {
  let client: ConclaveClient;
  beforeAll(() => {
    const world = new FakeWorld();
    client = world.client('', world.clock);
  });
  afterAll(() => client.close());

  it.each(rejected)('reject with the name and what it must be: %s', async (message, call) => {
    const error: unknown = await Promise.resolve(call(client)).catch((caught: unknown) => caught);
    expect(error).toMatchObject({
      code: 'invalid-argument',
      message: expect.stringContaining(message) as string,
    });
  });

  it.each(thrown)('throw where no promise is given: %s', (message, call) => {
    expect(() => call(client)).toThrow(
      expect.objectContaining({
        code: 'invalid-argument',
        message: expect.stringContaining(message) as string,
      }),
    );
  });

  it('are accepted when they are valid', async () => {
    await client.kv.put('n', new Uint8Array([53]), { prevKv: false });
    expect((await client.kv.get(Buffer.from('n')))?.text).toBe('5');
    expect((await client.kv.get('n', null as never))?.text).toBe('5');
  });
});
