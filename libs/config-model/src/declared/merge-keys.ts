import { type DeclaredKey } from './declared-row.js';
import { segmentsOf } from './path-patterns.js';
import { SecretPaths } from './secret-paths.js';

/**
 * One key per path, sorted. The first declaration takes precedence, but any secret flag counts. A default that may
 * contain a secret is dropped.
 */
export function mergeKeys(
  keys: readonly DeclaredKey[],
  moreSecrets: readonly string[] = [],
): readonly DeclaredKey[] {
  const flagged = [...keys.filter(({ secret }) => secret === true).map(({ path }) => path), ...moreSecrets];
  const secrets = new SecretPaths(flagged);
  const nameOf = (path: string): string => segmentsOf(path).join('.');
  const secretNames = new Set(flagged.map(nameOf));
  const merged = new Map<string, DeclaredKey>();
  for (const { path, type, default: initial } of keys) {
    const name = nameOf(path);
    if (merged.has(name)) continue;
    merged.set(name, {
      path,
      ...(type && { type }),
      ...(initial === undefined || secrets.overlaps(path) ? {} : { default: initial }),
      ...(secretNames.has(name) && { secret: true }),
    });
  }
  return [...merged.values()].sort((a, b) => (a.path < b.path ? -1 : 1));
}
