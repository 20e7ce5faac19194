import { type Election } from '@conclave/client';
import { FastifyAdapter, type NestFastifyApplication } from '@nestjs/platform-fastify';
import { Test } from '@nestjs/testing';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { useSamples } from '../../docs/samples.js';
import { Fixture } from '../../members/member-fixture.js';
import { targets } from '../../members/targets.js';
import { loadSample, PageFiles } from './page-files.js';
import { PageProgram } from './page-program.js';
import { connectSamples, shopScope, shopVariables } from './shop-url.js';
import { stubService } from './stub-service.js';
import { ownMember } from './test-members.js';

const samples = await useSamples('elections');

let fixture: Fixture;
beforeAll(async () => {
  fixture = await Fixture.start('conclave');
});
afterAll(() => fixture.end());

const start = (file: string, name = '') =>
  new PageProgram(samples.take(`// ${file}`).code, fixture.address, name, shopVariables(fixture.address));
const electionOf = (name: string) => fixture.client(shopScope).elections.election(name);

it('campaigns, writes and resigns', async () => {
  const planner = start('planner.mjs', 'a');
  expect(await planner.exitCode).toBe(0);
  expect(planner.lines).toEqual(['a has planned the shards']);
  expect((await fixture.client({ keyPrefix: '' }).kv.get('shards/0/owner'))?.text).toBe('a');
  expect(await electionOf('planner').candidates()).toEqual([]);
});

it('stops a follower and two leaders, and shows the observer each change', async () => {
  const observer = start('observer.mjs');
  await observer.printed('the leader is not elected');
  const election = electionOf('outbox');
  const workers: PageProgram[] = [];
  for (const name of ['a', 'b', 'c']) {
    workers.push(start('outbox.mjs', name));
    await expect.poll(() => election.candidates(), { timeout: 30_000 }).toHaveLength(workers.length);
  }
  const [a, b, c] = workers;

  c.child.kill('SIGTERM');
  expect(await c.exitCode).toBe(0);
  expect(c.lines).toEqual(['c has stopped']);

  for (const [name, leader] of Object.entries({ a, b })) {
    await leader.printed(`${name} leads`);
    await observer.printed(`the leader is ${name}`);
    leader.child.kill(name === 'a' ? 'SIGINT' : 'SIGTERM');
    expect(await leader.exitCode).toBe(0);
    expect(leader.lines).toEqual([`${name} leads`, `${name} has sent its last batch`, `${name} has stopped`]);
  }

  expect(a.lines.join('\n')).toBe(samples.take('// outbox.mjs').output);
  const shown = samples.take('// observer.mjs').output!;
  await expect.poll(() => observer.lines, { timeout: 30_000 }).toEqual(shown.split('\n'));
  observer.child.kill('SIGTERM');
  expect(await observer.exitCode).toBe(0);
});

it('attaches the leadership to a lease with the chosen TTL', async () => {
  const client = fixture.client();
  const sample = samples.take("ttl: '30s'").code;
  const { election } = await loadSample<{ election: Election }>(`${sample}\nexport { election };`, {
    client,
  });
  const leadership = await election.campaign();
  const { lease } = (await client.kv.get(leadership.key))!;
  expect((await client.leases.timeToLive(lease!)).grantedSeconds).toBe(30n);
});

it.each(targets)('shows a Nest application whose leader serves the search, on %s', async (kind) => {
  const store = kind === 'conclave' ? fixture : await ownMember(kind);
  connectSamples(store.address);
  const files = new PageFiles([samples.take('// indexer.ts'), samples.take('// search.module.ts')], kind);
  onTestFinished(() => files.remove());
  files.place();
  const { SearchModule } = await files.load<{ SearchModule: new () => object }>('search.module.ts');
  const { Indexer } = await files.load<{ Indexer: new () => { search(word: string): Promise<string[]> } }>(
    'indexer.ts',
  );
  stubService(() => Response.json(['red shoe', 'hat']));
  const module = await Test.createTestingModule({ imports: [SearchModule] }).compile();
  const app = module.createNestApplication<NestFastifyApplication>(new FastifyAdapter(), { logger: false });
  onTestFinished(() => app.close());
  await app.init();
  await app.getHttpAdapter().getInstance().ready();

  // Repeats the request until the application is elected.
  await expect.poll(async () => (await app.inject('/search/shoe')).body).toBe('["red shoe"]');
  expect(await app.get(Indexer).search('hat')).toEqual(['hat']);
  const leader = await store.client(shopScope).elections.election('indexer').leader();
  expect(leader?.text).toBe('http://127.0.0.1:3000');
});
