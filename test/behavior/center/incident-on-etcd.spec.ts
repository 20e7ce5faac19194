import { expect, it } from 'vitest';
import { Retries } from '../../e2e/center/retries.js';
import { hasProgram } from '../../members/member-process.js';
import { startFixture } from '../behavior-fixture.js';

const env = 'prod';
const base = { env, app: 'infra', namespace: 'billing' };
const own = { ...base, app: 'shop' };

it.skipIf(!hasProgram('etcd'))('shows, explains and undoes an inherited change on etcd', async () => {
  const fixture = await startFixture({ kind: 'etcd' });
  const center = fixture.api;
  const { incidents } = center;
  const release = async (name: typeof base, content: string) => {
    await center.saveDraft(name, { content, extends: name === own ? ['infra/billing'] : [], seen: '0' });
    const documents = [{ app: name.app, namespace: name.namespace }];
    await center.release({ env, documents, preflight: { override: 'tests the incident' } });
  };
  const newest = async () => (await incidents.timeline(own)).rows[0];
  await center.createEnv({ name: env, isProduction: false });
  for (const name of [base, own]) {
    await center.createApp({ name: name.app });
    await center.createNamespace(name.app, { name: 'billing', isPublic: name === base });
    await release(name, name === base ? 'retry: { max: 5 }\n' : 'banner: spring\n');
  }
  const { at } = await newest();
  const { config } = fixture.instance({ env, app: 'shop', instanceId: 'pod' });
  const pod = await config.ref(Retries);

  await release(base, 'retry: { max: 1 }\n');
  expect(await newest()).toMatchObject({
    isInherited: true,
    effective: [{ changes: [{ before: 5, after: 1 }] }],
  });
  await expect.poll(() => pod.value.max).toBe(1);
  await release(base, 'retry: { max: 99 }\n');
  await expect.poll(newest).toMatchObject({ event: { kind: 'rejected', instances: ['pod'] } });
  expect((await incidents.envTimeline(env)).rows).toContainEqual(
    expect.objectContaining({ kind: 'fleet', app: 'shop' }),
  );
  expect((await incidents.status()).envs[0].issues).toContainEqual(
    expect.objectContaining({ state: 'rejected', count: 1 }),
  );
  const [{ values }] = (await incidents.explainInstance(own, 'pod')).namespaces;
  expect(values.find(({ path }) => path === 'retry.max')).toMatchObject({
    value: 1,
    source: { kind: 'base', release: { app: 'infra', release: '2' } },
  });

  await center.editDraft(own, { set: { 'retry.max': 2 } });
  await incidents.restore({ env, app: 'shop', at });
  await expect.poll(() => pod.value.max).toBe(5);
  expect(await incidents.overrides(own), 'a removal would delete the edit').toEqual([]);
  const { stdout } = await fixture.config('diff', 'shop/billing', '--env', env);
  expect(stdout.toString()).toContain("conflict: a newer release also changed 'retry.max'");
  await center.editDraft(own, { takeRelease: ['retry.max'] });
  expect(await incidents.overrides(own)).toMatchObject([{ path: 'retry.max', value: 5, inherited: 99 }]);
  expect(await incidents.rejectedLogins(env)).toEqual({ isRecorded: false, logins: [] });
});
