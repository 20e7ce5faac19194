import {
  ConfigModelError,
  type ConfigValue,
  differenceOf,
  type DocumentHead,
  type DocumentText,
  leafChanges,
  type NamespaceId,
  type NamespaceRef,
  overlay,
  parseStored,
  type ValueChange,
  valuesOf,
} from '@conclave/config-model';

export type Version = DocumentText & Pick<DocumentHead, 'extends'>;

/** One namespace's document, before or after a change. */
export interface Layer extends Version {
  readonly id: NamespaceId;
  readonly isVisible: boolean;
  /** Set for an earlier release that was public. Teams whose apps used it may view its values. */
  readonly wasPublic?: true;
  /** Set when the release is no longer retained, so that its content is unknown. */
  readonly isGone?: true;
}

/** An environment at one moment. Resolves to undefined for a namespace without a release. */
export type Layers = (ref: NamespaceRef) => Promise<Layer | undefined>;

/** The source of an effective value. */
export interface Origin {
  readonly layer: Layer;
  /** The path in that document, for which its secrets are encrypted. */
  readonly path: string;
}

export interface EffectiveLeaf extends ValueChange {
  readonly from: Origin | undefined;
  readonly to: Origin | undefined;
}

export interface EffectiveDifference {
  readonly leaves: readonly EffectiveLeaf[];
  readonly inherits: boolean;
  /** True when a release that decides the values is no longer retained. */
  readonly hasGap: boolean;
}

export interface Merged {
  readonly values: ReadonlyMap<string, ConfigValue>;
  readonly originOf: (path: string) => Origin | undefined;
  readonly inherits: boolean;
  readonly hasGap: boolean;
}

/** The leaves whose value differs after inheritance. They are neither masked nor filtered. */
export async function effectiveDifference(
  ref: NamespaceRef,
  before: Layers,
  after: Layers,
): Promise<EffectiveDifference> {
  const [from, to] = await Promise.all([merged(ref, before), merged(ref, after)]);
  return mergedDifference(from, to);
}

export function mergedDifference(from: Merged, to: Merged): EffectiveDifference {
  const leaves = differenceOf(from.values, to.values).flatMap((change) =>
    leafChanges(change).map((leaf) => ({
      ...leaf,
      from: leaf.before === undefined ? undefined : from.originOf(change.path),
      to: leaf.after === undefined ? undefined : to.originOf(change.path),
    })),
  );
  return { leaves, inherits: from.inherits || to.inherits, hasGap: from.hasGap || to.hasGap };
}

/** The values of a release that is no longer retained would look added or removed. */
export function certainLeaves(leaves: readonly EffectiveLeaf[], hasGap: boolean): readonly EffectiveLeaf[] {
  return hasGap ? leaves.filter(({ from, to }) => from !== undefined && to !== undefined) : leaves;
}

/** Merges as an instance does: one level deep, and without bases that have no release. */
export async function merged(ref: NamespaceRef, layers: Layers): Promise<Merged> {
  const own = await layers(ref);
  const released = (await Promise.all(own?.extends.map(layers) ?? [])).filter((base) => base !== undefined);
  const bases = released.filter(({ isGone }) => isGone !== true);
  const hasGap = own?.isGone === true || bases.length < released.length;
  const alone: Merged = {
    values: (own && valuesOf(own)) ?? new Map(),
    originOf: (path) => own && { layer: own, path },
    inherits: (own?.extends.length ?? 0) > 0,
    hasGap,
  };
  // An instance receives no null, even from a document without bases.
  if (own === undefined || (bases.length === 0 && ![...alone.values.values()].includes(null))) return alone;
  try {
    const { values, origins, written } = overlay(
      [...bases, own].map((origin) => ({ document: parseStored(origin.format, origin.content), origin })),
    );
    const originOf = (path: string): Origin => ({
      layer: origins.get(path) ?? own,
      path: written?.get(path) ?? path,
    });
    return { ...alone, values, originOf };
  } catch (error) {
    // The release pipeline reports formats that do not match.
    if (error instanceof ConfigModelError) return alone;
    throw error;
  }
}
