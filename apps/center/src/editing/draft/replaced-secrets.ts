import { CenterError, type DraftDocument } from '@conclave/center-api';
import {
  type DocumentText,
  exposedValues,
  type FoundSecret,
  parseStored,
  PathSelection,
  plainPath,
  secretsOf,
  valueAt,
  valuesOf,
  valuesOverSecrets,
  valuesToEncrypt,
  type NamespaceRef,
} from '@conclave/config-model';
import { currentText, type DocumentSecrets } from '../../pipeline/keys/document-secrets.js';
import { type StoredNamespace } from '../../platform/namespace/stored-namespace.js';

export interface DraftChange {
  readonly stored: StoredNamespace;
  /** The draft, or the current release if there is no draft. */
  readonly before: DocumentText;
  readonly next: DocumentText;
  /** The bases of `next`. */
  readonly bases: readonly NamespaceRef[];
  /** The paths that an edit sets. */
  readonly setPaths?: readonly string[];
  readonly cleartext: boolean | undefined;
  /** The paths that the request asks to encrypt. */
  readonly encrypt: readonly string[] | undefined;
}

export interface ProtectedText {
  readonly content: string;
  /** The paths that were encrypted although the request did not name them. */
  readonly encrypted: readonly string[];
}

/**
 * Encrypts the values that the request names, and the plain values that replace secrets unless it asks for cleartext.
 *
 * @throws CenterError (rejects) `invalid` when a syntax error prevents that, or a named path has no value.
 */
export async function encryptReplacedSecrets(
  documents: DocumentSecrets,
  change: DraftChange,
): Promise<ProtectedText> {
  const { stored, before, setPaths, cleartext } = change;
  const chosen = chosenValues(change.next, change.encrypt ?? []);
  const current = currentText(stored);
  const secrets = [...secretsOf(before), ...secretsOf(current)];
  const others = [...(await documents.nearbyWithSecrets(stored.id, change.bases)), ...unmergedDraft(change)];
  if (secrets.length + others.length + chosen.size === 0)
    return { content: change.next.content, encrypted: [] };
  const next = { ...change.next, content: await withRespelledSecrets(documents, change, secrets) };
  if (cleartext !== true && valuesOf(next) === undefined)
    checkInvalidText(change, secrets, others.flatMap(secretsOf));
  const replacing =
    cleartext === true
      ? []
      : [...valuesOverSecrets(next, before, others), ...valuesToEncrypt(next, before, current, setPaths)];
  const values = new Map([...replacing, ...chosen]);
  if (values.size === 0) return { content: next.content, encrypted: [] };
  const cipher = await documents.forEncrypting(stored.id);
  const encrypted = [...values.keys()].filter((path) => !chosen.has(path));
  return { content: cipher.write(next, values, secrets), encrypted };
}

/** A newer release or a rollback can remove a secret from the merged draft, although its editor last saw one there. */
function unmergedDraft({ stored, before }: DraftChange): readonly DocumentText[] {
  const row = stored.draft?.row;
  return row === undefined || row.content === before.content || secretsOf(row).length === 0 ? [] : [row];
}

/** A misspelled path fails the request, because the intended value would otherwise be stored in cleartext. */
function chosenValues(next: DocumentText, paths: readonly string[]): ReadonlyMap<string, string> {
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

export function withEncryptedPaths(draft: DraftDocument, encrypted: readonly string[]): DraftDocument {
  return encrypted.length === 0 ? draft : { ...draft, encrypted };
}

/**
 * A ciphertext is bound to the spelling of its path. An imported file may have dotted keys where the draft nests
 * them, so the secrets that it keeps are encrypted again.
 */
async function withRespelledSecrets(
  documents: DocumentSecrets,
  { stored, next }: DraftChange,
  secrets: readonly FoundSecret[],
): Promise<string> {
  const known = new Map(secrets.map((secret) => [secret.text, secret]));
  const originalOf = (text: string, path: string): FoundSecret | undefined => {
    const secret = known.get(text);
    return secret && secret.path !== path && plainPath(secret.path) === plainPath(path) ? secret : undefined;
  };
  if (!secretsOf(next).some(({ text, path }) => originalOf(text, path) !== undefined)) return next.content;
  const cipher = await documents.forEncrypting(stored.id);
  const cleartextOf = (text: string, path: string): string | undefined => {
    const original = originalOf(text, path);
    return original && cipher.decrypt(original);
  };
  return cipher.replace(next, cleartextOf, secrets);
}

/**
 * A text that cannot be parsed has no paths. It probably replaces a secret if it has the name without the ciphertext,
 * unless the previous text already did.
 *
 * @param nearby the secrets of bases and rollouts. The error omits their paths, because a base can be private.
 */
function checkInvalidText(
  { before, next }: DraftChange,
  own: readonly FoundSecret[],
  nearby: readonly FoundSecret[],
): void {
  const [wasReplaced, isReplaced] = [replacementTest(before.content), replacementTest(next.content)];
  const replaced = [...own, ...nearby].find((secret) => isReplaced(secret) && !wasReplaced(secret));
  if (replaced === undefined) return;
  const place = own.includes(replaced) ? `at '${replaced.path}'` : `named '${nameOf(replaced)}'`;
  const message = `the text has a syntax error, so a new value for the secret ${place} cannot be encrypted; nothing was saved; correct the syntax first`;
  throw new CenterError({ code: 'invalid', message, field: 'content' });
}

/** Returns a test of whether a text has a secret's name without its ciphertext. */
function replacementTest(content: string): (secret: FoundSecret) => boolean {
  const names = new Set(content.split(/[\s"':=.,{}[\]]+/));
  // Properties may escape the colons of the prefix.
  return (secret) => names.has(nameOf(secret)) && !content.includes(secret.text.split(':').at(-1)!);
}

function nameOf({ path }: FoundSecret): string {
  return plainPath(path).split('.').at(-1)!;
}
