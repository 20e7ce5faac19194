import { CenterError } from '@conclave/center-api';

/** A shorter prefix would too easily select another object after a typing error. */
const idPrefixMin = 4;

/**
 * The object whose ID is `prefix`, or begins with it.
 *
 * @param candidates only those that the caller can view, so that another team's IDs make no prefix ambiguous.
 * @throws CenterError `invalid` if several match.
 */
export function findByIdPrefix<T extends { readonly id: string }>(
  candidates: readonly T[],
  prefix: string,
): T | undefined {
  const matches = prefix.length < idPrefixMin ? [] : candidates.filter(({ id }) => id.startsWith(prefix));
  if (matches.length <= 1) return matches[0];
  const ids = matches.slice(0, 5).map(({ id }) => id);
  const message = `several IDs begin with '${prefix}' (${ids.join(', ')}); nothing was changed; use a longer prefix`;
  throw new CenterError({ code: 'invalid', field: 'id', message });
}
