import {
  type ConfigValue,
  differenceOf,
  type DocumentText,
  type DocumentVersion,
  editDocument,
  exposedValues,
  type FoundSecret,
  leafChanges,
  type MergedVersion,
  type NamespaceId,
  secretsOf,
  type ValueChange,
  valuesOf,
} from '@conclave/config-model';
import { type DocumentSecrets } from '../../pipeline/keys/document-secrets.js';
import { newSecrets } from '../../pipeline/keys/namespace-cipher.js';

/**
 * Runs a merge in which a key rotation or the encryption of an unchanged value in `newer` is no competing edit.
 * The frozen value is kept then, and is encrypted if `newer` has encrypted its path.
 *
 * @param merge merges the frozen version with the one that it receives in place of `newer`.
 */
export async function mergeWithSecrets(
  documents: DocumentSecrets,
  id: NamespaceId,
  { base, newer, frozen }: Readonly<Record<'base' | 'newer' | 'frozen', DocumentVersion>>,
  merge: (newer: DocumentVersion) => MergedVersion,
): Promise<MergedVersion> {
  const competing = new Set(changesOf(base, frozen).map(({ path }) => path));
  const added = newSecrets(newer, base).filter(({ path }) => competing.has(path));
  if (added.length === 0) return merge(newer);
  const cipher = await documents.forDecrypting(id);
  const cleartextOf = (path: string, value: ConfigValue | undefined): string | undefined =>
    value === undefined || typeof value === 'object'
      ? undefined
      : (cipher.decrypt({ path, text: String(value) }) ?? String(value));
  const keepsValues = (change: ValueChange): boolean =>
    leafChanges(change).every(({ before, after }) => {
      const cleartext = cleartextOf(change.path, before);
      return (
        isAmong(added, after) && cleartext !== undefined && cleartext === cleartextOf(change.path, after)
      );
    });
  const yielding = changesOf(base, newer).filter(keepsValues);
  const content = editDocument(
    newer.format,
    newer.content,
    new Map(yielding.map(({ path, before }) => [path, before])),
  );
  const merged = merge({ ...newer, content });
  const encrypted = yielding.flatMap(({ path }) => {
    const secrets = secretsOf(newer).filter((secret) => secret.path === path);
    return exposedValues(base, secrets).size > 0 ? secrets : [];
  });
  if (exposedValues(merged, encrypted).size === 0) return merged;
  return { ...merged, content: (await documents.forEncrypting(id)).protect(merged, encrypted) };
}

function changesOf(before: DocumentText, after: DocumentText): readonly ValueChange[] {
  return differenceOf(valuesOf(before) ?? new Map(), valuesOf(after) ?? new Map());
}

function isAmong(secrets: readonly FoundSecret[], value: ConfigValue | undefined): boolean {
  return secrets.some(({ text }) => text === value);
}
