import { Controller, Get } from '@nestjs/common';
import { FastifyAdapter, type NestFastifyApplication } from '@nestjs/platform-fastify';
import { afterAll, beforeAll, expect, it } from 'vitest';
import {
  ClosedError,
  LockLostError,
  LockTimeoutError,
  NotLeaderError,
  UnavailableError,
} from '../../base/errors.js';
import { NestWorld } from '../methods/testing/nest-world.js';
import { ConclaveExceptionFilter } from './exception-filter.js';

let thrown: Error;
let app: NestFastifyApplication;

@Controller()
class Orders {
  @Get()
  fail(): never {
    throw thrown;
  }
}

beforeAll(async () => {
  app = (await new NestWorld().compile({ controllers: [Orders] })).createNestApplication(
    new FastifyAdapter(),
  );
  await app.useGlobalFilters(new ConclaveExceptionFilter()).init();
});
afterAll(() => app.close());

const outage = new UnavailableError('private');

it.each([
  [new LockTimeoutError('private'), 409, 'busy'],
  [new LockTimeoutError('private', { cause: outage }), 503, 'unavailable'],
  [outage, 503, 'unavailable'],
  [new ClosedError('private'), 503, 'unavailable'],
  [new NotLeaderError('private'), 503, 'not-leader'],
  [new LockLostError('private', 'revoked'), 500, undefined],
  [new Error('private'), 500, undefined],
])('responds to %s with %d', async (error, status, code) => {
  thrown = error;
  const response = await app.inject('/');
  expect([response.statusCode, response.json<{ code?: string }>().code]).toEqual([status, code]);
  expect(response.headers['retry-after']).toBe(code && '1');
  expect(response.body).not.toContain('private');
});
