// @slow
import { type JobName } from '@conclave/center-api';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { Jobs } from '../../apps/center/src/platform/jobs/jobs.js';
import { Contract } from '../isolation/contract.js';
import { startUsers, type Users } from '../isolation/users.js';
import { FaultyWorld } from './faulty-world.js';
import { Injector } from './injector.js';
import { checkJob } from './job-run.js';
import { jobScenarios } from './job-scenarios.js';
import { isFull, type Report, seeded } from './matrix.js';
import { jobThatSwallows, routePlants } from './planted-bugs.js';
import { RouteRun } from './route-run.js';
import { routesWithoutWrites, story } from './story.js';

const isWriteRoute = (route: string): boolean => !route.startsWith('GET ');

let users: Users;
let injections = 0;

beforeAll(async () => {
  users = await startUsers();
});
afterAll(async () => {
  await users.close();
  if (isFull) process.stdout.write(`store faults: ${injections} injections\n`);
});

function counted(report: Report): readonly string[] {
  injections += report.injections;
  return report.violations;
}

describe('a job under faults of the store', () => {
  const subjects = Object.entries(jobScenarios).flatMap(([name, all]) =>
    (isFull ? all : seeded(name, all)).map(
      (scenario) => [name as JobName, scenario.title, scenario] as const,
    ),
  );

  it('has a scenario', async () => {
    const { world } = await FaultyWorld.open(users.member, new Injector(() => false), true);
    onTestFinished(() => world.close());
    const names = world.center.app
      .get(Jobs)
      .statuses()
      .map(({ name }) => name);
    expect(new Set(subjects.map(([name]) => name))).toEqual(new Set(names));
  });

  // The outages differ in length, so that they end at different points of each job's interval.
  it.for([35, 70, 610])('stops failing within seconds after an outage of %i s', async (seconds) => {
    const stage = await FaultyWorld.open(users.member, new Injector(() => false), true);
    onTestFinished(() => stage.world.close());
    const jobs = stage.world.center.app.get(Jobs);
    const failing = () => jobs.statuses().flatMap(({ name, state }) => (state === 'failing' ? name : []));
    stage.connection.isUnreachable = true;
    await stage.advance(seconds * 1_000);
    expect(failing()).toContain('message-retention');
    stage.connection.isUnreachable = false;
    await stage.advance(2_000);
    expect(failing()).toEqual([]);
  });

  it.for(subjects)('%s (%s) shows its error and completes once', async ([name, , scenario]) => {
    const violations = counted(await checkJob({ member: users.member, name, scenario }, isFull));
    expect(violations.join('\n')).toBe('');
  });
});

describe('the test finds a planted bug', () => {
  it.for(routePlants)('$title', async ({ steps, plant, violation }) => {
    const run = await RouteRun.open(users.member, steps);
    onTestFinished(() => run.stage.world.close());
    plant(run.stage);
    const { violations } = await run.check(steps.length - 1, true);
    expect(violations).toContainEqual(expect.stringContaining(violation));
  });

  it('a job that swallows its error', async () => {
    const { violations } = await checkJob({ ...jobThatSwallows, member: users.member }, false);
    for (const rule of ['while the fault lasts', 'it logged nothing', 'its result differs from the control'])
      expect(violations).toContainEqual(expect.stringContaining(rule));
  });
});

// The story changes the member's users for good, so it comes last.
describe('a write request under faults of the store', () => {
  const steps = story.flatMap((step, at) =>
    'route' in step && isWriteRoute(step.route) ? [[step.route, at] as const] : [],
  );
  let run: RouteRun;

  beforeAll(async () => {
    run = await RouteRun.open(users.member, story);
  });
  afterAll(() => run.stage.world.close());

  it.for(steps)('%s (step %i) completes once or shows an error', async ([, at]) => {
    expect(counted(await run.check(at, isFull)).join('\n')).toBe('');
  });

  it('reaches a write on every route of the OpenAPI document, except those listed without writes', async () => {
    await run.reach(story.length);
    const routes = [...new Contract(run.stage.world.center.openApi()).operations.keys()].filter(isWriteRoute);
    expect([...run.working, ...routesWithoutWrites].sort(), 'see test/store-faults/README.md').toEqual(
      routes.sort(),
    );
    expect(routesWithoutWrites.filter((route) => run.writing.has(route))).toEqual([]);
  });
});
