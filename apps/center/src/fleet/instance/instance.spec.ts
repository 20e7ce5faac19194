import { type LiveEvent } from '@conclave/center-api';
import { fakeConclave } from '@conclave/client/testing';
import {
  type AppliedRelease,
  currentKey,
  decodeCurrent,
  encodeInstance,
  instanceKey,
} from '@conclave/config-model';
import { describe, expect, it, onTestFinished } from 'vitest';
import { LiveService } from '../live/live.service.js';
import { openTestCenter, person, userWith } from '../../testing/test-center.js';

const root = person('Root');
const env = 'prod';
const shopUser = userWith('ann', 'config:viewer:prod/shop/*');
const platformUser = userWith('li', 'config:viewer:prod/platform/*');
const [shared, hidden] = ['shared', 'hidden'].map((namespace) => ({ env, app: 'platform', namespace }));

async function open() {
  const conclave = fakeConclave();
  const client = conclave.client();
  const center = await openTestCenter(client, { wall: () => 1 });
  onTestFinished(() => center.close().then(() => client.close()));
  await center.catalogue.createEnv(root, { name: env });
  await center.catalogue.createApp(root, { name: 'platform' });
  const release = async (id: typeof shared, value: number) => {
    await center.drafts.edit(root, id, { set: { value } });
    await center.releases.release(root, { env, documents: [id] });
    const { release: number, sha256 } = decodeCurrent((await client.kv.get(currentKey(id)))!.text);
    await conclave.settle();
    return { release: number, sha256 };
  };
  const report = async (app: string, instance: string, namespaces: Record<string, AppliedRelease>) => {
    const row = {
      sdk: '0.6.0',
      labels: {},
      address: undefined,
      startedAt: 1,
      namespaces: new Map(Object.entries(namespaces)),
    };
    await client.kv.put(instanceKey({ env, app, instance }), encodeInstance(row));
    await conclave.settle();
  };
  for (const id of [shared, hidden])
    await center.catalogue.createNamespace(root, id.app, { name: id.namespace, isPublic: id === shared });
  return { center, release, report };
}

describe('instances of several teams', () => {
  it('count in the progress when they override a released value, without their private paths', async () => {
    const { center, release, report } = await open();
    const base = await release(shared, 1);
    const own = {
      state: 'applied',
      release: 1n,
      sha256: '',
      extends: new Map([['platform/shared', base]]),
    } as const;
    await report('platform', 'unrelated', {
      'platform/shared': { state: 'applied', ...base, overridden: ['port'] },
    });
    expect(await center.instances.progress(platformUser, shared)).not.toHaveProperty('overridden');
    await report('platform', 'direct', {
      'platform/shared': { state: 'applied', ...base, overridden: ['value'] },
    });
    await report('shop', 'heir', { 'shop/main': { ...own, overridden: ['private', 'value'] } });
    expect(await center.instances.progress(platformUser, shared)).toMatchObject({
      applied: 3,
      overridden: { instances: 2, paths: ['value'] },
    });
  });

  it('show public namespaces and the release still in use, but no private base', async () => {
    const { center, release, report } = await open();
    const [first, base] = [await release(shared, 1), await release(hidden, 1)];
    const bases = new Map([['platform/hidden', base]]);
    const rejected = {
      state: 'rejected',
      ...(await release(shared, 2)),
      running: first,
      extends: bases,
    } as const;
    await report('shop', 'pod', {
      'platform/shared': rejected,
      'platform/hidden': { state: 'applied', ...base },
    });
    expect(await center.instances.list(shopUser, env)).toMatchObject([
      {
        namespaces: [{ namespace: 'shared', state: 'rejected', release: '2', keptRelease: '1', extends: [] }],
      },
    ]);
    expect(await center.instances.list(platformUser, env)).toEqual([]);
  });

  it("name a team's own laggard behind a hundred of another team, and only count those", async () => {
    const { center, release, report } = await open();
    const old = { 'platform/shared': { state: 'applied', ...(await release(shared, 1)) } } as const;
    await release(shared, 2);
    for (let at = 0; at < 101; at += 1) await report('bank', `pod-${at}`, old);
    await report('platform', 'own', old);
    const progress = await center.instances.progress(platformUser, shared);
    expect(progress).toMatchObject({ pending: 102, laggards: [{ instance: 'own' }] });
    expect(await center.instances.allProgress(platformUser, env)).toEqual([progress]);
  });

  it('follow every report, release and draft between requests, separately for each environment and caller', async () => {
    const { center, release, report } = await open();
    const seen = async () => {
      expect(await center.instances.list(root, 'test')).toEqual([]);
      expect(await center.instances.list(shopUser, env)).toEqual([]);
      expect(await center.catalogue.namespaces(shopUser, env)).toMatchObject([{ draftChanges: 0 }]);
      expect(await center.catalogue.namespaces(root, 'test')).not.toContainEqual(
        expect.objectContaining({ release: '1' }),
      );
      const [instance] = await center.instances.list(root, env);
      const [progress] = await center.instances.allProgress(root, env);
      const summary = (await center.catalogue.namespaces(root, env)).at(-1);
      return [instance?.namespaces[0]?.state, progress?.applied, summary?.release, summary?.draftChanges];
    };
    const first = await release(shared, 1);
    expect(await seen()).toEqual([undefined, 0, '1', 0]);
    await report('platform', 'pod', { 'platform/shared': { state: 'applied', ...first } });
    expect(await seen()).toEqual(['applied', 1, '1', 0]);
    await release(shared, 2);
    expect(await seen()).toEqual(['pending', 0, '2', 0]);
    await center.drafts.edit(root, shared, { set: { value: 3 } });
    await expect.poll(seen).toEqual(['pending', 0, '2', 1]);
  });

  it("are unaffected by malformed namespace names in another team's report", async () => {
    const { center, release, report } = await open();
    const applied = { state: 'applied', ...(await release(shared, 1)) } as const;
    const errors: unknown[] = [];
    const events$ = center.app.get(LiveService).events(platformUser, env);
    const subscription = events$.subscribe({ error: (error) => errors.push(error) });
    const odd = { ...applied, extends: new Map([['y', applied]]), causes: ['z'] };
    await report('bank', 'pod', { x: applied, 'bank/main': odd });
    subscription.unsubscribe();
    expect(errors).toEqual([]);
    expect(await center.instances.allProgress(platformUser, env)).toMatchObject([{ namespace: 'shared' }]);
  });

  it('do not count another app that asked for a private namespace in vain', async () => {
    const { center, release, report } = await open();
    await release(hidden, 1);
    await report('bank', 'pod', { 'platform/hidden': { state: 'missing', release: 0n, sha256: '' } });
    expect(await center.instances.progress(platformUser, hidden)).toMatchObject({ pending: 0 });
  });

  it("hear of another team's public releases, but not of its drafts or private releases", async () => {
    const { center, release } = await open();
    const events: LiveEvent[] = [];
    await release(hidden, 0);
    const subscription = center.app
      .get(LiveService)
      .events(shopUser, env)
      .subscribe((event) => events.push(event));
    await release(hidden, 1);
    await release(shared, 1);
    subscription.unsubscribe();
    expect(events).toEqual([{ kind: 'config', app: 'platform', namespace: 'shared' }]);
  });
});
