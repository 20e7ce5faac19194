import { writeFileSync } from 'node:fs';
import { Redis } from 'ioredis';
import { expect, onTestFinished } from 'vitest';
import { type Samples } from '../../docs/samples.js';
import { type LoginServer, mariaDbLogins } from '../sdk/login-servers.js';
import { type ReferenceApp } from './reference-app.js';

/** Each request is a transaction on both databases, with a Redis command inside. */
const transfers = `
import { Controller, Post } from '@nestjs/common';
import { InjectDataSource, InjectRepository } from '@nestjs/typeorm';
import { DataSource, Repository } from 'typeorm';
import { CacheService } from './cache/cache.service';
import { Note } from './notes/note.entity';

@Controller('transfers')
export class TransfersController {
  constructor(
    @InjectRepository(Note) private readonly notes: Repository<Note>,
    @InjectDataSource('ledger') private readonly ledger: DataSource,
    private readonly cache: CacheService,
  ) {}

  @Post()
  add(): Promise<void> {
    return this.notes.manager.transaction((notes) =>
      this.ledger.transaction(async (ledger) => {
        await notes.insert(Note, { text: 'transfer' });
        await notes.query('SELECT pg_sleep(0.4)');
        await this.cache.delete('notes');
        await ledger.query('INSERT INTO entry VALUES (1)');
      }),
    );
  }
}
`;

const ledger = `
import { EntitySchema } from 'typeorm';
const Entry = new EntitySchema<{ amount: number }>({ name: 'entry', columns: { amount: { type: 'int', primary: true } } });
@ConfigClass({ namespace: 'env' })
class Ledger {
  @ConfigKey('LEDGER_URL') @Secret() url!: string;
}
const ledger = TypeOrmModule.forRootAsync(
  liveDataSource(Ledger, { name: 'ledger', useFactory: () => ({ type: 'mariadb', entities: [Entry] }) }),
);
`;

const cacheService = `
import { type Resource } from '@conclave/client';
import { InjectResource } from '@conclave/client/nest';
import { Injectable } from '@nestjs/common';
import { type Redis } from 'ioredis';

@Injectable()
export class CacheService {
  constructor(@InjectResource('cache') private readonly cache: Resource<Redis>) {}

  async get<T>(key: string, load: () => Promise<T>): Promise<T> {
    USE
    return value === null ? load() : (JSON.parse(value) as T);
  }

  async delete(key: string): Promise<void> {
    await this.cache.use((redis) => redis.del(key));
  }
}
`;

/** Follows the guide for Redis, and adds a MariaDB data source whose resource has no preflight. */
export async function addResources(app: ReferenceApp, samples: Samples): Promise<void> {
  const imports = [
    "import { ConfigClass, ConfigKey, Secret } from '@conclave/client/nest';",
    "import { once } from 'node:events';",
    "import { Redis } from 'ioredis';",
  ];
  const declarations = [...imports, samples.take('forResource').code, ledger].join('\n');
  app.edit(
    'src/app.module.ts',
    ['TypeOrmModule.forFeature(', 'ledger, cacheModule, TypeOrmModule.forFeature('],
    ['@Module(', `import { TransfersController } from './transfers.controller';\n${declarations}\n@Module(`],
    ["'MAINTENANCE'", "'MAINTENANCE', 'REDIS_URL', 'LEDGER_URL'"],
    ['controllers: [', 'controllers: [TransfersController, '],
  );
  app.edit('.env.example', ['PORT=', 'LEDGER_URL=\nPORT=']);
  writeFileSync(app.path('src/transfers.controller.ts'), transfers);
  writeFileSync(
    app.path('src/cache/cache.service.ts'),
    cacheService.replace('USE', samples.take('this.cache.use').code),
  );
  await app.build();
}

/** The logins of one user on PostgreSQL, MariaDB and Redis. */
export class Logins {
  private constructor(
    private readonly app: ReferenceApp,
    readonly mariaDb: LoginServer,
    private readonly redis: Redis,
  ) {}

  static async start(app: ReferenceApp): Promise<Logins> {
    const [mariaDb, redis] = [await mariaDbLogins(), new Redis(app.variables['REDIS_URL'])];
    onTestFinished(() => mariaDb.end().finally(() => redis.disconnect()));
    mariaDb.execute('CREATE TABLE entry (amount int)');
    return new Logins(app, mariaDb, redis);
  }

  /** Creates them, and puts them into the draft. */
  async add(user: string): Promise<void> {
    const password = `secret-of-${user}`;
    for (const server of [this.app.postgresLogins, this.mariaDb]) server.addUser(user, password);
    await this.redis.acl('SETUSER', user, 'on', `>${password}`, '~*', '+@all');
    await this.draft({
      DB_PASSWORD: password,
      LEDGER_URL: `mariadb://${user}:${password}@127.0.0.1:${this.mariaDb.port}/test`,
      REDIS_URL: this.app.variables['REDIS_URL'].replace('//', `//${user}:${password}@`),
    });
    await this.app.set({ DB_USER: user });
  }

  async draft(secrets: Readonly<Record<string, string>>): Promise<void> {
    const { center } = this.app.conclaveServer;
    await center.editDraft(this.app.namespace, { set: secrets, encrypt: Object.keys(secrets) });
  }

  /** This also ends its connections, so a query fails if one is still in use. */
  async revoke(user: string): Promise<void> {
    for (const server of [this.app.postgresLogins, this.mariaDb]) server.removeUser(user);
    await this.redis.acl('DELUSER', user);
  }

  /** On PostgreSQL, MariaDB and Redis. */
  async connections(): Promise<readonly number[]> {
    const clients = String(await this.redis.client('LIST'))
      .trim()
      .split('\n');
    return [this.app.postgresLogins.connections(), this.mariaDb.connections(), clients.length - 1];
  }
}

/** Sends requests in this many loops per instance. The result stops them, and resolves to the statuses. */
export function traffic(urls: readonly string[], loops: number): () => Promise<readonly number[]> {
  const statuses: number[] = [];
  let endsAt = Date.now() + 600_000;
  const loop = async (url: string): Promise<void> => {
    while (Date.now() < endsAt) {
      const response = await fetch(`${url}/transfers`, { method: 'POST' }).catch(() => undefined);
      await response?.arrayBuffer();
      statuses.push(response?.status ?? 0);
      expect(response, `${url} is unreachable`).toBeDefined();
    }
  };
  const running = Promise.allSettled(urls.flatMap((url) => Array.from({ length: loops }, () => loop(url))));
  const stop = async (): Promise<readonly number[]> => {
    endsAt = 0;
    await running;
    return statuses;
  };
  onTestFinished(async () => void (await stop()));
  return stop;
}
