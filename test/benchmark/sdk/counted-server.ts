// A Nest application with Fastify and one route. With an endpoint as its argument, it also reads configuration there.
import 'reflect-metadata';
import { Controller, Get, Module } from '@nestjs/common';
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
const sdk = endpoints.length === 0 ? undefined : await import('@conclave/client/nest');

@Module({
  imports: sdk ? [sdk.ConclaveModule.forRoot({ endpoints, app: 'shop', env: 'dev', cache: false })] : [],
  controllers: [Orders],
})
class AppModule {}

const app = await NestFactory.create(AppModule, new FastifyAdapter(), { logger: ['error'] });
if (sdk) app.get(sdk.getConclaveToken()).config.document$('main').subscribe();
await app.listen(0, '127.0.0.1');
assert.equal(hasSubscribers('http.server.request.start'), sdk !== undefined, 'only the SDK must count');
process.on('disconnect', () => process.exit());
process.on('message', () => {
  const { user, system } = process.cpuUsage();
  process.send?.({ requests, cpuMicros: user + system });
});
process.send?.(await app.getUrl());
