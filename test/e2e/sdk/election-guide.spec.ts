import { type Election } from '@conclave/client';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { codeBlocks, codeWith, textOf } from '../../docs/markdown.js';
import { Fixture } from '../../members/member-fixture.js';
import { loadSample } from './page-files.js';
import { PageProgram } from './page-program.js';

const page = 'docs/guides/elections.md';

let fixture: Fixture;
beforeAll(async () => {
  fixture = await Fixture.start('conclave');
});
afterAll(() => fixture.end());

const start = async (file: string, name = '') =>
  new PageProgram(await codeWith(page, `// ${file}`), fixture.address, name);
const electionOf = (name: string) =>
  fixture
    .client({ config: { app: 'shop', env: 'dev', cache: false }, scope: 'app' })
    .elections.election(name);

it('campaigns, writes and resigns', async () => {
  const planner = await start('planner.ts', 'a');
  expect(await planner.exitCode).toBe(0);
  expect(planner.lines).toEqual(['a has planned the shards']);
  expect((await fixture.client({ keyPrefix: '' }).kv.get('shards/0/owner'))?.text).toBe('a');
  expect(await electionOf('planner').candidates()).toEqual([]);
});

it('stops a follower and two leaders, and shows the observer each change', async () => {
  const observer = await start('observer.ts');
  await observer.printed('the leader is not elected');
  const election = electionOf('outbox');
  const workers: PageProgram[] = [];
  for (const name of ['a', 'b', 'c']) {
    workers.push(await start('outbox.ts', name));
    await expect.poll(() => election.candidates(), { timeout: 30_000 }).toHaveLength(workers.length);
  }
  const [a, b, c] = workers;

  c.child.kill('SIGTERM');
  expect(await c.exitCode).toBe(0);
  expect(c.lines).toEqual(['c has stopped']);

  for (const [name, leader] of Object.entries({ a, b })) {
    await leader.printed(`${name} leads`);
    await observer.printed(`the leader is ${name}`);
    leader.child.kill('SIGTERM');
    expect(await leader.exitCode).toBe(0);
    expect(leader.lines).toEqual([`${name} leads`, `${name} has sent its last batch`, `${name} has stopped`]);
  }

  const shown = await codeWith(page, 'the leader is a');
  await expect.poll(() => observer.lines, { timeout: 30_000 }).toEqual(shown.split('\n'));
  observer.child.kill('SIGTERM');
  expect(await observer.exitCode).toBe(0);
});

it('attaches the leadership to a lease with the chosen TTL', async () => {
  const client = fixture.client();
  const [sample] = (await codeBlocks(page, 'Choose a TTL')).map(textOf);
  const { election } = await loadSample<{ election: Election }>(`${sample}\nexport { election };`, {
    client,
  });
  const leadership = await election.campaign();
  const { lease } = (await client.kv.get(leadership.key))!;
  expect((await client.leases.timeToLive(lease!)).grantedSeconds).toBe(30n);
});
