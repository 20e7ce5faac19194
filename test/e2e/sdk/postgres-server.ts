import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseProcess } from './database-process.js';

const versions = '/usr/lib/postgresql';

/** The folder of PostgreSQL's programs; undefined when it is not installed. */
export const postgresPrograms = programs();

function programs(): string | undefined {
  if (!existsSync(versions)) return undefined;
  const newest = readdirSync(versions).sort().at(-1) ?? '';
  const folder = join(versions, newest, 'bin');
  return existsSync(join(folder, 'postgres')) ? folder : undefined;
}

/** The machine never crashes in a test, so nothing needs to reach the disk. Deadlocks are detected soon. */
const settings = ['fsync=off', 'deadlock_timeout=50ms'];

/** A PostgreSQL server that trusts every client of the socket in its folder. */
export class PostgresServer {
  private constructor(
    private readonly process: DatabaseProcess,
    private readonly port: number,
  ) {}

  /** @param tcpPort also accepts clients with a password on this port of 127.0.0.1. */
  static async start(tcpPort?: number): Promise<PostgresServer> {
    const process = new DatabaseProcess('postgres', 'postgres');
    const data = join(process.folder, 'data');
    const bin = postgresPrograms ?? '';
    const authentication = ['--auth-local=trust', '--auth-host=scram-sha-256'];
    process.prepare(join(bin, 'initdb'), ['-D', data, '-U', 'postgres', ...authentication, '--no-sync']);
    const port = tcpPort ?? 5432;
    const listener = [
      '-k',
      process.folder,
      '-h',
      tcpPort === undefined ? '' : '127.0.0.1',
      '-p',
      String(port),
    ];
    await process.start({
      program: join(bin, 'postgres'),
      options: ['-D', data, ...listener, ...settings.flatMap((setting) => ['-c', setting])],
      readyLine: 'ready to accept connections',
    });
    return new PostgresServer(process, port);
  }

  get folder(): string {
    return this.process.folder;
  }

  createDatabase(name: string): void {
    this.execute(`CREATE DATABASE "${name}"`);
  }

  /** Runs each statement as the superuser, and returns the rows as text. */
  execute(...statements: readonly string[]): string {
    const connection = ['-h', this.folder, '-p', String(this.port), '-U', 'postgres'];
    const commands = statements.flatMap((statement) => ['-c', statement]);
    return this.process.prepare(join(postgresPrograms ?? '', 'psql'), [
      '-Xqt',
      '-v',
      'ON_ERROR_STOP=1',
      ...connection,
      ...commands,
    ]);
  }

  end(): Promise<void> {
    return this.process.end();
  }
}
