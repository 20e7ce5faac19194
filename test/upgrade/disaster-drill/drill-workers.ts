import { type ChildProcess, spawn } from 'node:child_process';
import { join } from 'node:path';
import { fencingTableSql } from '@conclave/client';
import Database from 'libsql';
import { repositoryRoot } from '../../members/member-process.js';
import { type DrillReport, type DrillRequest } from './drill-worker.js';

/** A running drill-worker.ts. */
export class DrillWorker {
  report: DrillReport | undefined;
  output = '';
  private readonly child: ChildProcess;

  constructor(sdkUrl: string, database: string, endpoints: readonly string[], token: string) {
    const script = join(repositoryRoot, 'test/dist/upgrade/disaster-drill/drill-worker.js');
    this.child = spawn(process.execPath, [script, sdkUrl, database, endpoints.join(',')], {
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
      env: { ...process.env, CONCLAVE_TOKEN: token, NO_COLOR: '1' },
    });
    this.child.on('message', (report: DrillReport) => (this.report = report));
    for (const stream of [this.child.stdout, this.child.stderr])
      stream?.on('data', (chunk: Buffer) => (this.output += chunk.toString()));
  }

  get isRunning(): boolean {
    return this.child.exitCode === null && this.child.signalCode === null;
  }

  send(request: DrillRequest): void {
    this.child.send(request);
  }

  stop(): void {
    this.child.kill('SIGKILL');
  }
}

/** The database that the workers write to through the SQL gate. It is never restored. */
export class DrillDatabase {
  private readonly database: Database.Database;

  constructor(readonly file: string) {
    this.database = new Database(file);
    this.database.exec('PRAGMA journal_mode = WAL; PRAGMA busy_timeout = 30000');
    this.database.exec(fencingTableSql('sqlite'));
    this.database.exec('CREATE TABLE writes (id INTEGER PRIMARY KEY, resource TEXT, token TEXT)');
  }

  /** The tokens of the accepted writes, in order. */
  tokens(resource: string): bigint[] {
    const rows = this.database
      .prepare('SELECT token FROM writes WHERE resource = ? ORDER BY id')
      .all(resource);
    return (rows as { token: string }[]).map(({ token }) => BigInt(token));
  }

  newestToken(resource: string): bigint {
    return this.tokens(resource).at(-1) ?? 0n;
  }

  close(): void {
    this.database.close();
  }
}
