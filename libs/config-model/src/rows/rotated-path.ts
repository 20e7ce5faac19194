import { type ConfigTree, type ConfigValue, isList, isTree } from '../value.js';

/** The capability of an SDK that reports {@link RotatedPath}s. */
export const rotationsCapability = 'rotations';

/** The capability of an SDK that also looks for copies of a replaced secret, and for permissions that a new login lacks. */
export const rotationChecksCapability = 'rotation-checks';

/** For each requested namespace. A report that has this many may have dropped older ones. */
export const rotatedPathsMax = 50;
/** For the `copies`, `missing` and `errorCodes` of one path. */
export const rotatedDetailsMax = 5;
const textMax = 200;

/** The least reassuring comes first. */
export const rotatedStates = [
  'open',
  'unclosed',
  'interrupted',
  'abandoned',
  'unverified',
  'no-resource',
  'copied',
  'untested',
  'closed',
] as const;

/** Another place at which a process reads a replaced secret. */
export interface SecretCopy {
  /** `app/namespace`. */
  readonly namespace: string;
  readonly path: string;
}

/** A secret, or a key of a resource, whose value has changed while the process was running. */
export interface RotatedPath {
  /** Without escapes. */
  readonly path: string;
  /** The number of the release that last changed it. */
  readonly release: string;
  /**
   * Whether resources with an earlier value are `open` or `closed`. `unclosed`: closing one has failed. `interrupted`:
   * one was closed while in use, so a server may still run its statement. `no-resource`: the application reads the path in
   * another way, so nothing shows when it stops using a value. `abandoned`: a build with the replaced value has
   * timed out and not ended. `unverified`: the new login may lack permissions of the old one. `copied`: another path has
   * the replaced value. `untested`: the earlier resources are closed, but nothing has succeeded with the new secret.
   */
  readonly state: (typeof rotatedStates)[number];
  readonly isSecret?: true;
  /** For `closed`: a resource has passed a test with the new value. */
  readonly isTested?: true;
  /** For `copied`. */
  readonly copies?: readonly SecretCopy[];
  /** For `unverified`: the permissions that are known to be missing, such as `DELETE on orders`. */
  readonly missing?: readonly string[];
  /** For `unverified`: the codes with which queries of the new login have failed. */
  readonly errorCodes?: readonly string[];
}

export function leastReassuring<T extends Pick<RotatedPath, 'state'>>(uses: readonly T[]): T | undefined {
  return rotatedStates.flatMap((state) => uses.filter((use) => use.state === state)).at(0);
}

/** A state from a later version must not count as closed. */
export function rotatedOf(value: ConfigValue | undefined): { readonly rotated?: readonly RotatedPath[] } {
  const items = value !== undefined && isList(value) ? value.slice(0, rotatedPathsMax).filter(isTree) : [];
  const rotated = items.flatMap(({ path, release, state, isSecret, ...details }): readonly RotatedPath[] => {
    if (typeof path !== 'string' || typeof release !== 'string' || !/^\d{1,20}$/.test(release)) return [];
    const known = rotatedStates.find((each) => each === state) ?? 'no-resource';
    return [
      {
        path: path.slice(0, textMax),
        release,
        state: known,
        ...(isSecret === true && { isSecret }),
        ...detailsOf(details),
      },
    ];
  });
  return rotated.length === 0 ? {} : { rotated };
}

function detailsOf(details: ConfigTree): Pick<RotatedPath, 'copies' | 'missing' | 'errorCodes' | 'isTested'> {
  const itemsOf = (value: ConfigValue | undefined): readonly ConfigValue[] =>
    value !== undefined && isList(value) ? value.slice(0, rotatedDetailsMax) : [];
  const copies = itemsOf(details['copies'])
    .filter(isTree)
    .flatMap(({ namespace, path }) =>
      typeof namespace === 'string' && typeof path === 'string' && namespace.length <= textMax
        ? { namespace, path: path.slice(0, textMax) }
        : [],
    );
  const stringsOf = (name: string): readonly string[] =>
    itemsOf(details[name]).flatMap((each) => (typeof each === 'string' ? each.slice(0, textMax) : []));
  const [missing, errorCodes] = [stringsOf('missing'), stringsOf('errorCodes')];
  return {
    ...(copies.length > 0 && { copies }),
    ...(missing.length > 0 && { missing }),
    ...(errorCodes.length > 0 && { errorCodes }),
    ...(details['isTested'] === true && { isTested: true }),
  };
}
