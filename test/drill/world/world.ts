import { execFileSync } from 'node:child_process';
import { appendFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'dotenv';
import { Client } from 'pg';
import { RedisServers } from '../../benchmark/latency/redis-servers.js';
import { PackedPackages } from '../../e2e/packages/packed-packages.js';
import { PostgresServer } from '../../e2e/sdk/postgres-server.js';
import { freePorts, MemberProcess } from '../../members/member-process.js';
import { emptyHistory, type History, type Row, type Settings } from '../history.js';
import { Broker } from './broker.js';
import { DatabaseLink } from './database-link.js';
import { Fleet } from './fleet.js';
import { installApplication } from './installation.js';
import { serve } from './local-server.js';
import { Operator } from './operator.js';
import { startProxy } from './proxy.js';
import { translate } from './translator.js';

export interface World {
  readonly history: History;
  readonly fleet: Fleet;
  readonly operator: Operator;
  readonly broker: Broker;
  readonly database: DatabaseLink;
  readonly proxyUrl: string;
  /** The reference application's variables in the first release. */
  readonly firstVariables: Variables;
  /** The latest harmless values that were not rolled back. */
  settings: Settings;
  readonly rows: () => Promise<Row[]>;
  /** The process that was elected last, unless it has been deposed. */
  readonly leader: () => Promise<string | undefined>;
}

/** Registers a cleanup. They run in reverse order. */
type Defer = (cleanup: () => unknown) => void;

type Variables = Readonly<Record<string, string>>;

const databasePassword = 'the-password-of-the-drill';

/** Starts everything except the pods. */
export async function startWorld(logFolder: string, defer: Defer): Promise<World> {
  const packed = PackedPackages.create();
  defer(() => packed.remove());
  const folder = installApplication(packed);
  const variables = await startDatabases(folder, defer);
  const EVIDENCE_URL = `postgres://shop:${databasePassword}@127.0.0.1:${variables['DB_PORT']}/shop`;
  const evidence = await openEvidence(EVIDENCE_URL, defer);
  const program = join(packed.folder('server'), 'bin/conclave');
  const operator = new Operator(await startMember(program, logFolder, defer), folder);
  defer(() => operator.close());

  const broker = new Broker();
  const brokerServer = await serve((request, response) => broker.handle(request, response));
  defer(() => brokerServer.close());
  const settings = { TOPIC: 'good-0', BROKER_URL: `${brokerServer.url}/good-0` };
  const { database, firstVariables } = await startUpstreams(variables, defer);
  const CONCLAVE_URL = await operator.adopt({ ...firstVariables, ...settings });

  const history = emptyHistory();
  const podVariables = {
    CONCLAVE_URL,
    CONCLAVE_START_TIMEOUT: '60s',
    EVIDENCE_URL,
    HOME: folder,
    TMPDIR: folder,
    NO_COLOR: '1',
  };
  const fleet = new Fleet({ folder, logFolder, program, history, variables: podVariables });
  defer(() => fleet.remove());
  const proxy = await startProxy(() => fleet.running);
  defer(() => proxy.close());
  return {
    history,
    fleet,
    operator,
    broker,
    database,
    proxyUrl: proxy.url,
    firstVariables,
    settings,
    ...evidence,
  };
}

/** Returns the reference application's variables. */
async function startDatabases(folder: string, defer: Defer): Promise<Variables> {
  const [port] = await freePorts(1);
  const postgres = await PostgresServer.start(port);
  defer(() => postgres.end());
  postgres.execute(`CREATE USER shop PASSWORD '${databasePassword}'`, 'CREATE DATABASE shop OWNER shop');
  const redis = new RedisServers();
  defer(() => redis.remove());
  await redis.start(false, 1);
  const env = {
    ...parse(readFileSync(join(folder, '.env.example'))),
    PORT: '0',
    DB_PORT: String(port),
    DB_PASSWORD: databasePassword,
    REDIS_URL: `redis://${redis.firstAddress}`,
    // The traffic uses one token for the whole run.
    JWT_TTL_SECONDS: '604800',
  };
  const migrate = ['node_modules/typeorm/cli.js', 'migration:run', '-d', 'dist/data-source.js'];
  execFileSync(process.execPath, migrate, { cwd: folder, env });
  return env;
}

/** Starts the translator and the link to the database, and points the variables at them. */
async function startUpstreams(
  variables: Variables,
  defer: Defer,
): Promise<Pick<World, 'database' | 'firstVariables'>> {
  const translator = await serve(translate);
  defer(() => translator.close());
  const database = await DatabaseLink.start(Number(variables['DB_PORT']));
  defer(() => database.close());
  const addresses = { DB_PORT: String(database.port), TRANSLATOR_URL: `${translator.url}/v2` };
  return { database, firstVariables: { ...variables, ...addresses } };
}

async function openEvidence(url: string, defer: Defer): Promise<Pick<World, 'rows' | 'leader'>> {
  // Ctrl-C also stops PostgreSQL. The next query reports a lost connection.
  const client = new Client(url).on('error', () => undefined);
  await client.connect();
  defer(() => client.end());
  await client.query(
    'CREATE TABLE evidence (id SERIAL PRIMARY KEY, at FLOAT8, process TEXT, role TEXT, kind TEXT, subject TEXT)',
  );
  const select = async (clauses: string): Promise<Row[]> =>
    (await client.query<Row>(`SELECT * FROM evidence ${clauses}`)).rows;
  return {
    rows: () => select('ORDER BY id'),
    leader: async () => {
      const newest = await select(
        "WHERE kind IN ('elected', 'deposed') ORDER BY subject::BIGINT DESC, id DESC LIMIT 1",
      );
      return newest.find(({ kind }) => kind === 'elected')?.process;
    },
  };
}

async function startMember(program: string, logFolder: string, defer: Defer): Promise<MemberProcess> {
  const member = await MemberProcess.create('conclave', { flags: ['--bcrypt-cost=4'] });
  member.program = program;
  member.onOutput = (chunk) => appendFileSync(join(logFolder, 'member.log'), chunk);
  defer(() => {
    member.onOutput = undefined;
    return member.remove();
  });
  await member.start();
  return member;
}
