import { plainToInstance, Transform, Type } from 'class-transformer';
import {
  Allow,
  IsDefined,
  IsInt,
  IsObject,
  IsOptional,
  Max,
  registerDecorator,
  ValidateIf,
  ValidateNested,
} from 'class-validator';
import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import { type ConfigClassRef, configClass, definitionOf } from '../../config/model/config-class.js';
import { FakeCenter } from '../../config/testing/fake-center.js';
import { ConfigClass, ConfigKey, Secret } from './decorators.js';

const namespace = 'shop';

class Tier {
  @IsInt() @Max(100) percent: number = 0;
}

/** A class with the property `x`, which has no annotation, as under tsx. */
function classWith(initial: unknown, ...decorators: PropertyDecorator[]): ConfigClassRef<object> {
  class Settings {
    x = initial;
  }
  for (const decorate of decorators) decorate(Settings.prototype, 'x');
  ConfigClass({ namespace })(Settings);
  return Settings;
}

function customRule(validate: () => boolean | Promise<boolean>, isAsync: boolean): PropertyDecorator {
  return ({ constructor: target }, name) =>
    registerDecorator({ target, propertyName: String(name), async: isAsync, validator: { validate } });
}

describe('a class fails to load', () => {
  it.each<[string, unknown, PropertyDecorator[], string]>([
    ['without a type', undefined, [ConfigKey('x')], 'has no known type'],
    ['with null as its default', null, [ConfigKey('x')], 'has no known type'],
    ['with only @Secret', undefined, [Secret()], 'has no known type'],
    ['with only @IsOptional', undefined, [IsOptional()], 'has no known type'],
    ['with only @IsDefined', undefined, [IsDefined()], 'has no known type'],
    ['with @ValidateNested and no class', [], [ValidateNested({ each: true })], 'has @ValidateNested()'],
    ['with an asynchronous validator', 1, [customRule(() => true, true)], 'has an asynchronous'],
    ['whose validator returns a promise', 1, [customRule(async () => true, false)], 'has an asynchronous'],
  ])('for a property %s', async (_, initial, decorators, problem) => {
    const loading = new FakeCenter().client().config.ref(classWith(initial, ...decorators));
    await expect(loading).rejects.toMatchObject({
      code: 'invalid-argument',
      problems: [expect.stringContaining(`Settings.x ${problem}`)],
    });
  });

  it.each<[string, unknown, PropertyDecorator[]]>([
    ['a validator', undefined, [IsObject()]],
    ['@Allow', undefined, [Allow()]],
    ['parse', undefined, [ConfigKey('x', { parse: String })]],
    ['@Transform', undefined, [ConfigKey('x'), Transform(({ value }) => value as unknown)]],
    ['@Type', undefined, [ValidateNested(), Type(() => Tier)]],
    ['a default that shows the class of its items', [new Tier()], [ValidateNested()]],
  ])('but not for a property with %s', (_, initial, decorators) => {
    expect(definitionOf(classWith(initial, ...decorators)).name).toBe('Settings');
  });

  it('with every problem of its nested classes', () => {
    class Pool {
      @ConfigKey('size', { env: 'SIZE', restartOnly: true }) size: number = 1;
      @ValidateNested() tiers: Tier[] = [];
    }
    expect(() => definitionOf(classWith(new Pool()))).toThrow(
      /Pool\.size .*'env'.*Pool\.size .*'restartOnly'.*Pool\.tiers has @ValidateNested/,
    );
  });

  it('for a @Transform that its schema would ignore', () => {
    @ConfigClass({ namespace, schema: z.looseObject({}) })
    class Settings {
      @Transform(() => 1) count: number = 0;
    }
    expect(() => definitionOf(Settings)).toThrow('Settings.count has a @Transform');
  });
});

describe('the rules of a nested class', () => {
  it.each<[string, unknown, PropertyDecorator[], object, string]>([
    ['without @ValidateNested', new Tier(), [], { percent: 500 }, 'x.percent'],
    ['in a list without @ValidateNested', [], [Type(() => Tier)], [{ percent: 500 }], 'x[0].percent'],
    [
      'in a list whose default shows the class',
      [new Tier()],
      [ValidateNested()],
      [{ percent: 500 }],
      'x[0].percent',
    ],
  ])('apply %s', (_, initial, decorators, x, path) => {
    expect(definitionOf(classWith(initial, ...decorators)).validate({ x: x as never })).toEqual({
      violations: [`${path}: must not be greater than 100, is 500`],
    });
  });

  it('do not apply while @ValidateIf switches the property off', () => {
    const type = classWith(
      new Tier(),
      ValidateIf(() => false),
    );
    expect(definitionOf(type).validate({ x: { percent: 500 } })).toHaveProperty('value.x.percent', 500);
  });

  class Renamed {
    @ConfigKey('max-idle') maxIdle: number = 1;
  }
  const toRenamed = Transform(({ value }) => plainToInstance(Renamed, value));

  it.each<[string, unknown, PropertyDecorator[], string]>([
    ['a record without a default', undefined, [ValidateNested({ each: true }), Type(() => Tier)], 'as a Map'],
    ['a record', {}, [ValidateNested(), Type(() => Tier)], 'declare the property as a Map'],
    [
      'a transform that returns a plain object',
      null,
      [ValidateNested(), Transform(() => ({}))],
      'plain object',
    ],
    ['a class that only a transform knows', null, [toRenamed], 'Renamed.maxIdle has a @ConfigKey'],
  ])('are not silently skipped for %s', (_, initial, decorators, message) => {
    expect(definitionOf(classWith(initial, ...decorators)).validate({ x: { eu: { percent: 500 } } })).toEqual(
      {
        violations: [expect.stringContaining(message)],
      },
    );
  });
});

describe('a class with a schema', () => {
  const schema = z.object({ host: z.string(), pool: z.object({}).optional() });
  class Pool {
    size = 1;
  }
  @ConfigClass({ namespace, schema })
  class Server {
    host = 'localhost';
    @ConfigKey('db.port') port: number = 5432;
    pool = new Pool();
  }

  it('rejects a property that has a value and is missing from the output', () => {
    const { validate } = definitionOf(Server);
    expect(validate({ host: 'db' })).toHaveProperty('value.port', 5432);
    expect(validate({ host: 'db', port: 6432 })).toEqual({
      violations: [
        expect.stringMatching(/^db\.port: Server\.port has a value, but the schema's output lacks it/),
      ],
    });
    expect(validate({ host: 'db', pool: { size: 2 } })).toEqual({
      violations: [expect.stringMatching(/^pool\.size: Pool\.size has a value/)],
    });
  });

  it('does so without decorators too', () => {
    const type = configClass({ name: 'Server', namespace, schema, properties: { host: {}, port: {} } });
    expect(definitionOf(type).validate({ host: 'db', port: 6432 })).toEqual({
      violations: [expect.stringMatching(/^port: Server\.port has a value/)],
    });
  });

  it('lets the transform of a class without decorators use up a property', () => {
    const toUrl = z.object({ host: z.string() }).transform(({ host }) => ({ url: `https://${host}` }));
    const type = configClass({ name: 'Server', namespace, schema: toUrl, properties: { host: {} } });
    expect(definitionOf(type).validate({ host: 'db' })).toEqual({ value: { url: 'https://db' } });
  });

  it('also runs its validators, and those of its nested classes', () => {
    const tier = z.object({ percent: z.coerce.number() });
    @ConfigClass({ namespace, schema: tier.extend({ tiers: z.array(tier) }) })
    class Discount extends Tier {
      @Type(() => Tier) tiers: Tier[] = [];
    }
    expect(definitionOf(Discount).validate({ percent: '500', tiers: [{ percent: '101' }] })).toEqual({
      violations: [
        'percent: must not be greater than 100, is 500',
        'tiers[0].percent: must not be greater than 100, is 101',
      ],
    });
  });
});

describe('a decorated subclass', () => {
  @ConfigClass({
    namespace,
    schema: z.object({ max: z.number().max(100) }),
    onInvalid: 'fail',
    restartOnly: true,
  })
  class Parent {
    max = 1;
  }

  it('inherits the options that it does not set', () => {
    @ConfigClass({ namespace: 'other' })
    class Moved extends Parent {}
    @ConfigClass({ restartOnly: false, onInvalid: undefined })
    class Live extends Parent {}
    expect(definitionOf(Moved)).toMatchObject({ namespace: 'other', onInvalid: 'fail', restartOnly: true });
    expect(definitionOf(Moved).validate({ max: 500 })).toHaveProperty('violations');
    expect(definitionOf(Live)).toMatchObject({ namespace, onInvalid: 'fail', restartOnly: false });
  });

  it('can read keys instead of the inherited namespace', () => {
    @ConfigClass({ keys: 'shop/', restartOnly: false })
    class FromKeys extends Parent {}
    expect(definitionOf(FromKeys)).toMatchObject({ keys: 'shop/', onInvalid: 'fail' });
    expect(definitionOf(FromKeys).namespace).toBeUndefined();
  });
});
