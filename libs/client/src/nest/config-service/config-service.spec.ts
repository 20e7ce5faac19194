import { Injectable, type LoggerService, Module, type Type } from '@nestjs/common';
import { ConfigModule, ConfigService, registerAs } from '@nestjs/config';
import { Test } from '@nestjs/testing';
import { Type as TypeOf } from 'class-transformer';
import { IsInt, IsOptional, IsString, Max, ValidateNested } from 'class-validator';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { FakeCenter } from '../../config/testing/fake-center.js';
import { ConfigClass, ConfigKey } from '../config/decorators.js';
import { ConclaveModule } from '../module/conclave.module.js';
import { InjectConfig } from '../module/inject.js';
import { type ConclaveModuleOptions } from '../module/options.js';
import { type ConfigRef } from '../../config/serving/config-ref.js';
import { getConfigToken } from '../module/tokens.js';
import { connectedTo } from '../testing/connected-to.js';

@ConfigClass({ namespace: 'billing' })
class Billing {
  @ConfigKey('retry.max') @IsInt() @Max(10) retryMax = 3;
  @ConfigKey('db.host', { env: 'TEST_DB_HOST' }) @IsString() host = 'none';
  @ConfigKey('app.title') @IsString() @IsOptional() title?: string;
}

@Injectable()
class Reader {
  constructor(readonly config: ConfigService) {}
}

interface Change {
  readonly path: PropertyKey;
  readonly oldValue: unknown;
  readonly newValue: unknown;
}

const content = 'retry: { max: 5 }\ndb: { host: stored, port: 1 }';
const load = [registerAs('own', () => ({ level: 'info' })), () => ({ retry: { max: 1, wait: 9 } })];
const warnings: unknown[] = [];
const logger: LoggerService = {
  log: () => undefined,
  error: () => undefined,
  warn: (message: unknown) => warnings.push(message),
};

describe('ConfigService', () => {
  let center: FakeCenter;
  let environment: NodeJS.ProcessEnv;

  beforeEach(() => {
    center = new FakeCenter();
    center.publish({ billing: { content } });
    warnings.length = 0;
    environment = { ...process.env };
  });
  const applications: { close(): Promise<void> }[] = [];
  afterEach(async () => {
    // Restored in place: a replaced `process.env` is a plain object that Node itself no longer reads.
    for (const name of Object.keys(process.env)) if (!(name in environment)) delete process.env[name];
    Object.assign(process.env, environment);
    for (const application of applications.splice(0)) await application.close();
  });

  const forRoot = (isGlobal = true) => ConfigModule.forRoot({ isGlobal, ignoreEnvFile: true, load });
  const ours = (options: Partial<ConclaveModuleOptions> = {}) => [
    ConclaveModule.forRoot(connectedTo(center, options)),
    ConclaveModule.forFeature([Billing]),
  ];
  type Imports = Parameters<typeof Test.createTestingModule>[0]['imports'] & object;
  const start = async (imports: Imports, providers: Type[] = [Reader]) => {
    const testing = Test.createTestingModule({ imports, providers }).setLogger(logger);
    const application = await (await testing.compile()).init();
    applications.push(application);
    return application;
  };
  const publish = async (newContent: string): Promise<void> => {
    center.publish({ billing: { content: newContent } });
    await center.clock.settle();
  };

  /** Imports ConfigModule in a feature module of its own, without making it global. */
  const featureModule = () => {
    @Module({ imports: [forRoot(false)], providers: [Reader], exports: [Reader] })
    class Feature {}
    return Feature;
  };
  const arrangements: Record<string, () => { imports: Imports; providers: Type[] }> = {
    'ours first, theirs global': () => ({ imports: [...ours(), forRoot()], providers: [Reader] }),
    'ours last, theirs global': () => ({ imports: [forRoot(), ...ours()], providers: [Reader] }),
    'ours first, theirs in a feature module': () => ({
      imports: [...ours(), featureModule()],
      providers: [],
    }),
    'ours last, theirs in a feature module': () => ({ imports: [featureModule(), ...ours()], providers: [] }),
  };

  it.each(Object.entries(arrangements))('has live values: %s', async (_, arrange) => {
    const { imports, providers } = arrange();
    const application = await start(imports, providers);
    const { config } = application.get(Reader);
    expect(config).toBeInstanceOf(ConfigService);
    expect(config.get('retry.max')).toBe(5);
    await publish('retry: { max: 6 }');
    expect(config.get('retry.max')).toBe(6);
    expect(config.getOrThrow('retry.max')).toBe(6);
    expect(config.get('own.level')).toBe('info');
    expect(config.get('retry.wait')).toBe(9);
    await application.close();
  });

  it('reads the override file, then a named variable, then the store, then what the application has', async () => {
    process.env['LOCAL_ONLY'] = 'local';
    center.overrides.set('/o', '{"version":1,"entries":{"billing":{"retry.max":8}}}');
    const imports = [...ours({ overrideFile: '/o', environment: { TEST_DB_HOST: 'of the pod' } }), forRoot()];
    const { config } = (await start(imports)).get(Reader);
    expect(config.get('retry.max')).toBe(8);
    expect(config.get('db.host')).toBe('of the pod');
    expect(config.get('db')).toEqual({ host: 'of the pod', port: 1 });
    expect(config.get('retry.wait')).toBe(9);
    expect(config.get('LOCAL_ONLY')).toBe('local');
    expect(config.get('nowhere')).toBeUndefined();
    expect(config.get('nowhere', 'default')).toBe('default');
    expect(config.get('retry.max', 'default')).toBe(8);
    expect(() => config.getOrThrow('nowhere')).toThrow(TypeError);
    expect(config.get('C:\\no.path')).toBeUndefined();
  });

  it('a value that the store takes away is that of the application again, and reaches config classes too', async () => {
    @Injectable()
    class WithRef {
      constructor(
        readonly config: ConfigService,
        @InjectConfig(Billing) readonly ref: ConfigRef<Billing>,
      ) {}
    }
    const { config, ref } = (await start([...ours(), forRoot()], [WithRef])).get(WithRef);
    await publish('db: { port: 2 }');
    expect(config.get('retry.max')).toBe(1);
    expect(ref.value.retryMax).toBe(1);
    expect(ref.value.host).toBe('none');
  });

  describe('an object of which the store has a part', () => {
    class Database {
      @IsString() host = 'localhost';
      @IsInt() port = 5432;
    }
    @ConfigClass({ namespace: 'billing' })
    class Settings {
      @ValidateNested() @TypeOf(() => Database) database = new Database();
      @ConfigKey('database.port', { env: 'DB_PORT' }) @IsInt() port = 0;
    }
    const own = [
      () => ({
        database: { host: 'db.internal', port: 5432, pool: { max: 5, min: null }, tags: ['x', 'y'] },
      }),
    ];
    const startWith = async (options: Partial<ConclaveModuleOptions> = {}) => {
      const application = await start([
        ConclaveModule.forRoot(connectedTo(center, options)),
        ConclaveModule.forFeature([Settings]),
        ConfigModule.forRoot({ ignoreEnvFile: true, load: own }),
      ]);
      const ref = application.get<ConfigRef<Settings>>(getConfigToken(Settings));
      return { config: application.get(Reader).config, ref };
    };

    it('has its other members from the application', async () => {
      const { config, ref } = await startWith();
      await publish('database: { port: 6432, pool: { max: 9 } }');
      expect(config.get('database')).toEqual({
        host: 'db.internal',
        port: 6432,
        pool: { max: 9, min: null },
        tags: ['x', 'y'],
      });
      expect(config.get('database.host')).toBe('db.internal');
      expect(ref.value.database).toMatchObject({ host: 'db.internal', port: 6432 });
      expect(ref.value.database).toBeInstanceOf(Database);
      await publish('other: 1');
      expect(config.get('database')).toEqual({
        host: 'db.internal',
        port: 5432,
        pool: { max: 5, min: null },
        tags: ['x', 'y'],
      });
    });

    it('has members from the override file, the environment and the store at once', async () => {
      center.overrides.set('/o', '{"version":1,"entries":{"billing":{"database":{"host":"pinned"}}}}');
      await publish('database: { host: stored, port: 1, name: shop }');
      const { config, ref } = await startWith({ overrideFile: '/o', environment: { DB_PORT: '7000' } });
      expect(config.get('database')).toMatchObject({
        host: 'pinned',
        port: '7000',
        name: 'shop',
        pool: { max: 5 },
      });
      expect(ref.value.database).toMatchObject({ host: 'pinned', port: 7000 });
      expect(ref.value.port).toBe(7000);
    });

    it("has members from every namespace that is read, and none from the caller's default", async () => {
      center.publish({
        mail: { content: 'smtp: { port: 25 }' },
        web: { content: 'smtp: { port: 1, host: relay }' },
      });
      const imports = [...ours({ configService: { namespaces: ['mail', 'web'] } }), forRoot()];
      const { config } = (await start(imports)).get(Reader);
      expect(config.get('smtp')).toEqual({ port: 25, host: 'relay' });
      expect(config.get('smtp', { tls: true, port: 0 })).toEqual({ port: 25, host: 'relay' });
    });

    it('is replaced whole by what is no object, and so are lists', async () => {
      const { config } = await startWith();
      await publish('database: { pool: off, tags: [a] }');
      expect(config.get('database')).toEqual({ host: 'db.internal', port: 5432, pool: 'off', tags: ['a'] });
    });
  });

  it('reads the items of a released list only from that list', async () => {
    const servers = [{ host: 'first', port: 1 }, { host: 'second' }];
    const own = ConfigModule.forRoot({ isGlobal: true, ignoreEnvFile: true, load: [() => ({ servers })] });
    const { config } = (await start([...ours(), own])).get(Reader);
    const paths = ['servers.0', 'servers[0].host', 'servers.0.port', 'servers.1.host', 'servers[1]'];
    const values = (): unknown[] => paths.map((path) => config.get(path, 'default'));
    const initial = [servers[0], 'first', 1, 'second', servers[1]];
    expect(values()).toEqual(initial);
    await publish('servers: [{ host: stored }]');
    expect(values()).toEqual([{ host: 'stored' }, 'stored', 'default', 'default', 'default']);
    await publish(content);
    expect(values()).toEqual(initial);
  });

  it('reads a path into a list only from the first namespace that has the list', async () => {
    center.publish({
      billing: { content: 'servers: [{ host: first }]' },
      shared: { content: 'servers: [{ host: second, port: 1 }, { host: third }]' },
    });
    const imports = [...ours({ configService: { namespaces: ['billing', 'shared'] } }), forRoot()];
    const { config } = (await start(imports)).get(Reader);
    const paths = ['servers', 'servers.0', 'servers[0].host', 'servers.0.port', 'servers[1].host'];
    expect(paths.map((path) => config.get(path, 'default'))).toEqual([
      [{ host: 'first' }],
      { host: 'first' },
      'first',
      'default',
      'default',
    ]);
  });

  it('finds names that a document writes flat, and tells their changes by the path that is asked for', async () => {
    await publish('retry.max: 7\ndb: { host: stored }\nserver: { http.port: 80 }');
    const { config } = (await start([...ours(), forRoot()])).get(Reader);
    expect([config.get('retry.max'), config.get('server.http.port')]).toEqual([7, 80]);
    expect(config.get('retry')).toEqual({ max: 7, wait: 9 });
    expect(config.get<{ http: object }>('server')?.http).toEqual({ port: 80 });
    const changes: Change[] = [];
    config.changes$.subscribe((change: Change) => changes.push(change));
    await publish('retry: { max: 8 }\ndb.host: stored\nserver.http.port: 80');
    expect(changes).toEqual([{ path: 'retry.max', oldValue: 7, newValue: 8 }]);
  });

  it('tells each changed path once for a release, when all values are there', async () => {
    const application = await start([...ours(), forRoot()]);
    const { config } = application.get(Reader);
    const changes: Change[] = [];
    const sums: unknown[] = [];
    config.changes$.subscribe((change: Change) => {
      changes.push(change);
      sums.push([config.get('retry.max'), config.get('db.port')]);
    });
    await publish('retry: { max: 7 }\ndb: { host: stored, port: 2 }\nnew: [1]');
    expect(changes).toEqual([
      { path: 'retry.max', oldValue: 5, newValue: 7 },
      { path: 'db.port', oldValue: 1, newValue: 2 },
      { path: 'new', oldValue: undefined, newValue: [1] },
    ]);
    expect(sums).toEqual([
      [7, 2],
      [7, 2],
      [7, 2],
    ]);
    changes.length = 0;
    await publish('db: { host: stored, port: 2 }\nnew: [1]');
    expect(changes).toEqual([{ path: 'retry.max', oldValue: 7, newValue: 1 }]);
    await application.close();
  });

  it('shows nothing of a release that a config class refuses', async () => {
    const { config } = (await start([...ours(), forRoot()])).get(Reader);
    await publish('retry: { max: 11 }\ndb: { host: other }');
    expect([config.get('retry.max'), config.get('db.host')]).toEqual([5, 'stored']);
    await publish('retry: { max: 10 }\ndb: { host: other }');
    expect([config.get('retry.max'), config.get('db.host')]).toEqual([10, 'other']);
  });

  it('writes nothing into the environment of the process', async () => {
    const before = { ...process.env };
    const { config } = (await start([...ours(), forRoot()])).get(Reader);
    await publish('retry: { max: 6 }\ndb: { host: other }');
    expect(config.get('db.host')).toBe('other');
    expect({ ...process.env }).toEqual(before);
  });

  it('set works for what the store does not have, and is told to have no effect on what it has', async () => {
    const { config } = (await start([...ours(), forRoot()])).get(Reader);
    const changes: Change[] = [];
    config.changes$.subscribe((change: Change) => changes.push(change));
    config.set('own.level', 'debug');
    expect(config.get('own.level')).toBe('debug');
    expect(changes).toEqual([{ path: 'own.level', oldValue: 'info', newValue: 'debug' }]);
    config.set('retry.max', 2);
    expect(config.get('retry.max')).toBe(5);
    expect(changes).toHaveLength(1);
    expect(warnings).toEqual([expect.stringContaining("ConfigService.set('retry.max') has no effect")]);
    await publish('db: { host: a }');
    // The value is text in versions of @nestjs/config that read the environment before values that were set.
    expect(Number(config.get('retry.max'))).toBe(2);
  });

  it('reads the namespaces that the option names, the first one that has a path, and only these', async () => {
    center.publish({
      web: { content: 'retry: { max: 50 }\ntitle: web' },
      mail: { content: 'title: mail\nport: 25' },
    });
    const names = ['mail', 'web'];
    const imports = [...ours({ configService: { namespaces: names } }), forRoot()];
    const application = await start(imports);
    const { config } = application.get(Reader);
    expect([config.get('title'), config.get('port'), config.get('retry.max')]).toEqual(['mail', 25, 50]);
    expect(config.get('db.host')).toBeUndefined();
    const paths: PropertyKey[] = [];
    config.changes$.subscribe(({ path }: Change) => paths.push(path));
    center.publish({ web: { content: 'title: W' }, mail: { content: 'title: M' } });
    await center.clock.settle();
    expect(paths.sort()).toEqual(['port', 'retry.max', 'title']);
    expect(config.get('title')).toBe('M');
    await application.close();
  });

  it('may give the options of the connection itself', async () => {
    const imports = [
      ConclaveModule.forRootAsync({
        imports: [forRoot(false)],
        inject: [ConfigService],
        useFactory: (config: ConfigService) =>
          connectedTo(center, { keyPrefix: config.getOrThrow<string>('own.level') }),
      }),
      ConclaveModule.forFeature([Billing]),
      featureModule(),
    ];
    const { config } = (await start(imports, [])).get(Reader);
    expect(config.get('retry.max')).toBe(5);
    await publish('retry: { max: 6 }');
    expect(config.get('retry.max')).toBe(6);
  });

  it('is left alone with configService: false', async () => {
    const { config } = (await start([...ours({ configService: false }), forRoot()])).get(Reader);
    expect(config.get('retry.max')).toBe(1);
    expect(config.get('db.host')).toBeUndefined();
  });

  it('has only the live variables with configService: false', async () => {
    center.publish({ env: { content: 'GREETING: hello\nREGION: eu' } });
    const imports = [...ours({ configService: false, liveVariables: ['GREETING'] }), forRoot()];
    const { config } = (await start(imports)).get(Reader);
    expect(config.get('GREETING')).toBe('hello');
    center.publish({ env: { content: 'GREETING: hi\nREGION: us' } });
    await center.clock.settle();
    expect([config.get('GREETING'), config.get('REGION')]).toEqual(['hi', undefined]);
  });

  it('ignores an empty variable exactly if its class does', async () => {
    @ConfigClass({ namespace: 'billing' })
    class Limits {
      @ConfigKey('retry.max', { env: 'RETRY_MAX' }) @IsInt() retryMax = 3;
    }
    const imports = ours({ environment: { RETRY_MAX: '', TEST_DB_HOST: '' } });
    const { config } = (await start([...imports, ConclaveModule.forFeature([Limits]), forRoot()])).get(
      Reader,
    );
    expect([config.get('retry.max'), config.get('db.host')]).toEqual([5, '']);
  });

  it('a malformed name of a namespace fails the start', async () => {
    const imports = [...ours({ configService: { namespaces: ['a/b/c'] } }), forRoot()];
    await expect(start(imports)).rejects.toThrow(/a\/b\/c/);
  });

  it('an application without ConfigModule has no values of its own below the store', async () => {
    process.env['retry.max'] = '9';
    await publish('db: { port: 2 }');
    @Injectable()
    class OnlyRef {
      constructor(@InjectConfig(Billing) readonly ref: ConfigRef<Billing>) {}
    }
    const { ref } = (await start(ours(), [OnlyRef])).get(OnlyRef);
    expect(ref.value.retryMax).toBe(3);
  });
});
