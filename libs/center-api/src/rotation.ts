import { type Int64 } from './namespace.js';

/**
 * Why an instance may still need a replaced value. `open`: it has not applied the release, or still has a resource with
 * that value. The others are unconfirmed. `older-sdk`: the instance is unsupported. `no-resource`: it reads the secret in
 * another way. `unclosed`: closing a resource has failed. `interrupted`: one was closed while in use.
 * `abandoned`: a build with that value has timed out and not ended. `unverified`: the new login may lack permissions of
 * the old one. `copied`: the instance also reads that value at another path.
 *
 * In the remaining states, it has closed its earlier resources. `untested`: nothing has succeeded with the new secret.
 * `baking`: a release that it runs has no verdict yet. `work-failed`: work has failed with the release. `rolled-back`:
 * the release is a rollback, so an earlier secret is in use again. Later versions may add states.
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
  | 'copied'
  | 'untested'
  | 'baking'
  | 'work-failed'
  | 'rolled-back';

/** Whether instances still need the earlier values of a path. They do not once `open` and `unconfirmed` are 0. */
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
    /** For `unverified`, under the same condition: up to 5 codes with which queries of the new login have failed. */
    readonly errorCodes?: readonly string[];
  }[];
}

/** `lacking`: the new login lacks permissions. `failing`: queries or other work have failed with it. */
export type RotationSummary =
  | 'open'
  | 'lacking'
  | 'failing'
  | 'rolled-back'
  | 'baking'
  | 'untested'
  | 'unconfirmed'
  | 'closed';

/** The most important fact about a rotation. */
export function rotationSummary({ open, unconfirmed, instances }: Rotation): RotationSummary {
  if (open > 0) return 'open';
  if (unconfirmed === 0) return 'closed';
  if (instances.some(({ missing }) => missing !== undefined)) return 'lacking';
  if (instances.some(({ state, errorCodes }) => state === 'work-failed' || errorCodes !== undefined))
    return 'failing';
  const isShared = (use: RotationUse): boolean =>
    instances.length > 0 && instances.every(({ state }) => state === use);
  return (['rolled-back', 'baking', 'untested'] as const).find(isShared) ?? 'unconfirmed';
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
