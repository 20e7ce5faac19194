import { createHash } from 'node:crypto';
import {
  type AppliedRelease,
  declaredRowKey,
  encodeDeclared,
  encodeInstance,
  instanceKey,
  publicationRows,
} from '@conclave/config-model';
import { jobRecord, jobRun } from '../../apps/center/src/testing/job-records.js';
import { encodeMessage } from '../../libs/client/src/services/message.js';
import { type Activity } from './example.js';
import { common } from './world.js';

/** Starts an instance that reads config, queues for a lock and for leadership, and registers a service. */
export function startInstance(suffix: string): Activity {
  return {
    title: 'start an instance',
    run: async (world, { name, env, app, namespace, instance }) => {
      const instanceId = instance + suffix;
      const config = { app, env, instanceId, report: true, environment: {} };
      const client = world.client({ scope: 'app', config });
      for (const read of [`${app}/${namespace}`, `${common.app}/${common.namespace}`]) {
        client.config.document$(read).subscribe({ error: () => undefined });
      }
      await client.services.register(`${name}-web`, { id: instanceId, address: `http://${instanceId}` });
      // These wait in their queues until the client closes.
      client.locks
        .mutex(`${name}-job`, { value: instanceId })
        .acquire()
        .catch(() => undefined);
      await world.fake.settle();
      client.elections
        .election(`${name}-leader`, { value: instanceId })
        .campaign()
        .catch(() => undefined);
    },
  };
}

/** Any application can write its own report, and name any namespace in it. */
export const reportForeignNamespace: Activity = {
  title: "report an instance that claims to read the other team's namespace",
  run: async ({ store }, own, other) => {
    // Alpha would rightly see a reader of its own namespace.
    if (own.name !== 'alpha') return;
    const applied: AppliedRelease = { state: 'applied', release: 1n, sha256: '' };
    const namespaces = new Map([[`${other.app}/${other.namespace}`, applied]]);
    const row = encodeInstance({ sdk: '0.6.0', labels: {}, address: undefined, namespaces });
    await store.kv.put(instanceKey({ env: own.env, app: own.app, instance: `${own.name}-curious` }), row);
  },
};

/** Earlier versions allowed links to another app's private namespace. */
export const writePrivateLink: Activity = {
  title: 'write a release that extends a private namespace of another app',
  run: async ({ store, fake }, { name, env, app, namespace, base }) => {
    const content = `old: ${name}\n`;
    const sha256 = createHash('sha256').update(content).digest('hex');
    const id = { env, app: `${name}-old`, namespace };
    const document = { id, number: 1n, basedOn: 0n, format: 'yaml', content, sha256 } as const;
    const about = { author: name, comment: '', createdAt: fake.clock.wall() };
    const rows = publicationRows([{ ...document, extends: [{ app, namespace: base }] }], about);
    for (const { key, value } of rows) await store.kv.put(key, value);
  },
};

/** The team's build declares a key in its own namespace and a secret one in the public namespace. */
export const declareKeys: Activity = {
  title: 'declare the keys of a build',
  run: async ({ store, fake }, { name, env, app, namespace }) => {
    const namespaces = new Map([
      [`${app}/${namespace}`, { keys: [{ path: `${name}-key` }], isOpen: true }],
      [
        `${common.app}/${common.namespace}`,
        { keys: [{ path: name === 'beta' ? 'region' : 'zone', secret: true }], isOpen: true },
      ],
    ]);
    const row = encodeDeclared({ reportedAt: Math.floor(fake.clock.wall()), namespaces });
    await store.kv.put(declaredRowKey(env, app, `${name}-build`), row);
  },
};

/** Any application can write its own records, and name another app in them. */
export const recordJobs: Activity = {
  title: 'record two scheduled jobs, of which one has failed',
  run: async ({ store, fake }, { name, env, scope }, other) => {
    const now = fake.clock.wall();
    const failed = { env, app: other.app, entries: [jobRun('failed', now, { instance: `${name}-pod` })] };
    await store.kv.put(`${scope}schedules/${name}-report/record`, jobRecord(now, failed));
    await store.kv.put(`${scope}schedules/${name}-retired/record`, jobRecord(now));
  },
};

export const publishMessages: Activity = {
  title: 'publish an expired message and a current one',
  run: async ({ store }, { name, scope }) => {
    for (const [id, keepUntilMs] of [1, Number.MAX_SAFE_INTEGER].entries())
      await store.kv.put(
        `${scope}topics/${name}-news/messages/${id}`,
        encodeMessage(keepUntilMs, Buffer.from(name)),
      );
  },
};

export const startWebhookReceiver: Activity = {
  title: 'start a webhook receiver',
  run: async (world, own) => {
    own.webhookUrl = await world.webhookUrl();
  },
};

/** Only alpha waits, because beta must not move the clock. */
export const holdLocks: Activity = {
  title: 'hold the locks for a long time',
  run: async ({ fake }, { name }) => {
    if (name === 'alpha') await fake.advance('310s');
  },
};
