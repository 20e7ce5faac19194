import { Inject, Injectable, Module } from '@nestjs/common';
import { ConfigModule, ConfigService } from '@nestjs/config';
import { Test } from '@nestjs/testing';
import { Transform } from 'class-transformer';
import * as fc from 'fast-check';
import { Buffer } from 'node:buffer';
import { expect, it } from 'vitest';
import { z } from 'zod';
import { type ConclaveClient } from '../../client.js';
import { configClass, type ConfigClassRef } from '../../config/model/config-class.js';
import { type ConfigChange, type ConfigRef } from '../../config/serving/config-ref.js';
import { FakeCenter } from '../../config/testing/fake-center.js';
import { LogLines } from '../methods/testing/nest-world.js';
import { ConclaveModule } from '../module/conclave.module.js';
import { getConclaveToken, getConfigProxyToken, getConfigToken } from '../module/tokens.js';
import { connectedTo } from '../testing/connected-to.js';
import { ConfigClass, ConfigKey } from './decorators.js';
import { OnConfigChange } from './on-config-change.js';

type Input = Record<string, number>;
type Values = Record<string, unknown>;

class Private {
  // oxlint-disable-next-line conclave/no-restricted-syntax -- the content must be invisible at run time
  readonly #text: string;
  constructor(text: string) {
    this.#text = text;
  }
  reveal() {
    return this.#text;
  }
}

const texts = new WeakMap<object, string>();
class Compiled {
  constructor(text: string) {
    texts.set(this, text);
  }
  reveal() {
    return texts.get(this);
  }
}

class Public {
  constructor(readonly text: string) {}
}

const textOf = (input: unknown) => JSON.stringify(input);
const conversion = <T>(convert: (input: Input) => T, show: (value: T) => unknown) => ({
  convert: (input: unknown) => convert(input as Input),
  show: (value: unknown) => textOf(show(value as T)),
});

/** `show` reads a value as an application would, and shares nothing with the SDK's comparison. Some lose information. */
const conversions = {
  none: conversion((input) => input, Object.entries),
  list: conversion((input) => [input], textOf),
  set: conversion((input) => new Set(Object.keys(input)), Array.from),
  map: conversion((input) => new Map(Object.entries(input)), Array.from),
  date: conversion((input) => new Date(input['x'] ?? 0), Number),
  url: conversion((input) => new URL(`postgres://shop:${input['y']}@db.test`), String),
  pattern: conversion((input) => new RegExp(Object.keys(input).join('|')), String),
  bytes: conversion((input) => Buffer.from(Object.values(input)), Array.from),
  public: conversion((input) => new Public(String(input['x'])), textOf),
  private: conversion(
    (input) => new Private(textOf(input)),
    (value) => value.reveal(),
  ),
  compiled: conversion(
    (input) => ({ inner: new Compiled(textOf(input)) }),
    ({ inner }) => inner.reveal(),
  ),
  closure: conversion(
    (input) => () => textOf(input),
    (value) => value(),
  ),
};
type Kind = keyof typeof conversions;
const keys = ['a', 'b'] as const;
type Kinds = Record<(typeof keys)[number], Kind>;

const byKey = <T>(make: (key: keyof Kinds) => T) => ({ a: make('a'), b: make('b') });
const schemaOf = (kinds: Kinds) =>
  z.object(byKey((key) => z.unknown().transform<unknown>(conversions[kinds[key]].convert)));
const both = ({ a, b }: Values) => ({ ...(a as Input), [textOf(b)]: 0 });

function decorated(decorators: (key: keyof Kinds) => PropertyDecorator[], schema?: z.ZodType) {
  class Settings {}
  for (const key of keys) for (const decorate of decorators(key)) decorate(Settings.prototype, key);
  ConfigClass({ namespace: 'main', ...(schema && { schema }) })(Settings);
  return Settings;
}

const plain = { name: 'Settings', namespace: 'main', properties: { a: {}, b: {} } };
const styles = {
  parse: (kinds: Kinds) =>
    configClass({
      ...plain,
      properties: byKey((key) => ({ parse: conversions[kinds[key]].convert })),
      validate: (value) => ({ value }),
    }),
  schema: (kinds: Kinds) => configClass({ ...plain, schema: schemaOf(kinds) }),
  decoratedSchema: (kinds: Kinds) => decorated((key) => [ConfigKey(key)], schemaOf(kinds)),
  transform: (kinds: Kinds) =>
    decorated((key) => [ConfigKey(key), Transform(({ value }) => conversions[kinds[key]].convert(value))]),
  derivedByTransform: (kinds: Kinds) =>
    decorated((key) => [
      ConfigKey(key),
      Transform(({ value, obj }) => conversions[kinds[key]].convert(key === 'a' ? both(obj) : value)),
    ]),
  derivedBySchema: (kinds: Kinds) =>
    decorated(
      (key) => [ConfigKey(key)],
      z
        .object({ a: z.unknown(), b: z.unknown() })
        .transform((all) => byKey((key) => conversions[kinds[key]].convert(both(all)))),
    ),
};

/** A provider that reads in its constructor, and keeps the value until its handler runs. */
function followerOf(Settings: ConfigClassRef<Values>, key: string) {
  @Injectable()
  class Follower {
    kept: unknown;
    calls = 0;
    constructor(@Inject(getConfigToken(Settings)) ref: ConfigRef<Values>) {
      this.kept = ref.value[key];
    }
    @OnConfigChange(Settings, { keys: [key] })
    follow({ current }: ConfigChange<Values>) {
      this.kept = current[key];
      this.calls += 1;
    }
  }
  return Follower;
}

@Module({ providers: [{ provide: 'own', useClass: ConfigService }] })
class OwnService {}

async function start(
  center: FakeCenter,
  style: keyof typeof styles,
  kinds: Kinds,
  whileStarting?: () => Promise<void>,
) {
  const Settings = styles[style](kinds) as ConfigClassRef<Values>;
  const followers = byKey((key) => followerOf(Settings, key));
  const imports = [
    ConfigModule.forRoot({ ignoreEnvFile: true }),
    ConclaveModule.forRoot(connectedTo(center, { cache: false })),
    ConclaveModule.forFeature([Settings]),
    OwnService,
  ];
  const app = await Test.createTestingModule({ imports, providers: Object.values(followers) })
    .setLogger(new LogLines())
    .compile();
  await whileStarting?.();
  await app.init();
  const ref = app.get<ConfigRef<Values>>(getConfigToken(Settings));
  const { config } = app.get<ConclaveClient>(getConclaveToken());
  const [selected, built] = [byKey((): unknown[] => []), byKey((): unknown[] => [])];
  for (const key of keys) {
    ref.select((value) => value[key]).subscribe((part) => selected[key].push(part));
    await config.resource(ref, {
      name: key,
      keys: [key],
      create: (value) => built[key].push(value[key]),
      dispose() {},
    });
  }
  await center.clock.advance(10);
  const read = (key: keyof Kinds) => {
    const { show } = conversions[kinds[key]];
    return {
      ref: show(ref.value[key]),
      proxy: show(app.get<Values>(getConfigProxyToken(Settings))[key]),
      select: show(selected[key].at(-1)),
      resource: show(built[key].at(-1)),
      handler: show(app.get(followers[key]).kept),
      services: textOf([app.get(ConfigService).get(key), app.get<ConfigService>('own').get(key)]),
      document: textOf(config.current('main')?.tree[key]),
    };
  };
  const calls = (key: keyof Kinds) => [
    app.get(followers[key]).calls,
    selected[key].length,
    built[key].length,
  ];
  return { read: () => byKey(read), calls: () => byKey(calls), close: () => app.close() };
}

const input = fc
  .uniqueArray(fc.tuple(fc.constantFrom('x', 'y'), fc.integer({ min: 1, max: 2 })), {
    minLength: 1,
    selector: ([name]) => name,
  })
  .map((entries): Input => Object.fromEntries(entries));
const step = fc.oneof(
  fc.record({ set: fc.constantFrom(...keys, 'unrelated'), input }),
  fc.record({ reverse: fc.constantFrom(...keys) }),
  fc.record({ rollBack: fc.nat(5) }),
);
type Step = typeof step extends fc.Arbitrary<infer T> ? T : never;

function after(history: readonly Record<string, Input>[], next: Step): Record<string, Input> {
  const current = history.at(-1)!;
  if ('set' in next) return { ...current, [next.set]: next.input };
  if ('rollBack' in next) return history[next.rollBack % history.length]!;
  return { ...current, [next.reverse]: Object.fromEntries(Object.entries(current[next.reverse]!).reverse()) };
}

const kind = fc.constantFrom(...(Object.keys(conversions) as Kind[]));
const scenario = fc.record({
  kinds: fc.record({ a: kind, b: kind }),
  duringStartup: fc.array(step, { maxLength: 2 }),
  steps: fc.array(step, { minLength: 1, maxLength: 6 }),
});

it.for(Object.keys(styles) as (keyof typeof styles)[])(
  'a running instance reads what a new one does, and reacts exactly to its own changes: %s',
  async (style) => {
    const property = fc.property(scenario, async ({ kinds, duringStartup, steps }) => {
      const center = new FakeCenter();
      const history: Record<string, Input>[] = [{ a: { x: 1, y: 2 }, b: { y: 1, x: 2 } }];
      const publish = async (...all: readonly Step[]) => {
        for (const next of all) {
          history.push(after(history, next));
          center.publish({ main: { format: 'json', content: textOf(history.at(-1)) } });
          await center.clock.advance(10);
        }
      };
      await publish({ rollBack: 0 });
      const running = await start(center, style, kinds, () => publish(...duringStartup));
      for (const next of steps) {
        const [before, calls] = [running.read(), running.calls()];
        await publish(next);
        const fresh = await start(center, style, kinds);
        const expected = fresh.read();
        await fresh.close();
        expect(running.read()).toEqual(expected);
        expect(running.calls()).toEqual(
          byKey((key) => calls[key].map((count) => count + Number(before[key].ref !== expected[key].ref))),
        );
      }
      await running.close();
    });
    await fc.assert(property, { numRuns: process.env['CONCLAVE_FULL'] === '1' ? 200 : 15 });
  },
);
