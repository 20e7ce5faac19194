import { type KeyRight } from '@conclave/center-api';
import {
  type Coordination,
  escapeScopedName,
  parseScopedKey,
  unescapeScopedName,
} from '@conclave/config-model';

/** `<scope>locks/<name>/`, for the kinds of names that applications compute from IDs. */
const queueFolder = /^(.*\/)?(locks|rwlocks|elections)\/([^/]+)\/$/s;

/** The permissions for the names that instances declare at startup, such as a schedule that has not run yet. */
export function declaredRights(reports: readonly Coordination[]): readonly KeyRight[] {
  const prefixes = reports.flatMap(({ declared, keyPrefix }) =>
    // An instance writes its own report, so only the folder of a single name is accepted.
    declared.flatMap((name) => name.prefixes).filter((key) => parseScopedKey(key, keyPrefix)?.rest === ''),
  );
  return [...new Set(prefixes)].map((key) => ({ key, isPrefix: true, access: 'readwrite' }));
}

/** Widens the permission for a computed name to its family, so that the next ID is covered too. */
export function withFamily(right: KeyRight): KeyRight {
  const [, scope = '', folder, segment] = (right.isPrefix ? queueFolder.exec(right.key) : null) ?? [];
  if (segment === undefined) return right;
  const family = familyOf(unescapeScopedName(segment));
  const key = family === undefined ? right.key : `${scope}${folder}/${escapeScopedName(family)}`;
  // A client that took its lock before recording began is only seen watching it.
  return { ...right, key, access: folder === 'elections' ? right.access : 'readwrite' };
}

/**
 * The fixed start of a computed name: `invoice/` for `invoice/7`, and `tenant:` for `tenant:7:report`. It ends
 * before the first segment with a digit, or else before the last segment. A dash, dot or underscore separates
 * only when an ID follows, so `nightly-report` has no family.
 */
export function familyOf(name: string): string | undefined {
  const patterns = [/^.+?[/:](?=[^/:]*\d)/s, /^.+[/:]/s, /^.+?[-_.](?=\d|[\da-f]{8})/is];
  return patterns.map((pattern) => pattern.exec(name)?.[0]).find((family) => family !== undefined);
}
