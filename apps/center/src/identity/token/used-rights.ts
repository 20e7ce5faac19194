import { type KeyRight, type KeyUse, type UsedRight } from '@conclave/center-api';
import { scopeOfKey, unescapeScopedName } from '@conclave/config-model';

/** The folders in which the SDK keeps the keys of each use. */
const uses: Readonly<Record<string, KeyUse>> = {
  locks: 'lock',
  rwlocks: 'lock',
  elections: 'election',
  topics: 'topic',
  schedules: 'schedule',
  services: 'service',
};
/** `<key prefix>locks/<name>/` */
const sdkFolder = /(?:^|\/)(locks|rwlocks|elections|topics|schedules|services)\/([^/]+)\/$/;
/** `<key prefix>locks/<start of names>` */
const sdkFamily = /(?:^|\/)(locks|rwlocks|elections)\/([^/]*)$/;
/** A key beside the folder of an election, which goes with it: see {@link withCededKeys}. */
const cededKey = /(?:^|\/)elections\/[^/]+\.ceded$/;
/** The keys of the config center. */
const centerKeys = '/conclave/';

/**
 * Says what each right is used for. Of several rights to the same keys, one with all accesses remains. Rights to keys
 * of the config center are left out, because every token has those that it needs.
 *
 * @param env The environment whose environment-wide names can be proposed.
 */
export function usedRights(rights: readonly KeyRight[], env?: string): readonly UsedRight[] {
  const isProposable = ({ key, isPrefix }: KeyRight): boolean => {
    const scope = scopeOfKey(key);
    const isCenter = key.startsWith(centerKeys) || (isPrefix && centerKeys.startsWith(key));
    return (!isCenter || (scope?.kind === 'env' && scope.env === env)) && !cededKey.test(key);
  };
  const merged = mergedPermissions(rights.filter(isProposable));
  return merged
    .filter((right) => !merged.some((other) => other !== right && includesRight(other, right)))
    .map((right) => ({ ...right, ...useOf(right) }))
    .sort((a, b) => (a.use === b.use ? compared(a.name, b.name) : compared(a.use, b.use)));
}

/** Combines the accesses to the same keys. A role has one permission for each range, and a later grant replaces it. */
export function mergedPermissions(rights: readonly KeyRight[]): readonly KeyRight[] {
  const byKeys = new Map<string, KeyRight>();
  for (const right of rights) {
    const place = `${right.isPrefix ? 'prefix' : 'key'} ${right.key}`;
    const known = byKeys.get(place);
    const access = known === undefined || known.access === right.access ? right.access : 'readwrite';
    byKeys.set(place, { ...right, access });
  }
  return [...byKeys.values()];
}

function useOf({ key, isPrefix }: KeyRight): Pick<UsedRight, 'use' | 'name'> {
  const [, folder = '', name = ''] = (isPrefix ? (sdkFolder.exec(key) ?? sdkFamily.exec(key)) : null) ?? [];
  const use = uses[folder];
  if (use === undefined) return { use: 'keys', name: key };
  return { use, name: unescapeScopedName(name) + (sdkFolder.test(key) ? '' : '*') };
}

/** True when the right to a prefix allows everything that the other right allows. */
export function includesRight(outer: KeyRight, inner: KeyRight): boolean {
  if (!outer.isPrefix || !inner.key.startsWith(outer.key)) return false;
  return outer.access === 'readwrite' || outer.access === inner.access;
}

/**
 * A leader that resigns in favour of another candidate says so in a key beside the folder of the election. Whoever
 * has the folder needs that key, too.
 */
export function withCededKeys(rights: readonly KeyRight[]): readonly KeyRight[] {
  return rights.flatMap((right) => {
    const folder = right.isPrefix ? sdkFolder.exec(right.key) : null;
    if (folder?.[1] !== 'elections') return [right];
    return [right, { ...right, key: `${right.key.slice(0, -1)}.ceded`, isPrefix: false }];
  });
}

function compared(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
