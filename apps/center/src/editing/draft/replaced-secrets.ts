import { CenterError } from '@conclave/center-api';
import {
  type DocumentText,
  exposedValues,
  type FoundSecret,
  type NamespaceId,
  parseStored,
  PathSelection,
  plainPath,
  secretsOf,
  valueAt,
  valuesOf,
} from '@conclave/config-model';
import { type DocumentSecrets } from '../../pipeline/keys/document-secrets.js';

/** A misspelled path fails the request, because the intended value would otherwise be stored in cleartext. */
export function chosenValues(next: DocumentText, paths: readonly string[]): ReadonlyMap<string, string> {
  if (paths.length === 0) return new Map();
  const invalid = (problem: string, remedy: string): CenterError =>
    new CenterError({
      code: 'invalid',
      message: `${problem}; nothing was saved; ${remedy}`,
      field: 'encrypt',
    });
  // The parser's own error may quote a secret.
  if (valuesOf(next) === undefined)
    throw invalid(
      'the text has a syntax error, so its values cannot be encrypted',
      'correct the syntax first',
    );
  const { values, tree } = parseStored(next.format, next.content);
  const selection = new PathSelection(paths, [values]);
  // A list item is not a value of its own, so only the tree has it.
  const missing = paths.find(
    (path) => selection.unknown.includes(plainPath(path)) && valueAt(tree, path) === undefined,
  );
  if (missing !== undefined) throw invalid(`there is no value to encrypt at '${missing}'`, 'check the path');
  const selected = [...values.keys()].filter((path) => selection.has(path));
  return exposedValues(
    next,
    [...paths, ...selected].map((path) => ({ path })),
  );
}

/**
 * A ciphertext is bound to the spelling of its path. An imported file may have dotted keys where the draft nests
 * them, so the secrets that it keeps are encrypted again.
 */
export async function withRespelledSecrets(
  documents: DocumentSecrets,
  id: NamespaceId,
  next: DocumentText,
  secrets: readonly FoundSecret[],
): Promise<string> {
  const known = new Map(secrets.map((secret) => [secret.text, secret]));
  const originalOf = (text: string, path: string): FoundSecret | undefined => {
    const secret = known.get(text);
    return secret && secret.path !== path && plainPath(secret.path) === plainPath(path) ? secret : undefined;
  };
  if (!secretsOf(next).some(({ text, path }) => originalOf(text, path) !== undefined)) return next.content;
  const cipher = await documents.forEncrypting(id);
  const cleartextOf = (text: string, path: string): string | undefined => {
    const original = originalOf(text, path);
    return original && cipher.decrypt(original);
  };
  return cipher.replace(next, cleartextOf, secrets);
}
