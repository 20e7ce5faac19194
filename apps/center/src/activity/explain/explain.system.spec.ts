import { type ExplainedNamespace, type NamespaceName } from '@conclave/center-api';
import { configClass } from '@conclave/client';
import {
  type AppliedRelease,
  currentKey,
  decodeCurrent,
  encodeGray,
  encodeInstance,
  grayKey,
  instanceKey,
  type InstanceRow,
  type KeptRelease,
  releaseKey,
} from '@conclave/config-model';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { root, SecretWorld } from '../../testing/secret-world.js';
import { userWith } from '../../testing/test-center.js';
import { ExplainService } from './explain.service.js';

const env = 'prod';
let world: SecretWorld;
let service: ExplainService;
let apps = 0;
let app: string;
let main: NamespaceName;
let base: NamespaceName;
let viewer = root;

beforeAll(async () => {
  world = await SecretWorld.open();
  service = world.center.app.get(ExplainService);
});
afterAll(() => world.close());
beforeEach(async () => {
  app = `app-${++apps}`;
  main = { env, app, namespace: 'main' };
  base = { env, app: 'pay', namespace: app };
  viewer = userWith('ann', `config:viewer:prod/${app}/*`);
  await world.center.catalogue.createApp(root, { name: app });
  await world.center.catalogue.createNamespace(root, app, { name: 'main' });
  await world.center.catalogue.createNamespace(root, 'pay', { name: app, isPublic: true });
});

async function release(id: NamespaceName, content?: string, bases?: readonly string[]): Promise<KeptRelease> {
  if (content !== undefined) await world.save(id, content, bases);
  await world.release(id);
  const { release: number, sha256 } = decodeCurrent((await world.client.kv.get(currentKey(id)))!.text);
  return { release: number, sha256 };
}

async function report(
  applied: KeptRelease & Partial<AppliedRelease>,
  fields: Partial<InstanceRow> = {},
  instance = 'pod',
): Promise<void> {
  const namespaces = new Map([[`${app}/main`, { state: 'applied', ...applied } as const]]);
  const row = {
    sdk: '0.6.0',
    labels: {},
    address: undefined,
    startedAt: 1,
    namespaces,
    ...fields,
  };
  await world.client.kv.put(instanceKey({ env, app, instance }), encodeInstance(row));
  await world.conclave.settle();
}

const explained = async (caller = viewer): Promise<ExplainedNamespace | undefined> =>
  (await service.instance(caller, { env, app, instance: 'pod' })).namespaces[0];
const both = async (path: string, caller = viewer): Promise<string> =>
  JSON.stringify([await explained(caller), await service.key(caller, main, path)]);
const withBase = (own: KeptRelease, inherited: KeptRelease): KeptRelease => ({
  ...own,
  extends: new Map([[`pay/${app}`, inherited]]),
});
const variable = (path: string, value: string): Pick<AppliedRelease, 'local'> => ({
  local: [{ kind: 'variable', name: 'V', values: [[path, value]] }],
});

describe('an instance', () => {
  it('that is behind shows its values next to the expected ones, until its release is pruned', async () => {
    const first = await release(main, 'a: 1\nb: 1');
    await release(main, 'a: 2\nb: 1\nc: 2');
    await report(first);
    const from = (number: string) => ({
      kind: 'release',
      release: { app, namespace: 'main', release: number },
    });
    const behind = { expected: { value: 2, source: from('2') }, cause: 'pending' };
    expect((await explained())?.values).toEqual([
      { path: 'a', value: 1, source: from('1'), ...behind },
      { path: 'b', value: 1, source: from('1') },
      { path: 'c', ...behind },
    ]);
    await world.client.kv.delete(releaseKey(main, 1n));
    expect(await explained()).toMatchObject({
      gaps: ['not-retained'],
      values: Array(3).fill({ withheld: 'not-retained' }),
    });
  });

  it('does not get the values of another release with the same number', async () => {
    await report({ ...(await release(main, 'a: 1')), sha256: 'other' });
    expect((await explained())?.values).toMatchObject([{ withheld: 'not-retained' }]);
  });

  it('that is unsupported has no guessed values', async () => {
    await report(await release(main, 'a: 1'), { sdk: '0.5.0' });
    expect(await explained()).toMatchObject({
      gaps: ['older-sdk'],
      values: [],
    });
  });

  it('with a pinned document names the file', async () => {
    await release(main, 'a: 1\nb: 1');
    const pinned = { source: 'pin.json', entries: new Map([['main', { format: 'yaml', content: 'a: 2' }]]) };
    const none = (): Promise<undefined> => Promise.resolve(undefined);
    await world.instance(app, 'main', {
      instanceId: 'pod',
      reportLocalValues: true,
      cache: { load: none, save: none, pinned: () => Promise.resolve(pinned) },
    });
    expect((await explained())?.values).toMatchObject([
      { withheld: 'not-reported', source: { kind: 'file', name: 'pin.json' } },
      { path: 'b', cause: 'overridden' },
    ]);
  });

  it('is pending while it validates its first release', async () => {
    await release(main, 'a: 1');
    const client = world.conclave.client({ config: { env, app, instanceId: 'pod', report: true } });
    client.config.addValidator(() => new Promise(() => undefined), { timeout: '1m' });
    client.config.document$('main').subscribe();
    await world.conclave.advance('2s');
    expect(await world.center.instances.list(viewer, env, app)).toMatchObject([{ state: 'pending' }]);
    expect((await explained())?.values).toMatchObject([{ withheld: 'not-reported', cause: 'pending' }]);
    await client.close();
    await world.conclave.advance('1m');
    await expect(explained()).rejects.toMatchObject({ code: 'not-found' });
  });
});

describe('a key', () => {
  it('lists the instances that differ first', async () => {
    const [first, second] = [await release(main, 'a: 1'), await release(main, 'a: 2')];
    await report(second, {}, 'p1');
    await report({ ...second, ...variable('b', '3') }, {}, 'p2');
    await report({ ...second, state: 'rejected', running: first }, {}, 'p3');
    await report({ ...second, ...variable('a', '3') }, {}, 'p4');
    expect((await service.key(viewer, main, 'a')).namespaces).toMatchObject([
      {
        current: { value: 2 },
        variants: [
          { value: 1, differs: true, cause: 'rejected', instances: ['p3'] },
          { value: '3', differs: true, cause: 'overridden', instances: ['p4'] },
          { value: 2, differs: false, count: 2, instances: ['p1', 'p2'] },
        ],
      },
    ]);
    expect((await service.key(viewer, main, 'unknown')).namespaces).toEqual([]);
  });

  it('counts the instances beyond the limit of variants', async () => {
    const own = await release(main, 'a: 1');
    for (let at = 0; at < 203; at += 1) await report({ ...own, ...variable('a', `${at}`) }, {}, `p${at}`);
    expect((await service.key(viewer, main, 'a')).namespaces[0]?.omitted).toBe(3);
  });
});

describe('secrets', () => {
  it('are masked in ciphertext, earlier cleartext and overrides', async () => {
    const clear = await release(main, 'db: planted');
    await world.set(main, 'db', 'planted');
    const encrypted = await release(main);
    for (const applied of [clear, encrypted, { ...encrypted, ...variable('db', 'planted') }]) {
      await report(applied);
      expect((await explained())?.values).toMatchObject([{ withheld: 'secret' }]);
      expect(await both('db')).not.toMatch(/planted|enc:/);
    }
  });

  it('stay out of the report of an application that opts in, and declared ones are masked', async () => {
    await world.save(main, 'declared: planted-1');
    await world.set(main, 'db', 'planted-2');
    await release(main);
    const environment = {
      declared: 'planted-3',
      db: 'planted-4',
      copy: 'x planted-2',
      apiToken: 'planted-5',
      url: 'pg://u:planted@h',
      plain: 'shown',
    };
    const { client } = await world.instance(app, 'main', {
      instanceId: 'pod',
      environment,
      reportLocalValues: true,
      appKey: await world.keyOf(app),
    });
    await client.config.ref(
      configClass({
        name: 'All',
        namespace: 'main',
        properties: Object.fromEntries(Object.keys(environment).map((name) => [name, { env: name }])),
        declare: () => [{ path: 'declared', secret: true }],
        validate: (value) => ({ value }),
      }),
    );
    await world.conclave.advance('2s');
    for (const text of [await world.stored(`/conclave/instances/prod/${app}/`), await both('declared')]) {
      expect(text).toContain('shown');
      expect(text).not.toContain('planted');
    }
  });
});

describe('permissions', () => {
  it("show earlier releases of another team's public base, but not its rollout", async () => {
    const first = await release(base, 'size: 1');
    const own = await release(main, 'a: 1', [`pay/${app}`]);
    await release(base, 'size: 2');
    await report(withBase(own, first));
    expect((await explained())?.values[1]).toMatchObject({
      value: 1,
      source: { kind: 'base' },
      expected: { value: 2 },
    });
    const [canary, gray] = [{ release: 3n, sha256: 'a'.repeat(64) }, 'trial:rollout:x'];
    const head = {
      ...canary,
      format: 'yaml',
      extends: [],
      group: [],
      content: 'size: planted\nplanted: 1',
    } as const;
    await world.client.kv.put(
      grayKey(base, gray),
      encodeGray({ ...head, priority: 1, match: { instances: ['pod'] } }),
    );
    for (const reported of [canary, { ...canary, gray }]) {
      await report(withBase(own, reported));
      expect((await explained(root))?.values[2]).toMatchObject({
        value: 'planted',
        source: { kind: 'rollout', name: 'x' },
      });
      expect(await explained()).toMatchObject({
        gaps: ['hidden-base'],
        values: [{ value: 1 }, { path: 'size', withheld: 'hidden' }],
      });
      expect(await both('size')).not.toContain('planted');
    }
  });

  it('hide the keys and values of a private namespace that a report names', async () => {
    const hidden = await release({ env, app: 'pay', namespace: 'main' }, 'b: planted\nplanted: 1');
    const own = await release(main, 'a: 1');
    const forged = { ...own, extends: new Map([['pay/main', hidden]]) };
    const direct = { namespaces: new Map([['pay/main', { state: 'applied', ...hidden } as const]]) };
    for (const [applied, fields] of [
      [forged],
      [{ ...own, held: [{ ...forged, paths: ['b'] }] }],
      [own, direct],
    ] as const) {
      await report(applied, fields);
      expect(await both('b', root)).toContain('planted');
      expect(await both('b')).not.toMatch(/planted|pay/);
    }
  });

  it('follow roles for one namespace, also for local values in a public one', async () => {
    const other = userWith('li', `config:viewer:prod/${app}/other`);
    const [own, shared] = [await release(main, 'a: planted'), await release(base, 'a: 1')];
    const namespaces = new Map<string, AppliedRelease>([
      [`pay/${app}`, { state: 'applied', ...shared, ...variable('a', 'planted') }],
      [`${app}/main`, { state: 'applied', ...own }],
    ]);
    await report(own, { namespaces });
    expect((await explained())?.values).toMatchObject([{ value: 'planted' }]);
    expect((await service.instance(other, { env, app, instance: 'pod' })).namespaces).toHaveLength(1);
    expect(await both('a', other)).not.toContain('planted');
    const stranger = userWith('bo', 'config:viewer:prod/pay/*');
    await expect(explained(stranger)).rejects.toMatchObject({ code: 'forbidden' });
    await expect(service.key(stranger, main, 'a')).rejects.toMatchObject({ code: 'forbidden' });
  });
});
