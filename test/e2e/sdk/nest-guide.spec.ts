import { ConclaveModule } from '@conclave/client/nest';
import { TestConclave, TestConclaveModule } from '@conclave/client/testing/nest';
import { jobRows } from '@conclave/config-model';
import { ConfigService } from '@nestjs/config';
import { FastifyAdapter, type NestFastifyApplication } from '@nestjs/platform-fastify';
import { ScheduleModule } from '@nestjs/schedule';
import { Test } from '@nestjs/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { useFixture } from '../../behavior/behavior-fixture.js';
import { targets } from '../../members/targets.js';
import { PageFiles } from './page-files.js';
import { stubService } from './stub-service.js';
import { shareMembers } from './test-members.js';

const sharedMember = shareMembers();

type Class<T = object> = new (...parameters: never[]) => T;

describe('docs/guides/jobs.md', () => {
  it.each(targets)('shows jobs that keep a record and run for a request, on %s', async (kind) => {
    const fixture = await sharedMember(kind);
    const files = new PageFiles('docs/guides/jobs.md', kind);
    onTestFinished(() => files.remove());
    files.place();
    const requests = stubService(() => new Response());
    const { Statements } = await files.load<{ Statements: Class }>('statements.ts');
    const { Purge, PurgeConfig } = await files.load<{ Purge: Class; PurgeConfig: Class }>('purge.ts');
    const { startReports } = await files.load<{ startReports: (...given: unknown[]) => unknown }>(
      'worker.ts',
    );
    const connection = ConclaveModule.forRoot({
      endpoints: [fixture.address],
      app: 'shop',
      env: 'dev',
      scope: 'global',
      cache: false,
    });
    const imports = [ScheduleModule.forRoot(), connection, ConclaveModule.forFeature([PurgeConfig as never])];
    const app = await (
      await Test.createTestingModule({ imports, providers: [Statements, Purge] }).compile()
    ).init();
    onTestFinished(() => app.close());
    const client = fixture.client();
    startReports(client, () => Promise.resolve());
    for (const name of ['statements', 'purge', 'reports']) {
      const prefix = `schedules/${name}/`;
      await client.kv.put(jobRows.request.key(prefix), jobRows.request.encode({ id: 'r', at: 0, by: 'ann' }));
      const record = async () =>
        jobRows.record.decode((await client.kv.get(jobRows.record.key(prefix)))!.text);
      // The minute's own run can follow the requested one, and replace it as the last success.
      await expect.poll(record).toMatchObject({
        schedule: { expression: name === 'statements' ? '* * * * *' : '0 3 * * *' },
        entries: expect.arrayContaining([
          expect.objectContaining({ by: 'ann', state: 'succeeded' }),
        ]) as unknown,
      });
    }
    expect(requests.map(({ url }) => url)).toEqual(
      expect.arrayContaining([
        'http://127.0.0.1:4000/statements?until=1970-01-01T00:00:00.000Z',
        'http://127.0.0.1:4000/trash',
      ]),
    );
  });
});

describe('docs/guides/nest-locks.md', () => {
  it.each(targets)('shows an application that does what the page says, on %s', async (kind) => {
    const fixture = await sharedMember(kind);
    const files = new PageFiles('docs/guides/nest-locks.md', kind);
    onTestFinished(() => files.remove());
    files.place((code) => code.replace('127.0.0.1:2379', fixture.address));
    const { AppModule } = await files.load<{ AppModule: Class }>('app.module.ts');
    const { Indexer } = await files.load<{ Indexer: Class<{ search(word: string): Promise<string[]> }> }>(
      'indexer.ts',
    );
    const requests = stubService(({ url }) =>
      url.endsWith('/products') ? Response.json(['red shoe', 'hat']) : new Response('paid'),
    );
    const module = await Test.createTestingModule({ imports: [AppModule] }).compile();
    const app = module.createNestApplication<NestFastifyApplication>(new FastifyAdapter(), { logger: false });
    await app.init();
    await app.getHttpAdapter().getInstance().ready();
    onTestFinished(() => app.close());
    const paid = await app.inject({ method: 'POST', url: '/invoices/7/pay' });
    expect([paid.statusCode, paid.body]).toEqual([201, 'paid']);
    const charge = requests.find(({ url }) => url.endsWith('/invoices/7/charge'));
    expect(charge?.headers.get('x-conclave-fencing-token')).toMatch(/^\d+$/);
    // Repeats the request until the application is elected.
    await expect.poll(async () => (await app.inject('/search/shoe')).body).toBe('["red shoe"]');
    expect(await app.get(Indexer).search('hat')).toEqual(['hat']);
    const config = { app: 'shop', env: 'dev', cache: false } as const;
    const leader = await fixture.client({ config, scope: 'app' }).elections.election('indexer').leader();
    expect(leader?.text).toBe('http://127.0.0.1:3000');
  });

  it('shows a cron job that deletes until nothing remains', async () => {
    const files = new PageFiles('docs/guides/nest-locks.md', 'cleanup');
    onTestFinished(() => files.remove());
    files.place();
    const { Cleanup } = await files.load<{ Cleanup: Class }>('cleanup.ts');
    const remaining = [200, 100, 0];
    const requests = stubService(() => Response.json({ remaining: remaining.shift() ?? 0 }));
    const imports = [ScheduleModule.forRoot(), TestConclaveModule.with({})];
    const module = await Test.createTestingModule({ imports, providers: [Cleanup] }).compile();
    onTestFinished(() => module.close());
    await module.init();
    await module.get(TestConclave).fireCron('expire-carts');
    expect(requests.map(({ method }) => method)).toEqual(['DELETE', 'DELETE', 'DELETE']);
  });
});

// libs/client/src/nest/nest-page.spec.ts runs the samples that need no member.
describe('docs/guides/nest.md', () => {
  const fixture = useFixture();

  function load<T>(name: string): Promise<T> {
    const files = new PageFiles('docs/guides/nest.md', name);
    onTestFinished(() => files.remove());
    files.place((code) => code.replace("['127.0.0.1:2379']", `['${fixture.member.address}'], cache: false`));
    return files.load<T>(name);
  }

  it('shows a module whose controller follows releases', async () => {
    const { AppModule } = await load<{ AppModule: Class }>('app.module.ts');
    const billing = { env: 'dev', app: 'shop', namespace: 'billing' };
    await fixture.publish(billing, 'retry.max=5');
    const module = await Test.createTestingModule({ imports: [AppModule] }).compile();
    const app = module.createNestApplication<NestFastifyApplication>(new FastifyAdapter(), { logger: false });
    onTestFinished(() => app.close());
    await app.init();
    await app.getHttpAdapter().getInstance().ready();
    const terms = async () => (await app.inject('/billing/terms')).body;
    expect(await terms()).toBe('We charge in EUR, and retry up to 5 times.');
    await fixture.publish(billing, 'retry.max=6');
    await expect.poll(terms).toBe('We charge in EUR, and retry up to 6 times.');
  });

  it('shows a loader that makes factories wait for the released values', async () => {
    const { EarlyConfigModule } = await load<{ EarlyConfigModule: Class }>('early-config.module.ts');
    await fixture.publish({ env: 'prod', app: 'shop', namespace: 'mail' }, 'mail.from=shop@example.com');
    const useFactory = (config: ConfigService) => config.get<string>('mail.from');
    const providers = [{ provide: 'sender', inject: [ConfigService], useFactory }];
    const module = await Test.createTestingModule({ imports: [EarlyConfigModule], providers }).compile();
    onTestFinished(() => module.close());
    expect(module.get('sender')).toBe('shop@example.com');
  });
});
