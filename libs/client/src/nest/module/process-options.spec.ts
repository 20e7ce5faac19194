import { Inject, Injectable, Module, type ModuleMetadata } from '@nestjs/common';
import { ConfigModule, ConfigService } from '@nestjs/config';
import { ScheduleModule } from '@nestjs/schedule';
import { Test, type TestingModule } from '@nestjs/testing';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { assembleClient, type ConclaveClient, createClient } from '../../client.js';
import { configClass } from '../../config/model/config-class.js';
import { type ConfigRef } from '../../config/serving/config-ref.js';
import { FakeCenter } from '../../config/testing/fake-center.js';
import { ignoreUrl } from '../../process/marks.js';
import { fakeConclave } from '../../testing/fake-conclave.js';
import { TestConclave } from '../../testing/nest/test-conclave.js';
import { TestConclaveModule } from '../../testing/nest/test-conclave.module.js';
import { configCenterLoader } from '../config-service/config-center-loader.js';
import { LogLines } from '../methods/testing/nest-world.js';
import { CronOnce } from '../schedules/cron-once.js';
import { LeaderCron } from '../schedules/leader-cron.js';
import { ConclaveModule } from './conclave.module.js';
import { type ConclaveModuleOptions } from './options.js';
import { withProcessOptions } from './process-options.js';
import { getConclaveToken, getConfigToken } from './tokens.js';

const url = 'conclave://127.0.0.1:1?app=shop&env=dev&vars=DB_HOST';
const Settings = configClass<Record<string, unknown>>({
  name: 'Settings',
  namespace: 'env',
  properties: { greeting: { path: 'GREETING', default: 'default' }, name: { path: 'DB_NAME' } },
  validate: (value) => ({ value }),
});

@Injectable()
class Jobs {
  runs = 0;

  constructor(@Inject(getConfigToken(Settings)) readonly settings: ConfigRef<Record<string, unknown>>) {}

  @CronOnce('0 0 1 1 *', { name: 'yearly' })
  yearly(): Promise<number | undefined> {
    return Promise.resolve((this.runs += 1));
  }

  @LeaderCron('0 0 1 1 *', { election: 'cleanup' })
  cleanUp(): Promise<void> {
    return Promise.reject(new Error('the cleanup failed'));
  }
}

let logs: LogLines;

beforeEach(() => {
  logs = new LogLines();
  vi.stubEnv('CONCLAVE_URL', undefined).stubEnv('CONCLAVE_IGNORED_URL', undefined);
});
afterEach(() => void vi.unstubAllEnvs());

function appModule(options: ConclaveModuleOptions, ...others: NonNullable<ModuleMetadata['imports']>) {
  const imports = [
    ScheduleModule.forRoot(),
    ConclaveModule.forRoot(options),
    ConclaveModule.forFeature([Settings]),
  ];
  @Module({ imports: [...imports, ...others], providers: [Jobs] })
  class AppModule {}
  return AppModule;
}

async function start(...imports: NonNullable<ModuleMetadata['imports']>): Promise<TestingModule> {
  const module = await Test.createTestingModule({ imports }).setLogger(logs).compile();
  onTestFinished(() => module.close());
  return module.init();
}

const mutexOf = (module: TestingModule) => module.get<ConclaveClient>(getConclaveToken()).locks.mutex('a');

describe('an application without a URL', () => {
  it('does not start by default', async () => {
    await expect(start(appModule({}))).rejects.toThrow(/CONCLAVE_URL is not set.*mode: 'defaults'/);
  });

  it('starts on local values with start.mode defaults, and neither locks nor leads', async () => {
    vi.stubEnv('DB_NAME', 'local');
    const module = await start(appModule({ start: { mode: 'defaults' } }));
    expect(module.get(Jobs).settings.value).toEqual({ greeting: 'default', name: 'local' });
    expect(logs.has('warn', 'uses local values', 'schedules fail')).toBe(true);
    await expect(mutexOf(module).acquire()).rejects.toThrow(/there is no store.*localCoordination/);
    await vi.waitFor(() => expect(logs.has("cannot join the election 'cleanup'")).toBe(true));
    await expect(module.get(Jobs).cleanUp()).resolves.toBeUndefined();
  });

  it('keeps locks and elections in memory on request', async () => {
    const module = await start(appModule({ start: { mode: 'defaults' }, localCoordination: 'memory' }));
    expect((await mutexOf(module).acquire()).isHeld()).toBe(true);
    await vi.waitFor(() => expect(module.get(Jobs).cleanUp()).rejects.toThrow('the cleanup failed'));
    expect(logs.has('warn', 'are in memory')).toBe(true);
  });

  it('rejects another value for localCoordination', async () => {
    await expect(start(appModule({ localCoordination: true as never }))).rejects.toThrow(
      "'fail' or 'memory'",
    );
  });
});

describe('a test with the real URL', () => {
  beforeEach(() => void vi.stubEnv('CONCLAVE_URL', url).stubEnv('VITEST', 'true'));

  it('does not connect after the preload has ignored the URL, unless it sets its own', async () => {
    ignoreUrl(process.env);
    const module = await start(appModule({ start: { mode: 'require-live' } }));
    await expect(mutexOf(module).acquire()).rejects.toThrow('a test ignores CONCLAVE_URL');
    await using client = createClient({ onWarning: () => undefined });
    await expect(client.locks.mutex('a').acquire()).rejects.toThrow('a test ignores CONCLAVE_URL');
    vi.stubEnv('CONCLAVE_URL', 'conclave://127.0.0.1:2');
    await createClient().close();
  });

  it('must say whether it is one if only NODE_ENV suggests that', async () => {
    const { argv } = process;
    process.argv = ['node', '/app/main.js'];
    onTestFinished(() => void (process.argv = argv));
    vi.stubEnv('VITEST', undefined).stubEnv('NODE_ENV', 'test');
    await expect(start(appModule({}))).rejects.toThrow(/CONCLAVE_PRELOAD=on.*CONCLAVE_PRELOAD=off/);
    expect(() => createClient()).toThrow(/CONCLAVE_PRELOAD=on.*CONCLAVE_PRELOAD=off/);
    vi.stubEnv('CONCLAVE_PRELOAD', 'off');
    await expect(mutexOf(await start(appModule({}))).acquire()).rejects.toThrow(
      'a test ignores CONCLAVE_URL',
    );
    vi.stubEnv('CONCLAVE_PRELOAD', 'on');
    expect(withProcessOptions({}, 'connection').endpoints).toBeUndefined();
  });

  it('prefers its variables to the release if it connects', async () => {
    vi.stubEnv('CONCLAVE_PRELOAD', 'on');
    vi.stubEnv('DB_NAME', 'test').stubEnv('DB_HOST', 'localhost').stubEnv('USER', 'me');
    const codes: string[] = [];
    const center = new FakeCenter();
    center.publish({ env: { content: 'DB_NAME: real\ndb: { host: real }\nuser: real\nGREETING: released' } });
    const client = assembleClient(
      { clock: center.clock, config: { cache: false }, onWarning: ({ code }) => codes.push(code) },
      () => ({ store: center.store, network: center.world.connection.network() }),
    );
    onTestFinished(() => client.close());
    expect((await client.config.ref(Settings)).value).toEqual({ greeting: 'released', name: 'test' });
    expect(client.config.current('env')?.tree).toMatchObject({ db: { host: 'localhost' }, user: 'real' });
    expect(codes).toEqual([]);
  });

  it.for(['before', 'after'])('uses a fake that is imported %s an unchanged AppModule', async (order) => {
    const load = [configCenterLoader({ namespaces: ['env'] })];
    const app = appModule({}, ConfigModule.forRoot({ ignoreEnvFile: true, load }));
    const fake = TestConclaveModule.with({ config: { env: { GREETING: 'fake' } } });
    const module = await start(...(order === 'before' ? [fake, app] : [app, fake]));
    expect(module.get(Jobs).settings.value['greeting']).toBe('fake');
    await module.get(TestConclave).publish('env', { GREETING: 'changed' });
    expect(module.get(ConfigService).get('GREETING')).toBe('changed');
  });

  it('does not take a cron runner as a constructor argument', async () => {
    // @ts-expect-error The public constructor has three parameters.
    const control = new TestConclave(fakeConclave(), 'shop', 'dev', () => Promise.resolve());
    await expect(control.fireCron('yearly')).rejects.toThrow('use module.get(TestConclave)');
  });

  it('fires cron jobs, once per due time among the applications of a fake', async () => {
    const fake = fakeConclave();
    const startOne = async () =>
      (await start(appModule({}), TestConclaveModule.with({ fake }))).get(TestConclave);
    const [first, second] = [await startOne(), await startOne()];
    expect([await first.fireCron('yearly'), await first.fireCron('Jobs.yearly')]).toEqual([1, 2]);
    expect(await second.fireCron('yearly')).toBeUndefined();
    await expect(first.fireCron('Jobs.cleanUp')).rejects.toThrow('the cleanup failed');
    await expect(first.fireCron('typo')).rejects.toThrow("existing: 'yearly', 'Jobs.cleanUp'");
  });
});
