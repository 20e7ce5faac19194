import { type SecretPaths } from '../declared/secret-paths.js';
import { type DocumentText } from '../drafts/change-notes.js';
import { plainPath } from '../formats/path.js';
import { containmentTest, looksSecret } from '../pasted/likely-secrets.js';
import { type Leaf, leavesOfDocument } from './exposed-values.js';
import { isSealed } from './sealed-text.js';

/** A write to a document, with what is already known about its secrets. */
export interface DocumentWrite {
  readonly next: DocumentText;
  /** The stored versions: the draft and the current release. One that cannot be parsed has no values. */
  readonly stored: readonly DocumentText[];
  /** The paths at which every new value is a secret, or `all` for the whole document. */
  readonly declared: SecretPaths | 'all';
  /** The values that the write encrypts anyway, by path. */
  readonly encrypted: ReadonlyMap<string, string>;
}

/** Cleartext values by path, with list indexes. */
export interface NewSecrets {
  readonly declared: ReadonlyMap<string, string>;
  /** The name or the value looks like a credential, or the value contains another secret of the write. */
  readonly likely: ReadonlyMap<string, string>;
}

/** `name=value`, `name: value` or `<name>value`, within one line. */
const assignment = /(?<![\w./-])([\w.-]+)["']?[ \t]*[:=>][ \t]*["']?(?=([^\s"'<,]{1,256}))/g;

/**
 * The secrets that a write would add in cleartext. A value that is already stored is never one of them. Neither is
 * the likely secret of a key that already has one in cleartext, because that was chosen, and its readers may have no
 * app key.
 */
export function newSecretsOf({ next, stored, declared, encrypted }: DocumentWrite): NewSecrets {
  const storedLeaves = stored.flatMap(leavesOfDocument);
  const storedValues = new Set(storedLeaves.map(identityOf));
  const encryptedPaths = new Set([...encrypted.keys()].map(plainPath));
  const added = leavesOfDocument(next).filter(
    (leaf) =>
      !isSealed(leaf.text) &&
      !encryptedPaths.has(plainPath(leaf.path)) &&
      !storedValues.has(identityOf(leaf)),
  );
  const declaredLeaves = new Set(
    added.filter(({ path, text }) => declared === 'all' || declared.hides(path, text)),
  );
  const addedFields = new Set(added.map(({ field }) => field));
  const settledFields = new Set(
    storedLeaves.filter((leaf) => addedFields.has(leaf.field) && isLikely(leaf)).map(({ field }) => field),
  );
  const candidates = added.filter((leaf) => !declaredLeaves.has(leaf) && !settledFields.has(leaf.field));
  const recognized = new Set(candidates.filter(isLikely));
  const secrets = [...encrypted.values(), ...[...declaredLeaves, ...recognized].map(({ text }) => text)];
  const containsSecret = containmentTest(secrets);
  const likely = candidates.filter((leaf) => recognized.has(leaf) || containsSecret(leaf.text));
  return { declared: byPath([...declaredLeaves]), likely: byPath(likely) };
}

/** The names to which a text seems to assign a secret. It needs no parser, so it works on any text. */
export function secretAssignmentsIn(text: string): ReadonlySet<string> {
  const assignments = text.matchAll(assignment).map(([, name = '', value = '']) => ({ name, value }));
  return new Set(
    // Properties may escape the colons of a ciphertext.
    assignments
      .filter(({ name, value }) => looksSecret(name, value.replaceAll('\\', '')))
      .map(({ name }) => name),
  );
}

/** The only value of a text document has no name, so the names are in the text. */
function isLikely({ field, text }: Leaf): boolean {
  return looksSecret(field, text) || (field === '' && secretAssignmentsIn(text).size > 0);
}

function identityOf({ field, text }: Leaf): string {
  return JSON.stringify([field, text]);
}

function byPath(leaves: readonly Leaf[]): ReadonlyMap<string, string> {
  return new Map(leaves.map(({ path, text }) => [path, text]));
}
