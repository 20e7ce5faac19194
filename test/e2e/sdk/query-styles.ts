import { once } from 'node:events';
import { type Pool as MysqlPool } from 'mysql2/promise';
import pg from 'pg';

/** One way in which an application runs a statement. It resolves to the rows. */
type Style = (sql: string) => Promise<unknown>;

export function pgStyles(pool: pg.Pool): readonly Style[] {
  return [
    async (text) => (await pool.query<object>({ text, name: text })).rows,
    (sql) =>
      new Promise((resolve, reject) =>
        pool.query(sql, (error, result) => (error ? reject(error) : resolve(result.rows))),
      ),
    // Cursors and streams are submitted like this.
    async (sql) => {
      const client = await pool.connect();
      const ended: unknown[] = await once(client.query(new pg.Query(sql)), 'end').finally(() =>
        client.release(),
      );
      return (ended[0] as pg.QueryResult<object>).rows;
    },
  ];
}

export function mysqlStyles(pool: MysqlPool): readonly Style[] {
  return [
    async (sql) => (await pool.execute(sql))[0],
    (sql) =>
      new Promise((resolve, reject) =>
        pool.pool.query(sql, (error, rows) => (error ? reject(error) : resolve(rows))),
      ),
    (sql) => pool.pool.query(sql).stream().toArray(),
    async (sql) => {
      const connection = await pool.getConnection();
      return (await connection.query(sql).finally(() => connection.release()))[0];
    },
  ];
}
