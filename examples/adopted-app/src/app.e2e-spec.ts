import { JwtService } from '@nestjs/jwt';
import { FastifyAdapter, type NestFastifyApplication } from '@nestjs/platform-fastify';
import { Test } from '@nestjs/testing';
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { DataSource } from 'typeorm';

let app: NestFastifyApplication;

before(async () => {
  // ConfigModule reads the variables when app.module loads, so the override comes first.
  process.env.JWT_TTL_SECONDS = '60';
  const { AppModule } = await import('./app.module.js');
  const module = await Test.createTestingModule({ imports: [AppModule] }).compile();
  app = await module.createNestApplication<NestFastifyApplication>(new FastifyAdapter()).init();
  await app.get(DataSource).runMigrations();
});

after(() => app.close());

async function createToken(): Promise<string> {
  return (await app.inject({ method: 'POST', url: '/tokens' })).json<{ token: string }>().token;
}

void test('a token has the test secret and the overridden lifetime', async () => {
  const verifier = new JwtService({ secret: 'a-secret-only-for-tests' });
  const { iat, exp } = verifier.verify<{ iat: number; exp: number }>(await createToken());
  assert.equal(exp - iat, 60);
});

void test('notes need a token', async () => {
  assert.equal((await app.inject({ url: '/notes' })).statusCode, 401);
  const headers = { authorization: `Bearer ${await createToken()}` };
  assert.deepEqual((await app.inject({ url: '/notes', headers })).json(), [{ id: 1, text: 'Welcome' }]);
});
