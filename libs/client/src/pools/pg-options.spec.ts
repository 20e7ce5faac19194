import pg from 'pg';
import { expect, it } from 'vitest';
import { type DatabaseLogin } from './database-login.js';
import { withLogin } from './pg-options.js';

const login = { username: 'a@b', password: 'p@ss:/%w rd?#' };

function parameters(connectionString: string, fields: DatabaseLogin) {
  const client = new pg.Client(withLogin({ connectionString }, fields));
  const { options } = Reflect.get(client, 'connectionParameters') as { options?: string };
  const { user, password, host, port, database } = client;
  return { username: user, password, host, port, database, options };
}

it.each([
  'postgres://old:secret@db:6432/shop',
  'postgres://old:secret@[::1]/shop',
  'postgres://db/shop?user=old&password=secret&options=-c search_path=app',
  'postgres://old:secret@/shop?host=/run/postgresql&port=6432',
  'postgres:///shop?host=/run/postgresql',
  'postgres://%2Frun%2Fpostgresql:6432/shop',
  'socket:/run/postgresql?db=shop&port=6432',
  'socket://old:secret@/run/postgresql?db=shop',
  '/run/postgresql shop',
])('changes only the given fields of %s', (url) => {
  for (const fields of [
    login,
    { host: '/tmp/a b' },
    { host: 'other', port: 1 },
    { port: 1 },
    { database: 'a$ b' },
  ])
    expect(parameters(url, fields)).toEqual({ ...parameters(url, {}), ...fields });
});

it('does not quote an invalid URL', () => {
  expect(() => withLogin({ connectionString: 'hunter2' }, login)).toThrow(
    /^the database URL is invalid; [^2]*$/,
  );
});
