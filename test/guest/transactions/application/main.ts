// Sells five items at once through each route and message handler, and prints the stock that is left.
import { ConclaveModule, WithLock } from '@conclave/client/nest';
import {
  ClsPluginTransactional,
  Transactional as ClsTransactional,
  type TransactionalAdapter,
  TransactionHost,
} from '@nestjs-cls/transactional';
import { Controller, Module, Post } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { ClientProxyFactory, MessagePattern, type TcpClientOptions, Transport } from '@nestjs/microservices';
import { FastifyAdapter } from '@nestjs/platform-fastify';
import * as Sentry from '@sentry/nestjs';
import { ClsModule } from 'nestjs-cls';
import { firstValueFrom } from 'rxjs';
import { DataSource, type EntityManager } from 'typeorm';
import {
  addTransactionalDataSource,
  initializeTransactionalContext,
  StorageDriver,
  Transactional,
} from 'typeorm-transactional';

const { SentryTraced } = Sentry;
const [socketFolder, endpoint, messagePort] = process.argv.slice(2) as [string, string, string];

let spans = 0;
// Without a DSN, Sentry sends nothing.
Sentry.init({ dsn: '', spotlight: false, tracesSampleRate: 1, defaultIntegrations: false });
Sentry.getClient()?.on(
  'spanStart',
  (span) => (spans += Sentry.spanToJSON(span).attributes?.['sentry.op'] === 'sale' ? 1 : 0),
);

initializeTransactionalContext({ storageDriver: StorageDriver.ASYNC_LOCAL_STORAGE });
const connection = { type: 'postgres', host: socketFolder, port: 5432, username: 'postgres' } as const;
const patched = addTransactionalDataSource(new DataSource(connection));
const plain = new DataSource(connection);

/** The published adapter for TypeORM needs an earlier major version of @nestjs-cls/transactional. */
const adapter: TransactionalAdapter<DataSource, EntityManager, object> = {
  connection: plain,
  optionsFactory: (source) => ({
    wrapWithTransaction: (_options, work, setManager) =>
      source.transaction((manager) => {
        setManager(manager);
        return work();
      }),
    getFallbackInstance: () => source.manager,
  }),
};

async function sell(database: Pick<EntityManager, 'query'>): Promise<boolean> {
  const [{ stock }] = await database.query<[{ stock: number }]>('SELECT stock FROM product');
  await database.query('UPDATE product SET stock = $1', [stock - 1]);
  return true;
}

@Controller()
class Sales {
  constructor(private readonly host: TransactionHost<typeof adapter>) {}

  @Post('typeorm')
  @SentryTraced('sale')
  @Transactional()
  @WithLock('stock')
  async typeormRoute(): Promise<boolean> {
    return sell(patched);
  }

  @Transactional()
  @SentryTraced('sale')
  @WithLock('stock')
  @MessagePattern('typeorm')
  async typeormMessage(): Promise<boolean> {
    return sell(patched);
  }

  @ClsTransactional()
  @SentryTraced('sale')
  @WithLock('stock')
  @Post('cls')
  async clsRoute(): Promise<boolean> {
    return sell(this.host.tx);
  }

  @MessagePattern('cls')
  @SentryTraced('sale')
  @ClsTransactional()
  @WithLock('stock')
  async clsMessage(): Promise<boolean> {
    return sell(this.host.tx);
  }
}

@Module({
  imports: [
    ClsModule.forRoot({ global: true, plugins: [new ClsPluginTransactional({ adapter })] }),
    ConclaveModule.forRoot({ endpoints: [endpoint], scope: 'global' }),
  ],
  controllers: [Sales],
})
class AppModule {}

async function stockAfterFive(sale: () => Promise<unknown>): Promise<number> {
  await plain.query('UPDATE product SET stock = 5');
  await Promise.all(Array.from({ length: 5 }, sale));
  const [{ stock }] = await plain.query<[{ stock: number }]>('SELECT stock FROM product');
  return stock;
}

await Promise.all([patched.initialize(), plain.initialize()]);
const tcp: TcpClientOptions = {
  transport: Transport.TCP,
  options: { host: '127.0.0.1', port: Number(messagePort) },
};
const app = await NestFactory.create(AppModule, new FastifyAdapter(), { logger: ['error'] });
app.connectMicroservice(tcp);
await app.startAllMicroservices();
await app.listen(0, '127.0.0.1');
const url = await app.getUrl();
const messages = ClientProxyFactory.create(tcp);

const stocks: Record<string, number> = {};
for (const library of ['typeorm', 'cls']) {
  stocks[`${library} route`] = await stockAfterFive(() => fetch(`${url}/${library}`, { method: 'POST' }));
  stocks[`${library} message`] = await stockAfterFive(() => firstValueFrom(messages.send(library, {})));
}
process.stdout.write(`${JSON.stringify({ stocks, spans })}\n`);
await messages.close();
await app.close();
await Promise.all([patched.destroy(), plain.destroy()]);
