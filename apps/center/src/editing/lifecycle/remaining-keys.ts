import { type RemainingKeys } from '@conclave/center-api';
import { scopeOfKey, scopesRoot } from '@conclave/config-model';
import { recordKeysBelow } from '../../fleet/scheduled-jobs/schedule-scopes.js';
import { type StoreClient } from '../../platform/runtime/runtime.js';
import { rangesOf } from './object-keys.js';

const listedMax = 100;

/** The result is the same before and after the app's purge. */
export async function remainingKeysOf(client: StoreClient, app: string): Promise<RemainingKeys> {
  const keys: string[] = [];
  const prefixes = new Set<string>();
  let count = 0;
  for (const { key: prefix } of await rangesOf(client, scopesRoot, { kind: 'app', app })) {
    // Users paste the prefixes into a shell, so they must consist of encoded names.
    if (scopeOfKey(prefix) === undefined) continue;
    const purged = new Set(await recordKeysBelow(client, prefix));
    for await (const page of client.kv.pages(prefix, { prefix: true, keysOnly: true })) {
      const remaining = page.filter(({ key, lease }) => lease === 0n && !purged.has(key));
      keys.push(...remaining.slice(0, listedMax - keys.length).map(({ key }) => key));
      count += remaining.length;
      if (remaining.length > 0) prefixes.add(prefix);
    }
  }
  return { count, keys, prefixes: [...prefixes] };
}

/** For the audit entry, which is the only output of a scheduled purge. */
export function remainingDetail({ count, prefixes }: RemainingKeys): { readonly detail?: string } {
  if (count === 0) return {};
  return { detail: `${count === 1 ? '1 key remains' : `${count} keys remain`} in ${prefixes.join(', ')}` };
}
