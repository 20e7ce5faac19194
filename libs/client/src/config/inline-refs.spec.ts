import { type ConfigTree, type ConfigValue, declaredRowKey, flatten } from '@conclave/config-model';
import { describe, expect, expectTypeOf, it } from 'vitest';
import { z } from 'zod';
import { type ConclaveClient } from '../client.js';
import { FakeCenter } from './testing/fake-center.js';

function world() {
  const center = new FakeCenter();
  const { config }: ConclaveClient = center.client({ cache: false });
  const publish = async (content: string, format: 'yaml' | 'properties' = 'yaml'): Promise<void> => {
    center.publish({ billing: { content, format } });
    await center.clock.settle();
  };
  return { center, config, publish };
}

describe('a ref of default values', () => {
  it('emits the defaults, then each valid change, until the client closes', async () => {
    const { center, config, publish } = world();
    const billing = await config.ref('billing', { retry: { max: 3 } });
    const seen: number[] = [];
    billing.current$.subscribe(({ retry }) => seen.push(retry.max));
    for (const content of [
      'retry.max: 5',
      'retry.max: seven',
      'retry: { max: "5", other: 1 }',
      'retry.max: ""',
    ])
      await publish(content);
    expect(seen).toEqual([3, 5, 3]);
    expect(center.warnings).toMatchObject([
      { message: expect.stringContaining('retry.max: must be a number') },
    ]);
  });

  it.for<[string, string]>([
    ['retry: 5', 'retry: must be an object'],
    ['retry.max: [1]', 'retry.max: must be a number'],
    ['isOn: maybe', 'isOn: must be a boolean (true, false, 1, 0, yes, no, on, off)'],
    ['hosts: a,b', 'hosts: must be a list'],
    ['hosts: [{ port: 1 }, { port: x }]', 'hosts[1].port: must be a number'],
    ['hosts: [{ port: "" }]', 'hosts[0].port: must be a number'],
    ['hosts: [{ name: a }]', 'hosts[0].port: is missing'],
    ['hosts: [null]', 'hosts[0]: must be an object'],
  ])('rejects %s', async ([content, violation]) => {
    const { config, publish } = world();
    await publish(content);
    const loading = config.ref('billing', { retry: { max: 3 }, isOn: true, hosts: [{ port: 80 }] });
    await expect(loading).rejects.toMatchObject({ violations: [violation] });
  });

  it('accepts dotted names, names of Object.prototype, and any items for an empty list', async () => {
    const { config, publish } = world();
    await publish('retry: { max: 5 }\nhosts: { db.example.com: 2 }\nany: [1, a]');
    const defaults = { 'retry.max': 3, hosts: { 'db.example.com': 1 }, constructor: 'own', any: [] };
    const { value } = await config.ref('billing', defaults);
    expect(value).toEqual({
      'retry.max': 5,
      hosts: { 'db.example.com': 2 },
      constructor: 'own',
      any: [1, 'a'],
    });
  });

  const cyclic: Record<string, unknown> = {};
  cyclic['self'] = cyclic;

  it.for<[string, unknown, string]>([
    ['null', { a: { b: null } }, 'the default of a.b'],
    ['undefined', { a: undefined }, 'the default of a'],
    ['an empty object', { a: {} }, 'the default of a'],
    ['a date', { a: [new Date(0)] }, 'the default of a[0]'],
    ['NaN', { a: Number.NaN }, 'the default of a'],
    ['a schema as a member', { a: z.number() }, 'the default of a'],
    ['a mixed list', { a: ['x', 1] }, 'the default items of a'],
    ['items with other members', { a: [{ x: 1 }, { x: 1, y: 2 }] }, 'the default items of a'],
    ['a cycle', cyclic, 'the defaults are nested too deeply'],
    ['no defaults', undefined, 'the second argument'],
    ['no members', {}, 'the second argument'],
    ['a list', [1], 'the second argument'],
  ])('fails for %s, and suggests a schema', async ([, defaults, problem]) => {
    const loading = world().config.ref('billing', defaults as { a: 1 });
    await expect(loading).rejects.toThrow(`ref('billing'): ${problem}`);
    await expect(loading).rejects.toThrow('pass a schema');
  });

  it('is shared by equal defaults, and neither freezes nor follows the given object', async () => {
    const { config, publish } = world();
    const defaults = { retry: { max: 3, delay: 1 } };
    const first = await config.ref('billing', defaults);
    defaults.retry.max = 4;
    expect(await config.ref('shop/billing', { retry: { delay: 1, max: 3 } })).toBe(first);
    expect(await config.ref('billing', defaults)).not.toBe(first);
    expect(await config.ref('mail', { retry: { max: 3, delay: 1 } })).not.toBe(first);
    await publish('retry.delay: 2');
    expect(first.value).toEqual({ retry: { max: 3, delay: 2 } });
  });

  it('rebuilds a resource only for its own keys', async () => {
    const { config, publish } = world();
    const billing = await config.ref('billing', { db: { port: 1 }, fee: 1 });
    const built: number[] = [];
    await config.resource(billing, {
      name: 'db',
      keys: ['db'],
      create: ({ db }) => built.push(db.port),
      dispose() {},
    });
    for (const content of ['fee: 2', 'db.port: 2']) await publish(content);
    expect(built).toEqual([1, 2]);
  });

  it('declares each leaf to the config center', async () => {
    const center = new FakeCenter();
    const { config }: ConclaveClient = center.client({ report: true, build: 'one' });
    await config.ref('billing', { retry: { max: 3 }, hosts: ['a'] });
    await center.clock.advance(5_000);
    const row = await center.world.client().kv.get(declaredRowKey('dev', 'shop', 'one'));
    expect(JSON.parse(row!.text).namespaces['shop/billing']).toMatchObject({
      isOpen: false,
      keys: [
        { path: 'hosts', type: 'array', default: ['a'] },
        { path: 'retry.max', type: 'number', default: 3 },
      ],
    });
  });

  it('has the released values with the types of its defaults, in each notation', async () => {
    for (let seed = 1; seed <= 150; seed++) {
      const { defaults, released, expected, spoiled } = generated(seed);
      const { config, publish } = world();
      const leaves = [...flatten(released)];
      const hasLists = leaves.some(([, value]) => Array.isArray(value));
      if (seed % 3 === 0) await publish(JSON.stringify(released));
      else if (seed % 3 === 1 || hasLists) await publish(JSON.stringify(Object.fromEntries(leaves)));
      else
        await publish(leaves.map(([path, value]) => `${path}=${value as string}\n`).join(''), 'properties');
      const ref = await config.ref('billing', defaults as { a: 1 });
      expect(ref.value, `seed ${seed}`).toEqual(expected);
      await publish(JSON.stringify(spoiled));
      expect(ref.value, `seed ${seed}`).toEqual(expected);
    }
  });
});

describe('a ref of a schema', () => {
  it('has its output, and is shared by the same schema', async () => {
    const { config, publish } = world();
    const schema = z.object({ retry: z.object({ max: z.coerce.number().max(10) }) });
    await publish('retry.max=5', 'properties');
    const billing = await config.ref('billing', schema);
    await publish('retry.max=11', 'properties');
    expect(billing.value).toEqual({ retry: { max: 5 } });
    expect(await config.ref('billing', schema)).toBe(billing);
  });

  it('can be a function', async () => {
    const standard = { version: 1, vendor: 'test', validate: () => ({ value: { a: 1 } }) } as const;
    const schema = Object.assign(() => undefined, { '~standard': standard });
    expect((await world().config.ref('billing', schema)).value).toEqual({ a: 1 });
  });
});

it('infers the type of the value', async () => {
  const { config } = world();
  interface Limits {
    max: number;
    isOn: boolean;
  }
  const limits: Limits = { max: 1, isOn: true };
  const ref = await config.ref('billing', { limits, name: 'a', isOn: false, hosts: [{ port: 80 }], any: [] });
  expectTypeOf(ref.value).toEqualTypeOf<{
    readonly limits: { readonly max: number; readonly isOn: boolean };
    readonly name: string;
    readonly isOn: boolean;
    readonly hosts: readonly { readonly port: number }[];
    readonly any: readonly unknown[];
  }>();
  ref.current$.subscribe((value) => expectTypeOf(value).toEqualTypeOf<typeof ref.value>());
  // A release can have any string, whatever literal the default is.
  const literal = await config.ref('billing', { mode: 'fast', ports: [80] } as const);
  expectTypeOf(literal.value).toEqualTypeOf<{ readonly mode: string; readonly ports: readonly number[] }>();
  const checked = await config.ref('billing', z.object({ mode: z.enum(['fast', 'safe']).default('safe') }));
  expectTypeOf(checked.value.mode).toEqualTypeOf<'fast' | 'safe'>();
  const failures = await Promise.allSettled([
    // @ts-expect-error null declares no type.
    config.ref('billing', { a: { b: null } }),
    // @ts-expect-error Nor does a value that may be undefined.
    config.ref('billing', { a: undefined as string | undefined }),
    // @ts-expect-error Nor does an empty object.
    config.ref('billing', { a: {} }),
    // @ts-expect-error A release has no dates.
    config.ref('billing', { a: new Date(0) }),
    // @ts-expect-error The defaults are missing.
    config.ref('billing'),
  ]);
  expect(failures.map(({ status }) => status)).toEqual(Array(5).fill('rejected'));
});

interface Generated<T = ConfigValue> {
  readonly defaults: T;
  /** Some of the keys, each in one of its spellings. */
  readonly released: T;
  readonly expected: T;
  /** Like `released` with other values, one of which has a wrong type. */
  readonly spoiled: T;
}

/** Chooses the expected values first, and then their spellings, so it needs no conversion of its own. */
function generated(seed: number): Generated<ConfigTree> {
  let state = seed * 7_919;
  const below = (limit: number): number => (state = (state * 48_271) % 2_147_483_647) % limit;
  const oneOf = <T>(...choices: T[]): T => choices[below(choices.length)]!;
  const scalar = (type: number): Generated => {
    const [number, isOn] = [below(200) / 4 - 10, below(2) === 0];
    const words = isOn ? [true, 'YES', 'on', 1, '1'] : [false, 'No', 'off', 0, 'false'];
    return [
      { defaults: 7, released: oneOf<ConfigValue>(number, `${number}`), expected: number, spoiled: 'seven' },
      { defaults: oneOf(true, false), released: oneOf(...words), expected: isOn, spoiled: 2 },
      {
        defaults: 'text',
        released: oneOf<ConfigValue>(number, `${number}`),
        expected: `${number}`,
        spoiled: [1],
      },
    ][type]!;
  };
  const list = (): Generated => {
    const [type, isNested] = [below(3), below(2) === 0];
    const item = (value: ConfigValue): ConfigValue => (isNested ? { x: value } : value);
    const [sample, items] = [scalar(type), Array.from({ length: below(4) }, () => scalar(type))];
    return {
      defaults: [item(sample.defaults), item(sample.expected)],
      released: items.map(({ released }) => item(released)),
      expected: items.map(({ expected }) => item(expected)),
      spoiled: [item(sample.released), item(sample.spoiled)],
    };
  };
  const tree = (depth: number): Generated<ConfigTree> => {
    const [defaults, released, expected, spoiled] = Array.from(
      { length: 4 },
      (): Record<string, ConfigValue> => ({}),
    );
    const names = ['a', 'b', 'c', 'd'].slice(below(4));
    const wrong = oneOf(...names);
    for (const name of names) {
      const kind = below(depth < 3 ? 6 : 4);
      const member = kind < 3 ? scalar(kind) : kind === 3 ? list() : tree(depth + 1);
      const isReleased = below(4) > 0;
      defaults![name] = member.defaults;
      expected![name] = isReleased ? member.expected : member.defaults;
      if (isReleased) released![name] = member.released;
      if (name === wrong) spoiled![name] = member.spoiled;
    }
    return {
      defaults: defaults!,
      released: { ...released, unread: 'x' },
      expected: expected!,
      spoiled: spoiled!,
    };
  };
  return tree(1);
}
