import { setTimeout } from 'node:timers/promises';
import { type ConclaveClient } from '@conclave/client';
import { ConclaveModule } from '@conclave/client/nest';
import { Test } from '@nestjs/testing';
import { DataSource } from 'typeorm';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { RedisServers } from '../../benchmark/latency/redis-servers.js';
import { hasProgram } from '../../members/member-process.js';
import { Fixture } from '../../members/member-fixture.js';
import { PageFiles } from './page-files.js';
import { postgresPrograms, PostgresServer } from './postgres-server.js';
import { stubService } from './stub-service.js';

type Locked = <T>(names: string[], work: () => Promise<T>) => Promise<T>;

type Reserve = (client: ConclaveClient, database: DataSource, id: string) => Promise<void>;

interface Accounts {
  merge(from: string, to: string): Promise<void>;
  export(): Promise<string | undefined>;
}

let fixture: Fixture;
beforeAll(async () => {
  fixture = await Fixture.start('conclave');
});
afterAll(() => fixture.end());

describe('docs/guides/locks.md', () => {
  const files = new PageFiles('docs/guides/locks.md');
  beforeAll(() =>
    files.place((code) =>
      code.replace('127.0.0.1:2379', fixture.address).replace("env: 'dev'", "env: 'dev', cache: false"),
    ),
  );
  afterAll(() => files.remove());

  it('prints what its comments say', async () => {
    const print = vi.spyOn(console, 'log').mockImplementation(() => undefined);
    onTestFinished(() => print.mockRestore());
    stubService(() => new Response('imported'));
    await files.load('transfers.ts');
    await files.load('import-prices.ts');
    const [balances, ...lines] = print.mock.calls;
    expect(balances).toEqual([80, 120]);
    expect(lines.map(([, message]) => message as string)).toEqual([
      'waiting for the lock',
      expect.stringMatching(/^importing with token \d+$/),
      'imported',
    ]);
  });

  it.skipIf(postgresPrograms === undefined)(
    'commits inside the lock, and loses no update (install postgresql)',
    async () => {
      const server = await PostgresServer.start();
      onTestFinished(() => server.end());
      server.execute(
        'CREATE TABLE product (id text, stock int)',
        "INSERT INTO product VALUES ('7', 10), ('8', 10)",
      );
      const database = new DataSource({ type: 'postgres', host: server.folder, username: 'postgres' });
      await database.initialize();
      onTestFinished(() => database.destroy());
      const { reserve } = await files.load<{ reserve: Reserve }>('stock.ts');
      const clients = [fixture.client(), fixture.client()];

      await Promise.all([...clients, ...clients, ...clients].map((client) => reserve(client, database, '7')));
      expect(await database.query('SELECT stock FROM product ORDER BY id')).toEqual([
        { stock: 4 },
        { stock: 10 },
      ]);

      // The other order loses an update only in a race, so check the order itself too.
      const holders: number[] = [];
      const count = async () => void holders.push((await clients[1].locks.mutex('product/8').queue()).length);
      database.subscribers.push({ beforeTransactionStart: count, afterTransactionCommit: count });
      await reserve(clients[0], database, '8');
      expect(holders).toEqual([1, 1]);
    },
  );

  it('runs three exports at a time', async () => {
    const responses: ((response: Response) => void)[] = [];
    let [running, most] = [0, 0];
    const requests = stubService(() => {
      most = Math.max(most, (running += 1));
      return new Promise((resolve) => responses.push(resolve));
    });
    const done = files.load('exports.ts');
    for (const [at, started] of [3, 4, 5, 5, 5].entries()) {
      await expect.poll(() => requests.length).toBe(started);
      running -= 1;
      responses[at](new Response());
    }
    await done;
    expect(most).toBe(3);
  });

  it('has a working Nest provider', async () => {
    const { Accounts } = await files.load<{ Accounts: new () => Accounts }>('accounts.ts');
    const imports = [ConclaveModule.forRoot({ endpoints: [fixture.address] })];
    const module = await Test.createTestingModule({ imports, providers: [Accounts] }).compile();
    onTestFinished(() => module.close());
    await module.init();
    const holders: number[] = [];
    const { locks } = fixture.client();
    const requests = stubService(async () => {
      for (const name of ['account/1', 'account/2']) holders.push((await locks.mutex(name).queue()).length);
      return new Response('exported');
    });
    await module.get(Accounts).merge('2', '1');
    expect(holders).toEqual([1, 1]);
    expect(requests[0].headers.get('x-conclave-fencing-token')).toMatch(/^\d+$/);
    expect(await module.get(Accounts).export()).toBe('exported');
  });
});

describe.skipIf(!hasProgram('redis-server'))('docs/guides/redlock.md (install redis-server)', () => {
  const files = new PageFiles('docs/guides/redlock.md');
  let servers: RedisServers;
  let before: { withRedlock: Locked; redis: { disconnect(): void } };
  let during: { withBoth: Locked };
  let after: { withConclave: Locked; client: ConclaveClient };

  beforeAll(async () => {
    servers = new RedisServers();
    await servers.start(false);
    files.place((code) =>
      code
        .replace('127.0.0.1:6379', servers.firstAddress)
        .replace('127.0.0.1:2379', fixture.address)
        .replace("env: 'prod'", "env: 'prod', cache: false"),
    );
    before = await files.load('with-redlock.ts');
    during = await files.load('with-both.ts');
    after = await files.load('with-conclave.ts');
  });
  afterAll(async () => {
    before?.redis.disconnect();
    await after?.client.close();
    await servers.remove();
    files.remove();
  });

  it.each([1, 2])('loses no update during deployment %i', async (deployment) => {
    const other = deployment === 1 ? before.withRedlock : after.withConclave;
    let count = 0;
    const increment = async (): Promise<void> => {
      count = await setTimeout(20, count + 1);
    };
    const repeat = async (locked: Locked, names: string[]): Promise<void> => {
      for (let turn = 0; turn < 8; turn++) await locked(names, increment);
    };
    await Promise.all([repeat(other, ['a', 'b']), repeat(during.withBoth, ['b', 'a'])]);
    expect(count).toBe(16);
  });

  it('has two holders when the first deployment is skipped', async () => {
    const second = (): Promise<string> => after.withConclave(['a'], () => Promise.resolve('both hold'));
    expect(await before.withRedlock(['a'], second)).toBe('both hold');
  });
});
