import { CenterClient } from '@conclave/center-api';
import { configClass } from '@conclave/client';
import { type CenterFixture } from '../center-fixture.js';

const pods = 12;

const namespaces = {
  'shop/billing': {
    description: 'Retries, limits and texts of invoices',
    values: {
      'retry.max': 3,
      'retry.backoff': '200ms',
      'limits.perMinute': 600,
      'invoice.due': 30,
      'invoice.footer':
        'Thank you for your order. Questions? Write to billing@shop.example or call us on weekdays.',
      'partners.allowed': ['north-logistics', 'south-logistics', 'express'],
    },
  },
  'shop/mail': {
    description: 'Who sends mail, and how fast',
    values: { from: 'noreply@shop.example', 'smtp.host': 'mail.internal', 'smtp.retry': true },
  },
  'shop/limits': { description: '', values: { perSecond: 20 } },
  'platform/database-connections': {
    description: 'Shared by all services that read orders',
    values: { host: 'db-1.internal', 'pool.max': 20 },
  },
} as const;

/** A config class that refuses values above `max`. */
function billingClass(max: number) {
  return configClass<{ readonly max: number }>({
    name: 'Billing',
    namespace: 'billing',
    properties: { max: { path: 'retry.max', default: 1 } },
    validate: ({ max: given }) =>
      typeof given === 'number' && given <= max
        ? { value: { max: given } }
        : { violations: [`must not be greater than ${max}`] },
  });
}

/**
 * Fills a store with typical data of a small team: releases, drafts, running instances, and one instance that
 * refuses a release.
 */
export async function fillExample(fixture: CenterFixture): Promise<void> {
  const center = (name: string): CenterClient =>
    new CenterClient({ url: fixture.url, author: { kind: 'person', name } });
  const [ann, li] = [center('Ann'), center('Li')];
  await ann.createEnv({ name: 'prod', isProduction: true });
  await ann.createEnv({ name: 'dev' });
  await ann.createApp({ name: 'shop', description: 'Orders, invoices and mail' });
  await li.createApp({ name: 'platform', description: 'What all services share' });
  for (const [ref, { description, values }] of Object.entries(namespaces)) {
    const [app = '', namespace = ''] = ref.split('/');
    const author = app === 'shop' ? ann : li;
    await author.createNamespace(app, { name: namespace, description, isPublic: app === 'platform' });
    for (const env of ['dev', 'prod']) {
      await author.editDraft({ env, app, namespace }, { set: values });
      const documents = [{ app, namespace }];
      await author.release({ env, documents, comment: env === 'prod' ? `First values of ${namespace}` : '' });
    }
  }
  await startInstances(fixture);
  const billing = { env: 'prod', app: 'shop', namespace: 'billing' };
  await li.editDraft(billing, { set: { 'retry.max': 5 }, remove: ['invoice.due'] });
  const comment = 'More retries for the new payment provider, which answers late in the evening';
  const reason = 'the last pod has an old build';
  await li.release({
    env: 'prod',
    documents: [{ app: 'shop', namespace: 'billing' }],
    comment,
    preflight: { override: reason },
    skipRollback: reason,
  });
  await ann.editDraft(billing, { set: { 'retry.backoff': '500ms', 'invoice.due': 14 } });
  await ann.editDraft({ ...billing, namespace: 'mail' }, { set: { 'smtp.host': 'mail-2.internal' } });
}

async function startInstances(fixture: CenterFixture): Promise<void> {
  const numbers = Array.from({ length: pods }, (_, at) => at + 1);
  await Promise.all(
    numbers.map(async (number) => {
      const labels = { zone: number % 2 === 0 ? 'a' : 'b', version: '2.4.1' };
      const identity = { app: 'shop', env: 'prod', instanceId: `billing-6d5f7c9b8-${number}`, labels };
      const client = fixture.client({
        config: { ...identity, cache: false, environment: {} },
        // Warnings are expected: one instance refuses a release, and all of them lose the store.
        onWarning: () => undefined,
      });
      await client.config.ref(billingClass(number === pods ? 4 : 10));
    }),
  );
}
