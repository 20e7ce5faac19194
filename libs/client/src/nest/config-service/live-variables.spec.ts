import {
  declaredRowKey,
  decodeDeclared,
  decodeInstance,
  instanceKey,
  parseConnectionUrl,
  restartTest,
} from '@conclave/config-model';
import {
  type ConfigFactory,
  ConfigModule,
  type ConfigModuleOptions,
  ConfigService,
  registerAs,
} from '@nestjs/config';
import { Test } from '@nestjs/testing';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { z } from 'zod';
import { type ConclaveClient } from '../../client.js';
import { configClass } from '../../config/model/config-class.js';
import { internal, type InternalConfigOptions } from '../../config/model/config-options.js';
import { setPreloaded } from '../../config/model/preloaded.js';
import { FakeCenter } from '../../config/testing/fake-center.js';
import { firstDocuments } from '../../preload/application.js';
import { PreloadedInstance } from '../../preload/instance.js';
import { Rejections } from '../../preload/rejections.js';
import { schemaIn } from '../../preload/schema.js';
import { type PreloadPlan, Variables } from '../../preload/variables.js';
import { planOf } from '../../process/process-plan.js';
import { LogLines } from '../methods/testing/nest-world.js';
import { ConclaveModule } from '../module/conclave.module.js';
import { getConclaveToken, getConfigToken } from '../module/tokens.js';
import { connectedTo } from '../testing/connected-to.js';
import { type DynamicModule, Inject, Injectable, type Provider } from '@nestjs/common';
import { type ConfigRef } from '../../config/serving/config-ref.js';
import { OnConfigChange } from '../config/on-config-change.js';
import { liveDataSource } from '../resources/live-data-source.js';
import { installedNestConfig } from './config-host.js';
import { observeRootCalls } from './root-calls.js';

// In an application, the preload runs before the SDK is imported, which then does this itself.
const unobservedForRoot = ConfigModule.forRoot.bind(ConfigModule);
observeRootCalls(installedNestConfig()!);

const schema = z.object({
  MAINTENANCE: z.stringbool().default(false),
  POOL_SIZE: z.coerce.number(),
  HOSTS: z.string().transform((text) => text.split(',')),
  SECRET: z.string(),
});
const names = Object.keys(schema.shape);
/** Its result has another type for some values. */
const mixed = schema.extend({
  HOSTS: z.string().transform((text) => (text === 'none' ? null : text === '*' || text)),
});
const first = { MAINTENANCE: 'false', 'pool.size': 5, HOSTS: 'a', SECRET: 'one' };
const Flags = configClass<Record<string, unknown>>({
  name: 'Flags',
  namespace: 'env',
  properties: { maintenance: { path: 'MAINTENANCE' } },
  validate: (value) => ({ value }),
});

const Login = configClass({
  name: 'Login',
  namespace: 'env',
  properties: { password: { path: 'SECRET' } },
  schema: z.object({ password: z.string() }),
});

afterEach(() => {
  setPreloaded(undefined);
  vi.unstubAllEnvs();
});

interface Setup {
  readonly preset?: Readonly<Record<string, string>>;
  readonly fileValues?: Readonly<Record<string, string>>;
  readonly permitted?: readonly string[];
  readonly liveVariables?: readonly string[];
  readonly hasSchema?: boolean;
  readonly schema?: z.ZodType<Record<string, unknown>>;
  readonly isValidated?: boolean;
  readonly providers?: Provider[];
  readonly load?: ConfigFactory[];
  readonly startWith?: object;
  readonly configOptions?: ConfigModuleOptions;
  readonly forRoot?: typeof ConfigModule.forRoot;
  readonly imports?: () => (DynamicModule | Promise<DynamicModule>)[];
}

async function preload(center: FakeCenter, setup: Setup, logs: LogLines): Promise<PreloadedInstance> {
  const { preset = {}, fileValues = {}, permitted = names, hasSchema = false } = setup;
  for (const name of [...names, 'CONCLAVE_PRELOADED']) vi.stubEnv(name, preset[name]);
  const url = parseConnectionUrl('conclave://localhost?env=dev&app=shop');
  const plan = planOf('preload', { url, read: () => permitted.map((name) => `${name}=\n`).join('') });
  const loadSchema = hasSchema
    ? () => Promise.resolve(schemaIn({ schema: setup.schema ?? schema }))
    : undefined;
  const context = { environment: process.env, root: '/', fileValues, loadSchema, warn: logs.warn };
  const variables = new Variables(plan as PreloadPlan, context);
  const rejections = new Rejections(center.cache, ['rejected']);
  const preloaded = new PreloadedInstance(variables, {
    rejections,
    schema: hasSchema ? 'schema.js' : undefined,
    appKey: () => undefined,
    abandoned() {},
    close() {},
  });
  const own = center.client({
    report: true,
    [internal]: { preloaded, role: 'preload' },
  } as Partial<InternalConfigOptions>);
  await variables.apply(await firstDocuments(own, plan));
  setPreloaded(preloaded);
  return preloaded;
}

async function start(setup: Setup = {}) {
  const { liveVariables = ['MAINTENANCE', 'POOL_SIZE', 'HOSTS'] } = setup;
  const [center, logs] = [new FakeCenter(), new LogLines()];
  const publish = async (changes: object): Promise<void> => {
    const { 'pool.size': size, ...values } = { ...first, ...changes };
    center.publish({ env: { content: JSON.stringify({ ...values, pool: { size } }) } });
    await center.clock.advance(3_000);
  };
  await publish(setup.startWith ?? {});
  const preloaded = await preload(center, setup, logs);
  const clientFactory = (all: Partial<InternalConfigOptions>) =>
    center.client({
      ...all,
      environment: process.env,
      report: true,
      [internal]: { ...all[internal], preloaded },
    } as InternalConfigOptions);
  const imports = [
    (setup.forRoot ?? ConfigModule.forRoot).call(ConfigModule, {
      ...(setup.configOptions ?? { ignoreEnvFile: true }),
      load: setup.load ?? [],
      ...(setup.isValidated !== false && { validate: (all) => (setup.schema ?? schema).parse(all) }),
    }),
    ...(setup.imports?.() ?? []),
    ConclaveModule.forRoot(connectedTo(center, { liveVariables, clientFactory })),
    ConclaveModule.forFeature([Flags, Login]),
  ];
  const module = await Test.createTestingModule({ imports, providers: setup.providers ?? [] })
    .setLogger(logs)
    .compile();
  onTestFinished(() => module.close());
  const service = module.get(ConfigService);
  module
    .get<ConclaveClient>(getConclaveToken())
    .config.addValidator((documents) =>
      documents.get('env')?.values.get('pool.size') === 13 ? ['unlucky'] : [],
    );
  const reported = async () => {
    const key = instanceKey({ env: 'dev', app: 'shop', instance: 'pod-1' });
    return decodeInstance((await center.world.client().kv.get(key))!.text).namespaces.get('shop/env');
  };
  const flags = module.get<{ value: unknown }>(getConfigToken(Flags));
  return {
    module,
    center,
    preloaded,
    publish,
    reported,
    logs,
    flags,
    values: () => names.map((name): unknown => service.get(name)),
  };
}

it('ConfigService.set changes a preloaded variable that is not live, with an event and no warning', async () => {
  const { module, logs } = await start();
  const service = module.get(ConfigService);
  const changes: unknown[] = [];
  service.changes$.subscribe((change) => changes.push(change));
  service.set('SECRET', 'own');
  expect(service.get('SECRET')).toBe('own');
  expect(changes).toEqual([{ path: 'SECRET', oldValue: 'one', newValue: 'own' }]);
  expect(logs.has('has no effect')).toBe(false);
});

describe('a live variable', () => {
  it('follows releases with its type, while the others await a restart', async () => {
    const { publish, values, flags, reported } = await start();
    expect(values()).toEqual([false, 5, ['a'], 'one']);
    await publish({ MAINTENANCE: 'true', 'pool.size': 7, SECRET: 'two' });
    expect(values()).toEqual([true, 7, ['a'], 'one']);
    expect([flags.value, process.env['MAINTENANCE']]).toEqual([{ maintenance: 'true' }, 'false']);
    expect(await reported()).toMatchObject({ state: 'applied', awaitsRestart: ['SECRET'] });
    await publish({ MAINTENANCE: undefined });
    expect((await reported())?.awaitsRestart).toEqual(['MAINTENANCE']);
  });

  it.for([
    [{ 'pool.size': 'many' }, 'POOL_SIZE: must be a number'],
    [{ HOSTS: 'a,b' }, 'HOSTS: only your schema can convert'],
  ] as const)('rejects %j, which would change its type', async ([changes, message]) => {
    const { publish, values, reported } = await start();
    await publish({ ...changes, MAINTENANCE: 'true' });
    expect(await reported()).toMatchObject({ state: 'rejected', error: expect.stringContaining(message) });
    expect(values()).toEqual([false, 5, ['a'], 'one']);
  });

  it('is converted by CONCLAVE_SCHEMA', async () => {
    const { publish, values } = await start({ hasSchema: true });
    await publish({ MAINTENANCE: 'enabled', HOSTS: 'a,b' });
    expect(values()).toEqual([true, 5, ['a', 'b'], 'one']);
  });

  it.for([
    ['none', '*', true],
    ['*', 'none', null],
    ['a', '*', true],
    ['*', 'a', 'a'],
  ] as const)('changes its type if the schema does: from %j to %j', async ([before, after, expected]) => {
    const { publish, values } = await start({ hasSchema: true, schema: mixed, startWith: { HOSTS: before } });
    await publish({ HOSTS: after });
    expect(values()[2]).toBe(expected);
  });

  it.for<[string, Setup]>([
    ['ConfigModule does not validate', { isValidated: false }],
    ['a load factory provides it', { load: [() => ({ POOL_SIZE: process.env['POOL_SIZE'] })] }],
  ])('stays a string despite CONCLAVE_SCHEMA if %s', async ([, setup]) => {
    const { publish, values } = await start({ ...setup, hasSchema: true });
    await publish({ 'pool.size': 7 });
    expect(values()[1]).toBe('7');
  });

  it('changes its type also if ConfigModule.forRoot was called before the SDK was imported', async () => {
    const { publish, values } = await start({ hasSchema: true, schema: mixed, forRoot: unobservedForRoot });
    await publish({ HOSTS: '*' });
    expect(values()[2]).toBe(true);
  });

  it('is converted also if the schema has turned its startup value into undefined', async () => {
    const number = z.preprocess((text) => (text === '' ? undefined : text), z.coerce.number().optional());
    const setup = { hasSchema: true, schema: schema.extend({ HOSTS: number }), startWith: { HOSTS: '' } };
    const { publish, values } = await start(setup);
    await publish({ HOSTS: '5' });
    expect(values()[2]).toBe(5);
  });

  it('keeps the conversion of its current value, but not those of all rejected releases', async () => {
    const { preloaded, publish, values } = await start({ hasSchema: true });
    await publish({ HOSTS: 'a,b' });
    for (let at = 0; at < 40; at++) await publish({ HOSTS: `c,${at}`, 'pool.size': 13 });
    expect(preloaded.converted('HOSTS', 'c,0')).toBeUndefined();
    expect(preloaded.converted('HOSTS', 'c,39')).toEqual(['c', '39']);
    expect(values()).toEqual([false, 5, ['a', 'b'], 'one']);
  });

  it('keeps a local override, and names a line of .env that loses once', async () => {
    const fileValues = { MAINTENANCE: 'true', POOL_SIZE: '5', SECRET: 'one' };
    const { publish, values, flags, logs } = await start({ preset: { MAINTENANCE: 'no' }, fileValues });
    for (const size of [6, 7]) await publish({ MAINTENANCE: 'true', 'pool.size': size });
    expect([values(), flags.value]).toEqual([[false, 7, ['a'], 'one'], { maintenance: 'no' }]);
    expect(logs.lines.filter((line) => line.includes(' in .env;'))).toEqual([
      expect.stringContaining('takes precedence over POOL_SIZE in .env'),
    ]);
  });

  it('also keeps its type when it is live because it is no longer preloaded', async () => {
    const { publish, values, center } = await start({ permitted: names.slice(1), liveVariables: ['TYPO'] });
    await publish({ MAINTENANCE: 'true' });
    expect(values()[0]).toBe(true);
    expect(center.warnings[0]?.message).toContain('liveVariables has TYPO');
  });
});

describe('a live variable whose key is removed', () => {
  type Files = Readonly<Record<string, string | Buffer>>;

  /** The process starts with the value `released`, in a folder with these files. */
  async function afterRemoval(files: Files, setup: Setup) {
    const folder = mkdtempSync(join(tmpdir(), 'env-files-'));
    for (const [name, content] of Object.entries(files)) writeFileSync(join(folder, name), content);
    const cwd = vi.spyOn(process, 'cwd').mockReturnValue(folder);
    onTestFinished(() => {
      cwd.mockRestore();
      rmSync(folder, { recursive: true });
    });
    const { publish, values, reported } = await start({
      isValidated: false,
      configOptions: {},
      startWith: { HOSTS: 'released' },
      ...setup,
    });
    await publish({ HOSTS: undefined });
    return { value: values()[2], awaitsRestart: (await reported())?.awaitsRestart };
  }

  const files = { '.env': 'HOSTS=shared', '.env.local': 'HOSTS=local' };
  const both = { configOptions: { envFilePath: ['.env.local', '.env'] } };
  const feature = () => [ConfigModule.forFeature(registerAs('mail', () => ({})))];

  it.for<[string, Files, Setup, unknown]>([
    ['its line in .env', files, {}, 'shared'],
    ['its line in a file with a byte order mark', { '.env': '\ufeffHOSTS=shared\r\n' }, {}, 'shared'],
    ['its line in the first file that has one', files, both, 'local'],
    ['its line in a later file', { ...files, '.env.local': '' }, both, 'shared'],
    [
      'its line, if the list of files has gaps',
      { '.env.local': 'HOSTS=local' },
      { configOptions: { envFilePath: [undefined, false, '.env.local'] as never } },
      'local',
    ],
    ['its line, next to forFeature', files, { imports: feature }, 'shared'],
    [
      'its converted line',
      files,
      { isValidated: true, hasSchema: true, fileValues: { HOSTS: 'shared' } },
      ['shared'],
    ],
    ['no value without a file', {}, {}, undefined],
    [
      'no value from an ignored file',
      { '.env.local': 'HOSTS=local' },
      { configOptions: { envFilePath: '.env.local', ignoreEnvFile: true } },
      undefined,
    ],
  ])('gets %s', async ([, given, setup, value]) => {
    expect(await afterRemoval(given, setup)).toEqual({ value, awaitsRestart: undefined });
  });

  it.for<[string, Files, Setup]>([
    ['forRoot was called before the SDK was imported', files, { forRoot: unobservedForRoot }],
    ['one of two calls was', {}, { imports: () => [unobservedForRoot({ envFilePath: '.env.local' })] }],
    [
      'two calls load different lines',
      files,
      { imports: () => [ConfigModule.forRoot({ envFilePath: '.env.local' })] },
    ],
    [
      'a call outside of the application loads a line',
      { 'other.env': 'HOSTS=other' },
      { imports: () => (void ConfigModule.forRoot({ envFilePath: 'other.env' }), []) },
    ],
    ['other code may load .env', files, { configOptions: { ignoreEnvFile: true } }],
    ['the file has a malformed line', { '.env': 'not an assignment\nHOSTS=shared' }, {}],
    ['the file is in UTF-16', { '.env': Buffer.from('\ufeffHOSTS=shared', 'utf16le') }, {}],
    ['its line has a reference', { '.env': 'HOSTS=$OTHER' }, {}],
    ['the application has its own parser', files, { configOptions: { parser: () => ({ HOSTS: 'parsed' }) } }],
  ])('keeps its value until a restart if %s', async ([, given, setup]) => {
    expect(await afterRemoval(given, setup)).toEqual({ value: 'released', awaitsRestart: ['HOSTS'] });
  });
});

describe('every ConfigService', () => {
  @Injectable()
  class Subclass extends ConfigService {}

  it('follows a live variable, with the type that it has in a new process', async () => {
    const { module, publish } = await start({
      providers: [{ provide: 'own', useClass: ConfigService }, Subclass],
    });
    const services = [
      module.get<ConfigService>('own'),
      module.get(Subclass),
      new ConfigService(),
      new ConfigService({ POOL_SIZE: 1 }),
    ];
    await publish({ 'pool.size': 7 });
    expect(services.map((service): unknown => service.getOrThrow('POOL_SIZE'))).toEqual([7, 7, '7', 1]);
  });

  it.for([
    [{ isValidated: false }, 'the default', undefined],
    [{ hasSchema: true }, false, false],
  ] as const)(
    'loses a variable with which the process has started: %j',
    async ([setup, expected, inClass]) => {
      const { module, publish, flags, reported } = await start({
        ...setup,
        startWith: { MAINTENANCE: 'true' },
      });
      await publish({ MAINTENANCE: undefined });
      expect(module.get(ConfigService).get('MAINTENANCE', 'the default')).toBe(expected);
      expect(new ConfigService().get('MAINTENANCE', 'the default')).toBe(String(expected));
      expect([flags.value, (await reported())?.awaitsRestart]).toEqual([{ maintenance: inClass }, undefined]);
    },
  );

  it('returns copies', async () => {
    const { module, publish } = await start({ hasSchema: true });
    await publish({ HOSTS: 'a,b', ssl: { ca: ['one'] } });
    const service = module.get(ConfigService);
    service.getOrThrow<string[]>('HOSTS').pop();
    service.getOrThrow<{ ca: string[] }>('ssl').ca.pop();
    expect([service.get('HOSTS'), service.get('ssl')]).toEqual([['a', 'b'], { ca: ['one'] }]);
  });
});

describe('a live variable that was read during startup', () => {
  @Injectable()
  class Reader {
    constructor(@Inject(ConfigService) readonly config: ConfigService) {}
    secret(): unknown {
      return this.config.get('SECRET');
    }
  }
  class InHook extends Reader {
    async onApplicationBootstrap() {
      await Promise.resolve();
      this.secret();
    }
  }
  class Following extends Reader {
    kept = this.secret();
    @OnConfigChange(Login) follow() {}
  }
  class FollowingAnother extends Reader {
    kept = this.secret();
    @OnConfigChange(Flags) follow() {}
  }
  @Injectable()
  class ThroughFollower {
    kept: unknown;
    constructor(@Inject(Following) following: Following) {
      this.kept = following.secret();
    }
  }
  @Injectable()
  class FromClass {
    kept: unknown;
    constructor(@Inject(getConfigToken(Login)) ref: ConfigRef<object>) {
      this.kept = structuredClone(ref.value);
    }
  }
  const factory = {
    inject: [ConfigService],
    useFactory: async (config: ConfigService) => {
      await Promise.resolve();
      return { type: 'postgres', password: config.get<string>('SECRET') };
    },
  };

  const copy = () => ({ auth: { key: process.env['SECRET'] } });
  const named = registerAs('jwt', () => ({ SECRET: schema.parse({ ...process.env }).SECRET }));

  it.for<[string, Provider[], string | undefined, ConfigFactory[]?]>([
    ['a copy at another path', [], 'a load factory', [copy]],
    ['a copy in a registerAs object', [], "registerAs('jwt')", [named]],
    ['a copy under its own name', [], undefined, [() => ({ SECRET: process.env['SECRET'] })]],
    ['a factory', [{ provide: 'jwt', ...factory }], 'the application'],
    ['a bootstrap hook', [InHook], 'InHook'],
    ['a config class', [FromClass], 'FromClass'],
    ['a provider that follows another key', [FollowingAnother], 'FollowingAnother'],
    ['a provider that reads through a follower', [Following, ThroughFollower], 'ThroughFollower'],
    ['a provider that follows it', [Following], undefined],
    [
      'the factory of liveDataSource',
      [{ provide: 'database', ...liveDataSource(Login, factory) }],
      undefined,
      [copy],
    ],
    ['only requests', [], undefined],
  ])('is reported unless its reader follows it: %s', async ([, providers, reader, load = []]) => {
    const { module, center, publish, reported, values } = await start({
      providers,
      load,
      liveVariables: names,
    });
    await module.init();
    values();
    await publish({ SECRET: 'two', MAINTENANCE: 'true' });
    const paths = reader && ['SECRET'];
    expect((await reported())?.changedSinceStartup).toEqual(paths);
    expect(
      center.warnings.map(({ message }) => /'SECRET' \(read by (.*?)\) since/.exec(message)?.[1]),
    ).toEqual(reader ? [reader] : []);
    await publish({});
    const { readAtStartup, changedSinceStartup } = (await reported())!;
    expect([readAtStartup, changedSinceStartup]).toEqual([paths, undefined]);
  });
});

it('declares which variables need a restart', async () => {
  const { center } = await start();
  await center.clock.advance(3_000);
  const { kv } = center.world.client();
  const { build } = decodeInstance(
    (await kv.get(instanceKey({ env: 'dev', app: 'shop', instance: 'pod-1' })))!.text,
  );
  const row = decodeDeclared((await kv.get(declaredRowKey('dev', 'shop', build!)))!.text);
  const declared = row.namespaces.get('shop/env')!;
  expect(Object.keys(first).filter(restartTest(declared.restart!))).toEqual(['SECRET']);
});
