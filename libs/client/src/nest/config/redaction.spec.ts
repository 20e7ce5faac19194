import { Transform, Type } from 'class-transformer';
import { Equals, IsInt, Matches, Max, MaxLength, ValidateBy, ValidateNested } from 'class-validator';
import { inspect } from 'node:util';
import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import { configClass, type ConfigClassRef, definitionOf } from '../../config/model/config-class.js';
import { sealSecret } from '../../config/model/secret-keys.js';
import { FakeCenter } from '../../config/testing/fake-center.js';
import { ConfigClass, ConfigKey, Secret } from './decorators.js';

const key = Buffer.alloc(32, 7);
const namespace = 'billing';

/** Starts an application with an invalid release, and returns everything that it reports. */
async function reported(Class: ConfigClassRef<object>, secret: string, rest = '') {
  const center = new FakeCenter();
  const id = { env: 'dev', app: 'shop', namespace };
  const content = `db: { pw: "${sealSecret('k1', key, { id, path: 'db.pw' }, secret)}" }\n${rest}`;
  center.publish({ billing: { content } });
  const client = center.client({ secretKeys: { k1: key }, report: true });
  const failure = client.config.ref(Class).then(() => expect.unreachable(), String);
  await center.clock.advance(10_000);
  const text = [await failure, ...center.warnings.map(({ message }) => message)].join('\n');
  await client.close();
  return text;
}

describe('violations of a class that reads an encrypted value', () => {
  @ConfigClass({ namespace })
  class Short {
    @ConfigKey('db.pw') @MaxLength(5) password!: string;
  }

  @ConfigClass({ namespace })
  class Parsed {
    @ConfigKey('db.pw', { parse: (text) => JSON.parse(String(text)) as unknown }) account!: unknown;
    @ConfigKey('retry.max', { default: 1 }) @Max(10) max!: number;
  }

  it.each([
    ['truncated', `planted${'y'.repeat(120)}`],
    ['escaped', 'planted\\\n'],
    ['quoted in full', 'planted'],
  ])('name the path, and not a value that is %s', async (_how, secret) => {
    const text = await reported(Short, secret);
    expect(text).toContain('db.pw: ');
    expect(text).not.toContain('planted');
  });

  it('hide a value that was converted to a number', async () => {
    @ConfigClass({ namespace })
    class Pin {
      @ConfigKey('db.pw') @IsInt() @Max(10) pin!: number;
    }
    expect(await reported(Pin, '004711')).not.toContain('4711');
  });

  it("hide the excerpt in a parser's error", async () => {
    const text = await reported(Parsed, `{"private_key": planted${'y'.repeat(100)}}`);
    expect(text).toContain('db.pw: is invalid');
    expect(text).not.toContain('planted');
  });

  it('hide a message without a path that depends on the value', async () => {
    const validate = (values: object) => {
      throw new Error(`unusable ${btoa(JSON.stringify(values))}`);
    };
    const text = await reported(configClass({ name: 'Whole', namespace, validate }), 'planted');
    expect(text).toContain("encrypted value at 'db.pw'");
    expect(text).not.toContain('unusable');
  });

  it('hide a value that the rule of another property quotes', async () => {
    @ConfigClass({ namespace })
    class Pair {
      @ConfigKey('db.pw') password!: string;
      @Equals('x', { message: ({ object }) => `differs from ${(object as Pair).password.slice(0, 7)}` })
      confirmation = '';
    }
    const text = await reported(Pair, 'planted-and-more');
    expect(text).toContain('confirmation: is invalid');
    expect(text).not.toContain('planted');
  });

  it('keep the details of other paths', async () => {
    expect(await reported(Parsed, '{"pw":"planted"}', 'retry.max: 99')).toMatch(
      /retry\.max: must not be greater than 10.* 99/,
    );
  });
});

describe('a secret property that is not encrypted', () => {
  class Login {
    @Secret() password: string = '';
  }

  @ConfigClass({ namespace })
  class Search {
    @ConfigKey('token', { env: 'TOKEN' }) @Secret() token!: string;
    @ConfigKey('url', { parse: (text) => new URL(String(text)) }) @Secret() url!: URL;
    @ValidateNested() login: Login = new Login();
  }

  it.each<[string, (value: Search) => string]>([
    ['a variable', ({ token }) => token],
    ['a parser', ({ url }) => url.password],
    ['a later release of a nested class', ({ login }) => login.password],
  ])("is removed from a handler's error if it comes from %s", async (_, secretOf) => {
    const center = new FakeCenter();
    const publish = (password: string): bigint =>
      center.publish({ billing: { content: `url: "https://u:Wm4pX8@h"\nlogin: { password: ${password} }` } });
    publish('Kc3rT6');
    const client = center.client({ environment: { TOKEN: 'Zq7vK2' } });
    const ref = await client.config.ref(Search);
    client.config.onChange(ref, ({ current }) => {
      throw new Error(`cannot use ${secretOf(current)}`);
    });
    publish('Jd9sY5');
    await center.clock.advance(1_000);
    expect(center.warnings.map(({ code }) => code)).toEqual(['handler-failed']);
    expect(center.warnings[0]?.message).not.toContain(secretOf(ref.value));
    await client.close();
  });

  @ConfigClass({ namespace })
  class InSet {
    @ValidateNested() @Type(() => Login) list: Set<Login> = new Set();
  }

  @ConfigClass({ namespace })
  class InMap {
    @ValidateNested() @Type(() => Login) logins: Map<string, Login> = new Map();
  }

  @ConfigClass({ namespace })
  class Parsed {
    @ConfigKey('login', { parse: (login) => Object.assign(new Login(), login) }) login!: Login;
  }

  const schema = z.object({ login: z.object({ password: z.string() }) });

  @ConfigClass({ namespace, schema })
  class Annotated {
    @ConfigKey('login') login!: Login;
  }

  @ConfigClass({ namespace, schema })
  class Initialized {
    login = new Login();
  }

  it.each<ConfigClassRef<object>>([InMap, InSet, Parsed, Annotated, Initialized])(
    'is not printed from the nested object of %o',
    async (Class) => {
      const center = new FakeCenter();
      const login = '{ password: planted }';
      center.publish({ billing: { content: `login: ${login}\nlogins: { eu: ${login} }\nlist: [${login}]` } });
      const client = center.client();
      const { value } = await client.config.ref(Class);
      expect(inspect(value)).toContain("password: '[redacted]'");
      expect(JSON.stringify(value)).not.toContain('planted');
      await client.close();
    },
  );

  it('is printed as redacted next to a secret getter', () => {
    @ConfigClass({ namespace })
    class WithGetter {
      @Secret() password = '';
      @Secret() get url(): string {
        return `postgres://shop:${this.password}@db`;
      }
    }
    const result = definitionOf(WithGetter).validate({ password: 'planted' });
    expect(JSON.stringify(result)).toBe('{"value":{"password":"[redacted]"}}');
    expect(inspect(result)).not.toContain('planted');
  });

  it('is quoted by no violation, as an item of a list or by the rule of another property', () => {
    @ConfigClass({ namespace })
    class Keys {
      @Secret() @Matches(/^k-/, { each: true, message: ({ value }) => `bad: ${value}` }) keys: string[] = [];
      @Equals('x', { message: ({ object }) => `is not in ${(object as Keys).keys.join()}` }) active = '';
    }
    expect(definitionOf(Keys).validate({ keys: ['planted'] })).toEqual({
      violations: ['keys: does not satisfy matches', 'active: does not satisfy equals'],
    });
  });

  it('is not quoted by a violation after it was parsed as a URL', async () => {
    const validator = {
      validate: () => false,
      defaultMessage: (failure?: { value: unknown }) => `${String(failure?.value)} has no TLS`,
    };
    @ConfigClass({ namespace })
    class Database {
      @ConfigKey('url', { parse: (text) => new URL(String(text)) })
      @Secret()
      @ValidateBy({ name: 'hasTls', validator })
      url!: URL;
    }
    const center = new FakeCenter();
    center.publish({ billing: { content: 'url: "postgres://shop:planted@db"' } });
    const client = center.client();
    await expect(client.config.ref(Database)).rejects.toMatchObject({
      violations: ['url: does not satisfy hasTls'],
    });
    await client.close();
  });

  it('is not declared with the default of its object', () => {
    @ConfigClass({ namespace, schema })
    class WithDefault {
      @ConfigKey('login') login: Login = { password: 'planted' };
    }
    expect(JSON.stringify(definitionOf(WithDefault).declare?.())).not.toContain('planted');
  });

  it('is not quoted by the @Transform of another property', () => {
    @ConfigClass({ namespace })
    class Composed {
      @Secret() password = '';
      @Transform(({ obj, value }) => BigInt(`${obj.password}${value}`)) suffix = '';
    }
    expect(definitionOf(Composed).validate({ password: 'planted', suffix: '1' })).toEqual({
      violations: ['suffix: cannot be transformed'],
    });
  });

  it('is not quoted by a rule of the whole schema', () => {
    const whole = z.object({ password: z.string() }).superRefine(({ password }, context) => {
      context.addIssue(`${password} is too weak`);
      context.addIssue('needs a user');
    });
    @ConfigClass({ namespace, schema: whole })
    class Refined {
      @Secret() password = '';
    }
    expect(definitionOf(Refined).validate({ password: 'planted' })).toEqual({
      violations: ['does not satisfy its schema', 'needs a user'],
    });
  });

  it('is not quoted by the error that a validator throws', async () => {
    const validator = { validate: (text: string) => JSON.parse(text) !== null };
    @ConfigClass({ namespace })
    class Throwing {
      @Secret() @ValidateBy({ name: 'isAccount', validator }) account = '{}';
    }
    const center = new FakeCenter();
    center.publish({ billing: { content: `account: planted${'y'.repeat(100)}` } });
    const client = center.client();
    const failure = await client.config.ref(Throwing).then(() => expect.unreachable(), String);
    expect(failure).toContain('was rejected');
    expect(failure).not.toContain('planted');
    await client.close();
  });

  it("is not quoted from a nested object by a schema's violation", () => {
    const password = z.number({ error: ({ input }) => `received ${String(input)}` });
    @ConfigClass({ namespace, schema: z.object({ login: z.object({ password }) }) })
    class Quoting {
      login = new Login();
    }
    expect(definitionOf(Quoting).validate({ login: { password: 'planted' } })).toEqual({
      violations: ['login.password: does not satisfy its schema'],
    });
  });
});
