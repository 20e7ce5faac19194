// A Nest service for the disaster drill, on the packed SDK and the Nest of the latest release.
//   node drill-worker.js SDK_URL DATABASE ENDPOINTS        with the app token in CONCLAVE_TOKEN
// It reports over IPC, and holds or releases a lock on request.
import { createRequire } from 'node:module';
import { setTimeout as pause } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import type * as Sdk from '@conclave/client';
import type * as SdkNest from '@conclave/client/nest';
import type * as NestCommon from '@nestjs/common';
import type * as NestCore from '@nestjs/core';
import Database from 'libsql';

export type DrillRequest = { readonly hold: string } | { readonly release: string };

export interface DrillReport {
  readonly isLeader: boolean;
  readonly retryMax: unknown;
  readonly held: readonly string[];
}

const [sdkUrl, file, endpoints] = process.argv.slice(2);
const ofRelease = (name: string): string => pathToFileURL(createRequire(sdkUrl).resolve(name)).href;
await import(ofRelease('reflect-metadata'));
const sdk = (await import(sdkUrl)) as typeof Sdk;
const nest = (await import(new URL('nest.js', sdkUrl).href)) as typeof SdkNest;
const { Injectable, Module } = (await import(ofRelease('@nestjs/common'))) as typeof NestCommon;
const { NestFactory } = (await import(ofRelease('@nestjs/core'))) as typeof NestCore;

const logFailure = (error: unknown): void => void process.stderr.write(`${String(error)}\n`);
const ttl = '5s';
const state = { retryMax: undefined as unknown };
const held = new Map<string, () => void>();
let leadership: Sdk.Leadership | undefined;

const database = new Database(file);
database.exec('PRAGMA busy_timeout = 30000; PRAGMA synchronous = OFF');
const transaction: Sdk.SqlTransaction = {
  query: (sql, parameters) => Promise.resolve({ rows: database.prepare(sql).all(parameters) as object[] }),
};
// All statements are synchronous, so no other timer of this process runs inside a transaction.
const gate = sdk.sqlFencingGate({
  dialect: 'sqlite',
  async transaction(fn) {
    database.exec('BEGIN IMMEDIATE');
    try {
      const result = await fn(transaction);
      database.exec('COMMIT');
      return result;
    } catch (error) {
      database.exec('ROLLBACK');
      throw error;
    }
  },
});

async function write(resource: string, fence: Sdk.Fence): Promise<void> {
  await pause(0);
  const row = [resource, String(fence.token)];
  await gate
    .run(resource, fence, (tx) => tx.query('INSERT INTO writes (resource, token) VALUES (?, ?)', row))
    .catch(logFailure);
}

async function writeWhileHeld(
  resource: string,
  holding: Sdk.Leadership | Sdk.LockHandle,
  isWanted = () => true,
): Promise<void> {
  while (holding.isHeld() && isWanted()) {
    await write(resource, holding.fence());
    await pause(100);
  }
}

@Injectable()
class Work {
  @nest.OnElected('leader')
  elected(won: Sdk.Leadership): void {
    leadership = won;
    void writeWhileHeld('leader', won);
  }

  @nest.WithLock('contended', { ttl })
  async takeTurn(@nest.HeldLock() lock?: Sdk.LockHandle): Promise<void> {
    if (lock !== undefined) await write('contended', lock.fence());
  }

  @nest.WithLock((name: string) => name, { ttl })
  async hold(name: string, @nest.HeldLock() lock?: Sdk.LockHandle): Promise<void> {
    let isWanted = true;
    held.set(name, () => (isWanted = false));
    if (lock !== undefined) await writeWhileHeld(name, lock, () => isWanted);
    held.delete(name);
  }
}

@Module({
  imports: [
    nest.ConclaveModule.forRoot({
      endpoints: endpoints.split(','),
      app: 'shop',
      env: 'prod',
      scope: 'global',
      cache: false,
      elections: { ttl },
    }),
  ],
  providers: [Work],
})
class WorkerModule {}

const application = await NestFactory.createApplicationContext(WorkerModule, { logger: ['error', 'warn'] });
const work = application.get(Work);
const client = application.get<Sdk.ConclaveClient>(nest.getConclaveToken());
client.config.document$('billing').subscribe(({ values }) => (state.retryMax = values.get('retry.max')));

process.on('message', (request: DrillRequest) => {
  if ('hold' in request) work.hold(request.hold).catch(logFailure);
  else held.get(request.release)?.();
});
process.on('disconnect', () => process.exit());
setInterval(() => {
  const report: DrillReport = { ...state, isLeader: leadership?.isHeld() === true, held: [...held.keys()] };
  process.send?.(report);
}, 50);
for (;;) {
  await work.takeTurn().catch(logFailure);
  await pause(100);
}
