import {
  ConfigModelError,
  decodeNamespace,
  decodeRelease,
  type DocumentText,
  editDocument,
  exposedValues,
  type FoundSecret,
  type NamespaceId,
  namespaceKey,
  secretsOf,
} from '@conclave/config-model';
import { releasesPrefix } from '../../platform/namespace/stored-namespace.js';
import { type StoreClient } from '../../platform/runtime/runtime.js';

/** The earlier releases of a public namespace that other teams could view while they were current. */
export interface PublicPast {
  /** The release that was current when the namespace last became public. */
  readonly from: bigint;
  /** Those of the current release. */
  readonly secrets: readonly FoundSecret[];
}

/** It counts as encrypted, so it is masked and never copied. */
const withheld = 'enc:v0:withheld';

/** Undefined for a private namespace, and when only the current release has been public. */
export async function readPublicPast(
  { kv }: Pick<StoreClient, 'kv'>,
  id: NamespaceId,
  current: DocumentText | undefined,
): Promise<PublicPast | undefined> {
  const entry = await kv.get(namespaceKey(id));
  const row = entry === null ? undefined : decodeNamespace(entry.text);
  if (entry === null || row?.public !== true) return undefined;
  const minCreateRevision = BigInt(row.publicSince ?? entry.modRevision) + 1n;
  const { entries } = await kv.range(releasesPrefix(id), { prefix: true, keysOnly: true, minCreateRevision });
  const first = entries.find(({ lease }) => lease === 0n);
  const release = first && (await kv.get(first.key));
  return release ? { from: decodeRelease(release.text).basedOn, secrets: secretsOf(current) } : undefined;
}

/** The text without the values that the owner has encrypted since. Undefined when they cannot be separated. */
export function publicContent(document: DocumentText, { secrets }: PublicPast): string | undefined {
  const edits = new Map([...exposedValues(document, secrets).keys()].map((path) => [path, withheld]));
  try {
    return edits.size === 0 ? document.content : editDocument(document.format, document.content, edits);
  } catch (error) {
    if (error instanceof ConfigModelError) return undefined;
    throw error;
  }
}
