import { CenterError } from '@conclave/center-api';
import { type ConclaveClient } from '@conclave/client';
import { decodeNamespace, formatRef, namespaceKey, type NamespaceRef, refText } from '@conclave/config-model';
import { type StoredNamespace } from './stored-namespace.js';

type Client = Pick<ConclaveClient, 'kv'>;

/** Reads the store and not the cached rows, so that making a namespace private takes effect at once. */
async function isPublic({ kv }: Client, ref: NamespaceRef): Promise<boolean> {
  const entry = await kv.get(namespaceKey(ref));
  return entry !== null && decodeNamespace(entry.text).public;
}

function distinct(refs: readonly NamespaceRef[]): readonly NamespaceRef[] {
  return [...new Map(refs.map((ref) => [formatRef(ref), ref])).values()];
}

export async function publicOnly(
  client: Client,
  refs: readonly NamespaceRef[],
): Promise<readonly NamespaceRef[]> {
  const found: NamespaceRef[] = [];
  for (const ref of distinct(refs)) if (await isPublic(client, ref)) found.push(ref);
  return found;
}

/**
 * Rejects a new link to another app's namespace unless that namespace is public. The links of the current release
 * stay valid, because running instances depend on them. A private and a missing namespace get the same error, so
 * that it does not reveal other teams' names.
 *
 * @throws CenterError `invalid` (rejects).
 */
export async function checkExtends(
  client: Client,
  { id, current }: StoredNamespace,
  bases: readonly NamespaceRef[],
): Promise<void> {
  const existing = new Set(current?.row.extends.map(formatRef));
  for (const base of distinct(bases)) {
    if (base.app === id.app || existing.has(formatRef(base)) || (await isPublic(client, base))) continue;
    const message =
      `${refText(id)} cannot extend ${refText(base)}, which is not a public namespace; nothing was changed; ` +
      'ask its owner to make it public, or remove it from the extended namespaces';
    throw new CenterError({ code: 'invalid', message, field: 'extends' });
  }
}
