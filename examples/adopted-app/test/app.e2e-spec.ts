import { type INestApplication } from '@nestjs/common';
import { JwtService } from '@nestjs/jwt';
import { Test } from '@nestjs/testing';
import { DataSource } from 'typeorm';
import { AppModule } from '../src/app.module';
import { NotesService } from '../src/notes/notes.service';

let app: INestApplication;
let database: DataSource;
let url: string;

beforeAll(async () => {
  const module = await Test.createTestingModule({ imports: [AppModule] }).compile();
  app = module.createNestApplication();
  database = app.get(DataSource);
  // The next step drops all tables.
  if (database.options.database !== 'shop_test') throw new Error('this is not the test database');
  await database.synchronize(true);
  await app.listen(0, '127.0.0.1');
  url = await app.getUrl();
}, 60_000);

afterAll(() => app.close());

async function createToken(): Promise<string> {
  const response = await fetch(`${url}/tokens`, { method: 'POST' });
  return ((await response.json()) as { token: string }).token;
}

it('signs tokens with the secret and the lifetime of .env.test', async () => {
  const verifier = new JwtService({ secret: 'a-secret-only-for-tests' });
  const { iat, exp } = verifier.verify<{ iat: number; exp: number }>(await createToken());
  expect(exp - iat).toBe(60);
});

it('requires a token for notes', async () => {
  expect((await fetch(`${url}/notes`)).status).toBe(401);
  const headers = { authorization: `Bearer ${await createToken()}` };
  expect((await fetch(`${url}/notes`, { headers })).status).toBe(200);
});

it('purges old notes', async () => {
  const notes = app.get(NotesService);
  await database.query("INSERT INTO note (text, created_at) VALUES ('old', now() - interval '31 days')");
  await notes.add('new');
  expect(await notes.list()).toEqual(['old', 'new']);
  await notes.purge();
  expect(await notes.list()).toEqual(['new']);
});
