import { CenterError } from '@conclave/center-api';
import {
  type DocumentHead,
  formatRef,
  type NamespaceId,
  type NamespaceRef,
  refText,
  releaseKey,
} from '@conclave/config-model';
import { type ReadPermissions } from '../../platform/member/read-permissions.js';
import { type ConfigRequest } from './config-request.js';
import { type Snapshot } from './release-snapshots.js';

/** The release of a namespace that applies to the caller. */
export interface Layer {
  readonly id: NamespaceId;
  readonly head: DocumentHead;
}

/** The bases of a namespace in order, and then the namespace itself. */
export type LayerStack = readonly Layer[];

/**
 * Chooses the releases for a request. The caller needs the permissions that the SDK needs for them. An unreadable
 * base is an error, because a response has no way to warn of missing values.
 *
 * @throws CenterError `forbidden`, whether or not the namespace exists; `not-found`.
 */
export function readableLayers(
  { env, namespaces, traits }: ConfigRequest,
  snapshot: Snapshot,
  permissions: ReadPermissions,
): LayerStack[] {
  const layerOf = (ref: NamespaceRef, dependent?: NamespaceRef): Layer | undefined => {
    const releases = snapshot.namespaces.get(formatRef(ref))!;
    const { id, prefix } = releases;
    if (!permissions.hasPrefix(prefix)) throw forbidden(id, `the prefix ${prefix}`, dependent);
    const head = releases.headFor(traits);
    if (head === undefined) return undefined;
    if (head.content === undefined && !permissions.hasKey(releaseKey(id, head.release)))
      throw forbidden(id, `the prefix ${releaseKey(id, head.release).replace(/\d+$/, '')}`, dependent);
    return { id, head };
  };
  return namespaces.map((ref) => {
    const own = layerOf(ref);
    if (own === undefined) {
      const message = `${refText(ref)} has no release in ${env}; check the names, or release it first`;
      throw new CenterError({ code: 'not-found', message });
    }
    return [...own.head.extends.flatMap((base) => layerOf(base, ref) ?? []), own];
  });
}

function forbidden(id: NamespaceId, keys: string, dependent: NamespaceRef | undefined): CenterError {
  const role = dependent === undefined ? '' : `, which ${refText(dependent)} extends`;
  const message =
    `these credentials cannot read ${refText(id)} in ${id.env}${role}; ` +
    `use a token of the app in this environment, or grant read permission on ${keys}`;
  return new CenterError({ code: 'forbidden', message });
}
