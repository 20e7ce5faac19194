import { ConfigModule, ConfigService } from '@nestjs/config';
import { LazyModuleLoader } from '@nestjs/core';
import { Test, type TestingModule } from '@nestjs/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { pause } from '../../base/cancellation.js';
import { ConfigUnavailableError } from '../../base/errors.js';
import { type ConfigRef } from '../../config/serving/config-ref.js';
import { FakeCenter } from '../../config/testing/fake-center.js';
import { ConfigClass, ConfigKey } from '../config/decorators.js';
import { ConclaveModule } from '../module/conclave.module.js';
import { type ConclaveModuleOptions } from '../module/options.js';
import { getConfigToken } from '../module/tokens.js';
import { connectedTo } from '../testing/connected-to.js';

@ConfigClass({ namespace: 'billing' })
class Billing {
  @ConfigKey('amount') amount: number = 0;
}

function centerWithRelease(): FakeCenter {
  const center = new FakeCenter();
  center.publish({ mail: { content: 'host: released' }, billing: { content: 'amount: 1' } });
  return center;
}

/** Advances the clock until the work has succeeded or failed. */
async function withTime<T>(center: FakeCenter, work: Promise<T>): Promise<T> {
  const state = { isSettled: false };
  void Promise.allSettled([work]).then(() => (state.isSettled = true));
  while (!state.isSettled) await center.clock.advance(1_000);
  return work;
}

async function start(
  center: FakeCenter,
  options: Partial<ConclaveModuleOptions> = {},
  classes: (typeof Billing)[] = [],
): Promise<TestingModule> {
  const imports = [
    ConclaveModule.forRoot(connectedTo(center, { configService: { namespaces: ['shop/mail'] }, ...options })),
    ConclaveModule.forFeature(classes),
    ConfigModule.forRoot({ ignoreEnvFile: true, load: [() => ({ host: 'localhost' })] }),
  ];
  const application = await withTime(center, Test.createTestingModule({ imports }).compile());
  await application.init();
  onTestFinished(() => withTime(center, application.close()));
  return application;
}

describe('configService.namespaces during an outage', () => {
  it('fails the start without a cache', async () => {
    const center = centerWithRelease();
    center.store.partition();
    const error: unknown = await start(center).catch((reason: unknown) => reason);
    expect(error).toBeInstanceOf(ConfigUnavailableError);
    expect(String(error)).toMatch(/'mail' could not be read.*the cache does not have it.*start\.mode/);
  });

  it('starts from the cache', async () => {
    const center = centerWithRelease();
    await (await start(center)).close();
    center.store.partition();
    expect((await start(center)).get(ConfigService).get('host')).toBe('released');
  });

  it('starts with its own values in the mode defaults, and emits those that arrive later', async () => {
    const center = centerWithRelease();
    center.store.partition();
    const config = (await start(center, { start: { mode: 'defaults' } })).get(ConfigService);
    expect(config.get('host')).toBe('localhost');
    const changes: unknown[] = [];
    config.changes$.subscribe((change: unknown) => changes.push(change));
    center.store.heal();
    await center.clock.advance(10_000);
    expect(changes).toEqual([{ path: 'host', oldValue: 'localhost', newValue: 'released' }]);
  });

  it('needs no release while the store is reachable', async () => {
    expect((await start(new FakeCenter())).get(ConfigService).get('host')).toBe('localhost');
  });
});

it('subscribers of a class and of ConfigService read the same release from both', async () => {
  const center = centerWithRelease();
  const application = await start(center, { configService: { namespaces: ['mail', 'billing'] } }, [Billing]);
  const config = application.get(ConfigService);
  const ref = application.get<ConfigRef<Billing>>(getConfigToken(Billing));
  const seen: unknown[] = [];
  const record = (): number => seen.push([ref.value.amount, config.get('amount'), config.get('host')]);
  ref.changes$.subscribe(record);
  config.changes$.subscribe(record);
  center.publish({ mail: { content: 'host: second' }, billing: { content: 'amount: 2' } });
  await center.clock.settle();
  expect(seen).toEqual(Array.from({ length: 3 }, () => [2, 2, 'second']));
});

it("ConfigService reads the namespaces of a lazy module's connection, although it read none before", async () => {
  class LazyModule {}
  const center = centerWithRelease();
  const application = await start(center, { configService: false });
  const options = connectedTo(center, { name: 'lazy', configService: { namespaces: ['mail'] } });
  const lazy = { module: LazyModule, imports: [ConclaveModule.forRoot(options)] };
  await withTime(
    center,
    application.get(LazyModuleLoader).load(() => lazy),
  );
  expect(application.get(ConfigService).get('host')).toBe('released');
});

it('a class starts with the values of a load factory that is slower than the store', async () => {
  const center = new FakeCenter();
  const load = async (): Promise<Record<string, unknown>> => {
    await pause(center.clock, 3_000);
    return { amount: 7 };
  };
  const imports = [
    ConfigModule.forRoot({ ignoreEnvFile: true, load: [load] }),
    ConclaveModule.forRoot(connectedTo(center)),
    ConclaveModule.forFeature([Billing]),
  ];
  const application = await withTime(center, Test.createTestingModule({ imports }).compile());
  onTestFinished(() => withTime(center, application.close()));
  expect(application.get<ConfigRef<Billing>>(getConfigToken(Billing)).value.amount).toBe(7);
});

it('the namespace of the first imported class takes precedence, even if it arrives last', async () => {
  @ConfigClass({ namespace: 'mail' })
  class Mail {}
  const center = new FakeCenter();
  center.publish({ base: { content: 'currency: EUR' } });
  center.publish({ billing: { content: 'host: billing', extends: ['shop/base'] } });
  center.publish({ mail: { content: 'host: mail' } });
  const imports = [
    ConfigModule.forRoot({ ignoreEnvFile: true }),
    ConclaveModule.forRoot(connectedTo(center)),
    ConclaveModule.forFeature([Billing]),
    ConclaveModule.forFeature([Mail]),
  ];
  const application = await withTime(center, Test.createTestingModule({ imports }).compile());
  onTestFinished(() => withTime(center, application.close()));
  expect(application.get(ConfigService).get('host')).toBe('billing');
});
