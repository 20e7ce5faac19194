import { type Actor } from '@conclave/config-model';

/**
 * The header that names the author, which every write request must have. Browsers send it across origins only after a
 * CORS preflight, so it also protects against cross-site request forgery.
 */
export const authorHeader = 'conclave-author';

/** Encodes an author for the header, for example as `person Ann%20B`. */
export function formatAuthor({ kind, name }: Pick<Actor, 'kind' | 'name'>): string {
  return `${kind} ${encodeURIComponent(name)}`;
}

/** Decodes the header; undefined when it is malformed. */
export function parseAuthor(text: string): Pick<Actor, 'kind' | 'name'> | undefined {
  const [, kind, encoded = ''] = /^(person|program) (\S{1,600})$/.exec(text) ?? [];
  if (kind !== 'person' && kind !== 'program') return undefined;
  try {
    const name = decodeURIComponent(encoded).trim();
    return name === '' || name.length > longestName || /\p{Cc}/u.test(name) ? undefined : { kind, name };
  } catch {
    return undefined;
  }
}

const longestName = 100;
