import { type CenterClient, type CenterError } from '@conclave/center-api';
import * as currentSdk from '@conclave/client';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { WebhookReceiver } from '../../../apps/center/src/testing/webhook-receiver.js';
import { signIn } from '../../identity/console-client.js';
import { TokenIssuer } from '../../identity/token-issuer.js';
import { conclaveProgram, type MemberProcess } from '../../members/member-process.js';
import { loadReleasedSdk, releasedProgram } from '../../members/released-program.js';
import { httpsFetch } from '../../production/https-fetch.js';
import { ProductionFixture } from '../../production/production-fixture.js';
import { password } from '../../production/team.js';
import { switchWithCenter } from '../story.js';
import { findViews, type Get, readView } from './center-views.js';
import { digestJob, expectProgress, mailDocument, releasePool, runDigest, startMailer } from './mailer.js';

const patience = { timeout: 90_000, interval: 200 };
const nameOf = (env: string, app: string, namespace = 'main') => ({ env, app, namespace });
const selection = (env: string, app: string) => ({ env, documents: [{ app, namespace: 'main' }] });
const retired = { kind: 'namespace', app: 'shop', namespace: 'retired' } as const;

let fixture: ProductionFixture;
let receiver: WebhookReceiver;
let issuer: TokenIssuer;
let send: typeof fetch;
let sdk: typeof currentSdk;

async function releasedClient(
  env: string,
  app: string,
  instanceId: string,
): Promise<currentSdk.ConclaveClient> {
  const { token, appKey } = await fixture.deploy(env, app);
  const [username, secret] = token.split(':');
  return sdk.createClient({
    endpoints: fixture.cluster.urls,
    tls: { ca: fixture.cluster.credentials.ca },
    auth: { username, password: secret },
    scope: 'app',
    // The requests to this process go to the provider and the webhook receiver, not to the app.
    config: { app, env, appKey, instanceId, cache: false, environment: {}, countRequests: false },
    onWarning: () => undefined,
  });
}

/** A worker of `shop` in `prod` on the released SDK. It reads a secret and an inherited value, holds a lock and leads. */
async function startWorker() {
  const client = await releasedClient('prod', 'shop', 'worker');
  const properties = {
    max: { path: 'retry.max' },
    level: { path: 'log.level' },
    db: { path: 'db.password' },
  };
  const config = await client.config.ref(
    sdk.configClass<object>({
      name: 'Worker',
      namespace: 'main',
      properties,
      validate: (value) => ({ value }),
    }),
  );
  const lock = await client.locks.mutex('invoices', { ttl: '120s' }).acquire();
  const leadership = await client.elections.election('scheduler', { ttl: '120s' }).campaign();
  return { client, config, lock, leadership };
}

/** Records two job runs and a failed outcome with the released SDK, and returns its client. */
async function recordRunsAndOutcome(): Promise<currentSdk.ConclaveClient> {
  await fixture.root.createApp({ name: 'mail' });
  await fixture.root.createNamespace('mail', { name: 'main' });
  await releasePool(fixture, 1);
  const client = await releasedClient('dev', 'mail', 'released');
  await startMailer(sdk, client);
  await runDigest(fixture, 'failed');
  await runDigest(fixture, 'succeeded');
  await releasePool(fixture, 11);
  await expectProgress(fixture, { applied: 0, failed: 1 });
  return client;
}

/** Leaves a request, a rollout, a trial and a deletion unfinished. */
async function startChanges() {
  const { root, shop, pay } = fixture;
  await shop.editor.editDraft(nameOf('prod', 'shop'), { set: { 'retry.max': 4 } });
  const id = await shop.releaser
    .release(selection('prod', 'shop'))
    .then(String, ({ approval }: CenterError) => String(approval));
  await pay.editor.editDraft(nameOf('dev', 'pay'), { set: { 'retry.max': 5 } });
  const plan = { steps: ['100%'], bakeMs: 1_000, manual: true };
  const rollout = await pay.releaser.rollouts.start({ ...selection('dev', 'pay'), plan });
  await vi.waitFor(async () => expect((await root.rollouts.get(rollout)).state).toBe('waiting'), patience);
  await shop.editor.editDraft(nameOf('dev', 'shop'), { set: { 'retry.max': 6 } });
  // A trial ends with the center that started it, and the first member restarts before the rows are compared.
  const [, second] = fixture.cluster.members;
  await fixture
    .center('shop-releaser', second.url)
    .tryOn({ ...selection('dev', 'shop'), app: 'shop', instance: 'shop-dev-1' });
  await shop.admin.createNamespace('shop', { name: retired.namespace });
  await shop.admin.lifecycle.delete(retired);
  return { request: { env: 'prod', id }, rollout };
}

/** Returns the console session of a person. */
async function configureAccess(): Promise<CenterClient> {
  const { root } = fixture;
  await root.webhooks.create({ name: 'plain', url: `${receiver.url}/plain` });
  await root.webhooks.create({ name: 'header', url: `${receiver.url}/header`, authorization: 'Bearer abc' });
  await root.signIn.createRule(issuer.rule('deploy'));
  await root.users.grantRole('pipeline:deploy', 'config:releaser:dev/shop/*');
  const provider = await fixture.startProvider();
  await root.signIn.configureProvider(provider.settings);
  provider.accounts.set('ann', { preferred_username: 'ann' });
  const person = await signIn(provider, 'ann', fixture.url, send);
  const user = String((await person.session()).user);
  await root.users.grantRole(user, 'config:releaser:prod/shop/*');
  await root.signIn.link({ account: 'shop-viewer', person: user });
  return person;
}

function getAt({ url }: MemberProcess): Get {
  const authorization = `Basic ${btoa(`root:${password}`)}`;
  return (path) => send(url + path, { headers: { authorization } });
}

const running = (id: string) => fixture.instances.find((each) => each.id === id)?.config.value.maxRetries;

/** The tests are the steps of one upgrade, and run in order. */
export function productionCluster(commit: string): void {
  describe('a production cluster', () => {
    let worker: Awaited<ReturnType<typeof startWorker>>;
    let changes: Awaited<ReturnType<typeof startChanges>>;
    let mailer: currentSdk.ConclaveClient;
    let person: CenterClient;
    let views: readonly string[];

    beforeAll(async () => {
      [receiver, issuer] = await Promise.all([WebhookReceiver.start(), TokenIssuer.start()]);
      fixture = await ProductionFixture.start({ program: releasedProgram(commit) });
      send = httpsFetch({ ca: Buffer.from(fixture.cluster.credentials.ca) });
      sdk = loadReleasedSdk(commit);
      worker = await startWorker();
      mailer = await recordRunsAndOutcome();
      changes = await startChanges();
      person = await configureAccess();
    }, 600_000);
    afterAll(async () => {
      await worker?.client.close({ drain: '1s' });
      await mailer?.close({ drain: '1s' });
      await fixture?.end();
      receiver.close();
      issuer.close();
    });

    it('shows the same rows at its first upgraded member', async () => {
      const [first, second] = fixture.cluster.members;
      const common = {
        namespace: 'main',
        namespaces: 'shop/main',
        release: '1',
        path: 'retry.max',
        text: 'retry',
        at: String(Date.now()),
      };
      const { coordination } = fixture.root;
      const queues = [
        await coordination.locks({ env: 'prod' }),
        await coordination.elections({ env: 'prod' }),
      ];
      views = await findViews(getAt(second), [
        ...queues.map(({ items: [{ id }] }) => ({ id })),
        { ...common, env: 'prod', app: 'shop', instance: 'worker', id: changes.request.id },
        { ...common, env: 'dev', app: 'pay', instance: 'pay-dev-1', id: changes.rollout.id },
        { ...common, ...mailDocument, instance: 'released', id: digestJob },
      ]);
      await switchWithCenter(conclaveProgram, [first], send);
      await expectSameViews(first, second);
      expect(await fixture.root.trials('dev')).toHaveLength(1);
    });

    /** Responses of the current build may have additional fields. Reports and the search index settle after a restart. */
    async function expectSameViews(current: MemberProcess, released: MemberProcess): Promise<void> {
      for (const path of views)
        await vi.waitFor(async () => {
          const [actual, expected] = await Promise.all(
            [current, released].map((member) => readView(getAt(member), path)),
          );
          // The release returns the stored policy, and the current build the effective one.
          const env = /^\/api\/v1\/envs\/([^/]+)\/policy/.exec(path)?.[1];
          const effective = { body: { rollbackOnFailure: env === 'prod', pauseOnWorseRequests: true } };
          expect(actual, path).toMatchObject(env === undefined ? withAppliedChanges(expected) : effective);
        }, patience);
    }

    /** Only the current build shows the changes of the applied request. */
    function withAppliedChanges(view: object): object {
      const { body } = view as { readonly body?: { readonly state?: string; readonly diffs?: unknown } };
      if (body?.state !== 'used' || body.diffs === undefined) return view;
      const diffs = [{ changes: [{ path: 'retry.max', before: 3, after: 4 }] }];
      return { ...view, body: { ...body, diffs } };
    }

    it('keeps the lock and the leadership of its SDK through the rolling upgrade', async () => {
      await switchWithCenter(conclaveProgram, fixture.cluster.members.slice(1), send);
      await worker.lock.verify();
      await worker.leadership.verify();
      const current = fixture.instance(await fixture.deploy('prod', 'shop'));
      expect(await current.locks.mutex('invoices').tryAcquire()).toBeNull();
      await worker.lock.release();
      expect((await current.locks.mutex('invoices').acquire()).token).toBeGreaterThan(worker.lock.token);
    });

    it('finishes its request with its session and CLI, and notifies its SDK and webhooks', async () => {
      await person.approvals.approve(changes.request);
      const { code, stderr } = await fixture.cli(
        'shop-releaser',
        ...['config', 'release', 'shop/main', '--env=prod', '--wait=100%', '--bake=1s'],
      );
      expect(code, stderr).toBe(0);
      expect(worker.config.value).toEqual({ max: 4, level: 'info', db: 'shop-prod-db-password' });
      const published = () =>
        receiver.messages
          .filter(({ payload }) => payload.type === 'release.published')
          .map(({ url, headers }) => `${url} ${headers.authorization ?? 'anonymous'}`);
      await expect
        .poll(published, patience)
        .toEqual(expect.arrayContaining(['/hook/plain anonymous', '/hook/header Bearer abc']));
    });

    it('finishes its rollout and deletion, and accepts its pipeline rule and keys', async () => {
      const { root, shop, pay } = fixture;
      expect(await pay.releaser.rollouts.promote(changes.rollout)).toMatchObject({ state: 'promoted' });
      const { session } = await root.sessions.logInPipeline({ idToken: issuer.token() });
      expect(session.user).toBe('pipeline:deploy');
      await shop.release('dev', 'main');
      await expect.poll(() => ['pay-dev-1', 'shop-dev-1'].map(running), patience).toEqual([5, 6]);
      await shop.admin.lifecycle.restore(retired);
      expect(await root.lifecycle.deleted()).toEqual([]);
      const { value } = await pay.admin.secrets.reveal(nameOf('prod', 'pay'), { path: 'db.password' });
      expect(value).toBe('pay-prod-db-password');
    });

    it('keeps its failed outcome until a release repairs it', async () => {
      await expectProgress(fixture, { applied: 0, failed: 1 });
      await releasePool(fixture, 2);
      await expectProgress(fixture, { applied: 1, rejected: 0 });
    });

    it('continues its job record with its SDK, and then with the current one', async () => {
      await runDigest(fixture, 'succeeded');
      await mailer.close();
      const options = { config: { instanceId: 'current' }, onWarning: () => undefined };
      await startMailer(currentSdk, fixture.instance(await fixture.deploy('dev', 'mail'), options));
      await runDigest(fixture, 'failed');
      expect((await fixture.root.scheduledJobs.job(digestJob)).runs).toMatchObject([
        { instance: 'current', state: 'failed', error: 'RangeError' },
        { instance: 'released', state: 'succeeded' },
        { instance: 'released', state: 'succeeded' },
        { instance: 'released', state: 'failed', error: 'RangeError' },
      ]);
    });

    it('shows the same rows at a member that is downgraded again', async () => {
      const [first, second] = fixture.cluster.members;
      await releasePool(fixture, 12);
      await expectProgress(fixture, { applied: 0, failed: 1 });
      await switchWithCenter(releasedProgram(commit), [second], send);
      await expectSameViews(first, second);
    });
  });
}
