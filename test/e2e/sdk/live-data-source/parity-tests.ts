import { promisify } from 'node:util';
import mysql from 'mysql2';
import pg from 'pg';
import { type DataSource, EntitySchema, type QueryRunner, Table } from 'typeorm';
import { beforeAll, expect, it } from 'vitest';
import { type LoginServer } from '../login-servers.js';
import { type Application, application, type DatabaseType, userOf } from './application.js';

const columns = { id: { type: 'int', primary: true }, name: { type: 'text' } } as const;
const Item = new EntitySchema<{ id: number; name: string }>({ name: 'item', columns });
const password = 'p@ss:/%w rd';
const users = ['blue', 'green'];

class Items1700000000000 {
  up(runner: QueryRunner): Promise<void> {
    const id = { name: 'id', type: 'int', isPrimary: true };
    return runner.createTable(new Table({ name: 'item', columns: [id, { name: 'name', type: 'text' }] }));
  }

  down(runner: QueryRunner): Promise<void> {
    return runner.dropTable('item');
  }
}

type Step = (app: Application, rotate: () => Promise<void>) => Promise<unknown>;

/** Session stores get this from the driver. */
function sharedPool({ driver }: DataSource): pg.Pool | mysql.Pool {
  const { master, pool } = driver as { master?: pg.Pool; pool?: mysql.Pool };
  return master ?? pool!;
}

async function sharedQuery(pool: pg.Pool | mysql.Pool, value: number): Promise<unknown> {
  if (pool instanceof pg.Pool) return (await pool.query('SELECT $1::int AS n', [value])).rows;
  const sql = `SELECT ${value} AS n`;
  if (value % 3 === 0) return promisify(pool.query.bind(pool))({ sql });
  return (await (value % 3 === 1 ? pool.promise().query(sql) : pool.promise().execute(sql)))[0];
}

const steps: Readonly<Record<string, Step>> = {
  'migration at the start': ({ source }) => source.query('SELECT name FROM migrations'),
  repository: async ({ source: { manager } }) => [
    await manager.save(Item, { id: 1, name: 'first' }),
    (await manager.update(Item, 1, { name: 'changed' })).affected,
    await manager.insert(Item, { id: 1, name: 'again' }).catch(({ code }: { code: string }) => code),
  ],
  transactions: async ({ source }, rotate) => {
    const insert = (id: number) =>
      source.transaction(async (manager) => {
        await manager.insert(Item, { id, name: 'a' });
        await rotate();
        await manager.update(Item, id, { name: 'b' });
        if (id === 3) throw new Error('rolled back');
      });
    return [await insert(2), await insert(3).catch(String), await source.manager.find(Item)];
  },
  'queue of a shared pool': async ({ source }, rotate) => {
    const runners = [1, 2, 3].map(() => source.createQueryRunner());
    await Promise.all(runners.map((runner) => runner.connect()));
    const queued = [1, 2, 3, 4, 5, 6].map((value) => sharedQuery(sharedPool(source), value));
    await rotate();
    await Promise.all(runners.map((runner) => runner.release()));
    return Promise.all(queued);
  },
  'events of a shared pool': async ({ source }, rotate) => {
    const pool = sharedPool(source) as NodeJS.EventEmitter;
    const seen: string[] = [];
    const record = (): number => seen.push('on');
    pool.once('acquire', () => seen.push('once')).on('acquire', record);
    await source.query('SELECT 1');
    await rotate();
    await source.query('SELECT 1');
    pool.off('acquire', record);
    await source.query('SELECT 1');
    return seen;
  },
  migrations: async ({ source }, rotate) => {
    await source.undoLastMigration();
    const isPending = await source.showMigrations();
    await rotate();
    return [isPending, (await source.runMigrations()).length, await source.manager.count(Item)];
  },
  'shutdown with unreleased query runners': async (app, rotate) => {
    const [first, second] = [app.source.createQueryRunner(), app.source.createQueryRunner()];
    const pool = sharedPool(app.source);
    await first.startTransaction();
    await rotate();
    await second.connect();
    await app.close();
    const late = await Promise.allSettled([first.query('SELECT 1'), sharedQuery(pool, 1)]);
    return late.map(({ status }) => status);
  },
};

function addresses(type: DatabaseType, { port, socket }: LoginServer): Readonly<Record<string, object>> {
  const login = `blue:${encodeURIComponent(password)}`;
  const fields = { username: 'blue', password, database: 'test' };
  const url = { url: `${type}://${login}@127.0.0.1:${port}/test` };
  if (type === 'mariadb')
    return { fields: { ...fields, host: '127.0.0.1', port }, url, socket: { ...fields, socketPath: socket } };
  return {
    fields: { ...fields, host: '127.0.0.1', port },
    url,
    socket: { url: `postgres://${login}@/test?host=${socket}&port=${port}` },
  };
}

/** One suite, once with plain TypeORM, and once with a rotation between and within its steps. */
export function parityTests(type: DatabaseType, server: () => LoginServer): void {
  beforeAll(() => {
    for (const user of users) server().addUser(user, password);
    if (type === 'postgres') server().execute('ALTER USER blue SUPERUSER; ALTER USER green SUPERUSER');
    else server().execute('GRANT ALL ON *.* TO blue, green');
    server().execute('CREATE DATABASE other');
  });
  const options = { type, entities: [Item], migrations: [Items1700000000000], migrationsRun: true };

  async function results(address: object, isLive: boolean): Promise<unknown> {
    server().execute('DROP TABLE IF EXISTS item, migrations');
    const login = { username: 'blue', password };
    const app = await application({ ...options, ...address }, isLive ? { login } : undefined);
    let rotations = 0;
    const rotate = async (): Promise<void> => {
      if (isLive) expect(await app.release({ username: users[(rotations += 1) % 2] })).toBeUndefined();
    };
    const all: Record<string, unknown> = {};
    for (const [name, step] of Object.entries(steps)) {
      await rotate();
      expect(await userOf(app.source)).toBe(users[rotations % 2]);
      all[name] = await step(app, rotate);
    }
    await expect.poll(() => server().connections('blue') + server().connections('green')).toBe(0);
    return all;
  }

  it.each(['url', 'socket'])('gets equal results with the address as %s', async (form) => {
    const address = addresses(type, server())[form];
    expect(await results(address, true)).toEqual(await results(address, false));
  });

  it.each(['fields', 'url'])("migrates the class's database instead of the one in the %s", async (form) => {
    const address = addresses(type, server())[form];
    await (await application({ ...options, ...address })).close();
    const { source, release } = await application(
      { ...options, ...address },
      { login: { database: 'other' } },
    );
    await source.manager.insert(Item, { id: 7, name: 'other' });
    await source.query('DROP TABLE migrations');
    await release({ database: null as never });
    expect([await source.showMigrations(), await source.manager.countBy(Item, { id: 7 })]).toEqual([
      false,
      0,
    ]);
    await release({ database: 'other' });
    expect(await source.showMigrations()).toBe(true);
    await source.query('DROP TABLE item, migrations');
  });
}
