import {
  ConfigModelError,
  type ConfigValue,
  type EffectiveDocument,
  mapSealed,
  mergeTrees,
  parseRef,
  sealedTextsIn,
  unflatten,
} from '@conclave/config-model';
import { type ValueOrigin } from '../model/document-view.js';
import { type SecretKeys } from '../model/secret-keys.js';

/** Opens the sealed values of a document. */
export interface SecretOpening {
  readonly keys: SecretKeys;
  readonly env: string;
  /** The namespace of the document as `app/namespace`, for values whose origin names no namespace. */
  readonly name: string;
}

/**
 * Returns the document with its sealed values in clear, and marks their origins as `secret`. A value that
 * comes from a public namespace was sealed for its location there, and is opened with that location.
 *
 * @throws ConfigModelError `invalid-secret` that lists every value that cannot be opened.
 */
export function openedDocument(
  document: EffectiveDocument<ValueOrigin>,
  opening: SecretOpening,
): EffectiveDocument<ValueOrigin> {
  const hasSecrets = [...document.values.values()].some(containsSealed);
  if (!hasSecrets) return document;
  const values = new Map(document.values);
  const origins = new Map(document.origins);
  const refused: string[] = [];
  for (const [path, value] of document.values) {
    if (!containsSealed(value)) continue;
    const origin = document.origins.get(path);
    const id = { ...parseRef(origin?.namespace ?? opening.name), env: opening.env };
    try {
      // The value was sealed for the path as the document spells it.
      const place = { id, path: document.written?.get(path) ?? path };
      values.set(
        path,
        mapSealed(value, (text) => opening.keys.open(text, place)),
      );
      if (origin !== undefined) origins.set(path, { ...origin, secret: true });
    } catch (error) {
      if (!(error instanceof ConfigModelError)) throw error;
      refused.push(`'${path}' cannot be decrypted: ${error.message}`);
    }
  }
  if (refused.length > 0) throw new ConfigModelError('invalid-secret', refused.join('; '));
  const tree = document.format === 'text' ? {} : mergeTrees({}, unflatten(values));
  return { format: document.format, values, origins, tree };
}

function containsSealed(value: ConfigValue): boolean {
  return sealedTextsIn(value).length > 0;
}
