import { type CreateRelease, type NamespaceName, type PreflightOptions } from '@conclave/center-api';
import { type ConclaveClient, configClass, type ConfigOptions } from '@conclave/client';
import { type FakeConclave, fakeConclave } from '@conclave/client/testing';
import {
  currentKey,
  decodeCurrent,
  encodeInstance,
  formatRef,
  instanceKey,
  type NamespaceRef,
  parseRef,
} from '@conclave/config-model';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type Principal } from '../../platform/access/principal.js';
import { upTo } from '../../testing/limited-class.js';
import { openTestCenter, person, type TestCenter, userWith } from '../../testing/test-center.js';

const ann = person('Ann');
const billing: NamespaceName = { env: 'prod', app: 'shop', namespace: 'billing' };
const shared: NamespaceName = { ...billing, namespace: 'shared' };
const mail: NamespaceName = { env: 'prod', app: 'mail', namespace: 'main' };

let conclave: FakeConclave;
let store: ConclaveClient;
let center: TestCenter;
const clients: ConclaveClient[] = [];

function connect(config?: Partial<ConfigOptions>): ConclaveClient {
  const identity = {
    app: 'shop',
    env: 'prod',
    instanceId: `pod-${clients.length}`,
    report: true,
    environment: {},
  };
  const client = conclave.client(config && { config: { ...identity, ...config } });
  clients.push(client);
  return client;
}

async function instance(config: Partial<ConfigOptions> = {}, Class = upTo(10)) {
  const ref = await connect(config).config.ref(Class);
  await conclave.advance('2s');
  return ref;
}

async function draft(name: NamespaceName, content: string, bases?: readonly NamespaceRef[]): Promise<void> {
  const seen = (await center.drafts.read(ann, name)).draft?.revision ?? '0';
  const links = bases && { extends: bases.map(formatRef) };
  await center.drafts.save(ann, name, { content, seen, ...links });
}

function release(name: NamespaceName, more: Partial<CreateRelease> = {}, by: Principal = ann) {
  return center.releases.release(by, { env: 'prod', documents: [name], ...more });
}

async function checked(name: NamespaceName, content: string, by: Principal = ann) {
  await draft(name, content);
  return (await release(name, { dryRun: true, preflight: { block: true } }, by)).preflight;
}

async function released(name: NamespaceName, content: string, preflight?: PreflightOptions) {
  await draft(name, content);
  return release(name, { preflight });
}

/** The row of an instance that runs no code, such as one that has crashed. */
async function listed(
  app: string,
  capabilities?: readonly string[],
  reads = 'shop/billing',
  name = 'listed',
): Promise<void> {
  const { release: number, sha256 } = decodeCurrent(
    (await store.kv.get(currentKey({ ...parseRef(reads), env: 'prod' })))!.text,
  );
  const namespaces = new Map([[reads, { state: 'applied', release: number, sha256 } as const]]);
  const row = {
    sdk: '0.6.0',
    labels: {},
    address: undefined,
    namespaces,
    startedAt: Math.floor(conclave.clock.wall()),
    capabilities,
    build: 'other',
  };
  await store.kv.put(instanceKey({ env: 'prod', app, instance: name }), encodeInstance(row));
  await conclave.advance('1s');
}

async function waited<T>(request: Promise<T>): Promise<T> {
  await Promise.allSettled([request, conclave.advance('6s')]);
  return request;
}

const checkKeys = async () =>
  (await store.kv.range('/conclave/', { prefix: true })).entries
    .map(({ key }) => key)
    .filter((key) => key.includes('/_center/c') || key.includes('/_verdicts/'));
const current = async (name: NamespaceName) => (await center.drafts.read(ann, name)).current?.content;
const audited = async () =>
  (await center.activity.list(ann, 'prod')).filter(({ action }) => action.startsWith('preflight'));

beforeEach(async () => {
  conclave = fakeConclave();
  store = connect();
  const { clock } = conclave;
  center = await openTestCenter(store, { wall: () => clock.wall(), clock });
  await center.catalogue.createEnv(ann, { name: 'prod', isProduction: false });
  for (const name of ['shop', 'mail']) await center.catalogue.createApp(ann, { name });
  for (const { app, namespace: name } of [billing, shared, mail]) {
    await center.catalogue.createNamespace(ann, app, { name, isPublic: name === 'shared' });
  }
  await released(billing, 'max: 3\n');
  await released(shared, 'max: 1\n');
});
afterEach(async () => {
  await center.close();
  await Promise.all(clients.splice(0).map((client) => client.close()));
});

describe('preflight', () => {
  it("blocks with the validator's message, applies nothing and leaves no keys", async () => {
    const ref = await instance();
    await expect(released(billing, 'max: 99\n', { block: true })).rejects.toMatchObject({
      reason: 'preflight-rejected',
      message: expect.stringContaining('shop/billing: max: must not be greater than 10, is 99') as string,
    });
    expect(await checked(billing, 'max: 4\n')).toMatchObject({ state: 'passed', isBlocked: false });
    await conclave.advance('2s');
    expect([ref.value.max, await current(billing), await checkKeys()]).toEqual([3, 'max: 3\n', []]);
    expect(await center.instances.list(ann, 'prod')).toMatchObject([{ namespaces: [{ state: 'applied' }] }]);
  });

  it('blocks without any option, also with `block: false`, until an audited override', async () => {
    await instance();
    for (const preflight of [undefined, { block: false }])
      await expect(released(billing, 'max: 12\n', preflight)).rejects.toMatchObject({
        reason: 'preflight-rejected',
      });
    expect(await audited()).toEqual([]);
    await release(billing, { preflight: { override: 'the new build needs it' } });
    expect(await audited()).toMatchObject([
      { action: 'preflight-overridden', namespace: 'billing', comment: 'the new build needs it' },
    ]);
  });

  it('blocks a new key that misspells a declared one, but no later change of it and no other unknown key', async () => {
    const declare = () => [{ path: 'max', type: 'number' } as const];
    await instance(
      {},
      configClass({
        name: 'Limits',
        namespace: 'billing',
        declare,
        properties: { max: {} },
        validate: () => ({ value: { max: 0 } }),
      }),
    );
    await expect(released(billing, 'max: 3\nmxa: 4\n')).rejects.toMatchObject({
      reason: 'preflight-rejected',
      message: expect.stringContaining('mxa: nothing reads this new key; did you mean max?') as string,
    });
    await release(billing, { preflight: { override: 'the next build reads it' } });
    expect(await audited()).toMatchObject([{ action: 'preflight-overridden' }]);
    await released(billing, 'max: 3\nmxa: 5\nmin: 1\n');
  });

  it('checks one instance for each build and set of overrides', async () => {
    for (let count = 0; count < 3; count += 1) await instance({ build: 'v1' });
    await instance({ build: 'v1', environment: { MAX: '2' } });
    await instance({ build: 'v2' }, upTo(100));
    const groups = (await checked(billing, 'max: 50\n'))?.groups;
    expect(
      groups?.map(({ build, instances, checkedBy, state }) => [build, instances, checkedBy, state]),
    ).toEqual([
      ['v1', 3, ['pod-3'], 'rejected'],
      ['v1', 1, ['pod-4'], 'passed'],
      ['v2', 1, ['pod-5'], 'passed'],
    ]);
  });

  it('notifies only the instances that it asks', async () => {
    for (let count = 0; count < 4; count++) await instance();
    const written: string[] = [];
    const options = { prefix: true, filter: ['put'] } as const;
    store.watch
      .events('/conclave/config/prod/shop/_center/checks/', options)
      .subscribe(({ changes }) => written.push(...changes.map(({ key }) => key.split('/').at(-2)!)));
    await conclave.settle();
    expect(await checked(billing, 'max: 4\n')).toMatchObject({ state: 'passed' });
    expect(written).toEqual(['pod-4']);
  });

  it('reaches a client that lost its instance id to another one', async () => {
    await instance({ instanceId: 'twin', build: 'strict' }, upTo(5));
    await instance({ instanceId: 'twin', build: 'lenient' });
    await conclave.advance('5s');
    const { groups } = (await checked(billing, 'max: 7\n'))!;
    expect(groups.map(({ build, state }) => `${build} ${state}`).sort()).toEqual([
      'lenient passed',
      'strict rejected',
    ]);
  });

  it('does not block for a violation that the current release has too', async () => {
    await instance();
    await released(billing, 'max: 11\n', { override: 'the new build needs it' });
    await conclave.advance('2s');
    expect(await checked(billing, 'max: 11\nother: 1\n')).toMatchObject({
      isBlocked: false,
      groups: [{ violations: [{ isNew: false }] }],
    });
  });

  it('never counts no instances, those that cannot respond, silence or missing validators as passed', async () => {
    const reasons = async () => (await checked(billing, 'max: 4\n'))?.groups.map(({ reason }) => reason);
    expect(await checked(billing, 'max: 4\n')).toEqual({
      state: 'not-checked',
      isBlocked: false,
      groups: [],
    });
    await listed('shop');
    connect({}).config.document$('billing').subscribe();
    await conclave.advance('2s');
    expect(await reasons()).toEqual(['unsupported', 'no-validators']);
    await instance();
    await listed('shop', ['preflight']);
    expect((await waited(release(billing, { dryRun: true }))).preflight).toMatchObject({
      state: 'partly-checked',
      groups: [{ reason: 'no-response' }, { reason: 'no-validators' }, { state: 'passed' }],
    });
    expect(await checkKeys()).toEqual([]);
  });

  it('runs asynchronous validators, and validates a new base that the instance does not read yet', async () => {
    const [{ config }, purposes] = [connect({}), [] as string[]];
    config.addValidator((documents, { purpose }) => {
      purposes.push(purpose);
      return Promise.resolve(documents.get('billing')?.tree['max'] === 1 ? ['inherited 1'] : []);
    });
    config.document$('billing').subscribe();
    await conclave.advance('2s');
    await draft(billing, 'other: 1\n', [shared]);
    const { preflight } = await release(billing, { dryRun: true });
    expect(preflight?.groups).toMatchObject([{ violations: [{ message: 'inherited 1', isNew: true }] }]);
    expect(purposes).toEqual(['release', 'preflight', 'preflight']);
  });

  it.each(['mail', ':hidden'])("hides another team's rejection, and accepts it as %s", async (app) => {
    await draft(mail, 'other: 1\n', [shared]);
    await release(mail);
    await instance({ app: 'mail' }, upTo(5, 'main'));
    const releaser = userWith('li', 'config:releaser:prod/shop/*');
    expect((await checked(shared, 'max: 7\n'))?.groups[0]?.violations).toHaveLength(1);
    const hidden = { app: ':hidden', hiddenIndex: 0, isOtherApp: true, checkedBy: [], violations: [] };
    const { groups } = (await checked(shared, 'max: 7\n', releaser))!;
    expect(groups).toEqual([{ ...hidden, instances: 1, state: 'rejected' }]);
    const blocked = release(shared, { preflight: { block: true, acknowledge: ['shop'] } }, releaser);
    await expect(blocked).rejects.toMatchObject({ reason: 'preflight-unacknowledged' });
    await expect(blocked).rejects.not.toThrow(/greater|mail/);
    await release(shared, { preflight: { block: true, acknowledge: [app] } }, releaser);
    expect(await audited()).toMatchObject([{ action: 'preflight-acknowledged', detail: 'mail' }]);
    expect(JSON.stringify(await center.activity.list(releaser, 'prod'))).not.toContain('mail');
  });

  it('cannot be acknowledged for the released app, or started without the role releaser', async () => {
    await instance();
    await expect(
      released(billing, 'max: 99\n', { block: true, acknowledge: ['shop'] }),
    ).rejects.toMatchObject({
      reason: 'preflight-rejected',
    });
    const editor = userWith('li', 'config:editor:prod/shop/*');
    await expect(release(billing, { dryRun: true }, editor)).rejects.toMatchObject({ code: 'forbidden' });
  });

  it('sends no private document to another app that reports to read it', async () => {
    await listed('mail', ['preflight']);
    const written: string[] = [];
    store.watch
      .events('/conclave/config/prod/mail/', { prefix: true })
      .subscribe(({ changes }) => written.push(...changes.map(({ key }) => key)));
    await conclave.advance('1s');
    expect((await checked(billing, 'max: 4\n'))?.groups).toMatchObject([
      { app: 'mail', reason: 'not-shared' },
    ]);
    await conclave.advance('1s');
    expect(written).toEqual([]);
  });

  it('checks again when a base is released between the check and the commit', async () => {
    const { config } = connect({});
    let interfere: (() => Promise<unknown>) | undefined;
    config.addValidator(async (documents, { purpose }) => {
      const once = purpose === 'preflight' ? interfere : undefined;
      if (once !== undefined) interfere = undefined;
      await once?.();
      return documents.get('billing')?.tree['max'] === 9 ? ['inherited 9'] : [];
    });
    config.document$('billing').subscribe();
    await conclave.advance('2s');
    await draft(billing, 'other: 1\n', [shared]);
    interfere = () => released(shared, 'max: 9\n');
    await expect(release(billing, { preflight: { block: true } })).rejects.toThrow('inherited 9');
  });

  it('checks again when another namespace of the validator is released meanwhile', async () => {
    const { config } = connect({});
    config.addValidator(async (documents) => {
      await new Promise<void>((resolve) => conclave.clock.setTimer(500, resolve));
      const [own, other] = ['billing', 'shared'].map((name) => Number(documents.get(name)?.tree['max']));
      return own! < other! ? ['billing is below shared'] : [];
    });
    for (const name of ['billing', 'shared']) config.document$(name).subscribe();
    await conclave.advance('2s');
    await draft(billing, 'max: 2\n');
    await draft(shared, 'max: 3\n');
    const both = Promise.allSettled(
      [billing, shared].map((name) => release(name, { preflight: { block: true } })),
    );
    await conclave.advance('10s');
    expect((await both).map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected']);
  });

  it.each([1_500, 3_500])('blocks for a rejection after %i ms that gets no follow-up', async (ms) => {
    const { config } = connect({});
    config.addValidator(async (documents, { purpose }) => {
      if (purpose === 'preflight') await new Promise<void>((resolve) => conclave.clock.setTimer(ms, resolve));
      const isNew = documents.get('billing')?.tree['max'] === 4;
      if (purpose === 'preflight' && !isNew) await new Promise(() => undefined);
      return isNew ? ['is 4'] : [];
    });
    config.document$('billing').subscribe();
    await conclave.advance('2s');
    expect(await waited(checked(billing, 'max: 4\n'))).toMatchObject({ state: 'rejected' });
  });

  it('asks an instance that accepts the current release, although newer ones reject it', async () => {
    await instance({ build: 'same' });
    for (const instanceId of ['broken-1', 'broken-2']) {
      const { config } = connect({ build: 'same', instanceId });
      config.addValidator(() => ['the disk is full']);
      config.document$('billing').subscribe();
    }
    await conclave.advance('2s');
    expect(await checked(billing, 'max: 99\n')).toMatchObject({ state: 'rejected' });
  });

  it('asks the other instances when the newest ones are silent', async () => {
    await instance({ build: 'other' });
    for (const name of ['dead-1', 'dead-2']) await listed('shop', ['preflight'], 'shop/billing', name);
    expect(await waited(checked(billing, 'max: 99\n'))).toMatchObject({
      groups: [{ state: 'rejected', instances: 3 }],
    });
  });
});

describe('enforced preflight', () => {
  beforeEach(() => center.catalogue.changeEnv(ann, 'prod', { enforcePreflight: true }));

  it('needs an override when capable instances are silent, but not for the others', async () => {
    await listed('shop');
    await released(billing, 'max: 4\n');
    await listed('shop', ['preflight']);
    await expect(waited(released(billing, 'max: 5\n'))).rejects.toThrow('did not respond');
    await waited(release(billing, { preflight: { override: 'they are down' } }));
    expect(await audited()).toMatchObject([{ action: 'preflight-overridden' }]);
  });

  it('compares with the declared types while no instance runs', async () => {
    const declare = () => [{ path: 'max', type: 'number' } as const];
    const job = connect({});
    await job.config.ref(
      configClass({ name: 'Job', namespace: 'billing', declare, validate: (value) => ({ value }) }),
    );
    await conclave.advance('2s');
    await job.close();
    await conclave.advance('1s');
    await expect(released(billing, 'max: seven\n')).rejects.toThrow(
      'max: the newest build declares the type number',
    );
    await released(billing, 'max: 7\nother: seven\n');
  });

  describe('of an undo', () => {
    beforeEach(async () => {
      await released(billing, 'max: 12\n');
      await released(billing, 'max: 4\n');
      await instance();
    });

    it('needs an override when healthy instances reject the previous release', async () => {
      await expect(center.rollbacks.rollback(ann, billing)).rejects.toMatchObject({
        reason: 'preflight-rejected',
      });
      await center.rollbacks.rollback(ann, {
        ...billing,
        preflight: { override: 'the build is rolled back next' },
      });
      expect(await current(billing)).toBe('max: 12\n');
    });

    it('is still checked while a change handler runs', async () => {
      const { config } = connect({});
      config.onChange(await config.ref(upTo(10)), () => new Promise(() => undefined));
      await released(billing, 'max: 12\n', { override: 'the undo needs a rejected release' });
      await released(billing, 'max: 5\n');
      await conclave.advance('2s');
      await expect(center.rollbacks.rollback(ann, billing)).rejects.toThrow('reject this release');
    });

    it("needs an acknowledgement when another app's healthy instances reject the previous base", async () => {
      await released(shared, 'max: 7\n');
      await released(shared, 'max: 2\n');
      await draft(mail, 'other: 1\n', [shared]);
      await release(mail);
      await instance({ app: 'mail' }, upTo(5, 'main'));
      const undo = (preflight?: PreflightOptions) => center.rollbacks.rollback(ann, { ...shared, preflight });
      await expect(undo()).rejects.toMatchObject({ reason: 'preflight-unacknowledged' });
      await undo({ acknowledge: ['mail'] });
      expect(await current(shared)).toBe('max: 7\n');
    });

    it.each<[string, () => Promise<unknown>]>([
      ['rejects the current release', () => instance({}, upTo(3)).catch(() => conclave.advance('2s'))],
      [
        'is unhealthy',
        async () => (clients.at(-1)!.config.addHealthCheck(() => false), conclave.advance('2s')),
      ],
      ['is silent', () => listed('shop', ['preflight'])],
    ])('is skipped while an instance %s', async (_, incident) => {
      await incident();
      expect(await waited(center.rollbacks.rollback(ann, billing))).not.toHaveProperty('preflight');
      expect(await current(billing)).toBe('max: 12\n');
    });
  });
});
