import { CenterClient } from '@conclave/center-api';

const env = 'prod';
const defaults = { app: 'platform', namespace: 'defaults' };
const billing = { app: 'shop', namespace: 'billing' };

/** The password of every user. */
export const password = 'a-password-for-tests';

/** Without a user, the client is anonymous. */
export function centerOf({ url }: { readonly url: string }, name?: string): CenterClient {
  const user = name === undefined ? undefined : { name, password };
  return new CenterClient({ url, author: { kind: 'person', name: name ?? 'Ann' }, user });
}

/** Stores catalogue rows, a group release with inheritance, and an unreleased draft. */
export async function fillCenter(center: CenterClient): Promise<void> {
  await center.createEnv({ name: env, isProduction: true });
  await center.createApp({ name: 'platform' });
  await center.createApp({ name: 'shop', description: '商店' });
  await center.createNamespace('platform', { name: 'defaults', format: 'yaml', isPublic: true });
  await center.createNamespace('shop', { name: 'billing', description: 'Invoices' });
  await center.saveDraft({ env, ...defaults }, { content: 'region: eu\n', seen: '0' });
  const content = '# Retries\nretry:\n  max: 3\n';
  await center.saveDraft({ env, ...billing }, { content, extends: ['platform/defaults'], seen: '0' });
  await center.release({ env, documents: [defaults, billing], comment: 'First' });
  await center.editDraft({ env, ...billing }, { set: { 'retry.max': 4 } });
}
