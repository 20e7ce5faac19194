import { type ChangedSetting, type EffectiveConfig, settingsBetween } from '@conclave/center-api';
import { type ConclaveClient } from '@conclave/client';
import {
  type DocumentHead,
  type DocumentText,
  formatRef,
  type NamespaceRef,
  overlay,
  type OverlayLayer,
  parseStored,
  renderDocument,
} from '@conclave/config-model';
import { canViewReleased, isPublic, type RoleHolder } from './sharing.js';
import { readNamespace } from './stored-namespace.js';

/** Each base costs every instance a watch, and every release a read. */
export const basesMax = 64;

type Client = Pick<ConclaveClient, 'kv'>;

export async function viewableBases(
  { kv }: Client,
  caller: RoleHolder,
  env: string,
  bases: readonly NamespaceRef[],
): Promise<readonly NamespaceRef[]> {
  const viewable = await Promise.all(
    bases.map(async (base) => canViewReleased(caller, { ...base, env }, await isPublic(kv, base))),
  );
  return bases.filter((_, at) => viewable[at]);
}

/**
 * Merges a document over its bases as an instance does: one level deep, and without bases that have no release.
 *
 * @throws ConfigModelError (rejects) for an invalid draft or incompatible formats.
 */
export async function mergeBases(
  client: Client,
  env: string,
  document: DocumentText,
  bases: readonly NamespaceRef[],
): Promise<Omit<EffectiveConfig, 'hiddenBases'>> {
  // Instances still read a deleted base.
  const stored = await Promise.all(
    bases.map((base) => readNamespace(client, { ...base, env }, { includesDeleted: true })),
  );
  return mergeOver(
    document,
    stored.flatMap(({ id, current }) =>
      current === undefined ? [] : { id, format: current.row.format, content: current.content },
    ),
  );
}

/** Like {@link mergeBases}, over given releases. */
export function mergeOver(
  { format, content }: DocumentText,
  bases: readonly (DocumentText & { readonly id: NamespaceRef })[],
): Omit<EffectiveConfig, 'hiddenBases'> {
  const layers = bases.map((base): OverlayLayer<NamespaceRef | undefined> => ({
    document: parseStored(base.format, base.content),
    origin: { app: base.id.app, namespace: base.id.namespace },
  }));
  if (layers.length === 0) return { format, content, inherited: [] };
  const { values, origins, tree } = overlay([
    ...layers,
    { document: parseStored(format, content), origin: undefined },
  ]);
  const inherited = [...values].flatMap(([path, value]) => {
    const origin = origins.get(path);
    return origin === undefined ? [] : [{ path, value, origin }];
  });
  return { format, content: renderDocument(format, values, tree), inherited };
}

type Settings = Pick<DocumentHead, 'format' | 'extends'>;

/** The optional field of a response; empty when no setting changes. */
export function settingChanges(
  former: Settings | undefined,
  next: Settings,
): { readonly settings?: readonly ChangedSetting[] } {
  const named = ({ format, extends: bases }: Settings): Parameters<typeof settingsBetween>[0] => ({
    format,
    extends: bases.map(formatRef),
  });
  const settings = settingsBetween(former === undefined ? null : named(former), named(next));
  return settings.length === 0 ? {} : { settings };
}
