import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { EntitySchema } from 'typeorm';
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import { type LoginServer } from '../login-servers.js';
import { hasPgBouncer, startPgBouncer } from '../pgbouncer.js';
import { underLoad } from '../under-load.js';
import { application, type DatabaseType } from './application.js';

// The entity does not declare that `twice` is generated.
const Item = new EntitySchema<{ id: number; twice: number }>({
  name: 'items',
  columns: { id: { type: 'int', primary: true }, twice: { type: 'int', insert: false, update: false } },
});
const password = 'secret';

/** Forwards connections until it is frozen, and from then on only accepts them. */
async function freezable(target: number) {
  const sockets: Socket[] = [];
  let isFrozen = false;
  const proxy = createServer((socket) => {
    sockets.push(socket.on('error', () => undefined));
    if (!isFrozen) socket.pipe(connect(target, '127.0.0.1').on('error', () => undefined)).pipe(socket);
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
    proxy.close();
  });
  /** Resolves at the next connection. */
  const freeze = () => {
    isFrozen = true;
    return once(proxy, 'connection');
  };
  return { port: (proxy.address() as AddressInfo).port, freeze };
}

export function targetTests(type: DatabaseType, server: () => LoginServer): void {
  const isPostgres = type === 'postgres';
  let [users, items] = [0, 0];
  const newUser = (): string => {
    const user = `mover${(users += 1)}`;
    server().addUser(user, password);
    if (!isPostgres) server().execute(`GRANT ALL ON copied.* TO ${user}; GRANT ALL ON bare.* TO ${user}`);
    return user;
  };
  const start = (port = server().port, username = newUser()) =>
    application(
      { type, host: '127.0.0.1', entities: [Item] },
      { login: { username, password, port, database: 'test' } },
    );

  beforeAll(() => {
    const table = `CREATE SEQUENCE serials; CREATE TABLE items (id int PRIMARY KEY,
      serial int DEFAULT ${isPostgres ? "nextval('serials')" : 'nextval(serials)'}, twice int GENERATED ALWAYS AS (id * 2) STORED)`;
    server().execute(table);
    server().execute('CREATE DATABASE bare');
    server().execute(
      isPostgres ? 'CREATE DATABASE copied TEMPLATE test' : `CREATE DATABASE copied; USE copied; ${table}`,
    );
  });

  it('rejects a database without the tables, and confirms a copy', async () => {
    const app = await start();
    expect(await app.release({ database: 'bare' })).toContain('lacks any access to table items');
    expect(await app.release({ database: 'copied' })).toBeUndefined();
    await expect.poll(() => app.rotation('database')).toEqual({ state: 'closed' });
  });

  it.each([
    ['test', false, undefined],
    ['bare', false, ['any access to table items']],
    ['copied', true, ['any write access']],
  ])('fails over after 2 s to the database %s (read-only: %s)', async (database, isReadOnly, missing) => {
    const old = await freezable(server().port);
    const app = await start(old.port);
    const setting = isPostgres
      ? 'ALTER DATABASE copied SET default_transaction_read_only'
      : 'SET GLOBAL read_only';
    server().execute(`${setting} = ${isReadOnly}`);
    onTestFinished(() => void server().execute(`${setting} = false`));
    const timeout = old.freeze().then(() => app.advance(2_000));
    expect(await app.release({ port: server().port, database })).toBeUndefined();
    await timeout;
    await expect.poll(() => app.rotation('port')).toEqual({ state: 'unverified', missing });
  });

  async function rotateUnderLoad(port: number): Promise<{ succeeded: number; stored: number }> {
    server().execute('DELETE FROM items');
    let username = newUser();
    const app = await start(port, username);
    const operations = [
      () => app.source.manager.insert(Item, { id: (items += 1) }),
      () => app.source.transaction((manager) => manager.insert(Item, { id: (items += 1) })),
    ];
    const succeeded = await underLoad(operations, async () => {
      const previous = username;
      username = newUser();
      expect(await app.release({ username })).toBeUndefined();
      await expect.poll(() => app.rotation(), { interval: 5 }).toEqual({ state: 'closed' });
      server().removeUser(previous);
    });
    return { succeeded, stored: await app.source.manager.count(Item) };
  }

  it('fails no query in ten rotations and revocations', async () => {
    const { succeeded, stored } = await rotateUnderLoad(server().port);
    expect(stored).toBe(succeeded);
  });

  if (isPostgres) {
    it.runIf(hasPgBouncer)('fails no query in ten rotations and revocations through PgBouncer', async () => {
      const pooler = await startPgBouncer(server());
      onTestFinished(() => pooler.end());
      const { succeeded, stored } = await rotateUnderLoad(pooler.port);
      expect(stored).toBe(succeeded);
    });
  }
}
