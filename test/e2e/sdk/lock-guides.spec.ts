import { setTimeout } from 'node:timers/promises';
import { type ConclaveClient } from '@conclave/client';
import { ConclaveModule } from '@conclave/client/nest';
import { FastifyAdapter, type NestFastifyApplication } from '@nestjs/platform-fastify';
import { Test } from '@nestjs/testing';
import { Redis } from 'ioredis';
import Redlock from 'redlock';
import { DataSource } from 'typeorm';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { RedisServers } from '../../benchmark/latency/redis-servers.js';
import { adapted } from '../../docs/markdown.js';
import { useSamples } from '../../docs/samples.js';
import { hasProgram } from '../../members/member-process.js';
import { Fixture } from '../../members/member-fixture.js';
import { runCommand } from '../server/command.js';
import { loadSample, PageFiles } from './page-files.js';
import { postgresPrograms, PostgresServer } from './postgres-server.js';
import { connectSamples, shopScope, shopUrl } from './shop-url.js';
import { stubService } from './stub-service.js';

const samples = await useSamples('locks');
const redlockSamples = await useSamples('locks-redlock');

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
  beforeEach(() => connectSamples(fixture.address));

  /** Loads the first of these files, which may import the others. Their waits are shortened. */
  function load<T>(...names: readonly string[]): Promise<T> {
    const files = new PageFiles(
      names.map((name) => samples.take(`// ${name}`)),
      names[0],
    );
    onTestFinished(() => files.remove());
    files.place((code) => code.replace('sleep(5_000', 'sleep(1').replace("wait: '10s'", "wait: '50ms'"));
    return files.load<T>(names[0]);
  }

  async function outputOf(name: string): Promise<string> {
    const print = vi.spyOn(console, 'log').mockImplementation(() => undefined);
    onTestFinished(() => print.mockRestore());
    await load(name);
    return print.mock.calls.map((words) => words.join(' ')).join('\n');
  }

  it('sets the URL with which the samples run', async () => {
    const script = adapted(samples.take('export CONCLAVE_URL').code, { '127.0.0.1:2379': fixture.address });
    const { stdout } = await runCommand('sh', ['-c', `${script}\nprintenv CONCLAVE_URL`]);
    expect(String(stdout)).toBe(`${shopUrl(fixture.address)}\n`);
  });

  it('imports when the previous holder has finished', async () => {
    const mutex = fixture.client(shopScope).locks.mutex('prices');
    const previous = await mutex.acquire();
    const printed = outputOf('import-prices.mjs');
    await expect.poll(() => mutex.queue()).toHaveLength(2);
    const [, { token }] = await mutex.queue();
    await previous.release();
    expect(await printed).toBe(samples.take('// import-prices.mjs').output!.replace(/\d+/, String(token)));
  });

  it('transfers in opposite directions', async () => {
    expect(await outputOf('transfers.mjs')).toBe(samples.take('// transfers.mjs').output);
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
      const { reserve } = await load<{ reserve: Reserve }>('stock.ts');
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
    const done = load('exports.mjs');
    for (const [at, started] of [3, 4, 5, 5, 5].entries()) {
      await expect.poll(() => requests.length).toBe(started);
      running -= 1;
      responses[at](new Response());
    }
    await done;
    expect(most).toBe(3);
  });

  it('has a working Nest provider', async () => {
    const { Accounts } = await load<{ Accounts: new () => Accounts }>('accounts.ts');
    const imports = [ConclaveModule.forRoot()];
    const module = await Test.createTestingModule({ imports, providers: [Accounts] }).compile();
    onTestFinished(() => module.close());
    await module.init();
    const holders: number[] = [];
    const { locks } = fixture.client(shopScope);
    const requests = stubService(async () => {
      for (const name of ['account/1', 'account/2']) holders.push((await locks.mutex(name).queue()).length);
      return new Response('exported');
    });
    await module.get(Accounts).merge('2', '1');
    expect(holders).toEqual([1, 1]);
    expect(requests[0].headers.get('x-conclave-fencing-token')).toMatch(/^\d+$/);
    expect(await module.get(Accounts).export()).toBe('exported');
  });

  it('has a Nest application that pays under the lock, and responds with 409 while it is busy', async () => {
    const { AppModule } = await load<{ AppModule: new () => object }>(
      'app.module.ts',
      'payments.controller.ts',
    );
    const requests = stubService(() => new Response('paid'));
    const module = await Test.createTestingModule({ imports: [AppModule] }).compile();
    const app = module.createNestApplication<NestFastifyApplication>(new FastifyAdapter(), { logger: false });
    onTestFinished(() => app.close());
    await app.init();
    await app.getHttpAdapter().getInstance().ready();
    await fixture.client(shopScope).locks.mutex('invoice/8').acquire();

    const paid = await app.inject({ method: 'POST', url: '/invoices/7/pay' });
    expect([paid.statusCode, paid.body]).toEqual([201, 'paid']);
    const busy = await app.inject({ method: 'POST', url: '/invoices/8/pay' });
    expect(busy.json()).toMatchObject({ statusCode: 409, code: 'busy' });
    expect(requests.map(({ url }) => url)).toEqual(['https://payments.example/invoices/7/charge']);
    expect(requests[0].headers.get('x-conclave-fencing-token')).toMatch(/^\d+$/);
  });
});

describe.skipIf(!hasProgram('redis-server'))('the move from Redlock (install redis-server)', () => {
  let servers: RedisServers;
  let redis: Redis;
  let withRedlock: Locked;
  let withBoth: Locked;
  let withConclave: Locked;

  beforeAll(async () => {
    servers = new RedisServers();
    await servers.start(false);
    redis = new Redis(`redis://${servers.firstAddress}`);
    const redlock = new Redlock([redis], { retryCount: 200, retryDelay: 50, retryJitter: 50 });
    const client = fixture.client();
    withRedlock = async (names, work) => {
      const lock = await redlock.lock(names, 30_000);
      return work().finally(() => lock.unlock());
    };
    withConclave = (names, work) => client.locks.mutex(names).run(work);
    const { code } = redlockSamples.take('withBoth');
    ({ withBoth } = await loadSample<{ withBoth: Locked }>(code, { client, redlock }));
  });
  afterAll(async () => {
    redis?.disconnect();
    await servers.remove();
  });

  it.each([1, 2])('loses no update during deployment %i', async (deployment) => {
    const other = deployment === 1 ? withRedlock : withConclave;
    let count = 0;
    const increment = async (): Promise<void> => {
      count = await setTimeout(20, count + 1);
    };
    const repeat = async (locked: Locked, names: string[]): Promise<void> => {
      for (let turn = 0; turn < 8; turn++) await locked(names, increment);
    };
    await Promise.all([repeat(other, ['a', 'b']), repeat(withBoth, ['b', 'a'])]);
    expect(count).toBe(16);
  });

  it('has two holders when the first deployment is skipped', async () => {
    const second = (): Promise<string> => withConclave(['a'], () => Promise.resolve('both hold'));
    expect(await withRedlock(['a'], second)).toBe('both hold');
  });
});
