import { Expose, Transform, Type } from 'class-transformer';
import {
  IsBoolean,
  IsBooleanString,
  IsInt,
  IsOptional,
  IsString,
  Min,
  ValidateIf,
  ValidateNested,
} from 'class-validator';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { type ConfigTree } from '@conclave/config-model';
import { type ConfigClassRef, definitionOf } from '../../config/model/config-class.js';
import { FakeCenter } from '../../config/testing/fake-center.js';
import { unconvertedIn } from '../../config/values/unconverted-text.js';
import { logger } from '../module/logger.js';
import { validateDecorated } from './class-validation.js';
import { ConfigClass, ConfigKey, Secret } from './decorators.js';

interface Outcome {
  readonly value?: object;
  readonly unconverted?: readonly string[];
  readonly violations?: readonly string[];
}

function outcomeOf(type: ConfigClassRef<object>, values: ConfigTree): Outcome {
  ConfigClass({ namespace: 'env' })(type);
  const result = definitionOf(type).validate(values);
  if ('violations' in result) return result;
  const unconverted = unconvertedIn(result.value).map(({ path, text }) => `${path}=${text}`);
  return { value: { ...result.value }, ...(unconverted.length > 0 && { unconverted }) };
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
const unlessEmpty = ValidateIf(({ x }: { x: unknown }) => x !== '');
const unlessNumber = ValidateIf(({ x }: { x: unknown }) => typeof x !== 'number');

type Row = [
  title: string,
  designed: unknown,
  initial: unknown,
  decorators: PropertyDecorator[],
  stored: string | number | boolean,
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
    ['a bigint whose validator needs a number', BigInt, 1n, [IsInt()], 7, 7],
    ['an empty bigint', BigInt, 1n, [], '', 1n],
    ['an inferred boolean', Object, true, [], 'false', false],
    ['an inferred boolean', Object, true, [], 'off', 'off'],
    ['an inferred number', undefined, 1, [], '', ''],
    ['an inferred string', Object, 'all', [], 5, 5],
    ['a string that @ValidateIf allows to be a number', Object, undefined, [unlessNumber, IsString()], 5, 5],
    ['a type that its validator contradicts', Boolean, undefined, [IsBooleanString()], '1', '1'],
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
    ['a boolean', Boolean, false, [], 'maybe', 'maybe'],
    ['a boolean that is stored as a number', Boolean, false, [], 2, 2],
    ['a boolean with @Type', Boolean, false, [Type(() => Boolean), IsBoolean()], 'maybe', true],
    ['a number', Number, 1, [], '5s', '5s'],
    ['a bigint', BigInt, 1n, [], 'many', 'many'],
    ['a bigint that is stored as a fraction', BigInt, 1n, [], 1.5, 1.5],
    ['a number with @Type', Number, 1, [Type(() => Number)], 'many', NaN],
    ['a number that may be empty, but not missing', Number, undefined, [unlessEmpty, IsInt()], '', ''],
  ])('marks what does not convert, in %s', (_, designed, initial, decorators, x, expected) => {
    const outcome = outcomeOf(classWith(designed, initial, decorators), { x });
    expect(outcome).toEqual({ value: { x: expected }, unconverted: [`x=${x}`] });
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
    const values: ConfigTree = {
      main: { max: '', isShared: 'hunter2' },
      replicas: [{ isShared: 'on' }, { max: '', isShared: 'x' }],
    };
    const { value } = definitionOf(Database).validate(values) as { value: Database };
    expect(value).toMatchObject({ main: { max: 9 }, replicas: [{ isShared: true }, { max: 5 }] });
    const expected = 'must be a boolean (true, false, 1, 0, yes, no, on, off)';
    expect(unconvertedIn(value)).toEqual([
      { path: 'db.main.isShared', text: 'hunter2', message: `db.main.isShared: ${expected}` },
      { path: 'replicas[1].isShared', text: 'x', message: `replicas[1].isShared: ${expected}` },
    ]);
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
      validateDecorated(decorated, { x: '' }, { isVariable: () => false, own: () => own }),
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

  it('warns once of a value that does not have its inferred type', () => {
    const warn = vi.spyOn(logger, 'warn').mockReturnValue();
    onTestFinished(() => warn.mockRestore());
    const type = classWith(Object, false, []);
    outcomeOf(type, { x: 'true' });
    expect(warn).not.toHaveBeenCalled();
    for (const x of ['off', 'on']) outcomeOf(type, { x });
    expect(warn.mock.calls).toEqual([
      [expect.stringMatching(/^Settings\.x holds a string.*@IsBoolean\(\) \(type-inferred\)$/)],
    ]);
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
