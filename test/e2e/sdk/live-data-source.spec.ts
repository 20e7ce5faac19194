import { type EventEmitter } from 'node:events';
import { ConfigClass, ConfigKey, liveDataSource } from '@conclave/client/nest';
import { TestConclave, TestConclaveModule } from '@conclave/client/testing/nest';
import { Injectable } from '@nestjs/common';
import { Test } from '@nestjs/testing';
import { getRepositoryToken, TypeOrmModule, type TypeOrmModuleOptions } from '@nestjs/typeorm';
import { DataSource, EntitySchema, type Repository } from 'typeorm';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { postgresPrograms } from './postgres-server.js';
import { hasMariaDb } from './mariadb-server.js';
import { type LoginServer, mariaDbLogins, postgresLogins } from './login-servers.js';
import { permissionTests } from './live-data-source/permission-tests.js';
import { parityTests } from './live-data-source/parity-tests.js';
import { targetTests } from './live-data-source/target-tests.js';

const Note = new EntitySchema<{ id: number }>({
  name: 'note',
  columns: { id: { type: 'int', primary: true } },
});
const password = 'p@ss:/%w rd';

@ConfigClass({ namespace: 'db' })
class Login {
  @ConfigKey('user') username?: string;
  @ConfigKey('password') password?: string;
  @ConfigKey('url') url?: string;
}

describe.for([
  { type: 'postgres', start: postgresLogins, isInstalled: postgresPrograms !== undefined },
  { type: 'mariadb', start: mariaDbLogins, isInstalled: hasMariaDb },
] as const)('a live data source of TypeORM 1 on $type', ({ type, start, isInstalled }) => {
  let server: LoginServer;
  let users = 0;
  beforeAll(async () => void (isInstalled && (server = await start())));
  afterAll(() => server?.end());

  function newUser() {
    const user = `user${(users += 1)}`;
    server.addUser(user, password);
    return { user, password };
  }

  const urlOf = (user: string) =>
    `${type}://${user}:${encodeURIComponent(password)}@127.0.0.1:${server.port}/test`;

  async function application(db: Record<string, string>, source: object = {}) {
    const address = 'url' in source ? {} : { host: '127.0.0.1', port: server.port, database: 'test' };
    const options = { type, ...address, entities: [Note], retryAttempts: 1, poolSize: 2, ...source };
    @Injectable()
    class Factory {
      createTypeOrmOptions = () => options as TypeOrmModuleOptions;
    }
    const imports = [
      TestConclaveModule.with({ config: { db } }),
      TypeOrmModule.forRootAsync(liveDataSource(Login, { useClass: Factory }, { drain: '10s' })),
      TypeOrmModule.forFeature([Note]),
    ];
    const module = await (await Test.createTestingModule({ imports }).compile()).init();
    onTestFinished(() => module.close());
    const dataSource = module.get(DataSource);
    const userOf = async (runner: Pick<DataSource, 'query'> = dataSource) =>
      (await runner.query<{ name: string }[]>('SELECT current_user AS name'))[0].name.split('@')[0];
    return { module, dataSource, userOf, conclave: module.get(TestConclave) };
  }

  it.runIf(isInstalled)('keeps its repositories, and a transaction on its connection', async () => {
    const [first, second] = [newUser(), newUser()];
    const { module, dataSource, userOf, conclave } = await application(first);
    server.execute('CREATE TABLE note (id int primary key)');
    const notes = module.get<Repository<{ id: number }>>(getRepositoryToken(Note));
    await dataSource.transaction(async (manager) => {
      await manager.insert(Note, { id: 1 });
      await conclave.publish('db', second);
      await expect.poll(() => userOf()).toBe(second.user);
      expect([await userOf(manager), await manager.count(Note), await notes.count()]).toEqual([
        first.user,
        1,
        0,
      ]);
    });
    expect(await notes.count()).toBe(1);
    await expect.poll(() => server.connections(first.user)).toBe(0);
    await module.close();
    await expect.poll(() => server.connections(second.user)).toBe(0);
  });

  it.runIf(isInstalled)(
    'closes forgotten connections at the deadline, and serves their queue from the new pool',
    async () => {
      const [first, second] = [newUser(), newUser()];
      const { dataSource, userOf, conclave } = await application(first);
      const runners = [dataSource.createQueryRunner(), dataSource.createQueryRunner()];
      await Promise.all(runners.map((runner) => runner.connect()));
      const errors: unknown[] = [];
      const listener = (await runners[1].connect()) as EventEmitter;
      listener.on('error', (error) => errors.push(error));
      if (type === 'postgres') await runners[1].query('LISTEN notes');
      const lock = type === 'postgres' ? 'SELECT pg_advisory_lock(1)' : "SELECT get_lock('a', 600)";
      await runners[1].query(lock);
      const blocked = runners[0].query(lock).catch(String);
      const queued = userOf();
      await conclave.publish('db', second);
      await expect.poll(() => conclave.fake.advance('1s').then(() => errors.length), { interval: 5 }).toBe(1);
      await expect.poll(() => server.connections(first.user)).toBe(0);
      expect(await queued).toBe(second.user);
      expect([await blocked, ...errors.map(String)]).toEqual([
        expect.stringMatching(/terminated|drain time has passed/),
        expect.stringContaining('drain time has passed'),
      ]);
      await expect(userOf(runners[0])).rejects.toThrow();
      await Promise.all(runners.map((runner) => runner.release()));
    },
  );

  it.runIf(isInstalled)('replaces the login in a URL, and a whole URL', async () => {
    const [first, second, third] = [newUser(), newUser(), newUser()];
    const { userOf, conclave } = await application({}, { url: urlOf(first.user) });
    expect(await userOf()).toBe(first.user);
    await conclave.publish('db', second);
    await expect.poll(() => userOf()).toBe(second.user);
    await conclave.publish('db', { user: null, password: null, url: urlOf(third.user) });
    await expect.poll(() => userOf()).toBe(third.user);
  });

  it.runIf(isInstalled)(
    "fails the start with the driver's error, or with what it does not support",
    async () => {
      await expect(application({ ...newUser(), password: 'wrong' })).rejects.toThrow(
        /authentication failed|Access denied/,
      );
      await expect(application({}, { replication: {} })).rejects.toThrow('does not support replication');
      await expect(application({}, { type: 'sqlite' })).rejects.toThrow("not 'sqlite'");
    },
  );

  describe.runIf(isInstalled)('compared with plain TypeORM', () => parityTests(type, () => server));
  describe.runIf(isInstalled)('with another user', () => permissionTests(type, () => server));
  describe.runIf(isInstalled)('with a new target', () => targetTests(type, () => server));
});
