import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts } from '../../members/member-process.js';
import { DatabaseProcess } from './database-process.js';
import { type LoginServer } from './login-servers.js';

const program = '/usr/sbin/pgbouncer';
export const hasPgBouncer = existsSync(program);

/** Starts PgBouncer with transaction pooling. It checks passwords against those of the server. */
export async function startPgBouncer(server: LoginServer): Promise<Pick<LoginServer, 'port' | 'end'>> {
  const [port] = await freePorts(1);
  const process = new DatabaseProcess('pgbouncer', 'postgres');
  server.execute(`CREATE USER pooler${port} SUPERUSER PASSWORD 'secret'`);
  const settings = [
    '[databases]',
    `test = host=127.0.0.1 port=${server.port} auth_user=pooler${port}`,
    '[pgbouncer]',
    'listen_addr = 127.0.0.1',
    `listen_port = ${port}`,
    'unix_socket_dir =',
    'pool_mode = transaction',
    'auth_type = scram-sha-256',
    'auth_file = users.txt',
  ];
  writeFileSync(join(process.folder, 'users.txt'), `"pooler${port}" "secret"\n`);
  writeFileSync(join(process.folder, 'pgbouncer.ini'), settings.join('\n'));
  await process.start({ program, options: ['pgbouncer.ini'], readyLine: 'process up' });
  return { port, end: () => process.end() };
}
