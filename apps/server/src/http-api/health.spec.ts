import { expect, it } from 'vitest';
import { MetricRegistry } from '../metrics/registry.js';
import { HealthChecker } from './health.js';
import { FakeState } from './testing/http-harness.js';
import { MemoryMethods } from './testing/memory-methods.js';

function checkerOf(state: FakeState, methods: MemoryMethods): HealthChecker {
  return new HealthChecker({
    methods: methods.table,
    state,
    healthReadTimeoutMs: 5_000,
    openPeerUrls: [],
    registry: new MetricRegistry(),
  });
}

it('a learner, which refuses linearizable reads, is well, but not ready for clients', async () => {
  const [state, methods] = [new FakeState(), new MemoryMethods()];
  state.isLearnerNow = methods.isLearner = true;
  const checker = checkerOf(state, methods);
  expect(await checker.health(new Set(), false)).toEqual({ health: 'true', reason: '' });
  const problems = (await checker.run('readyz', new Set())).filter(({ problem }) => problem !== undefined);
  expect(problems).toMatchObject([{ name: 'non_learner' }]);
  state.leaderId = 0n;
  expect(await checker.health(new Set(), false)).toMatchObject({ reason: 'RAFT NO LEADER' });
});

it('a member that is out of service is alive, but neither ready nor healthy', async () => {
  const [state, methods] = [new FakeState(), new MemoryMethods()];
  const problem = (state.outOfServiceNow = 'member b is out of service (full)');
  const checker = checkerOf(state, methods);
  for (const serializable of [false, true])
    expect(await checker.health(new Set(), serializable)).toEqual({
      health: 'false',
      reason: `OUT OF SERVICE:${problem}`,
    });
  expect(await checker.run('readyz', new Set())).toContainEqual(expect.objectContaining({ problem }));
  expect(await checker.run('livez', new Set())).toMatchObject([{ problem: undefined }]);
});

it('a damaged member is healthy with a warning, until it leaves service', async () => {
  const state = Object.assign(new FakeState(), { damageText: () => 'member b has damaged data' });
  const checker = checkerOf(state, new MemoryMethods());
  expect(await checker.health(new Set(), false)).toEqual({
    health: 'true',
    reason: '',
    warning: 'DAMAGED:member b has damaged data',
  });
  state.outOfServiceNow = 'member b is out of service (damaged)';
  expect(await checker.health(new Set(), false)).toMatchObject({ health: 'false' });
});
