import { fencingTableSql, typeOrmFencingGate } from '@conclave/client';
import { type LiveDataSourceOptions } from '@conclave/client/nest';
import { EntitySchema } from 'typeorm';
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import { type LoginServer } from '../login-servers.js';
import { application, type DatabaseType, userOf } from './application.js';

const columns = { id: { type: 'int', primary: true, generated: true }, total: { type: 'int' } } as const;
const Order = new EntitySchema<{ id: number; total: number }>({ name: 'orders', columns });
const Odd = new EntitySchema({
  name: 'odd',
  tableName: "it's? odd",
  columns: { id: { type: 'int', primary: true } },
});
const password = 'secret';

export function permissionTests(type: DatabaseType, server: () => LoginServer): void {
  const isPostgres = type === 'postgres';
  const odd = isPostgres ? `"it's? odd"` : "`it's? odd`";
  const [orders, sequence, others] = [
    'ALL ON orders',
    `${isPostgres ? 'USAGE' : 'SELECT, INSERT'} ON ids`,
    `ALL ON ${odd}`,
  ];
  const all = [orders, sequence, others];
  let users = 0;
  beforeAll(() => {
    server().execute(
      `CREATE SEQUENCE ids; CREATE TABLE ${odd} (id int PRIMARY KEY);
       CREATE TABLE orders (id int PRIMARY KEY DEFAULT ${isPostgres ? "nextval('ids')" : 'nextval(ids)'}, total int NOT NULL);
       INSERT INTO orders (total) VALUES (5)`,
    );
  });

  function userWith(...grants: readonly string[]): string {
    const user = `limited${(users += 1)}`;
    const create = `CREATE USER ${user} ${isPostgres ? 'PASSWORD' : 'IDENTIFIED BY'} '${password}'`;
    server().execute([create, ...grants.map((grant) => `GRANT ${grant} TO ${user}`)].join('; '));
    return user;
  }

  async function start(options: LiveDataSourceOptions = {}, entities: readonly object[] = [Order, Odd]) {
    const username = userWith(...all);
    const address = { type, host: '127.0.0.1', port: server().port, database: 'test', entities };
    const app = await application(address, { login: { username, password }, ...options });
    const switchTo = async (user: string) => {
      const reason = await app.release({ username: user });
      expect(await userOf(app.source)).toBe(reason === undefined ? user : username);
      if (reason !== undefined) return reason;
      await expect.poll(() => app.rotation()?.state, { interval: 5 }).not.toBe('open');
      return app.rotation();
    };
    return { ...app, username, switchTo };
  }

  it('confirms equal permissions, also from a role, and changes no row or sequence', async () => {
    const { switchTo, source } = await start();
    const state = () => server().execute(`SELECT * FROM orders; SELECT * FROM ids`);
    const before = state();
    server().execute(['CREATE ROLE app', ...all.map((grant) => `GRANT ${grant} TO app`)].join('; '));
    const user = userWith('app');
    if (!isPostgres) server().execute(`SET DEFAULT ROLE app FOR ${user}`);
    // The comparison must not wait for a connection of the pool.
    const runners = [1, 2, 3].map(() => source.createQueryRunner());
    await Promise.all(runners.map((runner) => runner.connect()));
    const switching = switchTo(user);
    await expect.poll(() => server().connections(user)).toBeGreaterThan(0);
    await Promise.all(runners.map((runner) => runner.release()));
    expect([await switching, state()]).toEqual([{ state: 'closed' }, before]);
  });

  it('rejects a login that has lost a table', async () => {
    const { switchTo } = await start();
    expect(await switchTo(userWith(sequence, others))).toBe(
      'database threw MissingPermissionsError (lacks any access to table orders)',
    );
  });

  it('rejects a read-only login only after a write', async () => {
    const reader = () => userWith('SELECT ON orders', `SELECT ON ${odd}`, sequence);
    const { switchTo, source, username } = await start();
    await source.manager.find(Order);
    expect(await switchTo(reader())).toEqual({
      state: 'unverified',
      missing: expect.arrayContaining(['INSERT, UPDATE, DELETE on orders']) as unknown,
    });
    expect(await switchTo(username)).toEqual({ state: 'closed' });
    await source.manager.update(Order, { total: 0 }, { total: 1 });
    expect(await switchTo(reader())).toBe('database threw MissingPermissionsError (lacks any write access)');
  });

  it.each([
    ['DELETE on orders', ['SELECT, INSERT, UPDATE ON orders', sequence, others]],
    ['UPDATE on orders', ['SELECT, INSERT, DELETE, UPDATE (id) ON orders', sequence, others]],
    // MariaDB needs the sequence even for a row that brings its ID.
    [`${isPostgres ? '' : 'INSERT, '}sequence usage on orders`, [orders, others]],
  ])('switches, but does not confirm, without %s', async (missing, grants) => {
    const { switchTo, source } = await start();
    await source.manager.delete(Order, { total: 0 });
    expect(await switchTo(userWith(...grants))).toEqual({ state: 'unverified', missing: [missing] });
  });

  it('does not forget a missing permission when the next user lacks it too', async () => {
    const { switchTo } = await start();
    const lacking = () => userWith('SELECT, INSERT, UPDATE ON orders', sequence, others);
    for (const user of [lacking(), lacking()])
      expect(await switchTo(user)).toEqual({ state: 'unverified', missing: ['DELETE on orders'] });
    expect(await switchTo(userWith(...all))).toEqual({ state: 'closed' });
  });

  it('confirms a login after the GRANT for which its queries have failed', async () => {
    const app = await start();
    const user = userWith('SELECT, INSERT, UPDATE ON orders', sequence, others);
    await app.switchTo(user);
    await expect(app.source.manager.delete(Order, { total: 0 })).rejects.toThrow('denied');
    server().execute(`GRANT DELETE ON orders TO ${user}`);
    await expect.poll(() => app.advance(1_000).then(() => app.rotation())).toEqual({ state: 'closed' });
  });

  it("compares a fencing gate's table, from which nothing deletes", async () => {
    const { switchTo, source, username } = await start();
    server().execute(
      `${fencingTableSql(isPostgres ? 'postgres' : 'mysql', 'Gate')}; GRANT ALL ON Gate TO ${username}`,
    );
    onTestFinished(() => void server().execute('DROP TABLE Gate'));
    typeOrmFencingGate(source, { table: 'Gate' });
    expect(await switchTo(userWith(...all))).toMatch(/lacks any access to table gate/i);
    expect(await switchTo(userWith(...all, 'SELECT, INSERT, UPDATE ON Gate'))).toEqual({ state: 'closed' });
  });

  if (isPostgres) {
    /** The policies have `$user` for the first user. */
    async function startWithPolicies(policies: readonly string[], options?: LiveDataSourceOptions) {
      const app = await start(options);
      const created = policies.map(
        (each, at) => `CREATE POLICY p${at} ON orders ${each.replace('$user', app.username)}`,
      );
      const dropped = policies.map((_, at) => `DROP POLICY p${at} ON orders`);
      server().execute(['ALTER TABLE orders ENABLE ROW LEVEL SECURITY', ...created].join('; '));
      onTestFinished(
        () => void server().execute(['ALTER TABLE orders DISABLE ROW LEVEL SECURITY', ...dropped].join('; ')),
      );
      return app;
    }

    beforeAll(() => {
      server().execute(
        `CREATE FUNCTION who() RETURNS text AS 'SELECT session_user::text' LANGUAGE sql;
         CREATE FUNCTION tenant() RETURNS text AS 'SELECT who()' LANGUAGE sql`,
      );
    });

    it.each([
      [['TO $user USING (true)']],
      [['USING (true)', 'AS RESTRICTIVE TO $user USING (id = 1)']],
      [['USING (total::text = current_user)']],
      [['USING (total::text = tenant())']],
      [["USING (total::text = current_setting('app.tenant', true))"]],
    ])('does not confirm a user who may see other rows under %j', async (policies) => {
      const { switchTo, username } = await startWithPolicies(policies);
      server().execute(`ALTER USER ${username} SET app.tenant = '5'`);
      expect(await switchTo(userWith(...all))).toEqual({
        state: 'unverified',
        missing: ['the same row access on orders'],
      });
    });

    it.each([{}, { verify: () => true }])('rejects a bypass of row security with %o', async (options) => {
      const { switchTo } = await startWithPolicies(
        ["USING (id::text = current_setting('app.user', true))"],
        options,
      );
      const user = userWith(...all);
      server().execute(`ALTER USER ${user} BYPASSRLS`);
      expect(await switchTo(user)).toBe('database threw RowSecurityError (bypasses row security on orders)');
      expect(await switchTo(userWith(...all))).toEqual({ state: 'closed' });
    });

    it('can roll back to a user who has bypassed row security before', async () => {
      const { switchTo, username } = await startWithPolicies([]);
      server().execute(`ALTER USER ${username} BYPASSRLS`);
      expect(await switchTo(userWith(...all))).toMatchObject({ state: 'unverified' });
      expect(await switchTo(username)).toEqual({ state: 'closed' });
    });

    it('does not confirm a user whose search path leads to another table', async () => {
      const { switchTo } = await start();
      const user = userWith(...all);
      server().execute(`CREATE SCHEMA AUTHORIZATION ${user} CREATE TABLE ${odd} (id int)`);
      expect(await switchTo(user)).toEqual({
        state: 'unverified',
        missing: ["the same schema on it's? odd"],
      });
    });
  }

  it('switches, but does not confirm, when the old login has expired or no entity names a table', async () => {
    const expired = await start();
    server().removeUser(expired.username);
    expect(await expired.switchTo(userWith(...all))).toEqual({ state: 'unverified' });
    await expired.close();
    expect(await (await start({}, [])).switchTo(userWith(...all))).toEqual({ state: 'unverified' });
  });

  it("uses the application's verify instead", async () => {
    const { switchTo } = await start({ verify: ({ query }) => query('SELECT total FROM orders') });
    expect(await switchTo(userWith(others))).toMatch(/42501|ER_TABLEACCESS_DENIED_ERROR/);
    expect(await switchTo(userWith('SELECT ON orders'))).toEqual({ state: 'closed' });
  });
}
