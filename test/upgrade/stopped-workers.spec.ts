import { spawn } from 'node:child_process';
import { on, once } from 'node:events';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { afterAll, beforeAll, describe, expect, it, type TestContext } from 'vitest';
import { PostgresServer, postgresPrograms } from '../e2e/sdk/postgres-server.js';
import { sdkFolder } from '../e2e/sdk/sdk-folder.js';
import { Fixture } from '../members/member-fixture.js';
import { hasRelease, latestRelease, loadReleasedSdk, releasedPackages } from '../members/released-program.js';

const isFull = process.env['CONCLAVE_FULL'] === '1';
const stopsPerWorker = isFull ? 10 : 1;
/** Longer than the 4 s for which `close()` waits. */
const workMs = isFull ? 10_000 : 5_000;

/** The start of every program, with the SIGTERM handler of the guides. */
const prelude = `
  const [sdk, url, ...args] = process.argv.slice(1);
  const client = require(sdk).createClient({ endpoints: [url], onWarning() {} });
  process.once('SIGTERM', () => void client.close());`;

/** Increments the row until its client closes or its input ends. The pause stands for a query that no signal cancels. */
const worker = `${prelude}
  const [pg, host, workMs] = args;
  const pool = new (require(pg).Pool)({ host, user: 'postgres', allowExitOnIdle: true });
  const increment = async () => {
    const { rows } = await pool.query('SELECT total FROM counter');
    console.log('read');
    await require('node:timers/promises').setTimeout(Number(workMs));
    await pool.query('UPDATE counter SET total = $1', [rows[0].total + 1]);
    console.log('written');
  };
  process.stdin.resume().unref();
  (async () => {
    while (!process.stdin.readableEnded) await client.locks.mutex('counter').run(increment);
    await client.close();
  })().catch((error) => {
    if (error.code !== 'closed' && error.lossReason !== 'closed') throw error;
  });`;

const leader = `${prelude}
  void client.elections.election('outbox').runAsLeader(async ({ stopping }) => {
    console.log('leads');
    await require('node:events').once(stopping, 'abort');
  });`;

const hungHolder = `${prelude}
  client.locks.mutex('hung').run(() => new Promise(() => console.log('holds'))).catch(() => {});`;

describe.runIf(hasRelease(latestRelease))('processes that get SIGTERM', () => {
  let fixture: Fixture;
  beforeAll(async () => {
    fixture = await Fixture.start('conclave');
  });
  afterAll(() => fixture.end());

  function start({ onTestFinished }: TestContext, program: string, sdk: string, ...args: string[]) {
    const child = spawn(
      process.execPath,
      ['--input-type=commonjs', '-e', program, sdk, fixture.member.url, ...args],
      {
        cwd: sdkFolder,
        stdio: ['pipe', 'pipe', 'inherit'],
      },
    );
    onTestFinished(() => void child.kill('SIGKILL'));
    const output = createInterface({ input: child.stdout });
    const lines: string[] = [];
    output.on('line', (line) => lines.push(line));
    return {
      child,
      lines,
      /** Resolves at the first line, or when the output ends. */
      firstLine: on(output, 'line', { close: ['close'] }).next(),
      exitCode: once(child, 'close').then(([code]) => code as number | null),
    };
  }

  it.runIf(postgresPrograms !== undefined)(
    'lose no update of a function that ignores its signal, next to a worker of the latest release',
    { timeout: 180_000 + 4 * stopsPerWorker * workMs },
    async (context) => {
      const database = await PostgresServer.start();
      context.onTestFinished(() => database.end());
      database.execute('CREATE TABLE counter (total integer)', 'INSERT INTO counter VALUES (0)');
      const pg = createRequire(import.meta.url).resolve('pg');
      const startWorker = (sdk: string, ms: number) =>
        start(context, worker, sdk, pg, database.folder, String(ms));
      const releasedSdk = join(releasedPackages(latestRelease), 'client/dist/index.cjs');
      const released = startWorker(releasedSdk, isFull ? workMs : 200);
      await released.firstLine;

      const stopRepeatedly = async (): Promise<void> => {
        for (let stop = 0; stop < stopsPerWorker; stop += 1) {
          const { child, lines, firstLine, exitCode } = startWorker('@conclave/client', workMs);
          await firstLine;
          child.kill('SIGTERM');
          expect([await exitCode, lines]).toEqual([0, ['read', 'written']]);
        }
      };
      await Promise.all([stopRepeatedly(), stopRepeatedly()]);
      // A stopped worker has released its lock, instead of leaving it to expire.
      const queue = await fixture.client().locks.mutex('counter').queue();
      expect(queue.filter(({ text }) => !text.endsWith(`:${released.child.pid}`))).toEqual([]);
      released.child.stdin.end();
      expect(await released.exitCode).toBe(0);

      const updates = 2 * stopsPerWorker + released.lines.filter((line) => line === 'written').length;
      expect(Number(database.execute('SELECT total FROM counter'))).toBe(updates);
    },
  );

  it('hand over a leadership within a second if the leader heeds its signal', async (context) => {
    const { child, firstLine, exitCode } = start(context, leader, '@conclave/client');
    await firstLine;
    await using successor = loadReleasedSdk(latestRelease).createClient({ endpoints: [fixture.member.url] });
    let stoppedAt = 0;
    await successor.elections.election('outbox').campaign({
      onQueued: () => {
        stoppedAt = performance.now();
        child.kill('SIGTERM');
      },
    });
    expect(performance.now() - stoppedAt).toBeLessThan(1_000);
    expect(await exitCode).toBe(0);
  });

  it('exit although a function never settles, and leave its lock to expire', async (context) => {
    const { child, firstLine, exitCode } = start(context, hungHolder, '@conclave/client');
    await firstLine;
    child.kill('SIGTERM');
    expect(await exitCode).toBe(0);
    expect(await fixture.client().locks.mutex('hung').queue()).toHaveLength(1);
  });
});
