import {
  authorHeader,
  CenterClient,
  type Failure,
  type NamespaceName,
  type NamespaceState,
} from '@conclave/center-api';
import { type ConclaveClient } from '@conclave/client';
import { fakeConclave } from '@conclave/client/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { openTestCenter, type TestCenter } from '../testing/test-center.js';

const billing: NamespaceName = { env: 'prod', app: 'shop', namespace: 'billing' };
const drafted = { app: 'shop', namespace: 'billing' };
const defects: unknown[] = [];

let client: ConclaveClient;
let center: TestCenter;
let url: string;
let ann: CenterClient;
let now = 1;

beforeAll(async () => {
  client = fakeConclave().client();
  center = await openTestCenter(client, {
    hasRoutes: true,
    wall: () => now,
    version: '1.2.3',
    onDefect: (error) => defects.push(error),
  });
  await center.app.listen(0, '127.0.0.1');
  url = await center.app.getUrl();
  ann = new CenterClient({ url, author: { kind: 'person', name: 'Änn B' } });
});

afterAll(async () => {
  await center.close();
  await client.close();
  expect(defects).toEqual([]);
});

async function send(method: string, path: string, headers: Record<string, string>, body = '{}') {
  const response = await fetch(`${url}/api/v1${path}`, { method, headers, body });
  return { status: response.status, failure: (await response.json()) as Failure };
}

describe('the HTTP API', () => {
  it('does what its client asks, from the first app to a rollback', async () => {
    expect(await ann.info()).toMatchObject({ version: '1.2.3', limits: { documents: 25 } });
    await ann.createEnv({ name: 'prod', isProduction: true });
    now += 1;
    await ann.createApp({ name: 'shop' });
    now += 1;
    await ann.createNamespace('shop', { name: 'billing' });
    await ann.saveDraft(billing, { content: 'max: 3\n', seen: '0' });
    const released = await ann.release({ env: 'prod', documents: [drafted], comment: 'first' });
    expect(released).toMatchObject({ documents: [{ release: '1', changes: [{ path: 'max', after: 3 }] }] });
    const draft = await ann.editDraft(billing, { set: { max: 5 } });
    await ann.discardDraft(billing, draft.revision);
    await ann.editDraft(billing, { set: { max: 7 } });
    await ann.release({ env: 'prod', documents: [drafted] });
    await ann.rollback({ ...billing, comment: 'too many' });
    expect(await ann.namespace(billing)).toMatchObject({
      current: { release: '3', content: 'max: 3\n', releasedBy: { name: 'Änn B', verified: false } },
      draft: null,
    });
    expect((await ann.releases(billing, { before: '3', limit: 1 })).map(({ release }) => release)).toEqual([
      '2',
    ]);
    expect(await ann.releaseDetail(billing, '2')).toMatchObject({ changes: [{ before: 3, after: 7 }] });
    expect(await ann.namespaces('prod')).toMatchObject([{ namespace: 'billing', release: '3' }]);
    expect([await ann.envs(), await ann.apps()]).toMatchObject([[{ name: 'prod' }], [{ name: 'shop' }]]);
    expect(await ann.instances('prod', 'shop')).toEqual([]);
    expect(await ann.progress(billing)).toMatchObject({ release: '3', applied: 0 });
    expect(await ann.allProgress('prod')).toEqual([await ann.progress(billing)]);
    expect(await ann.allProgress('prod', ['shop/other', 'shop/billing'])).toHaveLength(1);
    expect(await ann.allProgress('prod', ['shop/other'])).toEqual([]);
    const done = await ann.activity('prod', { limit: 100 });
    expect(done.find(({ action }) => action === 'rolled-back')).toMatchObject({
      comment: 'too many',
      releases: [{ release: '3', isInForce: true, changeCount: 1, changes: [{ before: 7, after: 3 }] }],
    });
    // Entries of one millisecond can change their order when the index becomes ready, so these have different times.
    const [later, oldest] = done.slice(-2);
    expect([later?.action, oldest?.action]).toEqual(['app-created', 'env-created']);
    expect(await ann.activity('prod', { before: later!.id, limit: 1 })).toEqual([oldest]);
  });

  it('is described as its client uses it', async () => {
    const asked = new Set<string>();
    const spy: typeof fetch = (address, { method = 'GET' } = {}) => {
      const path = new URL(String(address)).pathname;
      asked.add(`${method} ${path.replace(/\/~(\w+)/g, '/{$1}')}`);
      return Promise.resolve(new Response('null'));
    };
    const spied = new CenterClient({ url: 'http://x', fetch: spy });
    const name = { env: '~env', app: '~app', namespace: '~namespace' };
    await Promise.all([
      spied.info(),
      spied.envs(),
      spied.apps(),
      spied.namespaces(''),
      spied.instances(''),
      spied.createEnv({ name: '' }),
      spied.createApp({ name: '' }),
      spied.createNamespace('~app', { name: '' }),
      spied.namespace(name),
      spied.saveDraft(name, { content: '', seen: '0' }),
      spied.editDraft(name, {}),
      spied.discardDraft(name, '0'),
      spied.release({ env: '', documents: [] }),
      spied.rollback(name),
      spied.releases(name),
      spied.releaseDetail(name, '~release'),
      spied.progress(name),
      spied.verdict(name).catch(() => undefined),
      spied.envPolicy('~env'),
      spied.changeEnvPolicy('~env', { rollbackOnFailure: true }),
      spied.allProgress(''),
      spied.activity(''),
      spied.changeNamespace('~app', '~namespace', {}),
      spied.trials(''),
      spied.tryOn({ env: '', app: '', instance: '', documents: [] }),
      spied.takeBack({ env: '~env', id: '~trial' }),
      spied.users.unblock('~name'),
      spied.signIn.settings(),
      spied.signIn.configureProvider({ issuer: '', clientId: '', contact: '' }),
      spied.signIn.removeProvider(),
      spied.signIn.createRule({ name: '', provider: 'github', audience: '', project: '' }),
      spied.signIn.deleteRule('~name'),
      spied.signIn.link({ account: '', person: '' }),
      spied.signIn.unlink('~account'),
      spied.sessions.startSignIn(''),
      spied.sessions.finishSignIn({ url: '', secret: '' }),
      spied.sessions.startCliLogin(),
      spied.sessions.cliLoginResult({ code: '', token: '' }),
      spied.sessions.findCliLogin(''),
      spied.sessions.decideCliLogin('', true),
      spied.sessions.logInPipeline({ idToken: '' }),
      spied.sessions.list(),
      spied.sessions.revoke('~id'),
      spied.incidents.status(),
      spied.incidents.timeline(name),
      spied.incidents.envTimeline(name.env),
      spied.incidents.inheritedChanges(''),
      spied.incidents.past(name, { at: 0 }),
      spied.incidents.instancePage({ env: '' }),
      spied.incidents.readers({ env: '', namespaces: '' }),
      spied.incidents.explainInstance(name, ''),
      spied.incidents.explainKey(name, ''),
      spied.incidents.rejectedLogins(''),
      spied.incidents.restore({ ...name, at: 0 }),
      spied.incidents.overrides(name),
      spied.search({ text: '' }),
      spied.audit(),
      spied.session(),
      spied.logIn({ name: '', password: '' }),
      spied.logOut(),
      spied.effective({ env: '~env', app: '~app', namespace: '~namespace' }),
      spied.declaredKeys({ env: '~env', app: '~app', namespace: '~namespace' }),
      spied.privateLinks(''),
      spied.decideLink({ env: '~env', app: '~app', namespace: '~namespace' }, '~dependent', 'approved'),
      spied.users.list(),
      spied.users.create({ name: '', password: '' }),
      spied.users.delete('~name'),
      spied.users.grantRole('~name', ''),
      spied.users.revokeRole('~name', ''),
      spied.users.resetPassword('~name', ''),
      spied.users.changeOwnPassword({ oldPassword: '', password: '' }),
      spied.webhooks.list(),
      spied.webhooks.create({ name: '', url: '' }),
      spied.webhooks.test('~name'),
      spied.webhooks.delete('~name'),
      spied.securing(),
      spied.cluster(),
      spied.clusterMetrics(),
      spied.createAdministrator({ password: '' }),
      spied.enableAuthentication(),
      spied.appRights('~env', '~app'),
      spied.appTokens(),
      spied.createAppToken({ app: '', env: '', rights: [] }),
      spied.deleteAppToken('~name'),
      spied.requestOutcome('~id'),
      spied.coordination.locks({ env: '' }),
      spied.coordination.lock(''),
      spied.coordination.longHeldLocks(''),
      spied.coordination.forceRelease({ id: '', token: '', reason: '' }),
      spied.coordination.elections({ env: '' }),
      spied.coordination.election(''),
      spied.coordination.stepDown({ id: '', token: '', reason: '' }),
      spied.coordination.services({ env: '' }),
      spied.coordination.keyPrefixes(),
      spied.scheduledJobs.list({ env: '' }),
      spied.scheduledJobs.job(''),
      spied.scheduledJobs.run(''),
      spied.scheduledJobs.remove(''),
      spied.coordination.addKeyPrefix(''),
      spied.coordination.removeKeyPrefix(''),
    ]);
    const methods = [
      spied,
      spied.users,
      spied.signIn,
      spied.sessions,
      spied.coordination,
      spied.scheduledJobs,
      spied.webhooks,
      spied.incidents,
    ]
      .flatMap((client) => Object.getOwnPropertyNames(Object.getPrototypeOf(client)))
      .filter((method) => !['constructor', 'toJSON', 'get', 'send'].includes(method));
    expect(asked.size).toBe(methods.length);
    const { secrets } = spied;
    await Promise.all([
      secrets.set(name, []),
      secrets.preview(name, { content: '' }),
      secrets.reveal(name, { path: '' }),
      secrets.addReader(name, '~reader'),
      secrets.removeReader(name, '~reader'),
      secrets.addAppKey(name, ''),
      secrets.keyring(),
      secrets.rewrap(),
      ...(['appKeys', 'revealAppKey', 'rotateAppKey', 'retireAppKeys'] as const).map((call) =>
        secrets[call](name),
      ),
      ...(['purgeCleartext', 'dataKeys', 'rotateDataKey', 'retireDataKeys'] as const).map((call) =>
        secrets[call](name),
      ),
    ]);
    const { lifecycle } = spied;
    await Promise.allSettled([
      lifecycle.deleted(),
      lifecycle.remainingKeys(name.app),
      lifecycle.changeEnv('~env', {}),
      lifecycle.changeApp('~app', {}),
      ...(['env', 'app', 'namespace'] as const)
        .map((kind) => ({ ...name, kind }))
        .flatMap((object) => [
          lifecycle.clone(object, { name: '' }),
          lifecycle.delete(object),
          lifecycle.restore(object),
          lifecycle.purge(object),
        ]),
    ]);
    const { rollouts } = spied;
    const rollout = { env: '', documents: [], plan: { steps: [] } };
    await Promise.all([
      rollouts.list(''),
      rollouts.preview(rollout),
      rollouts.start(rollout),
      ...(['get', 'pause', 'resume', 'promote', 'abort'] as const).map((call) =>
        rollouts[call]({ env: '~env', id: '~id' }),
      ),
    ]);
    const { approvals } = spied;
    await Promise.all([
      approvals.list('~env'),
      approvals.setProtected('~env', true),
      ...(['get', 'approve', 'reject', 'withdraw', 'reviewEmergency'] as const).map((call) =>
        approvals[call]({ env: '~env', id: '~id' }),
      ),
    ]);
    const described = Object.entries(center.openApi().paths).flatMap(([path, item]) =>
      Object.keys(item).map((method) => `${method.toUpperCase()} ${path}`),
    );
    // This route is for applications without a client library.
    const withoutClient = ['GET /api/v1/envs/{env}/apps/{app}/config'];
    expect([...asked, ...withoutClient].sort()).toEqual(described.sort());
  });

  it('tells what is wrong with a request, and where', async () => {
    await expect(ann.createApp({ name: 'Shop Front' })).rejects.toMatchObject({ code: 'invalid' });
    await expect(ann.saveDraft(billing, { content: 'a', seen: 'x' })).rejects.toMatchObject({
      field: 'seen',
      message: 'seen must be an integer in a string, such as "12"; nothing was changed',
    });
    await expect(ann.namespace({ ...billing, namespace: 'none' })).rejects.toMatchObject({
      code: 'not-found',
    });
    const nested = ann.release({ env: 'prod', documents: [{ app: 'shop' } as never] });
    await expect(nested).rejects.toMatchObject({ field: 'documents.0.namespace' });
    const unknown = new CenterClient({ url, author: { kind: 'person', name: 'conclave dev' } });
    await expect(unknown.createApp({ name: 'x' })).rejects.toThrow(/is reserved for Conclave/);
  });

  it('treats null in an optional field as absent, except for a revision', async () => {
    const headers = { 'content-type': 'application/json', [authorHeader]: 'person Ann' };
    const write = async (method: string, path: string, body: object): Promise<number> =>
      (await send(method, path, headers, JSON.stringify(body))).status;
    const optional = { description: null, isImported: null };
    const draft = '/envs/test/apps/cart/namespaces/main/draft';
    const documents = [{ app: 'cart', namespace: 'main', without: null }];
    expect([
      await write('POST', '/envs', { name: 'test', isProduction: null, ...optional }),
      await write('PATCH', '/envs/test', { position: null }),
      await write('POST', '/apps', { name: 'cart', ...optional }),
      await write('POST', '/apps/cart/namespaces', { name: 'main', format: null, isPublic: null }),
      await write('PATCH', draft, { set: { limit: null, pool: { max: null } }, remove: null }),
      await write('POST', '/releases', { env: 'test', documents, comment: null }),
    ]).toEqual([201, 200, 201, 201, 200, 201]);
    expect((await ann.envs()).at(-1)).toEqual({ name: 'test', isProduction: false, isDeclared: true });
    expect(await ann.apps()).toContainEqual({ name: 'cart', isDeclared: true });
    expect(await ann.namespaces('test', 'cart')).toMatchObject([{ format: 'yaml', isDeclared: true }]);
    const { current } = await ann.namespace({ env: 'test', app: 'cart', namespace: 'main' });
    expect(current?.content).toBe('limit: null\npool:\n  max: null\n');
    expect(await write('POST', '/apps', { name: null })).toBe(400);
    await ann.editDraft({ env: 'test', app: 'cart', namespace: 'main' }, { set: { limit: 1 } });
    const unseen = documents.map((document) => ({ ...document, seenDraft: null }));
    expect(await write('POST', '/releases', { env: 'test', documents: unseen })).toBe(409);
  });

  it('accepts writes only from programs and from its own pages', async () => {
    const json = { 'content-type': 'application/json' };
    const author = { [authorHeader]: 'person Ann' };
    const other = { origin: 'http://127.0.0.1:1' };
    expect((await send('POST', '/apps', { ...json, ...author, ...other })).status).toBe(403);
    expect((await send('POST', '/apps', json)).failure.message).toMatch(/need the header conclave-author/);
    expect((await send('POST', '/apps', { ...author, 'content-type': 'text/plain' })).status).toBe(400);
    expect((await send('POST', '/apps', { ...json, ...author, origin: url }, '{"name":"own"}')).status).toBe(
      201,
    );
    const preflight = await fetch(`${url}/api/v1/apps`, { method: 'OPTIONS', headers: other });
    expect(preflight.headers.get('access-control-allow-origin')).toBeNull();
  });
});

describe('a large namespace', () => {
  const large: NamespaceName = { env: 'large', app: 'large', namespace: 'main' };
  const path = '/api/v1/envs/large/apps/large/namespaces/main';
  const content = Array.from({ length: 500 }, (_, at) => `key${at}: the value number ${at}\n`).join('');
  const release = () => ann.release({ env: large.env, documents: [{ app: 'large', namespace: 'main' }] });
  beforeAll(async () => {
    await ann.createEnv({ name: large.env });
    await ann.createApp({ name: large.app });
    await ann.createNamespace(large.app, { name: large.namespace });
    await ann.saveDraft(large, { content, seen: '0' });
    await release();
  });

  it('is compressed for a client that accepts that, unlike the responses of unmarked routes', async () => {
    async function encodingOf(route: string, accepted: string): Promise<string | null> {
      const response = await fetch(url + route, { headers: { 'accept-encoding': accepted } });
      expect(await response.text()).toContain('the value number 499');
      return response.headers.get('content-encoding');
    }
    expect(await encodingOf(path, 'gzip, deflate')).toBe('gzip');
    expect(await encodingOf(path, 'identity')).toBeNull();
    expect(await encodingOf('/api/v1/envs/large/apps/large/config?namespace=main', 'gzip, br')).toBeNull();
  });

  it('transfers its current document again only after a release', async () => {
    const known = await ann.namespace(large);
    await ann.editDraft(large, { set: { key1: 'new' } });
    const abridged = await fetch(`${url}${path}?seenCurrent=${known.current!.revision}`);
    const { current } = (await abridged.json()) as NamespaceState;
    expect(current).toEqual({ ...known.current, content: '', lastChanges: {}, isAbridged: true });
    expect(await ann.namespace(large, known)).toEqual(await ann.namespace(large));
    await release();
    expect(await ann.namespace(large, known)).toEqual(await ann.namespace(large));
  });

  it('passes the condition of an edit unchanged, and rejects null in its place', async () => {
    const value = { constructor: null, toString: 1 };
    await ann.editDraft(large, { set: { odd: value }, seenValues: {} });
    await ann.editDraft(large, { set: { odd: 1 }, seenValues: { odd: value } });
    await expect(ann.editDraft(large, { remove: ['odd'], seenValues: {} })).rejects.toMatchObject({
      reason: 'value-changed',
    });
    await expect(ann.editDraft(large, { remove: ['odd'], seenValues: null as never })).rejects.toMatchObject({
      field: 'seenValues',
    });
  });
});
