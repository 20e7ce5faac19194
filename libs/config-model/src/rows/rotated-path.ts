import { type ConfigValue, isList, isTree } from '../value.js';

/** The capability of an SDK that reports {@link RotatedPath}s. */
export const rotationsCapability = 'rotations';

/** For each requested namespace. A report that has this many may have dropped older ones. */
export const rotatedPathsMax = 50;
const pathLengthMax = 200;

/** The least reassuring comes first. */
export const rotatedStates = ['open', 'unclosed', 'interrupted', 'no-resource', 'closed'] as const;

/** A secret, or a key of a resource, whose value has changed while the process was running. */
export interface RotatedPath {
  /** Without escapes. */
  readonly path: string;
  /** The number of the release that last changed it. */
  readonly release: string;
  /**
   * Whether resources with an earlier value are `open` or `closed`. `unclosed`: closing one has failed. `interrupted`:
   * one was closed while in use, so a server may still run its statement. `no-resource`: the application reads the path in
   * another way, so nothing shows when it stops using a value.
   */
  readonly state: (typeof rotatedStates)[number];
  readonly isSecret?: true;
}

/** A state from a later version must not count as closed. */
export function rotatedOf(value: ConfigValue | undefined): { readonly rotated?: readonly RotatedPath[] } {
  const items = value !== undefined && isList(value) ? value.slice(0, rotatedPathsMax).filter(isTree) : [];
  const rotated = items.flatMap(({ path, release, state, isSecret }): readonly RotatedPath[] => {
    if (typeof path !== 'string' || typeof release !== 'string' || !/^\d{1,20}$/.test(release)) return [];
    const known = rotatedStates.find((each) => each === state) ?? 'no-resource';
    return [
      { path: path.slice(0, pathLengthMax), release, state: known, ...(isSecret === true && { isSecret }) },
    ];
  });
  return rotated.length === 0 ? {} : { rotated };
}
