import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import { Client } from 'pg';
import { postgresPrograms, PostgresServer } from '../../e2e/sdk/postgres-server.js';
import { Fixture } from '../../members/member-fixture.js';
import { table, thousands } from '../report.js';
import { median } from '../rounds.js';

/** Longer than the default TTL. */
const waitMaxMs = 20_000;
/** Lets the successor join the queue. */
const queueMs = 300;

interface Store {
  readonly name: 'conclave' | 'postgres';
  readonly address: string;
  /** Resolves when this process leads. */
  campaign(election: string, fault: Fault): Promise<unknown>;
}

interface Fault {
  readonly name: string;
  readonly atMostMs?: number;
  readonly releaseOnExit?: 'always';
  inflict(leader: ChildProcess): void;
}

const faults: readonly Fault[] = [
  { name: 'uncaught error', atMostMs: 1_000, inflict: (leader) => leader.send('throw') },
  { name: 'kill -9', inflict: (leader) => leader.kill('SIGKILL') },
  {
    name: "kill -9, with 'always'",
    releaseOnExit: 'always',
    atMostMs: 250,
    inflict: (leader) => leader.kill('SIGKILL'),
  },
  { name: 'freeze', inflict: (leader) => leader.kill('SIGSTOP') },
  { name: "freeze, with 'always'", releaseOnExit: 'always', inflict: (leader) => leader.kill('SIGSTOP') },
];

/** The time from a leader's fault until its successor leads, next to a PostgreSQL advisory lock. */
export async function measureTakeover(rounds: number): Promise<string> {
  if (postgresPrograms === undefined)
    return 'takeover: skipped; install PostgreSQL first (Debian: postgresql)';
  const fixture = await Fixture.start('conclave');
  const connections: Client[] = [];
  const leaders: ChildProcess[] = [];
  let postgres: PostgresServer | undefined;
  try {
    postgres = await PostgresServer.start();
    return await compare([conclaveStore(fixture), postgresStore(postgres, connections)], rounds, leaders);
  } finally {
    for (const leader of leaders) leader.kill('SIGKILL');
    await Promise.allSettled(connections.map((connection) => connection.end()));
    await Promise.all([fixture.end(), postgres?.end()]);
  }
}

function conclaveStore(fixture: Fixture): Store {
  const { elections } = fixture.client();
  return {
    name: 'conclave',
    address: fixture.member.url,
    campaign: (name, { releaseOnExit }) =>
      elections.election(name, releaseOnExit === undefined ? {} : { releaseOnExit }).campaign(),
  };
}

function postgresStore({ folder }: PostgresServer, connections: Client[]): Store {
  const campaign = async (name: string): Promise<unknown> => {
    const connection = new Client({ host: folder, port: 5432, user: 'postgres' });
    connections.push(connection);
    await connection.connect();
    return connection.query('SELECT pg_advisory_lock($1)', [name]);
  };
  return { name: 'postgres', address: folder, campaign };
}

async function compare(stores: readonly Store[], rounds: number, leaders: ChildProcess[]): Promise<string> {
  const rows: Promise<string[]>[] = [];
  for (const fault of faults) {
    const times = stores.map((): Promise<number>[] => []);
    for (let round = 0; round < rounds; round += 1) {
      for (const [at, store] of stores.entries()) {
        const election = String(leaders.length);
        const leader = fork(
          new URL('./candidate.js', import.meta.url),
          [store.name, store.address, election, fault.releaseOnExit ?? ''],
          {
            stdio: 'ignore',
          },
        );
        leaders.push(leader);
        await once(leader, 'message', { signal: AbortSignal.timeout(waitMaxMs) });
        const time = takeoverMs(store.campaign(election, fault), () => fault.inflict(leader));
        times[at].push(time);
        // Rounds that only wait for a TTL overlap.
        await Promise.race([time, delay(queueMs + (fault.atMostMs ?? 100))]);
      }
    }
    rows.push(rowOf(fault, times));
  }
  return table(
    ['until a successor leads (ms)', 'conclave', 'PostgreSQL advisory lock', 'at most'],
    await Promise.all(rows),
  );
}

async function takeoverMs(successor: Promise<unknown>, inflict: () => void): Promise<number> {
  const ledAt = successor.then(() => performance.now());
  if (await Promise.race([ledAt, delay(queueMs, false)]))
    throw new Error('the successor led before the fault');
  const faultAt = performance.now();
  inflict();
  return (await Promise.race([ledAt, delay(waitMaxMs, Infinity, { ref: false })])) - faultAt;
}

async function rowOf({ name, atMostMs }: Fault, pending: readonly Promise<number>[][]): Promise<string[]> {
  const times = await Promise.all(pending.map((each) => Promise.all(each)));
  const limit =
    atMostMs === undefined ? '' : `${thousands(atMostMs)} ${median(times[0]) <= atMostMs ? 'met' : 'MISSED'}`;
  return [name, ...times.map(summary), limit];
}

function summary(times: readonly number[]): string {
  if (!times.some(Number.isFinite)) return `none within ${thousands(waitMaxMs)}`;
  return `${thousands(median(times))} (${thousands(Math.min(...times))} to ${thousands(Math.max(...times))})`;
}
