import { once } from 'node:events';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { type ClientWarning } from '@conclave/client';
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import { repositoryRoot } from '../../members/member-process.js';
import { password, rootAuth, useFixture } from '../behavior-fixture.js';

const env = 'dev';
const fixture = useFixture();
const center = fixture.api;

async function release(app: string, namespace: string, bases: string[] = []): Promise<void> {
  await center.saveDraft(
    { env, app, namespace },
    { content: `${namespace}: 1\n`, seen: '0', extends: bases },
  );
  await center.release({ env, documents: [{ app, namespace }] });
}

beforeAll(async () => {
  await center.createEnv({ name: env });
  for (const app of ['base', 'shop', 'jobs']) await center.createApp({ name: app });
  for (const [app, name, ...bases] of [
    ['base', 'internal'],
    ['base', 'team', 'base/internal'],
    ['shop', 'main', 'base/team'],
    ['jobs', 'main'],
  ]) {
    await center.createNamespace(app, { name, isPublic: name === 'team' });
    await release(app, name, bases);
  }
});

it('a worker thread has its own instance row, and leaves that of the main thread when it closes', async () => {
  const config = { app: 'jobs', env, cache: false } as const;
  const client = fixture.client({ config });
  client.config.document$('main').subscribe();
  const names = async () => (await center.instances(env, 'jobs')).map(({ instance }) => instance);
  await expect.poll(names).toHaveLength(1);
  const before = await names();
  const source = `
    const { parentPort, workerData } = require('node:worker_threads');
    const client = require(workerData.sdk).createClient(workerData.options);
    client.config.document$('main').subscribe();
    parentPort.once('message', () => client.close());`;
  const sdk = join(repositoryRoot, 'libs/client/dist/index.js');
  const options = { endpoints: [fixture.member.address], config };
  const worker = new Worker(source, { eval: true, execArgv: [], workerData: { sdk, options } });
  onTestFinished(async () => void (await worker.terminate()));
  await expect.poll(names).toHaveLength(2);
  worker.postMessage('close');
  await once(worker, 'exit');
  await expect.poll(names).toEqual(before);
  await client.close();
});

it('an instance reports a base that it may not read, but not the private base of that base', async () => {
  await center.createAdministrator({ password });
  const { name, token } = await center.createAppToken({ app: 'shop', env, rights: [] });
  await center.enableAuthentication({ mayShutOut: 10 });
  const root = fixture.as('root');
  const auth = { username: name, password: token.slice(name.length + 1) };
  async function start(instanceId: string) {
    const warnings: ClientWarning[] = [];
    const trees: unknown[] = [];
    const config = { app: 'shop', env, instanceId, cache: false } as const;
    const client = fixture.client({ auth, config, onWarning: (warning) => void warnings.push(warning) });
    client.config.document$('main').subscribe(({ tree }) => trees.push(tree));
    const find = async () =>
      (await root.instances(env, 'shop')).find(({ instance }) => instance === instanceId);
    await expect.poll(find).toBeDefined();
    return { trees, warnings: warnings.map(({ code }) => code), report: (await find())?.namespaces[0] };
  }

  const complete = await start('complete');
  expect(complete).toMatchObject({ trees: [{ team: 1, main: 1 }], warnings: [] });
  expect(complete.report?.error).toBeUndefined();

  const admin = fixture.client({ auth: rootAuth });
  const base = `/conclave/config/${env}/base/team`;
  const range = { key: Buffer.from(`${base}/`), range_end: Buffer.from(`${base}0`) };
  await admin.cluster.call('roleRevokePermission', { role: name, ...range });
  expect(await start('incomplete')).toMatchObject({
    trees: [],
    warnings: ['release-rejected'],
    report: {
      state: 'rejected',
      error: expect.stringContaining('its base base/team cannot be read') as string,
    },
  });
});
