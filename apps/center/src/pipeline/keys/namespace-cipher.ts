import { Buffer } from 'node:buffer';
import { CenterError } from '@conclave/center-api';
import { decryptSealed, encryptSealed, type NamedKey } from '@conclave/client/internal';
import {
  type ConfigValue,
  dataKeyIdOf,
  type DocumentText,
  editDocument,
  exposedValues,
  type FoundSecret,
  mapSealed,
  type NamespaceId,
  parseStored,
  refText,
  sealedPlace,
  sealedTextsIn,
  secretsOf,
} from '@conclave/config-model';

/** Encrypts and decrypts the values of one namespace, for the duration of a request. */
export class NamespaceCipher {
  /** @param keys oldest first; the last one encrypts. */
  constructor(
    private readonly id: NamespaceId,
    private readonly keys: readonly NamedKey[],
  ) {}

  /** Undefined when the value was encrypted for another location, or with an unknown key. */
  decrypt({ path, text }: FoundSecret): string | undefined {
    const key = this.keys.find(({ id }) => id === dataKeyIdOf(text));
    const bytes = key && decryptSealed(key.bytes, sealedPlace(this.id, path), text);
    return bytes && Buffer.from(bytes).toString('utf8');
  }

  /**
   * Sets secrets in a document. The cleartext never reaches the editor, whose errors may quote values.
   *
   * @param existing secrets whose ciphertext is kept if path and value are the same.
   */
  write(
    document: DocumentText,
    values: ReadonlyMap<string, string>,
    existing: readonly FoundSecret[],
  ): string {
    const { format } = document;
    // Only the edited document shows how it spells a path, and which list contains it.
    const markers = [...values].map(([path, value], at) => ({ path, value, marker: `enc:v0:${at}` }));
    const edits = new Map(markers.map(({ path, marker }) => [path, marker]));
    const marked = { format, content: editDocument(format, document.content, edits) };
    const byMarker = new Map(markers.map(({ marker, value }) => [marker, value]));
    const content = this.replace(marked, (text) => byMarker.get(text), existing);
    // Quoting may differ from the original, which must not count as a change.
    const final = parseStored(format, content).values;
    const before = parseStored(format, document.content).values;
    return JSON.stringify([...final]) === JSON.stringify([...before]) ? document.content : content;
  }

  /** Encrypts for this namespace each encrypted string for which `cleartextOf` has a value. */
  replace(
    { format, content }: DocumentText,
    cleartextOf: (text: string, path: string) => string | undefined,
    existing: readonly FoundSecret[] = [],
  ): string {
    const edits = new Map<string, ConfigValue>();
    for (const [path, value] of parseStored(format, content).values) {
      if (!sealedTextsIn(value).some((text) => cleartextOf(text, path) !== undefined)) continue;
      const encrypted = mapSealed(value, (text) => {
        const cleartext = cleartextOf(text, path);
        return cleartext === undefined ? text : this.encrypt(path, cleartext, existing);
      });
      edits.set(path, encrypted);
    }
    return edits.size === 0 ? content : editDocument(format, content, edits);
  }

  /** Encrypts the cleartext that a document has at the paths of these secrets. */
  protect(document: DocumentText, secrets: readonly FoundSecret[]): string {
    return this.write(document, exposedValues(document, secrets), secrets);
  }

  private encrypt(path: string, cleartext: string, existing: readonly FoundSecret[]): string {
    const same = existing.find((secret) => secret.path === path && this.decrypt(secret) === cleartext);
    return same?.text ?? encryptSealed(this.keys.at(-1)!, sealedPlace(this.id, path), Buffer.from(cleartext));
  }
}

/** The secrets of a document that none of the earlier ones has at the same path. */
export function newSecrets(
  document: DocumentText,
  ...earlier: readonly (DocumentText | undefined)[]
): readonly FoundSecret[] {
  const secrets = secretsOf(document);
  if (secrets.length === 0) return [];
  const known = new Set(earlier.flatMap(secretsOf).map(({ path, text }) => `${text} ${path}`));
  return secrets.filter(({ path, text }) => !known.has(`${text} ${path}`));
}

export function misplacedError(id: NamespaceId, { path }: FoundSecret): CenterError {
  const message =
    `the secret at '${path}' in ${refText(id)} was encrypted for another path, namespace, environment or cluster, ` +
    `so no instance in '${id.env}' could decrypt it; nothing was changed; remove it and set it again with ` +
    '`conclave config set --secret`, or copy it with `conclave config promote --secrets`';
  return new CenterError({ code: 'invalid', message, field: 'content' });
}
