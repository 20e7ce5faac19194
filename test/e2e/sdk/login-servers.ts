import { join } from 'node:path';
import { freePorts } from '../../members/member-process.js';
import { DatabaseProcess } from './database-process.js';
import { PostgresServer } from './postgres-server.js';

/** A database server on 127.0.0.1 that checks passwords. Every user can use all tables of its database. */
export interface LoginServer {
  readonly port: number;
  /** The folder of PostgreSQL's socket, or the socket of MariaDB. */
  readonly socket: string;
  /** Runs a statement as the administrator, in that database. */
  execute(sql: string): string;
  addUser(user: string, password: string): void;
  /** Revokes a login, and ends its connections. */
  removeUser(user: string): void;
  /** @param user default: all but the administrator. */
  connections(user?: string): number;
  end(): Promise<void>;
}

export async function postgresLogins(): Promise<LoginServer> {
  const [port] = await freePorts(1);
  const server = await PostgresServer.start(port);
  server.createDatabase('test');
  return loginsOf(server, port, 'test');
}

export function loginsOf(server: PostgresServer, port: number, database: string): LoginServer {
  const execute = (sql: string): string => server.execute(`\\connect ${database}`, sql);
  const sessions = (user?: string): string =>
    `FROM pg_stat_activity WHERE usename ${user === undefined ? "<> 'postgres'" : `= '${user}'`}`;
  return {
    port,
    socket: server.folder,
    execute,
    addUser: (user, password) =>
      execute(`CREATE USER ${user} PASSWORD '${password}' IN ROLE pg_read_all_data, pg_write_all_data`),
    removeUser: (user) =>
      execute(`ALTER USER ${user} NOLOGIN; SELECT pg_terminate_backend(pid) ${sessions(user)}`),
    connections: (user) => Number(execute(`SELECT count(*) ${sessions(user)}`)),
    end: () => server.end(),
  };
}

export async function mariaDbLogins(): Promise<LoginServer> {
  const [port] = await freePorts(1);
  const process = new DatabaseProcess('mariadb', 'mysql');
  const [data, socket] = ['data', 'socket'].map((name) => join(process.folder, name));
  const options = [
    '--no-defaults',
    `--datadir=${data}`,
    '--innodb-buffer-pool-size=32M',
    '--innodb-log-file-size=8M',
  ];
  process.prepare('mariadb-install-db', [
    ...options,
    '--auth-root-authentication-method=normal',
    '--skip-test-db',
  ]);
  const listener = [
    `--socket=${socket}`,
    '--bind-address=127.0.0.1',
    `--port=${port}`,
    '--skip-name-resolve',
  ];
  await process.start({
    program: '/usr/sbin/mariadbd',
    options: [...options, ...listener, '--innodb-flush-log-at-trx-commit=0'],
    readyLine: 'ready for connections',
  });
  const run = (sql: string): string =>
    process.prepare('mariadb', ['--no-defaults', '-N', '-u', 'root', '-S', socket, '-e', sql]);
  run('CREATE DATABASE test');
  const sessions = (user?: string): string =>
    `FROM information_schema.processlist WHERE ${user === undefined ? "db = 'test' AND user <> 'root'" : `user = '${user}'`}`;
  return {
    port,
    socket,
    execute: (sql) => run(`USE test; ${sql}`),
    addUser: (user, password) => run(`GRANT ALL ON test.* TO ${user} IDENTIFIED BY '${password}'`),
    removeUser: (user) => run(`DROP USER ${user}; KILL USER ${user}`),
    connections: (user) => Number(run(`SELECT count(*) ${sessions(user)}`)),
    end: () => process.end(),
  };
}
