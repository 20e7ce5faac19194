import { secretMask, type SecretPaths } from '@conclave/config-model';
import { type IndexedText } from '../index/entities/indexed-text.js';
import { hasWords } from '../index/path-words.js';
import { type DeclaredSecrets } from '../../fleet/declared/declared-secrets.js';

/** Returns a function that masks a found secret, and drops it unless its name alone has all the words. */
export function searchMask(
  declared: DeclaredSecrets,
  words: readonly string[],
): (row: IndexedText) => Promise<IndexedText | undefined> {
  const known = new Map<string, SecretPaths>();
  return async (row) => {
    const { env, app, namespace, path, text } = row;
    const id = JSON.stringify([env, app, namespace]);
    const secrets = known.get(id) ?? (await declared.of({ env, app, namespace }));
    known.set(id, secrets);
    if (text === '' || !secrets.overlaps(path)) return row;
    const name = `${app}/${namespace} ${path}`.toLowerCase();
    return hasWords(name, words) ? { ...row, text: secretMask } : undefined;
  };
}
