import { type NamespaceName } from '@conclave/center-api';
import { op } from '@conclave/client';
import {
  auditKey,
  currentKey,
  decodeCurrent,
  encodeAudit,
  encodeInstance,
  instanceKey,
} from '@conclave/config-model';
import { until } from '../../production/until.js';
import { generateDocument } from './generated-document.js';
import { env, envs, type Site, type Subject } from './site.js';

export const usual = { apps: 30, keys: 500, auditEntries: 2_000, instances: 50, locks: 100 } as const;

const keysPerApp = 20;
const documentsPerRelease = 25;
const putsPerTransaction = 100;

/** Fills a site with everything that its size has. Returns `shop/main`, the namespace that the instances run. */
export async function fillSite(site: Site): Promise<Subject> {
  await writeAuditEntries(site);
  const apps = numbered('app', site.count(usual.apps));
  await createApps(site, apps);
  const { content } = generateDocument({ seed: site.options.seed, keys: keysPerApp });
  for (const each of envs) await releaseInAll(site, each, apps, content);
  const main = await site.createSubject(site.generate(usual.keys), 'shop');
  const staged = { ...main.id, env: envs[1] };
  await site.save(staged, main.content);
  await site.release([staged]);
  await writeInstances(site, main.id);
  await Promise.all(
    numbered('invoice', site.count(usual.locks)).map((name) => site.store.locks.mutex(name).acquire()),
  );
  const isIndexed = async (): Promise<boolean> => !(await site.center.search({ text: main.path })).isIndexing;
  await until('the search index', isIndexed, { intervalMs: 200 });
  return main;
}

export function numbered(prefix: string, count: number): string[] {
  return Array.from({ length: count }, (_, at) => `${prefix}-${at}`);
}

/** Each app gets the YAML namespace `main`. */
export async function createApps({ center }: Site, apps: readonly string[]): Promise<void> {
  for (const app of apps) {
    await center.createApp({ name: app });
    await center.createNamespace(app, { name: 'main', format: 'yaml' });
  }
}

/** Releases the same document as `main` of each app. */
export async function releaseInAll(
  site: Site,
  envName: string,
  apps: readonly string[],
  content: string,
  bases: readonly string[] = [],
): Promise<void> {
  const ids = apps.map((app) => ({ env: envName, app, namespace: 'main' }));
  for (const batch of batchesOf(ids, documentsPerRelease)) {
    await Promise.all(batch.map((id) => site.save(id, content, bases)));
    await site.release(batch);
  }
}

/** Entries of the past hours, written directly to the store. */
function writeAuditEntries(site: Site): Promise<void> {
  const now = Date.now();
  const rows = Array.from({ length: site.count(usual.auditEntries) }, (_, age): [string, string] => {
    const at = now - 1_000 * age;
    const by = { kind: 'person', name: `user-${age % 20}`, verified: false } as const;
    const app = `app-${age % site.count(usual.apps)}`;
    const row = encodeAudit({ at, by, action: 'draft-discarded', env, app, namespace: 'main' });
    return [auditKey(at, '00000000'), row];
  });
  return putAll(site, rows);
}

/** Reports without processes, written directly to the store. */
async function writeInstances(site: Site, id: NamespaceName): Promise<void> {
  const { release, sha256 } = decodeCurrent((await site.store.kv.get(currentKey(id)))!.text);
  const report = encodeInstance({
    sdk: '0.6.0',
    labels: { zone: 'eu-west-1a' },
    address: '10.20.30.40',
    startedAt: Date.now(),
    namespaces: new Map([[`${id.app}/${id.namespace}`, { state: 'applied', release, sha256 }]]),
  });
  const names = numbered('pod', site.count(usual.instances));
  await putAll(
    site,
    names.map((instance) => [instanceKey({ env, app: id.app, instance }), report]),
  );
}

async function putAll({ store }: Site, rows: readonly (readonly [string, string])[]): Promise<void> {
  for (const batch of batchesOf(rows, putsPerTransaction)) {
    const puts = batch.map(([key, value]) => op.put(key, value));
    await store.kv
      .txn()
      .do(...puts)
      .commit();
  }
}

function batchesOf<Item>(items: readonly Item[], size: number): Item[][] {
  return [...Map.groupBy(items, (_, at) => Math.floor(at / size)).values()];
}
