import { execFileSync } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'dotenv';
import { Client } from 'pg';
import { expect, onTestFinished } from 'vitest';
import { RedisServers } from '../../benchmark/latency/redis-servers.js';
import { codeBlocks } from '../../docs/markdown.js';
import { freePorts, hasProgram } from '../../members/member-process.js';
import { type LoginServer, loginsOf } from '../sdk/login-servers.js';
import { postgresPrograms, PostgresServer } from '../sdk/postgres-server.js';
import { AdoptedApp, AdoptionFixture, firstSecret, preload } from './adoption-fixture.js';
import { type Command } from './command.js';
import { nativeCompiler } from './compilers.js';
import { type PackedPackages } from './packed-packages.js';
import { installReferenceApp } from './reference-installation.js';
import {
  adoptPage,
  releasePage,
  replacementsOf,
  rotationPage,
  type Step,
  stepsOf,
  stepWith,
} from './tutorial-pages.js';

export const databasePassword = 'kq7-Zu2-vx9-Lp4';
export const hasServers = postgresPrograms !== undefined && hasProgram('redis-server');

/** For polls that last seconds, and whose requests cost the other processes CPU time. */
export const patiently = { timeout: 120_000, interval: 400 };

const buildCommand = ['node', ...nativeCompiler, '-p', 'tsconfig.build.json'];

type Variables = Readonly<Record<string, string>>;

/** `examples/adopted-app` with its own dependencies and both tarballs, next to PostgreSQL, Redis and a member. */
export class ReferenceApp extends AdoptedApp {
  private constructor(
    readonly conclaveServer: AdoptionFixture,
    private readonly postgres: PostgresServer,
    private readonly redis: RedisServers,
    /** The content of its `.env` before the adoption. */
    readonly variables: Variables,
  ) {
    super(conclaveServer, 'shop', folderIn(conclaveServer.packed));
  }

  static async install(
    installPackages: (packed: PackedPackages, folder: string) => Promise<void> = installReferenceApp,
  ): Promise<ReferenceApp> {
    const fixture = await AdoptionFixture.start((packed) => installPackages(packed, folderIn(packed)));
    const [port] = await freePorts(1);
    const postgres = await PostgresServer.start(port);
    const databases = ['shop', 'shop_test'].map((name) => `CREATE DATABASE ${name} OWNER shop`);
    postgres.execute(`CREATE USER shop PASSWORD '${databasePassword}'`, ...databases);
    const redis = new RedisServers();
    await redis.start(false, 1);
    const servers = { DB_PORT: String(port), DB_PASSWORD: databasePassword };
    const read = (name: string): Variables => parse(readFileSync(join(folderIn(fixture.packed), name)));
    const REDIS_URL = `redis://${redis.firstAddress}`;
    const variables = { ...read('.env.example'), ...servers, REDIS_URL, PORT: '0', JWT_SECRET: firstSecret };
    const app = new ReferenceApp(fixture, postgres, redis, variables);
    app.writeEnvFile({ ...read('.env.test'), ...servers, REDIS_URL: `${REDIS_URL}/1` }, '.env.test');
    // The tutorial builds after each edit. applications.spec.ts covers TypeScript 5.
    app.edit('package.json', ['tsc -p tsconfig.build.json', `'${buildCommand.join("' '")}'`]);
    return app;
  }

  get postgresLogins(): LoginServer {
    return loginsOf(this.postgres, Number(this.variables['DB_PORT']), 'shop');
  }

  /** Runs the tutorial's import on the member with authentication, and takes the URL. */
  async importEnvFile(): Promise<void> {
    this.writeEnvFile(this.variables);
    const steps = ['config import', 'config release', 'tokens create'].map((text) =>
      stepWith(adoptPage, text),
    );
    const script = (await Promise.all(steps)).map(({ code }) => code).join('\n');
    await this.administer(['bash', '-ec', this.withoutNpx(script)]).exits(0);
    this.url = readFileSync(this.path('.conclave-url'), 'utf8').trim();
    rmSync(this.path('.env'));
  }

  /** A short cut through the tutorial: the import, and a build with all its edits and those of the rotation. */
  async adopt(): Promise<void> {
    await this.importEnvFile();
    for (const page of [adoptPage, releasePage, rotationPage])
      for (const step of await stepsOf(page)) if (/^src\/|\.sh$/.test(step.label ?? '')) this.apply(step);
    await this.build();
  }

  /** Applies a block of the tutorial that is a file or its diff. */
  apply({ lang, label, code }: Step): void {
    if (lang === 'diff') this.edit(label!, ...replacementsOf(code));
    else writeFileSync(this.path(label!), `${code}\n`);
  }

  async build(): Promise<void> {
    await this.start(buildCommand).exits(0);
  }

  /** Calls the executables directly, because `npx` would double the time of each command. */
  withoutNpx(script: string): string {
    return script.replaceAll('npx ', this.path('node_modules/.bin/'));
  }

  async migrateUnderLock(): Promise<Command> {
    const { code } = await stepWith(releasePage, 'migration:show');
    return this.shell(code, { NODE_OPTIONS: preload.join(' ') }).exits(0);
  }

  /** A busy machine must not look like an outage. */
  override start(words: readonly string[], variables: NodeJS.ProcessEnv = {}): Command {
    return super.start(words, { CONCLAVE_START_TIMEOUT: '60s', ...variables });
  }

  /** Runs shell commands as the application, which has `CONCLAVE_URL`. */
  shell(script: string, variables?: NodeJS.ProcessEnv): Command {
    return this.start(['bash', '-ec', script], variables);
  }

  edit(name: string, ...replacements: readonly (readonly [from: string, to: string])[]): void {
    let text = readFileSync(this.path(name), 'utf8');
    for (const [from, to] of replacements) {
      expect(text).toContain(from);
      text = text.replace(from, () => to);
    }
    writeFileSync(this.path(name), text);
  }

  /** The first column of a query on the application's own database. */
  async column(sql: string): Promise<unknown[]> {
    const client = await this.connect();
    try {
      return (await client.query<unknown[]>({ text: sql, rowMode: 'array' })).rows.map(([value]) => value);
    } finally {
      await client.end();
    }
  }

  /** Blocks every query of a table, until the result is called. */
  async lockTable(name: string): Promise<() => Promise<void>> {
    const client = await this.connect();
    await client.query(`BEGIN; LOCK TABLE ${name}`);
    return () => client.end();
  }

  private async connect(): Promise<Client> {
    const port = Number(this.variables['DB_PORT']);
    const client = new Client({ host: '127.0.0.1', port, user: 'shop', password: databasePassword });
    await client.connect();
    return client;
  }

  /**
   * Earlier steps have killed their instances, which would stay missing for an hour. The center records them in order,
   * some time after their reports have expired, so this first waits for those that were killed last.
   */
  async forgetInstances(killedLast: readonly string[]): Promise<void> {
    const missing = async (): Promise<readonly string[]> => {
      const listed = await this.conclaveServer.center.instances('dev', this.name, { missing: true });
      return listed.flatMap(({ instance, state }) => (state === 'missing' ? instance : []));
    };
    await expect.poll(missing, patiently).toEqual(expect.arrayContaining([...killedLast]));
    await this.conclave(`del --prefix /conclave/fleet/dev/${this.name}/_missing/`).exits(0);
    await expect.poll(missing).toEqual([]);
  }

  /** Returns a function that runs PM2. Its daemon and workers are stopped after the test. */
  pm2(): (line: string, variables?: NodeJS.ProcessEnv) => Command {
    // Without these two variables, PM2 contacts its vendor to check its version.
    const quiet = {
      PM2_DISCRETE_MODE: 'true',
      PM2_DISABLE_VERSION_CHECK: 'true',
      PM2_HOME: this.path('pm2'),
    };
    const pm2 = this.path('node_modules/.bin/pm2');
    onTestFinished(() => void execFileSync(pm2, ['kill'], { env: { ...process.env, ...quiet } }));
    return (line, variables) => this.start([pm2, ...line.split(' ')], { ...quiet, ...variables });
  }

  async remove(): Promise<void> {
    await Promise.all([this.redis.remove(), this.postgres.end(), this.conclaveServer.end()]);
  }
}

/** The one code block of a page that contains this text. */
export async function sample(page: string, text: string): Promise<string> {
  const blocks = (await codeBlocks(`docs/${page}`)).filter(({ value }) => value?.includes(text));
  expect(blocks, `samples with ${text} in ${page}`).toHaveLength(1);
  return blocks[0]!.value!;
}

function folderIn(packed: PackedPackages): string {
  return packed.emptyFolder('shop');
}
