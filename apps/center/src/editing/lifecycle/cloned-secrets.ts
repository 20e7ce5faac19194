import {
  ConfigModelError,
  type DocumentText,
  editDocument,
  sealedTextsIn,
  secretsOf,
  valuesOf,
} from '@conclave/config-model';

/** Removes each value that is or contains a secret, as a promotion skips it. */
export function withoutSecrets(document: DocumentText): string {
  const { format, content } = document;
  const secrets = secretsOf(document);
  if (secrets.length === 0) return content;
  if (format === 'text') return '';
  try {
    return editDocument(format, content, new Map(secrets.map(({ path }) => [path, undefined])));
  } catch (error) {
    if (!(error instanceof ConfigModelError)) throw error;
    // A YAML anchor can prevent the removal. The clone cannot decrypt or release the ciphertext that stays.
    return content;
  }
}

/** The paths of the source's encrypted values for which the copy has no value, or still the source's ciphertext. */
export function uncopiedSecrets(source: DocumentText, copy: DocumentText | undefined): readonly string[] {
  const copied = copy && valuesOf(copy);
  return [...(valuesOf(source) ?? [])].flatMap(([path, value]) => {
    const ciphertexts = sealedTextsIn(value);
    if (ciphertexts.length === 0) return [];
    const own = copied?.get(path) ?? '';
    return own === '' || sealedTextsIn(own).some((text) => ciphertexts.includes(text)) ? [path] : [];
  });
}
