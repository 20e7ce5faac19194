import { createPool } from 'mysql2';
import { createSecretKey } from 'node:crypto';
import { Agent } from 'node:http';
import pg from 'pg';
import { describe, expect, it, onTestFinished } from 'vitest';
import { z } from 'zod';
import { internalsOf } from './config-internals.js';
import { configClass, type ConfigClassRef } from './model/config-class.js';
import { FakeCenter } from './testing/fake-center.js';

const named = { name: 'Settings', namespace: 'main' };
const validate = (value: object) => ({ value: value as Record<string, unknown> });

class Login {
  // oxlint-disable-next-line conclave/no-restricted-syntax -- the content must be invisible at run time
  readonly #password: unknown;
  constructor(password: unknown) {
    this.#password = password;
  }
  get password() {
    return this.#password;
  }
}

async function start<C extends object>(Settings: ConfigClassRef<C>, first: object) {
  const center = new FakeCenter();
  const publish = async (values: object) => {
    center.publish({ main: { format: 'json', content: JSON.stringify(values) } });
    await center.clock.advance(10);
  };
  await publish(first);
  const client = center.client();
  onTestFinished(() => client.close());
  const ref = await client.config.ref(Settings);
  const changes: unknown[] = [];
  client.config.onChange(ref, ({ changedKeys }) => void changes.push(changedKeys));
  return { center, config: client.config, ref, publish, changes };
}

describe('a converted value', () => {
  it('does not change because the application has modified it', async () => {
    const properties = {
      seen: { parse: () => new Set() },
      agent: { parse: () => new Agent() },
      key: { parse: (text: unknown) => createSecretKey(String(text), 'utf8') },
      size: {},
    };
    const first = { seen: 1, agent: 1, key: 'one', size: 1 };
    const { ref, publish, changes } = await start(configClass({ ...named, properties, validate }), first);
    (ref.value['seen'] as Set<number>).add(1);
    (ref.value['agent'] as Agent).maxSockets = 3;
    await publish({ ...first, size: 2 });
    await publish({ ...first, size: 2, key: 'two' });
    expect(changes).toEqual([['size'], ['key']]);
  });

  it('follows a reordered list of shared functions, and a value with a cycle', async () => {
    const steps: Record<string, unknown> = { a: () => 1, b: () => 2 };
    const ring = (size: unknown) => {
      const map = new Map<string, unknown>([['size', size]]);
      return map.set('self', map);
    };
    const properties = {
      steps: { parse: (names: unknown) => (names as string[]).map((name) => steps[name]) },
      ring: { parse: ring },
    };
    const { publish, changes } = await start(configClass({ ...named, properties, validate }), {
      steps: ['a', 'b'],
      ring: 1,
    });
    await publish({ steps: ['b', 'a'], ring: 1 });
    await publish({ steps: ['b', 'a'], ring: 2 });
    expect(changes).toEqual([['steps'], ['ring']]);
  });

  it('can itself have only private fields', async () => {
    const Settings = configClass({ ...named, validate: ({ password }) => ({ value: new Login(password) }) });
    const { config, ref, publish, changes } = await start(Settings, { password: 'one' });
    const pool = await config.resource(ref, {
      name: 'pool',
      create: ({ password }) => password,
      dispose() {},
    });
    await publish({ password: 'two' });
    expect([ref.value.password, pool.current, changes]).toEqual(['two', 'two', [['password']]]);
  });

  it('is emitted by a select that builds it only when its inputs change', async () => {
    const { ref, publish } = await start(configClass({ ...named, validate }), { password: 'one', size: 1 });
    const seen: unknown[] = [];
    ref.select(({ password }) => new Login(password)).subscribe(({ password }) => seen.push(password));
    await publish({ password: 'one', size: 2 });
    await publish({ password: 'two', size: 2 });
    expect(seen).toEqual(['one', 'two']);
  });

  it.each([
    ['functions', { bank: () => 'bank', card: () => 'card' }],
    ['objects with private fields', { bank: new Login('bank'), card: new Login('card') }],
  ])('is emitted by two selects when a release swaps the %s that they pick', async (_, { bank, card }) => {
    const { ref, publish } = await start(configClass({ ...named, validate }), { password: 'one', size: 1 });
    const [first, second]: unknown[][] = [[], []];
    ref.select(({ size }) => (size === 1 ? bank : card)).subscribe((each) => first!.push(each === bank));
    ref.select(({ size }) => (size === 1 ? card : bank)).subscribe((each) => second!.push(each === bank));
    await publish({ password: 'one', size: 2 });
    await publish({ password: 'two', size: 3 });
    expect([first, second]).toEqual([
      [true, false],
      [false, true],
    ]);
  });

  it('counts as a use of the old secret while an object that was derived from it is open', async () => {
    const schema = z
      .object({ password: z.string() })
      .transform(({ password }) => ({ login: new Login(password) }));
    const { center, config, ref, publish } = await start(
      configClass({ ...named, properties: { password: {} }, schema }),
      { password: 'one' },
    );
    const held = (
      await config.resource(ref, { name: 'pool', create: ({ login }) => login, dispose() {} })
    ).hold();
    const state = () => internalsOf(config)?.resources.stateOf('shop/main', 'password');
    await publish({ password: 'two' });
    expect(state()).toBe('open');
    held.release();
    await center.clock.advance(10);
    expect(state()).toBe('closed');
  });
});

describe('the order of a map', () => {
  it('follows a release of a whole document, without a call for a handler of single keys', async () => {
    const { config, ref, publish, changes } = await start(configClass({ ...named, validate }), {
      a: 1,
      b: 2,
    });
    config.onChange(ref, () => void changes.push('only a'), { keys: ['a'] });
    await publish({ b: 2, a: 1 });
    expect([Object.keys(ref.value), changes]).toEqual([['b', 'a'], [['b', 'a']]]);
  });

  it.for([{ b: 2, a: 1 }, { b: 2 }])(
    'stays as it was in a restart-only key that becomes %j',
    async (routes) => {
      const Settings = configClass({ ...named, properties: { routes: { restartOnly: true } }, validate });
      const { center, ref, publish, changes } = await start(Settings, { routes: { a: 1, b: 2 } });
      await publish({ routes });
      expect([JSON.stringify(ref.value), changes]).toEqual(['{"routes":{"a":1,"b":2}}', []]);
      expect(center.warnings.map(({ code }) => code)).toEqual(['restart-needed']);
    },
  );
});

it('a resource can pass its values to drivers that write to them', async () => {
  const first = { host: '127.0.0.1', ssl: { ca: 'a certificate', key: 'a key' } };
  const { config, ref } = await start(configClass({ ...named, validate }), first);
  await config.resource(ref, { name: 'mysql', create: (options) => createPool(options), dispose() {} });
  await config.resource(ref, { name: 'pg', create: (options) => new pg.Pool(options), dispose() {} });
  expect([ref.value, Object.isFrozen(ref.value['ssl'])]).toEqual([first, true]);
});

describe('the option schema', () => {
  it('names the path of a violation', async () => {
    const Settings = configClass({
      ...named,
      properties: { max: { path: 'retry.max' } },
      schema: z.object({ max: z.number() }),
    });
    await expect(start(Settings, { retry: { max: 'many' } })).rejects.toThrow('retry.max: Invalid input');
  });

  it('must be a Standard Schema', () => {
    expect(() => configClass({ ...named, schema: {} as never })).toThrow(
      'pass a validate function, or a schema',
    );
  });
});
