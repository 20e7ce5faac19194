import { type Rollout } from '@conclave/center-api';
import { afterEach, describe, expect, it } from 'vitest';
import { ann, RolloutWorld } from '../../testing/rollout-world.js';

let world: RolloutWorld;
let runs = 0;
afterEach(async () => {
  await world.close();
  expect(world.defects).toEqual([]);
});

const stateOf = (rollout: Rollout): Promise<Rollout> => world.any.rollouts.get(ann, rollout);
const hasChange = (name: string): boolean => world.running(2).includes(name);

/** Each takes 10 s, of which it runs for 4 s. They have the servers' build. */
async function runTasks(count: number, codeWithChange = 0): Promise<void> {
  for (let at = 0; at < count; at++) {
    const name = `job-${++runs}`;
    await world.startInstance(name);
    await world.conclave.advance('4s');
    await world.instances.get(name)!.client.close();
    await world.conclave.advance('1s');
    await world.exit(name, hasChange(name) ? codeWithChange : 0);
    await world.conclave.advance('5s');
  }
}

describe('finished tasks', () => {
  it('do not restart the bake of servers', async () => {
    world = await RolloutWorld.open(2);
    await runTasks(2);
    const rollout = await world.rollOut({ steps: ['100%'], bakeMs: 25_000 });
    await runTasks(3);
    expect(await stateOf(rollout)).toMatchObject({ state: 'promoted' });
  });

  it('are not the first canary of a fleet with servers', async () => {
    world = await RolloutWorld.open(2);
    await runTasks(2);
    await world.startInstance('job-running');
    await world.conclave.advance('3s');
    await world.rollOut({ steps: ['1', '100%'], bakeMs: 25_000 });
    await world.conclave.advance('1s');
    expect(world.running(2)).toEqual(['pod-1']);
  });

  it.each([0, 2])('that first run during a rollout let it finish, next to %i servers', async (servers) => {
    world = await RolloutWorld.open(servers);
    const rollout = await world.rollOut({ steps: ['100%'], bakeMs: 25_000 });
    await runTasks(6);
    expect(await stateOf(rollout)).toMatchObject({ state: 'promoted' });
  });

  it('abort the rollout if they exit with 1 after closing their client', async () => {
    world = await RolloutWorld.open(0);
    await runTasks(1);
    const rollout = await world.rollOut({ steps: ['1', '100%'], bakeMs: 15_000 });
    await runTasks(5, 1);
    expect(await stateOf(rollout)).toMatchObject({ state: 'aborted', step: 0 });
  });

  it('do not take the place of a server that the change has ended with 0', async () => {
    world = await RolloutWorld.open(2);
    await runTasks(2);
    const rollout = await world.rollOut({ steps: ['1', '100%'], bakeMs: 15_000, deadlineMs: 40_000 });
    await world.conclave.advance('3s');
    await world.exit('pod-1', 0);
    await runTasks(5);
    expect(await stateOf(rollout)).toMatchObject({ state: 'paused', step: 0 });
    expect(world.running(2)).toEqual([]);
  });

  it('do not excuse the exit of a server that is as young as they were, while its peer runs on', async () => {
    world = await RolloutWorld.open(0);
    await world.startInstance('migration');
    await world.conclave.advance('20s');
    await world.exit('migration', 0);
    for (const name of ['pod-1', 'pod-2']) await world.startInstance(name);
    await world.conclave.advance('2s');
    const rollout = await world.rollOut({ steps: ['1', '100%'], bakeMs: 15_000, deadlineMs: 60_000 });
    await world.conclave.advance('12s');
    await world.exit('pod-1', 0);
    await world.conclave.advance('70s');
    expect(await stateOf(rollout)).toMatchObject({ state: 'paused', reason: { code: 'no-replacement' } });
    expect(world.running(2)).toEqual([]);
    await world.any.rollouts.resume(ann, rollout);
    await world.conclave.advance('3s');
    expect(world.running(2)).toEqual(['pod-2']);
  });
});

it('aborts a change with which young servers exit with 0 before they report it', async () => {
  world = await RolloutWorld.open(1);
  const ended: string[] = [];
  world.onReceive = ({ name, clock }) => {
    if (!hasChange(name)) return;
    clock.suspend();
    ended.push(name);
  };
  const rollout = await world.rollOut({ steps: ['100%'], bakeMs: 15_000 });
  for (let second = 0; second < 70; second++) {
    await world.conclave.advance('1s');
    for (const name of ended.splice(0)) {
      await world.exit(name, 0);
      await world.startInstance(`new-${++runs}`);
    }
  }
  expect(await stateOf(rollout)).toMatchObject({ state: 'aborted', reason: { code: 'no-survivor' } });
});
