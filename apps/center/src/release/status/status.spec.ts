import { type Instance, type Progress } from '@conclave/center-api';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { IncidentWorld, responder } from '../../testing/incident-world.js';
import { idOf, root } from '../../testing/teams.js';
import { RolloutService } from '../rollout/rollout.service.js';
import { rolloutIssues } from './change-issues.js';
import { fleetIssues } from './fleet-issues.js';
import { StatusService } from './status.service.js';

describe('the status', () => {
  let world: IncidentWorld;
  let status: StatusService;
  beforeEach(async () => {
    world = await IncidentWorld.open();
    status = world.center.app.get(StatusService);
    for (const name of ['shop/main', 'platform/pub']) await world.publish(name, 'retries: 3\n');
  });
  afterEach(() => world.close());

  const issuesOf = async (by = responder) =>
    (await status.read(by)).envs.find(({ env }) => env === 'prod')?.issues;

  it("lists a draft after a day, and only for its app's viewers", async () => {
    for (const name of ['shop/main', 'platform/pub']) await world.teams.save(name, 'retries: 4\n');
    expect(await issuesOf()).toEqual([]);
    world.now += 86_400_000;
    expect(await issuesOf()).toMatchObject([{ kind: 'draft', app: 'shop', namespace: 'main' }]);
    expect(await issuesOf(root)).toHaveLength(2);
  });

  it('lists a rollout until a user ends it and its content is back in the draft', async () => {
    const rollouts = world.center.app.get(RolloutService);
    await world.teams.save('shop/main', 'retries: 4\n');
    const rollout = await rollouts.start(root, {
      env: 'prod',
      documents: [idOf('shop/main')],
      plan: { steps: ['1'] },
    });
    expect(await issuesOf()).toMatchObject([{ kind: 'rollout', app: 'shop', rollout: { id: rollout.id } }]);
    await rollouts.abort(root, rollout);
    expect(await issuesOf()).toEqual([]);
    const aborted = await rollouts.get(root, rollout);
    expect(rolloutIssues([{ ...aborted, reason: { code: 'superseded' } }], [], world.now)).toEqual([]);
    const frozen = { format: 'yaml', content: '', problem: 'the newer draft has a syntax error' } as const;
    const blocked = { ...aborted, documents: [{ ...aborted.documents[0]!, frozen }] };
    expect(rolloutIssues([blocked], [], world.now)).toMatchObject([{ kind: 'rollout', severity: 'error' }]);
  });

  it('gives no all-clear for an unknown environment', async () => {
    await expect(status.read(root, 'production')).rejects.toMatchObject({ code: 'not-found' });
  });
});

it('reports an instance that has failed with a release once', () => {
  const release = { app: 'shop', namespace: 'main', release: '2' };
  const failed = (instance: string, health: Instance['health']): Instance => ({
    env: 'prod',
    app: 'shop',
    instance,
    sdk: '',
    labels: {},
    health,
    namespaces: [{ ...release, state: 'applied', outcome: { state: 'failed' } }],
  });
  const progress = (count: number): Progress[] => [
    { ...release, applied: 0, pending: 0, rejected: count, failed: count, laggards: [] },
  ];
  const unhealthy = failed('a', { state: 'failing' });
  const issue = {
    kind: 'instances',
    state: 'unhealthy',
    instances: ['a'],
    failedReleases: [{ ...release, count: 1 }],
  };
  expect(fleetIssues([unhealthy], progress(1))).toMatchObject([issue]);
  expect(fleetIssues([unhealthy, failed('b', undefined)], progress(2))).toMatchObject([
    issue,
    { kind: 'release', state: 'failed', count: 1 },
  ]);
});
