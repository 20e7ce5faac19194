import {
  type ConfigKey,
  type DocumentHead,
  formatRef,
  type NamespaceId,
  type NamespaceRef,
} from '@conclave/config-model';

/** A current or gray release, as `LiveRows` and the release pipeline hold it. */
export interface ReleasedRow {
  readonly key: Extract<ConfigKey, { readonly kind: 'current' | 'gray' }>;
  readonly row: DocumentHead;
}

/** A current or gray release that extends `base`. */
export interface Dependent {
  readonly id: NamespaceId;
  readonly head: DocumentHead;
  readonly base: NamespaceRef;
}

/**
 * The links to the matching namespaces. Inheritance has one level, so only direct links count. A namespace with
 * gray releases can appear more than once.
 *
 * @param scope an absent name matches every name.
 */
export function dependentsOf(
  rows: readonly ReleasedRow[],
  scope: Partial<NamespaceId>,
): readonly Dependent[] {
  const { env, app, namespace } = scope;
  const matches = (base: NamespaceRef): boolean =>
    (app ?? base.app) === base.app && (namespace ?? base.namespace) === base.namespace;
  return rows
    .filter(({ key }) => (env ?? key.id.env) === key.id.env)
    .flatMap(({ key, row }) => row.extends.filter(matches).map((base) => ({ id: key.id, head: row, base })));
}

export function includesRef(
  refs: readonly NamespaceRef[] | undefined,
  { app, namespace }: NamespaceRef,
): boolean {
  return refs?.some((ref) => ref.app === app && ref.namespace === namespace) ?? false;
}

export function distinctRefs<Ref extends NamespaceRef>(refs: readonly Ref[]): readonly Ref[] {
  return [...new Map(refs.map((ref) => [formatRef(ref), ref])).values()];
}
