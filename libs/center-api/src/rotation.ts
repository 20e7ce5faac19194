import { type Int64 } from './namespace.js';

/**
 * Why an instance may still use a replaced value. `open`: it has not applied the release, or still has a resource with
 * that value. The others are unconfirmed, and waiting does not change them. `no-resource`: it reads the secret in
 * another way. `unclosed`: closing a resource has failed. `interrupted`: one was closed while in use.
 * `abandoned`: a build with that value has timed out and not ended. `unverified`: the new login may lack permissions of
 * the old one. `copied`: the instance also reads that value at another path. Later versions may add states.
 */
export type RotationUse =
  | 'open'
  | 'missing'
  | 'older-sdk'
  | 'restart-needed'
  | 'overridden'
  | 'no-resource'
  | 'unclosed'
  | 'interrupted'
  | 'abandoned'
  | 'unverified'
  | 'copied';

/** Whether instances still use the earlier values of a path. They do not once `open` and `unconfirmed` are 0. */
export interface Rotation {
  readonly path: string;
  /** The release that last changed it. */
  readonly release: Int64;
  /** For other paths, instances do not report uses outside resources. */
  readonly isSecret?: true;
  /** The instances that have closed every resource with an earlier value, or never had one. */
  readonly closed: number;
  readonly open: number;
  readonly unconfirmed: number;
  /** Up to 20 unconfirmed and 20 open instances, of apps that you can view. */
  readonly instances: readonly {
    /** Absent when it is the app of the namespace. */
    readonly app?: string;
    readonly instance: string;
    readonly state: RotationUse;
    /** For `copied`: up to 5 paths, in namespaces (`app/namespace`) that you can view. */
    readonly copies?: readonly { readonly namespace: string; readonly path: string }[];
    /** For `unverified`: up to 5 permissions that are known to be missing, if you can view the resource's namespace. */
    readonly missing?: readonly string[];
  }[];
}

/** Combines the paths that have the same result, such as a user name and its password. */
export function sameRotations(
  rotations: readonly Rotation[],
): readonly { readonly paths: readonly string[]; readonly rotation: Rotation }[] {
  const groups = new Map<string, { readonly paths: readonly string[]; readonly rotation: Rotation }>();
  for (const rotation of rotations) {
    const { path, release, open, unconfirmed, instances } = rotation;
    const key = JSON.stringify([release, open, unconfirmed, instances]);
    const known = groups.get(key);
    groups.set(key, {
      paths: [...(known?.paths ?? []), path],
      rotation: known?.rotation.isSecret === true ? known.rotation : rotation,
    });
  }
  return [...groups.values()];
}
