import { createHash } from 'node:crypto';
import { type CenterClient } from '@conclave/center-api';
import { type ConclaveClient } from '@conclave/client';
import { encodeInstance, formatRef, instanceKey } from '@conclave/config-model';

export interface CenterSize {
  readonly apps: number;
  readonly instancesPerApp: number;
  readonly releases: number;
}

export const env = 'prod';
export const large = { env, app: 'app0', namespace: 'large' };

const documentBytes = 100_000;
const parallelApps = 10;

/** Every app gets one namespace and its instances. The newest releases are all of one large document. */
export async function fillLargeCenter(
  center: CenterClient,
  client: ConclaveClient,
  size: CenterSize,
): Promise<void> {
  await center.createEnv({ name: env });
  let next = 0;
  const work = async (): Promise<void> => {
    while (next < size.apps) await addApp(center, client, `app${next++}`, size.instancesPerApp);
  };
  await Promise.all(Array.from({ length: parallelApps }, work));
  await center.createNamespace(large.app, { name: large.namespace });
  for (let release = 0; release < size.releases; release += 1) {
    await center.saveDraft(large, { content: largeDocument(release), seen: '0' });
    await center.release({ env, documents: [{ app: large.app, namespace: large.namespace }] });
  }
  // Without a draft, the release page is empty.
  await center.saveDraft(large, { content: largeDocument(size.releases), seen: '0' });
}

async function addApp(
  center: CenterClient,
  client: ConclaveClient,
  app: string,
  instances: number,
): Promise<void> {
  const ref = { app, namespace: 'main' };
  const content = Array.from({ length: 20 }, (_, key) => `key${key}: ${app}.example\n`).join('');
  await center.createApp({ name: app });
  await center.createNamespace(app, { name: ref.namespace });
  await center.saveDraft({ env, ...ref }, { content, seen: '0' });
  await center.release({ env, documents: [ref] });
  const sha256 = createHash('sha256').update(content).digest('hex');
  const namespaces = new Map([
    [formatRef(ref), { state: 'applied', release: 1n, sha256, source: 'live' } as const],
  ]);
  for (let at = 0; at < instances; at += 1) {
    const row = { sdk: '1', labels: { zone: 'a' }, address: `10.0.0.${at}`, startedAt: 1, namespaces };
    await client.kv.put(instanceKey({ env, app, instance: `${app}-${at}` }), encodeInstance(row));
  }
}

/** Each release changes five values. */
function largeDocument(release: number): string {
  let text = '';
  for (let key = 0; text.length < documentBytes; key += 1) {
    const version = Math.floor(key / 5) <= release ? 'new' : 'old';
    text += `${key % 50 === 0 ? `section${key}:\n` : ''}  setting${key}: ${version}-service-${key}.example\n`;
  }
  return text;
}
