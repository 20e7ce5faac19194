import { Inject, Injectable, Module, type ModuleMetadata } from '@nestjs/common';
import { type ConfigFactory, ConfigModule, ConfigService, registerAs } from '@nestjs/config';
import { LazyModuleLoader } from '@nestjs/core';
import { Test, type TestingModule } from '@nestjs/testing';
import { IsInt, IsString, Max } from 'class-validator';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { configClass } from '../../config/model/config-class.js';
import { type ConfigRef } from '../../config/serving/config-ref.js';
import { FakeCenter } from '../../config/testing/fake-center.js';
import { ConfigClass, ConfigKey } from '../config/decorators.js';
import { ConclaveModule } from '../module/conclave.module.js';
import { type ConclaveModuleOptions } from '../module/options.js';
import { getConclaveToken, getConfigToken } from '../module/tokens.js';
import { connectedTo } from '../testing/connected-to.js';
import { configCenterLoader } from './config-center-loader.js';

@ConfigClass({ namespace: 'main' })
class Pool {
  @ConfigKey('pool.size', { env: 'POOL_SIZE' }) @IsInt() @Max(10) size = 1;
  /** Only the application's own configuration has this value. */
  @ConfigKey('pool.host') @IsString() host!: string;
}

const pool = registerAs('pool', () => ({ host: 'own', size: 2 }));
const named = { configService: { namespaces: ['main'] } };

let center: FakeCenter;
let warnings: string[];
let running: TestingModule | undefined;
/** What the factory of {@link early} has read. */
let served: unknown[];

beforeEach(() => {
  center = new FakeCenter();
  center.publish({ main: { content: 'pool: { size: 5 }' } });
  [warnings, served] = [[], []];
});
afterEach(() => stop());

async function stop(): Promise<void> {
  await running?.close();
  running = undefined;
}

async function start(...imports: NonNullable<ModuleMetadata['imports']>): Promise<ConfigService> {
  const logger = { log() {}, error() {}, warn: (message: string) => warnings.push(message) };
  running = await (await Test.createTestingModule({ imports }).setLogger(logger).compile()).init();
  return running.get(ConfigService);
}

async function publish(content: string): Promise<void> {
  center.publish({ main: { content } });
  await center.clock.settle();
}

function moduleOf(metadata: ModuleMetadata) {
  @Module(metadata)
  class Part {}
  return Part;
}

const theirs = (...load: ConfigFactory[]) =>
  ConfigModule.forRoot({ isGlobal: true, ignoreEnvFile: true, load });
const loader = (options = {}) =>
  configCenterLoader({ ...connectedTo(center, options), namespaces: ['main'] });
const ours = (options: Partial<ConclaveModuleOptions> = {}) => [
  ConclaveModule.forRoot(connectedTo(center, { onWarning() {}, isGlobal: true, ...options })),
  ConclaveModule.forFeature([Pool]),
];
const classValue = () => running!.get<ConfigRef<Pool>>(getConfigToken(Pool));

/** A module in the shape of `TypeOrmModule.forRootAsync`. */
function early(path: string, inject: symbol[] = []) {
  const useFactory = (config: ConfigService) => served.push(config.get(path));
  return moduleOf({
    imports: [ConfigModule],
    providers: [{ provide: 'early', inject: [ConfigService, ...inject], useFactory }],
  });
}

describe('readers of one release', () => {
  it('a restart-only key keeps the value that the loader gave to a factory', async () => {
    const options = connectedTo(center, { onWarning() {}, restartOnly: ['pool.size'] });
    const useFactory = async (config: ConfigService) => {
      served.push(config.get('pool.size'));
      await publish('pool: { size: 7, idle: 1 }');
      return options;
    };
    const config = await start(
      theirs(loader(), pool),
      ConclaveModule.forRootAsync({ inject: [ConfigService], useFactory }),
      ConclaveModule.forFeature([Pool]),
    );
    expect([...served, config.get('pool.size'), classValue().value.size]).toEqual([5, 5, 5]);
    expect(config.get('pool.idle')).toBe(1);
  });

  it.each([
    ['before', () => [loader(), pool]],
    ['after', () => [pool, loader()]],
  ])('a factory reads released and own values with the loader %s the own factory', async (_, load) => {
    await start(early('pool'), theirs(...load()));
    expect(served).toEqual([{ host: 'own', size: 5 }]);
  });

  it('the loader validates with own values that load slowly', async () => {
    const slow = registerAs('pool', () => center.clock.settle().then(() => ({ host: 'slow' })));
    await start(early('pool'), theirs(loader(), slow), ...ours());
    expect(served).toEqual([{ host: 'slow', size: 5 }]);
  });

  it.each([
    ['a loader', () => [early('pool.size'), theirs(pool, loader({ onWarning() {} })), ...ours()]],
    ['named namespaces', () => [early('pool.size', [getConclaveToken()]), theirs(pool), ...ours(named)]],
    ['only a class', () => [theirs(pool), ...ours()]],
  ])('all keep the last valid release, also over restarts, with %s', async (_, imports) => {
    const first = await start(...imports());
    await publish('pool: { size: 99 }\nother: 1');
    const seen = (config: ConfigService) => [
      classValue().value.size,
      config.get('pool.size'),
      config.get('other'),
    ];
    expect(seen(first)).toEqual([5, 5, undefined]);
    await stop();
    expect(seen(await start(...imports()))).toEqual([5, 5, undefined]);
    await stop();
    const last = await start(...imports());
    expect(seen(last)).toEqual([5, 5, undefined]);
    expect(served.filter((size) => size !== 5)).toEqual([]);
    await publish('pool: { size: 6 }');
    expect(seen(last)).toEqual([6, 6, undefined]);
  });

  it('no factory runs when the only release is invalid', async () => {
    await publish('pool: { size: 99 }');
    await expect(start(early('pool.size'), theirs(pool, loader()), ...ours())).rejects.toThrow(
      'must not be greater than 10',
    );
    expect(served).toEqual([]);
  });

  it("starts when only the connection's override file corrects the release", async () => {
    await publish('pool: { size: 99 }');
    center.overrides.set('/o', '{"version":1,"entries":{"main":{"pool.size":8}}}');
    const config = await start(theirs(pool, loader()), ...ours({ overrideFile: '/o' }));
    expect(config.get('pool.size')).toBe(8);
  });

  it('never shows a release that one of two classes has rejected', async () => {
    @ConfigClass({ namespace: 'main' })
    class Other {
      @Max(10) other = 0;
    }
    const config = await start(theirs(pool), ...ours(), ConclaveModule.forFeature([Other]));
    const changes: unknown[] = [];
    config.changes$.subscribe((change) => changes.push(change));
    await publish('pool: { size: 99 }\nother: 1');
    await publish('pool: { size: 6 }\nother: 99');
    expect([config.get('pool.size'), config.get('other'), changes]).toEqual([5, undefined, []]);
  });

  it('a key that a release removes does not return from the loader', async () => {
    const config = await start(theirs(pool, loader()), ...ours());
    await publish('other: 1');
    expect([config.get('pool.size'), classValue().value.size]).toEqual([2, 2]);
  });

  it('the connection follows loaded namespaces, and may take its options from them', async () => {
    const useFactory = (config: ConfigService) =>
      connectedTo(center, { instanceId: `pod-${config.get('pool.size')}` });
    const connection = ConclaveModule.forRootAsync({
      imports: [ConfigModule],
      inject: [ConfigService],
      useFactory,
    });
    const config = await start(theirs(loader()), connection);
    await publish('pool: { size: 6 }');
    expect(config.get('pool.size')).toBe(6);
  });

  it('a connection of another environment does not replace loaded values', async () => {
    const config = await start(
      theirs(loader()),
      ConclaveModule.forRoot(connectedTo(center, { env: 'prod', ...named })),
    );
    expect(config.get('pool.size')).toBe(5);
  });

  it('ConfigService has the new values when a class announces them, and after the shutdown', async () => {
    const config = await start(theirs(pool), ...ours());
    classValue().changes$.subscribe(() => served.push(config.get('pool.size')));
    await publish('pool: { size: 6 }');
    await stop();
    expect([...served, config.get('pool.size')]).toEqual([6, 6]);
  });

  it("a class's environment variable also counts for a named namespace", async () => {
    const config = await start(theirs(pool), ...ours({ ...named, environment: { POOL_SIZE: '7' } }));
    expect([classValue().value.size, config.get('pool.size')]).toEqual([7, '7']);
  });
});

describe('values that the application has kept', () => {
  const warning = (path: string, code: string) =>
    expect.stringMatching(`'${path}'.*\\(${code}\\)$`) as unknown;

  it('warns once for each change of a path that was served during startup, without its value', async () => {
    const config = await start(early('pool'), theirs(pool, loader()), ...ours());
    config.get('later');
    await publish('pool: { size: 5, host: own }\nlater: 1');
    expect(warnings).toEqual([]);
    await publish('pool: { size: 5, host: s3cret }');
    await publish('pool: { size: 5, host: s3cret }\nlater: 2');
    expect(warnings).toEqual([warning('pool.host', 'changed-since-startup')]);
    expect(warnings.join()).not.toContain('s3cret');
    await publish('pool: { host: s3cret }');
    expect(warnings.slice(1)).toEqual([warning('pool.size', 'changed-since-startup')]);
  });

  it('warns when the first release arrives after a factory has run', async () => {
    await start(early('pool.size'), theirs(pool), ...ours());
    expect(served).toEqual([2]);
    expect(warnings).toEqual([warning('pool.size', 'changed-since-startup')]);
  });

  it('does not warn when that release has the value that the factory got', async () => {
    await start(
      early('pool.size'),
      theirs(() => ({ pool: { host: 'own', size: '5' } })),
      ...ours(),
    );
    expect([served, warnings]).toEqual([['5'], []]);
  });
});

describe('an injected registerAs object', () => {
  const released = { host: 'own', size: 5 };

  @Injectable()
  class ByConstructor {
    constructor(@Inject(pool.KEY) options: object) {
      served.push({ ...options });
    }
  }
  @Injectable()
  class ByProperty {
    @Inject(pool.KEY) readonly options!: object;

    onModuleInit(): void {
      served.push({ ...this.options });
    }
  }
  const useFactory = (options: object) => served.push({ ...options });
  const byFactory = { provide: 'kept', inject: [pool.KEY], useFactory };
  const consumer = () => moduleOf({ providers: [byFactory] });
  const connection = () => connectedTo(center, { onWarning() {}, ...named });

  it.each([ByConstructor, ByProperty, byFactory])(
    'has the released values at the start (%#)',
    async (provider) => {
      await start(moduleOf({ providers: [provider] }), theirs(pool), ...ours());
      expect([served, warnings]).toEqual([[released], []]);
      await publish('pool: { size: 6 }');
      expect(warnings).toEqual([expect.stringMatching(/'pool\.size'.*\(changed-since-startup\)$/)]);
    },
  );

  describe('with text in the release', () => {
    class Tls {
      verify = true;
    }
    const own = Object.freeze({ sync: true, port: 1, max: 2, ports: [1], tls: new Tls(), user: undefined });
    const db = registerAs('db', () => own);
    const startWith = (content: string) => {
      center.publish({ main: { content } });
      const providers = [{ ...byFactory, inject: [db.KEY] }];
      return start(moduleOf({ providers }), theirs(db), ConclaveModule.forRoot(connection()));
    };

    it("has the types of the application's own members", async () => {
      await startWith(
        'db: { sync: "false", port: "64", max: "", ports: ["2"], tls.verify: "off", user: "7" }',
      );
      expect(served).toEqual([
        { sync: false, port: 64, max: 2, ports: [2], tls: { verify: false }, user: '7' },
      ]);
      expect(own.tls.verify).toBe(true);
    });

    it('fails the start if a member does not convert, and does not show its value', async () => {
      const error = await startWith('db: { port: planted, ports: "planted,2" }').catch(String);
      expect(error).toContain("'db.port' must be a number; 'db.ports' must be a list");
      expect(error).not.toContain('planted');
    });
  });

  it('has them with forFeature, and with only the loader', async () => {
    const feature = () => moduleOf({ imports: [ConfigModule.forFeature(pool)], providers: [byFactory] });
    await start(feature(), theirs(), ...ours());
    await stop();
    await start(feature(), theirs(loader()));
    expect(served).toEqual([released, released]);
  });

  it('has them in a lazy module', async () => {
    await start(theirs(), ConclaveModule.forRoot(connection()));
    const lazy = moduleOf({ imports: [ConfigModule.forFeature(pool)], providers: [byFactory] });
    await running!.get(LazyModuleLoader).load(() => lazy);
    expect(served).toEqual([released]);
  });

  it('has the last good release if a class rejects the current one', async () => {
    await start(theirs(pool), ...ours());
    await center.clock.advance(2_000);
    await stop();
    await publish('pool: { size: 99 }');
    await start(consumer(), theirs(pool), ...ours());
    expect(served).toEqual([released]);
  });

  it("leaves the application's own values for a key that a release removes", async () => {
    const config = await start(consumer(), theirs(pool), ...ours());
    await publish('other: 1');
    expect([config.get('pool.size'), classValue().value.size]).toEqual([2, 2]);
  });

  it("gives the connection's options its own values", async () => {
    const options = { inject: [pool.KEY], useFactory: (own: object) => (useFactory(own), connection()) };
    await start(consumer(), theirs(pool), ConclaveModule.forRootAsync(options));
    expect(served).toEqual([{ host: 'own', size: 2 }, released]);
  });

  it('fails the start if it cannot wait for a release that changes it', async () => {
    const imports = [moduleOf({ providers: [ByConstructor], exports: [ByConstructor] })];
    const root = () =>
      ConclaveModule.forRootAsync({ imports, inject: [ByConstructor], useFactory: connection });
    await expect(start(theirs(pool), root())).rejects.toThrow(
      "the release sets 'pool.size', but registerAs('pool') cannot wait for it",
    );
    await publish('pool: { size: 2 }');
    expect((await start(theirs(pool), root())).get('pool.size')).toBe(2);
  });

  it('can be overridden in a test', async () => {
    const builder = Test.createTestingModule({ imports: [consumer(), theirs(pool), ...ours()] });
    running = await builder.overrideProvider(pool.KEY).useValue({ host: 'test' }).compile();
    expect([served, running.get(ConfigService).get('pool.host')]).toEqual([[{ host: 'test' }], 'test']);
  });
});

describe('the lookup of a path', () => {
  const own = () => ({ replicas: [{ host: 'old-1', ssl: false }, { host: 'old-2' }], db: { user: 'own' } });

  it.each([
    ['replicas.0', { host: 'new-1' }],
    ['replicas[0].host', 'new-1'],
    ['replicas.0.ssl', undefined],
    ['replicas.1.host', undefined],
    ['replicas.length', 1],
    ['db', { user: 'own', host: 'released' }],
  ])('gives a class and ConfigService the same for %s', async (path, expected) => {
    await publish('replicas: [{ host: new-1 }]\ndb: { host: released }');
    const Reader = configClass<{ readonly it?: unknown }>({
      name: 'Reader',
      namespace: 'main',
      properties: { it: { path } },
      validate: (value) => ({ value }),
    });
    const config = await start(
      theirs(own),
      ConclaveModule.forRoot(connectedTo(center)),
      ConclaveModule.forFeature([Reader]),
    );
    const { value } = running!.get<ConfigRef<{ readonly it?: unknown }>>(getConfigToken(Reader));
    expect([value.it, config.get(path)]).toEqual([expected, expected]);
  });

  it("uses the caller's default only for a missing value", async () => {
    await publish('db: { host: released }');
    const config = await start(theirs(), ConclaveModule.forRoot(connectedTo(center, named)));
    const fallback = { host: 'localhost', ssl: false };
    expect([config.get('db', fallback), config.get('other', fallback)]).toEqual([
      { host: 'released' },
      fallback,
    ]);
  });
});
