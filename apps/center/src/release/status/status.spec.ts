import { createHash } from 'node:crypto';
import {
  type DeletedObject,
  type Instance,
  isFailedRolloutOf,
  type NamespaceSummary,
  type Progress,
  type Webhook,
} from '@conclave/center-api';
import { encodeInstance, instanceKey } from '@conclave/config-model';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { WebhookService } from '../../activity/webhook/webhook.service.js';
import { DeletionService } from '../../editing/lifecycle/deletion.service.js';
import { missingKey } from '../../fleet/instance/fleet-rows.js';
import { encodeMissing } from '../../fleet/instance/missing-report.js';
import { Principal } from '../../platform/access/principal.js';
import { Readership } from '../../platform/store/readership.js';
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
    const failed = { ...aborted, reason: { ...aborted.reason!, code: 'unhealthy' } } as typeof aborted;
    const summary = (release: string) => ({ ...idOf('shop/main'), release }) as unknown as NamespaceSummary;
    const [issue] = rolloutIssues([failed], [summary('1')], world.now);
    const concerned = ['shop/main', 'platform/pub'].map((name) => isFailedRolloutOf(issue!, [idOf(name)]));
    expect(concerned).toEqual([true, false]);
    expect(rolloutIssues([failed], [summary('2')], world.now), 'after a later release').toEqual([]);
  });

  it("lists failed leaders for their app's viewers, as an error while there is no standby", async () => {
    const report = async (app: string, instance: string, state: 'leading' | 'yielded') => {
      const failedElections = [{ name: 'indexer', state, reason: 'Indexer.start threw TypeError' }];
      const coordination = {
        scope: 'app',
        keyPrefix: '',
        leases: [],
        declared: [],
        failedElections,
      } as const;
      const row = { sdk: '0.6.0', labels: {}, address: undefined, namespaces: new Map(), coordination };
      await world.client.kv.put(instanceKey({ env: 'prod', app, instance }), encodeInstance(row));
      await world.conclave.settle();
    };
    await report('shop', 'a', 'yielded');
    await report('shop', 'b', 'leading');
    await report('platform', 'c', 'leading');
    expect(await issuesOf()).toMatchObject([
      { kind: 'election', instance: 'b', severity: 'error', election: { name: 'indexer' } },
      { kind: 'election', instance: 'a', severity: 'warning' },
    ]);
    expect(await issuesOf(root)).toHaveLength(3);
  });

  it('keeps the failure of a release whose readers have died, until one works or a release follows', async () => {
    const sha256 = createHash('sha256').update('retries: 3\n').digest('hex');
    const rowWith = (state: 'failed' | 'working') => {
      const applied = { state: 'applied', release: 1n, sha256, outcome: { state } } as const;
      const namespaces = new Map([['platform/pub', applied]]);
      return { sdk: '0.6.0', labels: {}, address: undefined, startedAt: 1, namespaces };
    };
    const id = { env: 'prod', app: 'shop', instance: 'pod' };
    const failures = async () => {
      await world.conclave.settle();
      return (await issuesOf(root))?.filter(({ kind }) => kind === 'release');
    };
    await world.client.kv.put(
      missingKey(id),
      encodeMissing({ id, since: world.now, row: rowWith('failed') }),
    );
    const failure = { app: 'platform', namespace: 'pub', release: '1', state: 'failed', count: 1 };
    expect(await failures()).toMatchObject([failure]);
    expect(
      (await issuesOf())?.map(({ kind }) => kind),
      'for another team',
    ).toEqual(['instances']);
    const next = instanceKey({ ...id, instance: 'next' });
    await world.client.kv.put(next, encodeInstance(rowWith('working')));
    expect(await failures()).toEqual([]);
    await world.client.kv.delete(next);
    expect(await failures()).toMatchObject([failure]);
    await world.publish('platform/pub', 'retries: 4\n');
    expect(await failures()).toEqual([]);
  });

  it('reports missing instances as an error only while none of their app is running', async () => {
    const row = { sdk: '0.6.0', labels: {}, address: undefined, startedAt: 1, namespaces: new Map() };
    const id = { env: 'prod', app: 'shop', instance: 'pod' };
    const survivor = instanceKey({ ...id, instance: 'survivor' });
    await world.client.kv.put(instanceKey({ ...id, app: 'platform' }), encodeInstance(row));
    await world.client.kv.put(missingKey(id), encodeMissing({ id, since: world.now, row }));
    await world.conclave.settle();
    expect(await issuesOf(root)).toMatchObject([{ state: 'missing', severity: 'error', isAppDown: true }]);
    await world.client.kv.put(survivor, encodeInstance(row));
    await world.conclave.settle();
    expect(await issuesOf(root)).toMatchObject([{ state: 'missing', severity: 'warning' }]);
  });

  it('counts the progress of only those namespaces with which an instance has a problem', async () => {
    const report = async (app: string, name: string, state: 'applied' | 'rejected') => {
      const sha256 = createHash('sha256').update('retries: 3\n').digest('hex');
      const namespaces = new Map([[name, { state, release: 1n, sha256 }]]);
      const row = { sdk: '0.6.0', labels: {}, address: undefined, startedAt: 1, namespaces };
      await world.client.kv.put(instanceKey({ env: 'prod', app, instance: 'pod' }), encodeInstance(row));
      await world.conclave.settle();
    };
    const counted = vi.spyOn(world.center.app.get(Readership), 'among');
    await report('shop', 'shop/main', 'applied');
    await report('platform', 'platform/pub', 'applied');
    expect(await issuesOf(root)).toEqual([]);
    expect(counted).not.toHaveBeenCalled();
    await report('platform', 'platform/pub', 'rejected');
    expect(await issuesOf(root)).toMatchObject([{ kind: 'release', app: 'platform', state: 'rejected' }]);
    expect(await issuesOf()).toEqual([]);
    await report('platform', 'platform/pub', 'applied');
    await world.publish('shop/main', 'retries: 4\n');
    expect(await issuesOf(root)).toMatchObject([{ kind: 'release', app: 'shop', state: 'pending' }]);
  });

  it('lists a suspended purge for the viewers of its object, and a failing webhook for root', async () => {
    const deleted = { state: 'suspended', object: { kind: 'app', app: 'old' } } as DeletedObject;
    const hook = (name: string, state: string) => ({ name, delivery: { state } }) as Webhook;
    vi.spyOn(world.center.app.get(DeletionService), 'list').mockImplementation((by) =>
      Promise.resolve(by === responder ? [] : [deleted, { ...deleted, state: 'waiting' }]),
    );
    const hooks = [hook('a', 'ok'), hook('b', 'retrying'), hook('c', 'failed')];
    vi.spyOn(world.center.app.get(WebhookService), 'list').mockResolvedValue(hooks);
    expect((await status.read(Principal.anybody)).store).toMatchObject([
      { kind: 'webhook', name: 'b', severity: 'warning' },
      { kind: 'webhook', name: 'c', severity: 'error' },
      { kind: 'purge', object: deleted.object },
    ]);
    expect((await status.read(responder)).store).toEqual([]);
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
    sdk: '0.6.0',
    labels: {},
    health,
    state: health === undefined ? 'up-to-date' : 'unhealthy',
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
  expect(fleetIssues([unhealthy], []), "without the progress of another team's base").toMatchObject([issue]);
  expect(fleetIssues([unhealthy, failed('b', undefined)], progress(2))).toMatchObject([
    issue,
    { kind: 'release', state: 'failed', count: 1 },
  ]);
});

it('names a release whose first starts all fail, or that has failed after its verdict', () => {
  const release = { app: 'shop', namespace: 'main', release: '2' };
  const progress = { ...release, applied: 3, pending: 0, rejected: 0, laggards: [] };
  const issue = { ...release, kind: 'release', state: 'failed', severity: 'error' };
  expect(fleetIssues([], [{ ...progress, failedStarts: 2 }])).toEqual([
    { ...issue, cause: 'starts', count: 2 },
  ]);
  expect(fleetIssues([], [{ ...progress, hasObservedFailure: true }])).toEqual([
    { ...issue, cause: 'observed', count: 3 },
  ]);
});
