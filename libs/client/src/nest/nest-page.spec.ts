import { Logger } from '@nestjs/common';
import { ConfigModule } from '@nestjs/config';
import { Test } from '@nestjs/testing';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Registry } from 'prom-client';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { FakeCenter } from '../config/testing/fake-center.js';
import { applicationMetrics } from './metrics/application-metrics.js';
import { ConclaveModule } from './index.js';
import { connectedTo } from './testing/connected-to.js';

const read = (path: string): string =>
  readFileSync(fileURLToPath(new URL(`../../../../docs/${path}`, import.meta.url)), 'utf8');
const page = read('guides/nest.md');
const reference = read('reference/nest.md');
/** The folder is inside the repository, so that the files of the page find the same packages as this one. */
const folder = fileURLToPath(new URL(`.nest-page-${process.pid}`, import.meta.url));

type Class<T = object> = new (...parameters: never[]) => T;
/** The exports of the page's files that this test uses. */
interface Exports {
  readonly AppModule: Class;
  readonly BillingConfig: Class;
  readonly BillingController: Class<{ terms(): string }>;
  readonly EarlyConfigModule: Class;
  readonly GatewayConfig: Class;
  readonly HealthController: Class<{ check(): Promise<object>; scrape(): Promise<string> }>;
  readonly HealthModule: Class;
  readonly Mailer: Class<{ sender(): string }>;
}
let shown: Exports;

beforeAll(async () => {
  mkdirSync(folder);
  const files = [...page.matchAll(/^```ts\n\/\/ (\S+)\n([^]*?)^```$/gm)];
  for (const [, name = '', code = ''] of files) writeFileSync(join(folder, name), code);
  const modules: object[] = [];
  // In concurrent imports, Vitest can evaluate a file twice if another one imports it, which duplicates its classes.
  for (const [, name = ''] of files) modules.push(await import(join(folder, name)));
  shown = Object.assign({}, ...modules) as Exports;
});

afterAll(() => rmSync(folder, { recursive: true, force: true }));

describe('docs/guides/nest.md', () => {
  it('has complete files only', () => {
    expect(page.match(/^```ts$/gm)).toHaveLength(7);
    expect(Object.keys(shown)).toEqual(expect.arrayContaining(['AppModule', 'EarlyConfigModule', 'Mailer']));
  });

  it('names every metric', () => {
    for (const { name, labels } of applicationMetrics) {
      expect(reference).toContain(`| \`${name}\` | ${labels.join(', ')} |`);
    }
  });

  it('has examples that do what it says', async () => {
    const center = new FakeCenter();
    const content = 'retry: { max: 5 }\nmail: { from: a@shop }';
    center.publish({ billing: { content } });
    const registry = new Registry();
    const { BillingConfig, BillingController, HealthController, HealthModule, Mailer } = shown;
    const imports = [
      ConclaveModule.forRoot(connectedTo(center, { isGlobal: true, metrics: { registry } })),
      ConclaveModule.forFeature([BillingConfig]),
      HealthModule,
      ConfigModule.forRoot({ isGlobal: true, ignoreEnvFile: true }),
    ];
    const testing = Test.createTestingModule({
      imports,
      controllers: [BillingController],
      providers: [Mailer],
    });
    const app = await (await testing.compile()).init();
    const log = vi.spyOn(Logger.prototype, 'log');
    onTestFinished(() => log.mockRestore());
    const changes = (): unknown[] =>
      log.mock.calls.flat().filter((line) => String(line).startsWith('retries'));
    const billing = app.get(BillingController);
    expect(billing.terms()).toBe('We charge in EUR, and retry up to 5 times.');
    expect(app.get(Mailer).sender()).toBe('a@shop');
    expect(await app.get(HealthController).check()).toMatchObject({ status: 'ok' });
    expect(await app.get(HealthController).scrape()).toContain('conclave_connected{connection="default"} 1');
    center.publish({ billing: { content: content.replace('max: 5', 'max: 6') } });
    await center.clock.advance(200);
    expect(changes()).toEqual(['retries changed from 5 to 6']);
    center.publish({ billing: { content: content.replace('max: 5', 'max: 99') + '\ncurrency: USD' } });
    await center.clock.advance(200);
    expect(changes()).toHaveLength(1);
    expect(billing.terms()).toBe('We charge in EUR, and retry up to 6 times.');
    await app.close();
  });

  it('has a class with a secret, a default and a nested object', async () => {
    const center = new FakeCenter();
    center.publish({ gateway: { content: 'api: { key: p }\nlimits: { perMinute: 7 }' } });
    const { value } = await center.client().config.ref(shown.GatewayConfig);
    expect(value).toMatchObject({ apiKey: 'p', timeoutMs: 5_000, limits: { perMinute: 7 } });
    expect(JSON.stringify(value)).toContain('[redacted]');
  });

  it('tells the message of a start that is refused as it is', async () => {
    const center = new FakeCenter();
    center.publish({ billing: { content: 'retry: { max: 99 }\ncurrency: [EUR]' } });
    const [, message = ''] = /`(the configuration 'billing' was rejected: .*)`/.exec(reference) ?? [];
    await expect(center.client().config.ref(shown.BillingConfig)).rejects.toThrow(message);
    expect(message).not.toBe('');
  });
});
