import { type EventEmitter, once } from 'node:events';
import { type Socket } from 'node:net';
import { setTimeout } from 'node:timers/promises';
import { configClass, type DatabaseLogin, liveMysqlPool, livePgPool, type Resource } from '@conclave/client';
import { internal, internalsOf, RequestCounter, requestSourceOf } from '@conclave/client/internal';
import { fakeConclave } from '@conclave/client/testing';
import { TestConclave } from '@conclave/client/testing/nest';
import { requestOutcomes } from '@conclave/config-model';
import { type Job, type Queue } from 'bullmq';
import { sql } from 'drizzle-orm';
import { drizzle } from 'drizzle-orm/mysql2';
import { type NodePgDatabase } from 'drizzle-orm/node-postgres';
import { Redis } from 'ioredis';
import { Kysely, MysqlDialect, PostgresDialect } from 'kysely';
import mysql from 'mysql2';
import mysqlPromises from 'mysql2/promise';
import pg from 'pg';
import { type Sql } from 'postgres';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { RedisServers } from '../../benchmark/latency/redis-servers.js';
import { useSamples } from '../../docs/samples.js';
import { freePorts, hasProgram } from '../../members/member-process.js';
import { type LoginServer, mariaDbLogins, postgresLogins } from './login-servers.js';
import { hasMariaDb } from './mariadb-server.js';
import { PageFiles } from './page-files.js';
import { postgresPrograms } from './postgres-server.js';
import { mysqlStyles, pgStyles } from './query-styles.js';
import { underLoad } from './under-load.js';

const samples = await useSamples('resources-pools');

interface Tables {
  orders: { total: number };
}

const Database = configClass<DatabaseLogin>({
  name: 'Database',
  namespace: 'env',
  properties: { url: { path: 'DATABASE_URL' } },
  validate: (value) => ({ value }),
});

/** One instance with a single key. Its clock stands still, so nothing ends by a drain time. */
async function instance(path: string, first: string) {
  const fake = fakeConclave();
  const center = new TestConclave(fake, 'shop', 'dev');
  await center.publish('env', { [path]: first });
  const requests = requestSourceOf(new RequestCounter(), fake.clock, 'shop');
  const config = { app: 'shop', env: 'dev', report: true, [internal]: { requests } };
  const client = fake.client({ config });
  onTestFinished(() => client.close());
  const internals = internalsOf(client.config)!;
  const state = () => internals.rotations.of('shop/env', 'shop/env').at(0)?.state;
  const failure = () => internals.outcomes.failure();
  const release = (value: string) => center.publish('env', { [path]: value });
  /** Resolves to the state of the previous value, once that is no longer in use. */
  const rotate = async (value: string) => {
    await release(value);
    await expect.poll(state, { interval: 5 }).not.toBe('open');
    return state();
  };
  return { client, internals, release, rotate, failure, state, requests };
}

/** Runs a sample of the guide. @param imports replaces the sample's imports of the application's own files. */
function sample<T>(name: string, imports: object): Promise<T> {
  const files = new PageFiles([samples.take(`// ${name}`)], name);
  const slot = `the imports of ${name}`;
  Reflect.set(globalThis, slot, imports);
  files.place((code) =>
    code.replace(/^import (\{.*\}) from '\.\/.*$/gm, `const $1 = globalThis['${slot}'];`),
  );
  return files.load<T>(name).finally(() => {
    files.remove();
    Reflect.deleteProperty(globalThis, slot);
  });
}

describe.for([
  { type: 'postgres', start: postgresLogins, isInstalled: postgresPrograms !== undefined },
  { type: 'mysql', start: mariaDbLogins, isInstalled: hasMariaDb },
] as const)('a live pool for $type', ({ type, start, isInstalled }) => {
  let server: LoginServer;
  beforeAll(async () => {
    if (!isInstalled) return;
    server = await start();
    server.execute('CREATE TABLE orders (total int)');
  });
  afterAll(() => server?.end());

  const urlOf = (user: string, password = 'secret') =>
    `${type}://${user}:${password}@127.0.0.1:${server.port}/test`;
  const newLogin = (user: string) => (server.addUser(user, 'secret'), urlOf(user));
  const insert = sql`INSERT INTO orders VALUES (1)`;

  /** Each operation inserts one row. */
  async function orms({ client }: Awaited<ReturnType<typeof instance>>) {
    if (type === 'postgres') {
      const { db, pool } = await sample<{ db: NodePgDatabase; pool: pg.Pool }>('db.ts', { client });
      const transaction = () =>
        db.transaction(async (tx) => {
          const [first, , last] = [
            await tx.execute(sql`SELECT txid_current()`),
            await tx.execute(insert),
            await tx.execute(sql`SELECT txid_current()`),
          ];
          expect(last.rows).toEqual(first.rows);
        });
      return {
        dialect: new PostgresDialect({ pool }),
        operations: [transaction, () => db.execute(insert).execute()],
      };
    }
    const pool = await liveMysqlPool(client, Database, {
      driver: mysql,
      pool: { connectionLimit: 4 },
      verify: ({ query }) => query('SELECT total FROM orders LIMIT ?', [0]),
    });
    const db = drizzle(pool);
    const operations = [() => db.transaction((tx) => tx.execute(insert)), () => db.execute(insert)];
    return { dialect: new MysqlDialect({ pool }), operations };
  }

  it.runIf(isInstalled)('fails no query of Drizzle and Kysely in ten rotations and revocations', async () => {
    const app = await instance('DATABASE_URL', newLogin('user0'));
    const { dialect, operations } = await orms(app);
    const kysely = new Kysely<Tables>({ dialect });
    const transaction = () =>
      kysely.transaction().execute((tx) => tx.insertInto('orders').values({ total: 1 }).execute());
    const count = await underLoad([...operations, transaction], async (round) => {
      expect(await app.rotate(newLogin(`user${round}`))).toBe('closed');
      server.removeUser(`user${round - 1}`);
    });
    expect(Number(server.execute('SELECT count(*) FROM orders'))).toBe(count);
    await kysely.destroy();
    await expect.poll(() => server.connections()).toBe(0);
  });

  async function plainPool(url: string, options: object = {}) {
    const app = await instance('DATABASE_URL', url);
    const pool =
      type === 'postgres'
        ? await livePgPool(app.client, Database, { driver: pg, pool: options })
        : (await liveMysqlPool(app.client, Database, { driver: mysql, pool: options })).promise();
    onTestFinished(() => pool.end());
    return { ...app, pool, query: (text: string): Promise<unknown> => (pool as pg.Pool).query(text) };
  }

  it.runIf(isInstalled)('confirms a new password without verify, but not a new user', async () => {
    const { rotate, query } = await plainPool(newLogin('first'));
    server.execute(`ALTER USER first ${type === 'postgres' ? 'PASSWORD' : 'IDENTIFIED BY'} 'changed'`);
    expect(await rotate(urlOf('first', 'changed'))).toBe('closed');
    expect(await rotate(newLogin('second'))).toBe('unverified');
    expect(JSON.stringify(await query('SELECT current_user'))).toContain('second');
  });

  it.runIf(isInstalled)('counts queries in every style, and confirms no login with failed ones', async () => {
    server.execute('CREATE TABLE ids (id int PRIMARY KEY)');
    const { rotate, query, pool, state, requests } = await plainPool(newLogin('counted'));
    server.execute(`ALTER USER counted ${type === 'postgres' ? 'PASSWORD' : 'IDENTIFIED BY'} 'changed'`);
    await rotate(urlOf('counted', 'changed'));
    await query('INSERT INTO ids VALUES (1)');
    await expect(query('INSERT INTO ids VALUES (1)')).rejects.toThrow(/duplicate/i);
    expect(state()).toBe('closed');

    const code = type === 'postgres' ? '42P01' : 'ER_NO_SUCH_TABLE';
    const styles = pool instanceof pg.Pool ? pgStyles(pool) : mysqlStyles(pool);
    for (const run of styles) {
      expect(await run('SELECT id FROM ids')).toEqual([{ id: 1 }]);
      await expect(run('SELECT id FROM absent')).rejects.toMatchObject({ code });
    }
    const { work = [], rebuilt } = requests.sample('totals');
    const counts = new Map(work).get('query database')!;
    const { ok, clientError, serverError } = requestOutcomes;
    expect([counts[ok], counts[clientError], counts[serverError]]).toEqual([
      styles.length + 1,
      1,
      styles.length,
    ]);
    expect([state(), rebuilt]).toEqual([
      'unverified',
      [{ name: 'query database', ageMs: 0, errorCodes: { [code]: styles.length } }],
    ]);
  });

  it.runIf(isInstalled)('counts a timeout as a failure, and its transaction as no success', async () => {
    const { rotate, pool, state, requests } = await plainPool(newLogin('timed'));
    server.execute(`ALTER USER timed ${type === 'postgres' ? 'PASSWORD' : 'IDENTIFIED BY'} 'changed'`);
    expect(await rotate(urlOf('timed', 'changed'))).toBe('closed');
    const connection = await (pool instanceof pg.Pool ? pool.connect() : pool.getConnection());
    const run = (sql: string) => (connection as { query(sql: string): Promise<unknown> }).query(sql);
    await run('BEGIN');
    await run(type === 'postgres' ? 'SET LOCAL statement_timeout = 50' : 'SET max_statement_time = 0.05');
    await expect(run(type === 'postgres' ? 'SELECT pg_sleep(5)' : 'SELECT SLEEP(5)')).rejects.toThrow(/time/);
    await run('ROLLBACK');
    connection.release();
    const counts = new Map(requests.sample('totals').work).get('query database')!;
    expect([counts[requestOutcomes.ok], counts[requestOutcomes.serverError]]).toEqual([0, 1]);
    expect(state()).toBe('unverified');
  });

  describe.runIf(isInstalled)('with errors that only the driver sees', () => {
    const sleep = type === 'postgres' ? 'SELECT pg_sleep(0.2)' : 'SELECT SLEEP(0.2)';
    const slowQuery = { text: sleep, query_timeout: 20, sql: sleep, timeout: 20 };

    interface Connection {
      query(query: string | object): Promise<unknown>;
      release(): void;
    }

    async function rotatedPool(user: string, options?: object) {
      const app = await plainPool(newLogin(user), options);
      const { pool, requests } = app;
      server.execute(`ALTER USER ${user} ${type === 'postgres' ? 'PASSWORD' : 'IDENTIFIED BY'} 'changed'`);
      expect(await app.rotate(urlOf(user, 'changed'))).toBe('closed');
      const counts = () => {
        const all = new Map(requests.sample('totals').work).get('query database');
        return { ok: all?.[requestOutcomes.ok], failed: all?.[requestOutcomes.serverError] };
      };
      const borrow = async () =>
        (await (pool instanceof pg.Pool ? pool.connect() : pool.getConnection())) as Connection;
      const styles = pool instanceof pg.Pool ? pgStyles(pool) : mysqlStyles(pool);
      return { ...app, counts, borrow, styles };
    }

    function socketOf(connection: object): Socket {
      return (connection as { connection: { stream: Socket } }).connection.stream;
    }

    it('counts a timeout once, and its late response as no success', async () => {
      const { borrow, counts, state } = await rotatedPool('late');
      const connection = await borrow();
      const error = await connection.query(slowQuery).catch(String);
      await connection.query('SELECT 1').finally(() => connection.release());
      expect(error).toMatch(/timeout/);
      expect([counts(), state()]).toEqual([{ ok: 1, failed: 1 }, 'unverified']);
    });

    it('confirms a rotation with one timeout among 1,000 successes', async () => {
      const { pool, query, counts, state } = await rotatedPool('rare');
      for (let count = 0; count < 1_000; count += 1) await query('SELECT 1');
      await expect((pool as Pick<Connection, 'query'>).query(slowQuery)).rejects.toThrow(/timeout/);
      expect([counts(), state()]).toEqual([{ ok: 1_000, failed: 1 }, 'closed']);
    });

    it('counts a lost socket once in every style', async () => {
      const { pool, styles, counts } = await rotatedPool('lost');
      const events: EventEmitter = pool instanceof pg.Pool ? pool : pool.pool;
      events.on('error', () => undefined);
      events.on('acquire', (connection: EventEmitter & { stream?: Socket }) => {
        connection.on('error', () => undefined);
        setImmediate(() => (connection.stream ?? socketOf(connection)).destroy());
      });
      for (const [at, run] of styles.entries()) {
        // `mysql2` never ends the stream of a pool's query whose connection is lost.
        run(sleep).catch(() => undefined);
        await expect.poll(counts).toEqual({ ok: 0, failed: at + 1 });
      }
    });

    it('counts a query on a borrowed connection that was lost before', async () => {
      const { borrow, counts } = await rotatedPool('broken');
      const connection = await borrow();
      const lost = once(connection as unknown as EventEmitter, 'error');
      socketOf(connection).destroy();
      await lost;
      await expect(connection.query('SELECT 1')).rejects.toThrow(/not queryable|closed state/);
      connection.release();
      expect(counts()).toEqual({ ok: 0, failed: 1 });
    });

    it('counts a query that gets no connection from an exhausted pool', async () => {
      const { borrow, query, counts } = await rotatedPool(
        'exhausted',
        type === 'postgres'
          ? { max: 1, connectionTimeoutMillis: 1_000 }
          : { connectionLimit: 1, waitForConnections: false },
      );
      const connection = await borrow();
      const result = query('SELECT 1').finally(() => connection.release());
      await expect(result).rejects.toThrow(/timeout exceeded|No connections/);
      expect(counts()).toEqual({ ok: 0, failed: 1 });
    });
  });

  if (type === 'postgres') {
    it.runIf(isInstalled)('counts no failure when the server closes an idle connection', async () => {
      const { query, pool, requests } = await plainPool(newLogin('idle'));
      await query('SELECT 1');
      const closed = once(pool as pg.Pool, 'error');
      server.execute("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'idle'");
      await closed;
      expect(
        new Map(requests.sample('totals').work).get('query database')![requestOutcomes.serverError],
      ).toBe(0);
    });

    it.runIf(isInstalled)('fails no query of the postgres.js recipe in ten rotations', async () => {
      const { client, rotate, release, failure } = await instance('DATABASE_URL', newLogin('js0'));
      const { database } = await sample<{ database: Resource<Sql> }>('sql.ts', { client });
      await release(urlOf('js0', 'wrong'));
      await expect.poll(failure).toContain('28P01');
      const operations = [
        () => database.use((sql) => sql`INSERT INTO orders VALUES (1)`),
        () => database.use((sql) => sql.begin((tx) => tx`INSERT INTO orders VALUES (1)`)),
      ];
      await underLoad(operations, async (round) => {
        expect(await rotate(newLogin(`js${round}`))).toBe('closed');
        server.removeUser(`js${round - 1}`);
      });
    });
  }

  it.runIf(isInstalled)('survives a session set-up that fails for a login that it tries', async () => {
    const { rotate, pool } = await plainPool(newLogin('plain'));
    let sessions = 0;
    const setUp = (connection: { query(sql: string): unknown }) => {
      sessions += 1;
      // Vitest fails the run for an unhandled error.
      void connection.query('SET ROLE missing');
    };
    if (pool instanceof pg.Pool) pool.on('connect', setUp);
    else pool.pool.on('connection', setUp);
    expect([await rotate(newLogin('tried')), sessions]).toEqual(['unverified', type === 'postgres' ? 3 : 1]);
  });

  it.runIf(isInstalled)('survives the loss of its connections, and does not wait for them', async () => {
    const { rotate, query, pool } = await plainPool(newLogin('killed'));
    if (pool instanceof pg.Pool) (await pool.connect()).release(true);
    else (await pool.getConnection()).destroy();
    await query('SELECT 1');
    server.removeUser('killed');
    await expect.poll(() => query('SELECT 1').catch(String)).toMatch(/not permitted to log in|Access denied/);
    expect(await rotate(newLogin('alive'))).toBe('unverified');
    await query('SELECT 1');
  });
});

it('names the driver that a pool needs', async () => {
  const { client } = await instance('DATABASE_URL', '');
  await expect(liveMysqlPool(client, Database, { driver: mysqlPromises })).rejects.toThrow('call promise()');
  await expect(livePgPool(client, Database, { driver: pg.Pool as never })).rejects.toThrow("from 'pg'");
});

describe.runIf(hasProgram('redis-server'))('the BullMQ recipe', () => {
  const servers = new RedisServers();
  beforeAll(() => servers.start(false, 1));
  afterAll(() => servers.remove());

  it('loses and repeats no job in ten rotations, and takes none in preflight', async () => {
    const admin = new Redis(`redis://${servers.firstAddress}`);
    onTestFinished(() => admin.disconnect());
    const urlOf = (user: string, password = 'secret') =>
      `redis://${user}:${password}@${servers.firstAddress}`;
    const newLogin = (user: string, keys = '~*') =>
      admin.acl('SETUSER', user, 'on', '>secret', keys, '+@all').then(() => urlOf(user));
    const app = await instance('REDIS_URL', await newLogin('user0'));
    const sent: string[] = [];
    const sendMail = ({ data }: Job<{ to: string }>) => setTimeout(2).then(() => sent.push(data.to));
    const { addMail, worker, queue } = await sample<{
      addMail(this: void, to: string): Promise<unknown>;
      worker: Resource<{ pause(): Promise<void>; resume(): unknown }>;
      queue: Resource<Queue>;
    }>('mail.ts', { client: app.client, sendMail });
    let added = 0;

    await worker.current.pause();
    await addMail(String((added += 1)));
    const attempt = (url: string) => {
      const view = app.client.config.current('env')!;
      const draft = { ...view, values: new Map([['REDIS_URL', url]]), tree: { REDIS_URL: url } };
      return app.internals.resources.candidates('shop/env', draft)[0].try();
    };
    expect(await attempt(await newLogin('draft'))).toEqual({ state: 'passed' });
    for (const url of [urlOf('draft', 'wrong'), await newLogin('limited', '~other:*')])
      expect(await attempt(url)).toEqual({ state: 'rejected', reason: 'mail worker threw ReplyError' });
    const [closedPort] = await freePorts(1);
    expect(await attempt(`redis://127.0.0.1:${closedPort}`)).toMatchObject({
      reason: 'mail worker threw Error (ECONNREFUSED)',
    });
    expect([sent, await queue.current.getWaitingCount()]).toEqual([[], 1]);
    await worker.current.resume();

    await app.release(urlOf('user0', 'wrong'));
    await expect.poll(app.failure).toContain('ReplyError');
    await underLoad([() => addMail(String((added += 1))).then(() => setTimeout(10))], async (round) => {
      expect(await app.rotate(await newLogin(`user${round}`))).toBe('closed');
      await admin.acl('DELUSER', `user${round - 1}`);
    });
    await expect.poll(() => queue.current.getCompletedCount()).toBe(added);
    expect([sent.length, new Set(sent).size]).toEqual([added, added]);
  });
});
