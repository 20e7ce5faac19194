import { FastifyAdapter, type NestFastifyApplication } from '@nestjs/platform-fastify';
import { Test } from '@nestjs/testing';
import { type Fence } from '@conclave/client';
import { type DataSource } from 'typeorm';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { Fixture } from '../../members/member-fixture.js';
import { hasMariaDb, MariaDbServer } from './mariadb-server.js';
import { PageFiles } from './page-files.js';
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
