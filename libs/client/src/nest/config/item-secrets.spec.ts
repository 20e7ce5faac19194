import { inspect } from 'node:util';
import { type ConfigTree } from '@conclave/config-model';
import { Type } from 'class-transformer';
import { ValidateNested } from 'class-validator';
import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import { type ConfigClassRef, definitionOf } from '../../config/model/config-class.js';
import { ConfigClass, ConfigKey, Secret } from './decorators.js';

const namespace = 'billing';
const login = z.object({ password: z.string() });
const schema = z.object({ logins: z.array(login) });
const planted = { password: 'planted' };

class Login {
  user?: string = undefined;
  @Secret() password: string = '';
}

function printed(Class: ConfigClassRef<object>, values: Record<string, object>): string {
  const result = definitionOf(Class).validate(JSON.parse(JSON.stringify(values)) as ConfigTree);
  return inspect(result, { depth: null }) + JSON.stringify(result);
}

describe('a secret in the class of an item', () => {
  @ConfigClass({ namespace, schema })
  class Typed {
    @Type(() => Login) logins: Login[] = [];
  }

  @ConfigClass({ namespace, schema })
  class Initialized {
    logins = [new Login()];
  }

  @ConfigClass({ namespace, schema: z.object({ logins: z.record(z.string(), login) }) })
  class InRecord {
    @Type(() => Login) logins: Record<string, Login> = {};
  }

  @ConfigClass({ namespace, schema: z.object({ logins: login.nullable() }) })
  class InUnion {
    @Type(() => Login) logins: Login | null = null;
  }

  class Region {
    login = new Login();
  }

  @ConfigClass({ namespace, schema: z.object({ logins: z.array(z.object({ login })) }) })
  class BelowItem {
    @Type(() => Region) logins: Region[] = [];
  }

  @ConfigClass({ namespace, schema: z.object({ logins: z.object({ login }) }) })
  class BelowAnnotation {
    @ConfigKey('logins') logins!: Region;
  }

  it.each<[ConfigClassRef<object>, object]>([
    [BelowAnnotation, { login: planted }],
    [Typed, [planted]],
    [Initialized, [planted]],
    [InRecord, { eu: planted }],
    [InUnion, planted],
    [BelowItem, [{ login: planted }]],
  ])('is not printed from %o, which has a schema', (Class, logins) => {
    const text = printed(Class, { logins });
    expect(text).toContain('[redacted]');
    expect(text).not.toContain('planted');
  });

  it("is not quoted by a schema's violation", () => {
    const password = z.number({ error: ({ input }) => `received ${String(input)}` });
    @ConfigClass({ namespace, schema: z.object({ logins: z.array(z.object({ password })) }) })
    class Quoting {
      @Type(() => Login) logins: Login[] = [];
    }
    expect(definitionOf(Quoting).validate({ logins: [planted] })).toEqual({
      violations: ['logins.0.password: does not satisfy its schema'],
    });
  });

  it('is a violation if nothing declares that class', () => {
    @ConfigClass({ namespace, schema: z.record(z.string(), z.unknown()) })
    class Undeclared {
      @ConfigKey('logins') logins: Login[] = [];
      @Secret() hidden: Login[] = [];
      @Type(() => Login) typed: Login[] = [];
      @Secret() url = '';
      links: { url: string }[] = [];
    }
    const logins = (): ConfigTree[] => [{ user: 'a', ...planted }];
    const values = { logins: logins(), hidden: logins(), typed: logins(), links: [{ url: '/' }] };
    expect(definitionOf(Undeclared).validate(values)).toEqual({
      violations: [expect.stringMatching(/^logins: Undeclared\.logins .*Login\.password.*@Type/)],
    });
  });

  it('is a violation without a schema too', () => {
    @ConfigClass({ namespace })
    class Undeclared {
      @ConfigKey('logins') logins: Login[] = [];
    }
    const text = printed(Undeclared, { logins: [{ user: 'a', ...planted }] });
    expect(text).toContain('cannot redact it');
    expect(text).not.toContain('planted');
  });

  it('is a violation if the undeclared class has the same parent as the config class', () => {
    class Credentials {
      @Secret() token: string = '';
    }
    @ConfigClass({ namespace })
    class Primary extends Credentials {
      replicas: (Credentials & { host: string })[] = [];
    }
    @ConfigClass({ namespace })
    class Unrelated {
      replicas: object[] = [];
    }
    const values = { replicas: [{ host: 'a', token: 'planted' }] };
    expect(printed(Primary, values)).toContain('Credentials.token cannot redact it');
    expect(printed(Unrelated, values)).not.toContain('violations');
  });

  it.each([{ 'db-pass': 'planted' }, { auth: { pin: 'planted' } }])(
    'is a violation under the path of its @ConfigKey: %j',
    (item) => {
      class Replica {
        @ConfigKey('db-pass') @Secret() pass: string = '';
        @Secret() @ConfigKey('auth.pin') code: string = '';
      }
      @ConfigClass({ namespace })
      class Undeclared {
        replicas: Replica[] = [];
      }
      const text = printed(Undeclared, { replicas: [item] });
      expect(text).toContain('cannot redact it');
      expect(text).not.toContain('planted');
    },
  );

  @ConfigClass({ namespace })
  class InSet {
    @ValidateNested() @Type(() => Login) logins: Set<Login> = new Set();
  }

  it.each<ConfigClassRef<object>>([Typed, Initialized, InSet])(
    'is declared as a secret key of %o',
    (Class) => {
      expect(definitionOf(Class).declare?.()).toContainEqual(
        expect.objectContaining({ path: 'logins.*.password', secret: true }),
      );
    },
  );

  it('is not declared with the default of its list or record', () => {
    @ConfigClass({ namespace })
    class WithDefaults {
      list = [Object.assign(new Login(), planted)];
      record = { eu: Object.assign(new Login(), planted) };
    }
    expect(JSON.stringify(definitionOf(WithDefaults).declare?.())).not.toContain('planted');
  });
});

describe('a member that only has the name of a secret', () => {
  it('is accepted if the default declares it', () => {
    class Unplaced {
      @Secret() link: string = '';
    }
    class Site {
      docs = { link: '/' };
    }
    @ConfigClass({ namespace })
    class Pages {
      docs = { link: '/', others: [] as Unplaced[] };
      menu = [{ link: '/' }];
      site = new Site();
    }
    const hook = z.object({ link: z.string() });
    @ConfigClass({ namespace, schema: z.object({ hook }) })
    class Hooks {
      hook = { link: '' };
    }
    expect(printed(Pages, { menu: [{ link: '/a' }, { link: '/b' }] })).not.toContain('violations');
    expect(printed(Hooks, { hook: { link: '/a' } })).not.toContain('violations');
    expect(printed(Pages, { docs: { others: [{ link: 'planted' }] } })).toContain('cannot redact it');
  });

  it('is accepted if the class of the secret has a known place, unless the object has its shape', () => {
    class Database {
      @Secret() uri: string = '';
      pool = 1;
    }
    @ConfigClass({ namespace })
    class Storage {
      database = new Database();
    }
    @ConfigClass({ namespace })
    class Lists extends Storage {
      items: object[] = [];
    }
    expect(printed(Lists, { items: [{ uri: '/a' }, { uri: '/b', event: 'paid' }] })).not.toContain(
      'violations',
    );
    expect(printed(Lists, { items: [{ uri: 'planted', pool: 2 }] })).toContain('cannot redact it');
  });
});
