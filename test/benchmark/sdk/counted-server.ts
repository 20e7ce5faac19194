// A Nest application with Fastify and one route. With an endpoint as its argument, it also reads configuration there.
import 'reflect-metadata';
import { Controller, type DynamicModule, Get, Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { FastifyAdapter } from '@nestjs/platform-fastify';
import assert from 'node:assert/strict';
import { hasSubscribers } from 'node:diagnostics_channel';

let requests = 0;

@Controller('orders')
class Orders {
  @Get(':id')
  find(): object {
    requests += 1;
    return { hello: 'world' };
  }
}

const endpoints = process.argv.slice(2);

async function conclaveModules(): Promise<DynamicModule[]> {
  const { ConclaveModule, ConfigClass, ConfigKey } = await import('@conclave/client/nest');

  @ConfigClass({
    namespace: 'orders',
    schema: { '~standard': { version: 1, vendor: 'test', validate: (value) => ({ value }) } },
  })
  class OrdersConfig {
    @ConfigKey('mode') mode: string = 'default';
  }

  return [
    ConclaveModule.forRoot({ endpoints, app: 'shop', env: 'dev', cache: false }),
    ConclaveModule.forFeature([OrdersConfig]),
  ];
}

@Module({ imports: endpoints.length > 0 ? await conclaveModules() : [], controllers: [Orders] })
class AppModule {}

const app = await NestFactory.create(AppModule, new FastifyAdapter(), { logger: ['error'] });
await app.listen(0, '127.0.0.1');
assert.equal(hasSubscribers('http.server.request.start'), endpoints.length > 0, 'only the SDK must count');
process.on('disconnect', () => process.exit());
process.on('message', () => {
  const { user, system } = process.cpuUsage();
  process.send?.({ requests, cpuMicros: user + system });
});
process.send?.(await app.getUrl());
