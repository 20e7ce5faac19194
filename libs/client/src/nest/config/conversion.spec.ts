import { Expose, Transform, Type } from 'class-transformer';
import {
  IsBoolean,
  IsBooleanString,
  IsIn,
  IsInt,
  IsOptional,
  IsString,
  Min,
  ValidateIf,
  ValidateNested,
} from 'class-validator';
import { describe, expect, it } from 'vitest';
import { type ConfigTree, type ConfigValue } from '@conclave/config-model';
import { type ConfigClassRef, definitionOf } from '../../config/model/config-class.js';
import { FakeCenter } from '../../config/testing/fake-center.js';
import { validateDecorated } from './class-validation.js';
import { ConfigClass, ConfigKey, Secret } from './decorators.js';
import { rulesOf } from './validation-rules.js';

interface Outcome {
  readonly value?: object;
  readonly violations?: readonly string[];
}

function outcomeOf(type: ConfigClassRef<object>, values: ConfigTree): Outcome {
  ConfigClass({ namespace: 'env' })(type);
  const result = definitionOf(type).validate(values);
  return 'violations' in result ? result : { value: { ...result.value } };
}

/** A class with the property `x`. @param designed its `design:type`; undefined as with esbuild. */
function classWith(
  designed: unknown,
  initial: unknown,
  decorators: readonly PropertyDecorator[],
): ConfigClassRef<object> {
  class Settings {
    x = initial;
  }
  if (designed !== undefined) Reflect.defineMetadata('design:type', designed, Settings.prototype, 'x');
  for (const decorate of decorators) decorate(Settings.prototype, 'x');
  return Settings;
}

const isTrue = Transform(({ value }) => value === 'true');
const unchanged = Transform(({ value }) => value as unknown);
const split = Transform(({ value }) => String(value).split(','));
const each = { each: true };
const unlessEmpty = ValidateIf(({ x }: { x: unknown }) => x !== '');
const unlessNumber = ValidateIf(({ x }: { x: unknown }) => typeof x !== 'number');

type Row = [
  title: string,
  designed: unknown,
  initial: unknown,
  decorators: PropertyDecorator[],
  stored: ConfigValue,
  expected: unknown,
];

describe('the conversion of a property', () => {
  it.each<Row>([
    ['a boolean by its type', Boolean, true, [], ' OFF', false],
    ['a boolean by its validator', undefined, true, [IsBoolean()], 'no', false],
    ['an optional boolean by its validator', Object, undefined, [IsOptional(), IsBoolean()], 1, true],
    ['a boolean with @Type', Boolean, true, [Type(() => Boolean)], 'false', false],
    ['a number by its type', Number, 1, [], '0x10', 16],
    ['a string by its type', String, 'a', [], 5, '5'],
    ['a string by its validator', Object, 'a', [IsString()], true, 'true'],
    ['a bigint', BigInt, 1n, [], '7', 7n],
    ['a bigint that is stored as a number', BigInt, 1n, [], 7, 7n],
    ['an inferred bigint', Object, 1n, [], 7, 7n],
    ['an empty bigint', BigInt, 1n, [], '', 1n],
    ['a boolean by its default', Object, true, [], 'off', false],
    ['a boolean by its default, without metadata', undefined, true, [], 'FALSE', false],
    ['a boolean by the default of @ConfigKey', Object, null, [ConfigKey('x', { default: true })], 0, false],
    ['a boolean by @Type alone', undefined, undefined, [Type(() => Boolean)], 'no', false],
    ['an empty boolean by its default', Object, true, [], '', false],
    ['an empty number by its default', undefined, 1, [], '', 1],
    ['a string by its default', Object, 'all', [], 5, '5'],
    ['a union with @IsIn', Object, false, [IsIn([false, 'off'])], 'off', 'off'],
    ['a union with @IsIn', Object, true, [IsIn([false, 'off'])], 'false', false],
    ['a union with @ValidateIf', Object, 1, [unlessNumber, IsString()], 'auto', 'auto'],
    ['a union with @ValidateIf', Object, 1, [unlessNumber, IsString()], '5', 5],
    ['a union with @Transform', Object, 1, [unchanged], 'auto', 'auto'],
    ['a union with @Transform', Object, false, [unchanged], 'off', 'off'],
    ['a list that a @Transform splits', Array, [], [split, IsInt(each)], '1,2', [1, 2]],
    [
      'the items of a list by their validator',
      Object,
      undefined,
      [IsBoolean(each)],
      ['off', 1],
      [false, true],
    ],
    ['the items of a list by @Type', Array, [], [Type(() => Boolean)], ['off', 'on'], [false, true]],
    ['the items of a list by its default', Object, [80], [], ['81'], [81]],
    ['the items of a mixed list', Object, [80, 'a'], [], ['81', 2], ['81', 2]],
    [
      'the members of an object by its default',
      Object,
      { a: true, b: 1 },
      [],
      { a: 'off', b: '', c: '1' },
      { a: false, b: 1, c: '1' },
    ],
    ['a set by its type', Set, undefined, [IsInt(each)], ['1', 1, 2], new Set([1, 2])],
    ['a set by its default', undefined, new Set(), [], ['a'], new Set(['a'])],
    ['a map by its type', Map, undefined, [], { a: 1 }, new Map([['a', 1]])],
    ['a map by its default', Object, new Map([['a', true]]), [], { b: 'off' }, new Map([['b', false]])],
    ['a date with @Type', Date, undefined, [Type(() => Date)], '2027-01-08', new Date('2027-01-08')],
    ['a string that @ValidateIf allows to be a number', Object, undefined, [unlessNumber, IsString()], 5, 5],
    ['a @Transform', Boolean, false, [isTrue], 'true', true],
    ['a @Transform', Boolean, false, [isTrue], 'on', false],
    ['a @Transform to another type', String, 'a', [Transform(({ value }) => Number(value))], '5', 5],
    ['a number with a default', Number, 10, [IsInt()], '', 10],
    ['a number without a validator', Number, 10, [], '', 10],
    ['a number with the default of @ConfigKey', Number, 10, [ConfigKey('x', { default: 3 }), IsInt()], '', 3],
    ['an optional number', Number, undefined, [IsOptional(), IsInt()], '', undefined],
    ['a number whose @Type gives a valid 0', Number, 10, [Type(() => Number), IsInt()], '', 0],
    ['a number whose @Type gives an invalid 0', Number, 10, [Type(() => Number), Min(1)], '', 10],
    ['a boolean with a validator', Boolean, true, [IsBoolean()], '', true],
    ['a boolean without a validator, which stays off', Boolean, true, [], '', false],
    ['a boolean with a @Transform, which stays off', Boolean, true, [isTrue, IsBoolean()], '', false],
    ['a string', String, 'api', [IsString()], '', ''],
  ])('%s (%$)', (_, designed, initial, decorators, x, expected) => {
    expect(outcomeOf(classWith(designed, initial, decorators), { x })).toEqual({ value: { x: expected } });
  });

  it.each<Row>([
    ['a boolean', Boolean, false, [], 'maybe', 'x: must be a boolean (true, false, 1, 0, yes, no, on, off)'],
    ['a boolean that is stored as a number', Boolean, false, [], 2, 'must be a boolean'],
    [
      'a boolean with @Type',
      Boolean,
      false,
      [Type(() => Boolean), IsBoolean()],
      'maybe',
      'must be a boolean',
    ],
    ['a boolean by its default', Object, false, [], 'auto', 'like its default; declare a union with @IsIn'],
    ['a type that its validator contradicts', Boolean, undefined, [IsBooleanString()], '0', 'boolean string'],
    ['a number', Number, 1, [], '5s', 'x: must be a number'],
    ['a number by its default', undefined, 1, [], '30s', 'x: must be a number'],
    ['a number that is stored as a list', Number, 1, [], [1], 'x: must be a number'],
    ['a number that is null', Number, 1, [], null, 'x: must be a number'],
    ['a string that is stored as an object', String, '', [], { a: 1 }, 'x: must be a string'],
    ['a bigint', BigInt, 1n, [], 'many', 'x: must be a bigint'],
    ['a bigint that is stored as a fraction', BigInt, 1n, [], 1.5, 'x: must be a bigint'],
    ['a number with @Type', Number, 1, [Type(() => Number)], 'many', 'x: must be a number'],
    [
      'a number that may be empty, but not missing',
      Number,
      undefined,
      [unlessEmpty, IsInt()],
      '',
      'a number',
    ],
    ['a list', Array, [], [IsString(each)], 'a,b', 'x: must be a list'],
    ['a list by its validator', undefined, undefined, [IsString(each)], 'a', 'x: must be a list'],
    ['a list by its default', Object, [], [], '[1]', 'x: must be a list'],
    ['a list that a @Transform leaves as text', Array, [], [unchanged], 'a,b', 'x: must be a list'],
    ['an item', Object, [1], [], [2, 'many'], 'x[1]: must be a number'],
    ['a set', Set, undefined, [], 'a', 'x: must be a list'],
    ['a map', Map, undefined, [], ['a'], 'x: must be an object'],
    ['an object', Object, {}, [], 'a', 'x: must be an object'],
    ['a member', Object, { a: 1 }, [], { a: 'many' }, 'x.a: must be a number'],
    ['a date without a conversion', Date, undefined, [], '2027-01-08', 'class Date'],
    ['an invalid date', Date, undefined, [Type(() => Date)], 'soon', 'class Date'],
    ['a field without a decorator or a type', undefined, null, [], 'off', 'Settings.x has no known type'],
  ])('rejects what does not convert, in %s', (_, designed, initial, decorators, x, expected) => {
    const outcome = outcomeOf(classWith(designed, initial, decorators), { x });
    expect(outcome).toEqual({ violations: [expect.stringContaining(expected as string)] });
  });

  it('rejects the same text at a start as in a later release', async () => {
    const type = classWith(Object, 1_000, []);
    ConfigClass({ namespace: 'env' })(type);
    const center = new FakeCenter();
    center.publish({ env: { content: 'x: 2000' } });
    const ref = await center.client({ cache: false }).config.ref(type);
    center.publish({ env: { content: 'x: 30s' } });
    await center.clock.settle();
    expect(ref.value).toEqual({ x: 2_000 });
    await expect(center.client({ cache: false }).config.ref(type)).rejects.toThrow('x: must be a number');
  });

  it('converts the value of a setter', () => {
    class Settings {
      last: unknown;
      @ConfigKey('enabled') set enabled(value: boolean) {
        this.last = value;
      }
    }
    expect(outcomeOf(Settings, { enabled: 'off' })).toEqual({ value: { last: false } });
  });

  it('reports a required empty number, and no optional one', () => {
    class Ports {
      @IsInt() required!: number;
      @IsOptional() @IsInt() optional?: number;
    }
    expect(outcomeOf(Ports, { required: '', optional: '' })).toEqual({
      violations: ["required: must be an integer number, is ''"],
    });
  });

  it('applies to nested classes and lists, and names no value in its message', () => {
    class Pool {
      @IsInt() max: number = 5;
      @Secret() isShared: boolean = false;
    }
    @ConfigClass({ namespace: 'env' })
    class Database {
      @ConfigKey('db.main') @ValidateNested() main: Pool = Object.assign(new Pool(), { max: 9 });
      @ValidateNested() @Type(() => Pool) replicas: Pool[] = [];
    }
    const valuesWith = (isShared: string): ConfigTree => ({
      main: { max: '', isShared },
      replicas: [{ isShared: 'on' }, { max: '', isShared }],
    });
    expect(definitionOf(Database).validate(valuesWith('no'))).toMatchObject({
      value: { main: { max: 9, isShared: false }, replicas: [{ isShared: true }, { max: 5 }] },
    });
    const expected = 'must be a boolean (true, false, 1, 0, yes, no, on, off)';
    expect(definitionOf(Database).validate(valuesWith('hunter2'))).toEqual({
      violations: [`db.main.isShared: ${expected}`, `replicas[1].isShared: ${expected}`],
    });
  });

  it('reads the store, and not the default, if the variable in env is empty', async () => {
    @ConfigClass({ namespace: 'env' })
    class Server {
      @ConfigKey('port', { env: 'PORT' }) @IsInt() port: number = 80;
    }
    const center = new FakeCenter();
    center.publish({ env: { content: 'port: 8080' } });
    const { value } = await center.client({ environment: { PORT: '' } }).config.ref(Server);
    expect(value.port).toBe(8080);
  });

  it("prefers the application's own value to the default if the store's text is empty", () => {
    const configClass = classWith(Number, 80, [ConfigKey('x', { env: 'PORT' }), IsInt()]);
    const decorated = { configClass, paths: new Map(), parsed: new Set<string>() };
    const results = ['3000', ''].map((own) =>
      validateDecorated(decorated, { x: '' }, { isVariable: () => false, own: () => own, stored: () => '' }),
    );
    expect(results).toEqual([{ value: { x: 3000 } }, { value: { x: 80 } }]);
  });

  it.each([
    ['a variable, without a validator', [], { PORT: '' }, 8080, 8080],
    ['the store', [IsInt()], {}, '', 3000],
    ['both', [IsInt()], { PORT: '' }, '', 3000],
  ])('reads the next source after the empty text of %s', async (_, rules, environment, stored, expected) => {
    const type = classWith(Number, 80, [ConfigKey('x', { env: 'PORT' }), ...rules]);
    ConfigClass({ namespace: 'env' })(type);
    const center = new FakeCenter();
    center.publish({ env: { content: `x: ${JSON.stringify(stored)}` } });
    const { value } = await center.client({ environment, moduleValues: () => 3000 }).config.ref(type);
    expect(value).toEqual({ x: expected });
  });
});

describe('a @Transform that throws', () => {
  const checked = Transform(({ value }) => {
    if (value === 'bad') throw new Error('bad is not allowed');
    return value as unknown;
  });

  it('is reported with its key, in nested classes too, and without a secret', () => {
    class Item {
      @checked name: string = '';
    }
    class Settings {
      @ConfigKey('app.mode') @checked mode: string = '';
      @Transform(({ obj }) => (obj as Settings).mode.length) length: number = 0;
      @Secret() @checked key: string = '';
      @ValidateNested() item: Item = new Item();
      @ValidateNested() @Type(() => Item) items: Item[] = [];
    }
    const values = {
      mode: 'bad',
      length: 1,
      key: 'bad',
      item: { name: 'bad' },
      items: [{ name: 'a' }, { name: 'bad' }],
    };
    expect(outcomeOf(Settings, values).violations).toEqual([
      'app.mode: bad is not allowed',
      'key: cannot be transformed',
      'item.name: bad is not allowed',
      'items[1].name: bad is not allowed',
    ]);
  });

  it('is not blamed on the other keys if it has @Expose', () => {
    class Settings {
      other = 1;
      @Expose() @checked mode: string = '';
    }
    expect(outcomeOf(Settings, { other: 2, mode: 'bad' }).violations).toEqual(['mode: bad is not allowed']);
  });
});

it('converts the properties of the classes in a Map or a Set', () => {
  class Tenant {
    @IsInt() port: number = 1;
    @ConfigKey('isActive') isActive: boolean = true;
  }
  class Settings {
    @ValidateNested() @Type(() => Tenant) byName: Map<string, Tenant> = new Map();
    @ValidateNested() @Type(() => Tenant) all: Set<Tenant> = new Set();
  }
  const stored = { a: { port: '80', isActive: 'off' }, b: { port: '', isActive: '' } };
  const converted = { a: { port: 80, isActive: false }, b: { port: 1, isActive: false } };
  expect(outcomeOf(Settings, { byName: stored, all: Object.values(stored) })).toEqual({
    value: { byName: new Map(Object.entries(converted)), all: new Set(Object.values(converted)) },
  });
});

it('converts the classes in a Map that has no annotation', () => {
  class Tenant {
    port = 1;
  }
  const Settings = classWith(undefined, new Map(), [ValidateNested(), Type(() => Tenant)]);
  const { value } = outcomeOf(Settings, { x: { a: { port: '80' } } });
  expect(value).toStrictEqual({ x: new Map([['a', Object.assign(new Tenant(), { port: 80 })]]) });
});

describe('a class whose constructor needs arguments', () => {
  class Version {
    readonly major: number;
    constructor(text: string) {
      this.major = Number(text.split('.')[0]);
    }
  }

  it('can be the initializer of a property', () => {
    const Settings = classWith(Version, new Version('1.0'), []);
    expect(outcomeOf(Settings, {})).toEqual({ value: { x: { major: 1 } } });
  });

  it('can be the result of a @Transform', () => {
    const Settings = classWith(Version, undefined, [Transform(({ value }) => new Version(value))]);
    expect(outcomeOf(Settings, { x: '2.1' })).toEqual({ value: { x: { major: 2 } } });
  });
});

describe('a RegExp in a default', () => {
  it('keeps its pattern when a release sets another member of its object', () => {
    const Settings = classWith(Object, { allow: /^eu-/i, deny: [/test/], max: 1 }, []);
    expect(outcomeOf(Settings, { x: { max: 2 } })).toEqual({
      value: { x: { allow: /^eu-/i, deny: [/test/], max: 2 } },
    });
  });
});

describe('the objects in a default list', () => {
  const Rules = classWith(
    Object,
    [
      { enabled: false, id: 1 },
      { enabled: true, id: 'a', ports: [1] },
    ],
    [],
  );

  it('declare the types of the members on which they agree', () => {
    expect(outcomeOf(Rules, { x: [{ enabled: 'off', id: '7', ports: ['80'], other: '1' }] })).toEqual({
      value: { x: [{ enabled: false, id: '7', ports: [80], other: '1' }] },
    });
  });

  it('reject a member that does not convert', () => {
    expect(outcomeOf(Rules, { x: [{ enabled: 'maybe' }] })).toEqual({
      violations: [expect.stringMatching(/^x\[0\]\.enabled: must be a boolean/)],
    });
  });
});

it('rejects a list for a property with @Type whose default is a single value', () => {
  class Pool {
    size = 1;
  }
  const outcomes = [
    outcomeOf(classWith(undefined, 5, [Type(() => Number)]), { x: [1] }),
    outcomeOf(classWith(undefined, new Pool(), [Type(() => Pool), ValidateNested()]), { x: [{ size: 5 }] }),
  ];
  expect(outcomes).toEqual([
    { violations: [expect.stringContaining('must be a number')] },
    { violations: [expect.stringContaining('must be an object of the class Pool')] },
  ]);
});

it("keeps the default's type with an @IsOptional whose rule has no name, as in class-validator 0.14.1", () => {
  const Settings = classWith(Object, true, [IsOptional()]);
  for (const rule of rulesOf(Settings)) Reflect.set(rule, 'name', undefined);
  expect(outcomeOf(Settings, { x: 'off' })).toEqual({ value: { x: false } });
});
