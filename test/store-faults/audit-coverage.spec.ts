import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { StoreWriter, type Write } from '../../apps/center/src/platform/store/store-writer.js';
import { Contract } from '../isolation/contract.js';
import { example, ns, root } from '../isolation/example.js';
import { startUsers, type Users } from '../isolation/users.js';
import { auditExemptions } from './audit-exemptions.js';
import { AuditRun } from './audit-run.js';
import { routesWithoutWrites, story } from './story.js';

const createApp = example('POST /apps', (t) => ({ body: { name: t.app } }));
const changeApp = example('PATCH /apps/{app}', () => ({ body: { description: 'new' } }));

let users: Users;

beforeAll(async () => {
  users = await startUsers();
});
afterAll(() => users.close());

async function openRun(): Promise<AuditRun> {
  const run = await AuditRun.open(users.member);
  onTestFinished(() => run.stage.world.close());
  return run;
}

it.for([
  ['a missing entry', () => [], 'there is no entry'],
  ['an entry about another object', (event: object) => [{ ...event, app: 'other' }], 'no entry names'],
  ['an entry without its settings', (event: object) => [{ ...event, settings: undefined }], 'the new value'],
] as const)('finds a planted bug: %s', async ([, plant, problem]) => {
  const run = await openRun();
  await run.check([createApp]);
  const writer = run.stage.world.center.app.get(StoreWriter);
  const commit = writer.commit.bind(writer);
  writer.commit = (conditions, writes) =>
    commit(
      conditions,
      writes.flatMap<Write>((write) =>
        write.kind === 'audit'
          ? plant(write.event).map((event) => ({ ...write, event }) as typeof write)
          : write,
      ),
    );
  expect(await run.check([changeApp])).toMatchObject([{ problem: expect.stringContaining(problem) }]);
});

it('finds a saved draft under its editor once another user has released it', async () => {
  const run = await openRun();
  await run.check([
    createApp,
    example('POST /apps/{app}/namespaces', (t) => ({ body: { name: t.namespace } })),
    example(`PATCH ${ns}/draft`, () => ({ body: { set: { value: 1 } } })),
  ]);
  const { team, memory } = run.stage;
  const since = memory.clock.wall();
  await run.check([example('POST /releases', (t) => ({ body: { env: t.env, documents: [t.ref] } }), root)]);
  expect(await run.entries(team.env, team.name, since)).toMatchObject([{ action: 'released' }]);
});

// The story changes the member's users for good, so it comes last.
it('finds an entry that names the change of every write route that is not exempt', async () => {
  const run = await openRun();
  const checks = await run.check(story);
  const routes = [...new Contract(run.stage.world.center.openApi()).operations.keys()];
  const checked = new Set([...checks.map(({ route }) => route), ...routesWithoutWrites]);
  expect.soft(checked).toEqual(new Set(routes.filter((route) => !route.startsWith('GET '))));
  const failed = checks.filter(({ problem }) => problem !== undefined);
  const unexcused = failed.filter(({ route }) => !auditExemptions[route]);
  expect.soft(unexcused, 'see test/store-faults/README.md').toEqual([]);
  const unused = Object.keys(auditExemptions).filter((route) => !failed.some((each) => each.route === route));
  expect(unused, 'remove these exemptions').toEqual([]);
});
