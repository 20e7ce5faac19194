import { FastifyAdapter, type NestFastifyApplication } from '@nestjs/platform-fastify';
import { Test } from '@nestjs/testing';
import { type Fence } from '@conclave/client';
import { type DataSource } from 'typeorm';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { Fixture } from '../../members/member-fixture.js';
import { hasMariaDb, MariaDbServer } from './mariadb-server.js';
import { PageFiles } from './page-files.js';
import { PageProgram } from './page-program.js';
import { postgresPrograms, PostgresServer } from './postgres-server.js';

const files = new PageFiles('docs/guides/fencing.md', 'all', 'docs/reference/sql-fencing.md');

describe('docs/guides/fencing.md', () => {
  let fixture: Fixture;
  let print: ReturnType<typeof vi.spyOn>;

  beforeAll(async () => {
    fixture = await Fixture.start('conclave');
    print = vi.spyOn(console, 'log').mockImplementation(() => undefined);
  });

  afterAll(async () => {
    print?.mockRestore();
    await fixture?.end();
    files.remove();
  });

  describe.skipIf(postgresPrograms === undefined)('on PostgreSQL (install postgresql)', () => {
    let server: PostgresServer;
    beforeAll(async () => {
      server = await PostgresServer.start();
      vi.stubEnv('PGHOST', server.folder);
      vi.stubEnv('PGUSER', 'postgres');
      files.place((code) => code.replace('127.0.0.1:2379', fixture.address));
    });
    afterAll(async () => {
      vi.unstubAllEnvs();
      await server?.end();
    });

    it('pays with pg', async () => {
      await files.load('pay-with-pg.ts');
      await vi.waitFor(() => expect(print).toHaveBeenLastCalledWith('paid'), 30_000);
    });

    it('pays with TypeORM and Nest, answers 409 to a former holder, and moves between two invoices', async () => {
      const { AppModule } = await files.load<{ AppModule: new () => object }>('app.module.ts');
      const { dataSource } = await files.load<{ dataSource: DataSource }>('data-source.ts');
      const { move } = await files.load<{
        move(amount: number, from: string, to: string, fence: Fence): Promise<void>;
      }>('move-between-invoices.ts');
      const module = await Test.createTestingModule({ imports: [AppModule] }).compile();
      const app = module.createNestApplication<NestFastifyApplication>(new FastifyAdapter(), {
        logger: false,
      });
      await app.init();
      await app.getHttpAdapter().getInstance().ready();
      const pay = async (): Promise<unknown[]> => {
        const payload = { amount: 10 };
        const answer = await app.inject({ method: 'POST', url: '/invoices/7/payments', payload });
        return [answer.statusCode, answer.json()];
      };
      try {
        await dataSource.query("INSERT INTO invoice VALUES ('7', 100), ('8', 0)");
        expect(await pay()).toEqual([201, { open: 90 }]);
        const lock = await fixture.client().locks.mutex('any').acquire();
        const later = { ...lock.fence(), token: 2n ** 62n };
        await move(30, '7', '8', later);
        expect(await pay()).toEqual([409, { error: 'try again' }]);
        expect(await dataSource.query('SELECT * FROM invoice ORDER BY id')).toEqual([
          { id: '7', open: 60 },
          { id: '8', open: 30 },
        ]);
      } finally {
        await app.close();
      }
    });

    it('rejects the write of a paused payment', async () => {
      const own = new PageFiles('docs/guides/fencing.md', 'pay', 'docs/reference/sql-fencing.md');
      onTestFinished(() => own.remove());
      own.placeCompiled((code) => code.replace('127.0.0.1:2379', fixture.address));
      server.createDatabase('pay');
      const sql = (statement: string): string => server.execute('\\connect pay', statement).trim();
      const pay = (amount: string) =>
        new PageProgram(`import '${own.pathOf('pay.js')}';`, fixture.address, amount, { PGDATABASE: 'pay' });
      // The first run applies the migrations, and finds no invoice.
      expect(await pay('0').exitCode).toBe(0);
      sql("INSERT INTO invoice VALUES ('7', 100)");
      const { kv, leases, locks } = fixture.client();
      const question = (amount: number): unknown[] => [
        expect.stringMatching(new RegExp(`^token \\d+: 100 is open. Press Enter to pay ${amount}.$`)),
      ];

      const paused = pay('10');
      await expect.poll(() => paused.lines).toEqual(question(10));
      paused.child.kill('SIGSTOP');
      // This saves the wait for the lease to expire.
      const [holder] = await locks.mutex('invoice/7').queue();
      await leases.revoke((await kv.get(holder.key))!.lease!);

      const second = pay('30');
      await expect.poll(() => second.lines).toEqual(question(30));
      second.child.stdin!.write('\n');
      await second.printed('paid; 70 is open');
      expect(await second.exitCode).toBe(0);

      paused.child.kill('SIGCONT');
      paused.child.stdin!.write('\n');
      expect(await paused.exitCode).toBe(0);
      expect(paused.lines).toContainEqual(
        expect.stringMatching(/^not paid: 'invoice\/7' has seen token \d+/),
      );
      expect(sql('SELECT open FROM invoice')).toBe('70');
    });
  });

  it.skipIf(!hasMariaDb)('pays with mysql2 (install mariadb-server)', async () => {
    const server = await MariaDbServer.start();
    try {
      files.place((code) =>
        code
          .replace('127.0.0.1:2379', fixture.address)
          .replace("host: '127.0.0.1'", `socketPath: '${server.socketPath}'`),
      );
      await files.load('pay-with-mysql2.ts');
      await vi.waitFor(() => expect(print).toHaveBeenLastCalledWith('paid at attempt', 1), 30_000);
    } finally {
      await server.end();
    }
  });
});
