import { ConclaveModule } from '@conclave/client/nest';
import { fakeConclave } from '@conclave/client/testing';
import { TestConclave, TestConclaveModule } from '@conclave/client/testing/nest';
import { Logger } from '@nestjs/common';
import { ConfigModule, ConfigService } from '@nestjs/config';
import { Test } from '@nestjs/testing';
import { Registry } from 'prom-client';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { applicationMetrics } from '../../../libs/client/src/nest/metrics/application-metrics.js';
import { adapted, codeWith, readPage } from '../../docs/markdown.js';
import { useSamples } from '../../docs/samples.js';
import { PageFiles } from '../../e2e/sdk/page-files.js';
import { javaScriptOf } from '../../e2e/sdk/page-program.js';
import { freePorts } from '../../members/free-ports.js';
import { useFixture } from '../behavior-fixture.js';
import { SampleTerminal } from '../sample-terminal.js';
import { SampleProject } from './sample-project.js';

type Class<T = object> = new (...parameters: never[]) => T;

const samples = await useSamples('nest-config');
const fixture = useFixture();
const files = new PageFiles(samples.takeAll(({ language }) => language === 'ts'));
beforeAll(() => files.place());
afterAll(() => files.remove());

async function load<T = object>(file: string, name: string): Promise<Class<T>> {
  return (await files.load<Record<string, Class<T>>>(file))[name];
}

it('has an application that follows valid releases, and prints what the page shows', async () => {
  const [port] = await freePorts(1);
  const bootstrap = adapted(samples.take('enableShutdownHooks').code, {
    '(AppModule)': '(AppModule, new FastifyAdapter())',
    '3000': `${port}, '127.0.0.1'`,
  });
  const main = `
    import { NestFactory } from '@nestjs/core';
    import { FastifyAdapter } from '@nestjs/platform-fastify';
    import { AppModule } from './app.module.js';
    ${bootstrap}
    console.log('listens');`;
  const modules = ['billing.config', 'billing.controller', 'app.module'].map((name) => [
    `${name}.js`,
    javaScriptOf(samples.take(`// ${name}.ts`).code),
  ]);
  const project = new SampleProject(fixture, {
    ...Object.fromEntries(modules),
    'main.js': main,
    'package.json': '{ "type": "module" }',
  });
  const app = project.start(adapted(samples.take('npm start').code, { 'npm start': 'node main.js' }));
  await expect.poll(() => app.lines).toContain('listens');
  const reports = () => fixture.run('get /conclave/instances/dev/shop/ --prefix');
  // Keys that begin with an underscore are Conclave's own records, which outlast an instance.
  const instanceKey = /^\/conclave\/instances\/dev\/shop\/[^_]/m;
  await expect.poll(reports).toMatch(instanceKey);

  const request = samples.take('curl');
  for (const release of ['retry.max=5', 'retry.max=99']) {
    await new SampleTerminal(fixture, { typed: [] }).run(samples.take(release));
    const { stdout } = await fixture.script(adapted(request.code, { '3000': String(port) }));
    expect(stdout.toString()).toBe(request.output);
  }
  app.child.kill('SIGTERM');
  await app.exitCode;
  expect(await reports()).not.toMatch(instanceKey);
});

it('has a loader that makes factories wait for the released values', async () => {
  vi.stubEnv('CONCLAVE_URL', `conclave://${fixture.member.address}?app=shop&env=prod`);
  vi.stubEnv('CONCLAVE_PRELOAD', 'on');
  vi.stubEnv('XDG_CACHE_HOME', fixture.folder());
  onTestFinished(() => void vi.unstubAllEnvs());
  await fixture.publish({ env: 'prod', app: 'shop', namespace: 'mail' }, 'mail.from=shop@example.com');
  const imports = [await load('early-config.module.ts', 'EarlyConfigModule')];
  const useFactory = (config: ConfigService) => config.get<string>('mail.from');
  const providers = [{ provide: 'sender', inject: [ConfigService], useFactory }];
  const module = await Test.createTestingModule({ imports, providers }).compile();
  onTestFinished(() => module.close());
  expect(module.get('sender')).toBe('shop@example.com');
});

it('has a change handler, a ConfigService, a health check and metrics that work together', async () => {
  const BillingController = await load<{ terms(): string }>('billing.controller.ts', 'BillingController');
  const Mailer = await load<{ sender(): string }>('mailer.ts', 'Mailer');
  const HealthController = await load<{ check(): Promise<object>; scrape(): Promise<string> }>(
    'health.module.ts',
    'HealthController',
  );
  const imports = [
    ConclaveModule.forRoot({ app: 'shop', isGlobal: true, metrics: { registry: new Registry() } }),
    TestConclaveModule.with({ config: { billing: { 'retry.max': 5, 'mail.from': 'a@shop' } } }),
    ConclaveModule.forFeature([await load('billing.config.ts', 'BillingConfig')]),
    await load('health.module.ts', 'HealthModule'),
    ConfigModule.forRoot({ isGlobal: true, ignoreEnvFile: true }),
  ];
  const testing = Test.createTestingModule({
    imports,
    controllers: [BillingController],
    providers: [Mailer],
  });
  const app = await (await testing.compile()).init();
  onTestFinished(() => app.close());
  const log = vi.spyOn(Logger.prototype, 'log');
  onTestFinished(() => log.mockRestore());
  expect(app.get(Mailer).sender()).toBe('a@shop');
  expect(await app.get(HealthController).check()).toMatchObject({ status: 'ok' });
  expect(await app.get(HealthController).scrape()).toContain('conclave_connected{connection="default"} 1');

  await app.get(TestConclave).publish('billing', { 'retry.max': 6 });
  await app.get(TestConclave).publish('billing', { 'retry.max': 99, currency: 'USD' });
  const changes = log.mock.calls.flat().filter((line) => String(line).startsWith('retries'));
  expect(changes).toEqual(['retries changed from 5 to 6']);
  expect(app.get(BillingController).terms()).toBe('We charge in EUR, and retry up to 6 times.');
});

it('has a class with a secret, a default and a nested object', async () => {
  const conclave = fakeConclave();
  const { config } = conclave.client({ config: { app: 'shop' } });
  await conclave.publish('gateway', { 'api.key': 'p', 'limits.perMinute': 7 });
  const { value } = await config.ref(await load('gateway.config.ts', 'GatewayConfig'));
  expect(value).toMatchObject({ apiKey: 'p', timeoutMs: 5_000, limits: { perMinute: 7 } });
  expect(JSON.stringify(value)).toContain('[redacted]');
});

it('quotes the error of a start without a valid release', async () => {
  const conclave = fakeConclave();
  const { config } = conclave.client({ config: { app: 'shop' } });
  await conclave.publish('billing', { 'retry.max': 99, currency: ['EUR'] });
  await expect(config.ref(await load('billing.config.ts', 'BillingConfig'))).rejects.toThrow(
    await codeWith('docs/guides/nest.md', "the configuration 'billing' was rejected"),
  );
});

it('lists every metric of the module in the reference', () => {
  for (const { name, labels } of applicationMetrics)
    expect(readPage('docs/reference/sdk.md')).toContain(`| \`${name}\` | ${labels.join(', ')} |`);
});
