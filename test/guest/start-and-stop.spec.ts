// @slow
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { hasProgram } from '../members/member-process.js';
import { type Ending, endings, type Shape, titleOf } from './choices.js';
import { GuestFixture, type Run } from './guest-fixture.js';
import { type JournalEntry, servingSpan } from './protocol.js';
import { allShapes, sampleShapes } from './shapes.js';

const shapes = process.env['CONCLAVE_FULL'] === '1' ? allShapes : sampleShapes;

function entries({ journal }: Run, type: JournalEntry['type']): string[] {
  return journal.filter((entry) => entry.type === type).map(({ text }) => text);
}

/** What Conclave must not change. Concurrent work may finish in any order. */
function behaviorOf(run: Run): object {
  return {
    steps: entries(run, 'step'),
    finished: entries(run, 'finished').sort(),
    failed: entries(run, 'failed'),
    exit: run.exit,
  };
}

/** Two runs that fail for the same unrelated reason would also be equal. */
function expectPlannedEnding(run: Run, { stop, failingHook }: Ending): void {
  expect(entries(run, 'failed'), run.output).toEqual([]);
  if (stop) expect(entries(run, 'step'), run.output).toContain('stopping');
  const lastStep = failingHook ? `orders ${failingHook} throws` : 'database onApplicationShutdown ends';
  expect(entries(run, 'step'), run.output).toContain(lastStep);
  const orderlyExit = stop === 'SIGTERM' ? 'SIGTERM' : 0;
  // Nest 12 logs the error of a shutdown hook, and continues.
  expect(run.exit, run.output).toBeOneOf(failingHook ? [orderlyExit, 1, 2] : [orderlyExit]);
}

function countedShape(nest: Shape['nest']): Shape {
  const shape = sampleShapes.find((each) => each.nest === nest)!;
  return { ...shape, preload: false, factoryCalls: false, monitoring: false };
}

describe.skipIf(!hasProgram('redis-server'))('an application behaves as without Conclave', () => {
  let fixture: GuestFixture;

  beforeAll(async () => void (fixture = await GuestFixture.start()), 600_000);
  afterAll(() => fixture?.end());

  it.for(shapes.map((shape) => [titleOf(shape), shape] as const))('%s', async ([, shape]) => {
    const ending: Ending = endings[shape.ending];
    const [baseline, run] = await Promise.all([
      fixture.runWithoutConclave(shape),
      fixture.runWithConclave(shape),
    ]);
    expectPlannedEnding(baseline, ending);

    const outputs = `${run.output}\nWithout Conclave:\n${baseline.output}`;
    expect.soft(behaviorOf(run), outputs).toEqual(behaviorOf(baseline));
    expect.soft(entries(run, 'disposed'), 'closes the resource once').toEqual(['pool']);
    if (!ending.hasBusyLock) expect.soft(entries(run, 'drained'), 'drains work').toEqual(['background work']);
    if (ending.stop) expect.soft(entries(run, 'deposed'), 'resigns once').toEqual(['resigned']);
    if (shape.monitoring && ending.stop)
      for (const { exported } of [baseline, run])
        expect.soft(exported, 'exports spans').toContain(servingSpan);
    expect.soft(run.output, 'finds every private part').not.toContain('private-part-changed');
  });

  it.for([
    [10, 'Apollo'],
    [11, 'Apollo'],
    [11, 'microservice'],
    [12, 'Apollo'],
    [12, 'Mercurius'],
  ] as const)('while its work is counted: Nest %i, %s', async ([nest, server]) => {
    const [baseline, run] = await fixture.runCountedWork(countedShape(nest), server);
    expect(baseline.exit, baseline.output).toBe(0);
    expect(behaviorOf(run), run.output).toEqual(behaviorOf(baseline));
    expect(run.output).not.toContain('private-part-changed');
    // The nested field `price` is requested twice, and its errors count once.
    const resolvers = [
      'graphql Query.order: 6 ok, 2 rejected, 3 failed',
      'graphql Query.stock: 1 ok, 2 rejected, 3 failed',
    ];
    expect(entries(run, 'counted').sort()).toEqual([
      ...(server === 'microservice' ? [] : resolvers),
      'job mail: 3 ok, 0 rejected, 2 failed',
      'message Carts.find: 1 ok, 2 rejected, 3 failed',
      'message Orders.list: 1 ok, 2 rejected, 3 failed',
      'message Orders.placed: 1 ok, 2 rejected, 3 failed',
    ]);
  });

  // The kinds of work are independent, so one run renames a member for each.
  it.for([
    { message: 'selectContextModule', job: 'registerWorkers', graphql: 'filterResolvers' },
    { message: 'microservicesModule', job: 'handleProcessor', graphql: 'createContextCallback' },
    { message: 'listenersController', job: 'callProcessJob' },
    { message: 'contextCreator' },
    { message: 'rpcProxy' },
  ])('and only loses counts, with a warning, after a rename of %o', async (renamed) => {
    const members = Object.values(renamed);
    const run = await fixture.runRenamed({ ...countedShape(11), format: 'commonjs' }, members);
    expect(run.exit, run.output).toBe(0);
    const warnings = run.output.match(/\[private-part-changed\].*/g) ?? [];
    expect(warnings).toHaveLength(members.length);
    for (const member of members) expect(warnings.join()).toContain(member);
    const counted = new Set(entries(run, 'counted').map((line) => line.split(' ')[0]));
    expect(counted).toEqual(new Set(['message', 'job', 'graphql'].filter((kind) => !(kind in renamed))));
  });
});
