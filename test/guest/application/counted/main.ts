// An application that sends itself jobs, messages and GraphQL queries, and then prints what the SDK has counted.
import 'reflect-metadata';
import { integration } from '#integration';
import { ApolloDriver } from '@nestjs/apollo';
import { BullModule } from '@nestjs/bullmq';
import {
  type DynamicModule,
  type INestApplication,
  type INestApplicationContext,
  Module,
} from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { GraphQLModule } from '@nestjs/graphql';
import { Transport } from '@nestjs/microservices';
import { record } from '../journal.js';
import { setup } from '../setup.js';
import { MailProcessor } from './jobs.js';
import { Carts, Orders, sendMessages } from './messages.js';
import { OrderResolver, sendQueries } from './resolvers.js';

const host = '127.0.0.1';
const tcp = { transport: Transport.TCP, options: { host, port: setup.messagePort } } as const;

@Module({
  imports: [
    ...integration.rootImports(),
    integration.settingsModule('orders'),
    BullModule.forRoot({ connection: { host, port: setup.redisPort }, prefix: setup.id }),
    BullModule.registerQueue({ name: 'mail' }),
  ],
  controllers: [Orders, Carts],
  providers: [MailProcessor, OrderResolver],
})
class AppModule {}

function withGraphql(options: object): DynamicModule {
  return { module: AppModule, imports: [GraphQLModule.forRoot({ autoSchemaFile: true, ...options })] };
}

async function createWithMercurius(): Promise<INestApplication> {
  // Only one installation has these packages.
  const [{ MercuriusDriver }, { FastifyAdapter }] = await Promise.all(
    ['@nestjs/mercurius', '@nestjs/platform-fastify'].map((name) => import(name)),
  );
  return NestFactory.create(withGraphql({ driver: MercuriusDriver }), new FastifyAdapter());
}

async function serve(server: string | undefined): Promise<INestApplicationContext> {
  if (server === 'microservice') {
    const microservice = await NestFactory.createMicroservice(AppModule, tcp);
    await microservice.listen();
    return microservice;
  }
  const app = await (server === 'Mercurius'
    ? createWithMercurius()
    : NestFactory.create(withGraphql({ driver: ApolloDriver, includeStacktraceInErrorResponses: false })));
  app.connectMicroservice(tcp);
  await app.startAllMicroservices();
  await app.listen(setup.httpPort, host);
  await sendQueries(await app.getUrl());
  return app;
}

async function main(): Promise<void> {
  const app = await serve(process.env['SERVER']);
  await sendMessages(tcp);
  await app.get(MailProcessor).runJobs();
  const shared = Reflect.get(globalThis, Symbol.for('@conclave/client/requests'));
  for (const [name, [ok, , rejected, , failed]] of shared?.source.sample('totals').work ?? [])
    record('counted', `${name}: ${ok} ok, ${rejected} rejected, ${failed} failed`);
  await app.close();
}

void main();
