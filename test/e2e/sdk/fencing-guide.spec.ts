import { FencedOffError, type FencingGate, fencingTableSql, typeOrmFencingGate } from '@conclave/client';
import { ConclaveModule } from '@conclave/client/nest';
import { Test } from '@nestjs/testing';
import { type Pool } from 'mysql2/promise';
import { DataSource } from 'typeorm';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { useSamples } from '../../docs/samples.js';
import { Fixture } from '../../members/member-fixture.js';
import { hasMariaDb, MariaDbServer } from './mariadb-server.js';
import { PageFiles } from './page-files.js';
import { PageProgram } from './page-program.js';
import { postgresPrograms, PostgresServer } from './postgres-server.js';
import { connectSamples, shopScope, shopVariables } from './shop-url.js';

const samples = await useSamples('fencing');

interface InvoicesService {
  pay(id: string, amount: number): Promise<number>;
  move(from: string, to: string, amount: number): Promise<void>;
}

interface MysqlGate {
  readonly pool: Pool;
  readonly gate: FencingGate<{ query(sql: string, parameters: unknown[]): Promise<unknown> }>;
}

function filesOf(...names: readonly string[]): PageFiles {
  const files = new PageFiles(
    names.map((name) => samples.take(`// ${name}`)),
    names[0],
  );
  onTestFinished(() => files.remove());
  return files;
}

describe('docs/guides/fencing.md', () => {
  let fixture: Fixture;
  beforeAll(async () => {
    fixture = await Fixture.start('conclave');
  });
  afterAll(() => fixture?.end());

  describe.skipIf(postgresPrograms === undefined)('on PostgreSQL (install postgresql)', () => {
    let server: PostgresServer;
    beforeAll(async () => {
      server = await PostgresServer.start();
      vi.stubEnv('PGHOST', server.folder);
      vi.stubEnv('PGUSER', 'postgres');
    });
    afterAll(async () => {
      vi.unstubAllEnvs();
      await server?.end();
    });

    it('pays with TypeORM and Nest, moves between two invoices, and rejects a former holder', async () => {
      connectSamples(fixture.address);
      const files = filesOf('invoices.service.ts', 'data-source.ts');
      files.place();
      const { InvoicesService } = await files.load<{ InvoicesService: new () => InvoicesService }>(
        'invoices.service.ts',
      );
      const { dataSource } = await files.load<{ dataSource: DataSource }>('data-source.ts');
      await dataSource.initialize();
      onTestFinished(() => dataSource.destroy());
      await dataSource.runMigrations();
      await dataSource.synchronize();
      await dataSource.query("INSERT INTO invoice VALUES ('7', 100), ('8', 0)");
      const providers = [InvoicesService, { provide: DataSource, useValue: dataSource }];
      const module = await Test.createTestingModule({
        imports: [ConclaveModule.forRoot()],
        providers,
      }).compile();
      onTestFinished(() => module.close());
      await module.init();
      const invoices = module.get(InvoicesService);

      expect(await invoices.pay('7', 10)).toBe(90);
      await invoices.move('7', '8', 30);
      const lock = await fixture.client().locks.mutex('any').acquire();
      const later = { ...lock.fence(), token: 2n ** 62n };
      await typeOrmFencingGate(dataSource).run('invoice/7', later, () => Promise.resolve());
      await expect(invoices.pay('7', 10)).rejects.toThrow(FencedOffError);
      await expect(invoices.move('8', '7', 10)).rejects.toThrow(FencedOffError);
      expect(await dataSource.query('SELECT * FROM invoice ORDER BY id')).toEqual([
        { id: '7', open: 60 },
        { id: '8', open: 30 },
      ]);
    });

    it('rejects the write of a paused payment with pg', async () => {
      const files = filesOf('pay.mjs', 'gate.mts');
      files.place();
      server.createDatabase('pay');
      const sql = (statement: string): string => server.execute('\\connect pay', statement).trim();
      const variables = { ...shopVariables(fixture.address), PGDATABASE: 'pay' };
      const pay = (amount: string) =>
        new PageProgram(`import '${files.pathOf('pay.mjs')}';`, fixture.address, amount, variables);
      const { kv, leases, locks } = fixture.client(shopScope);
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
    onTestFinished(() => server.end());
    const files = filesOf('mysql-gate.mts');
    files.place((code) => code.replace("host: '127.0.0.1'", `socketPath: '${server.socketPath}'`));
    const { gate, pool } = await files.load<MysqlGate>('mysql-gate.mts');
    onTestFinished(() => pool.end());
    await pool.query(fencingTableSql('mysql'));
    await pool.query('CREATE TABLE payment (amount integer)');
    const mutex = fixture.client().locks.mutex('invoice/7');
    const former = await mutex.run((lock) => Promise.resolve(lock.fence()));
    const pay = (fence: typeof former, amount: number) =>
      gate.run('invoice/7', fence, (transaction) =>
        transaction.query('INSERT INTO payment VALUES (?)', [amount]),
      );

    await mutex.run((lock) => pay(lock.fence(), 30));
    await expect(pay(former, 10)).rejects.toThrow(FencedOffError);
    const [rows] = await pool.query('SELECT amount FROM payment');
    expect(rows).toEqual([{ amount: 30 }]);
  });
});
