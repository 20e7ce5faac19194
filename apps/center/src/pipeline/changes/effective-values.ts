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
  type ParsedDocument,
  parseStored,
  type ValueChange,
  valuesOf,
} from '@conclave/config-model';
import { ChangedParts } from './changed-parts.js';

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

/** A namespace and its bases that have a known release. */
interface Stack {
  readonly own: Layer | undefined;
  readonly bases: readonly Layer[];
  readonly hasGap: boolean;
}

/** Compares namespaces before and after one change. Namespaces that share a base share the work on it. */
export class EffectiveDifferences {
  private readonly parts = new ChangedParts();
  private readonly parsedBases = new Map<string, ParsedDocument>();

  /** The leaves whose value differs after inheritance. They are neither masked nor filtered. */
  async of(ref: NamespaceRef, before: Layers, after: Layers): Promise<EffectiveDifference> {
    const [from, to] = await Promise.all([stackOf(ref, before), stackOf(ref, after)]);
    return this.ofChangedParts(from, to) ?? mergedDifference(mergedStack(from), mergedStack(to));
  }

  /** Undefined unless both sides merge the same number of bases. */
  private ofChangedParts(from: Stack, to: Stack): EffectiveDifference | undefined {
    const { own: before } = from;
    const { own: after } = to;
    if (before === undefined || after === undefined) return undefined;
    if (from.bases.length === 0 || from.bases.length !== to.bases.length) return undefined;
    return unlessInvalid(() => {
      const earlier = parseStored(before.format, before.content);
      const isUnchanged = before.format === after.format && before.content === after.content;
      const [fromParts, toParts] = this.parts.of(
        [...from.bases.map((base) => this.parsedBase(base)), earlier],
        [
          ...to.bases.map((base) => this.parsedBase(base)),
          isUnchanged ? earlier : parseStored(after.format, after.content),
        ],
      );
      return mergedDifference(overlaid(before, from, fromParts), overlaid(after, to, toParts));
    });
  }

  private parsedBase({ format, content }: Layer): ParsedDocument {
    const known = this.parsedBases.get(content);
    const document = known?.format === format ? known : parseStored(format, content);
    this.parsedBases.set(content, document);
    return document;
  }
}

/** {@link EffectiveDifferences.of} for a single namespace. */
export function effectiveDifference(
  ref: NamespaceRef,
  before: Layers,
  after: Layers,
): Promise<EffectiveDifference> {
  return new EffectiveDifferences().of(ref, before, after);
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
  return mergedStack(await stackOf(ref, layers));
}

async function stackOf(ref: NamespaceRef, layers: Layers): Promise<Stack> {
  const own = await layers(ref);
  const released = (await Promise.all(own?.extends.map(layers) ?? [])).filter((base) => base !== undefined);
  const bases = released.filter(({ isGone }) => isGone !== true);
  return { own, bases, hasGap: own?.isGone === true || bases.length < released.length };
}

function mergedStack(stack: Stack): Merged {
  const { own, bases, hasGap } = stack;
  const alone: Merged = {
    values: (own && valuesOf(own)) ?? new Map(),
    originOf: (path) => own && { layer: own, path },
    inherits: (own?.extends.length ?? 0) > 0,
    hasGap,
  };
  // An instance receives no null, even from a document without bases.
  if (own === undefined || (bases.length === 0 && ![...alone.values.values()].includes(null))) return alone;
  const parsed = (): readonly ParsedDocument[] =>
    [...bases, own].map(({ format, content }) => parseStored(format, content));
  return unlessInvalid(() => overlaid(own, stack, parsed())) ?? alone;
}

/** @param documents those of the bases, and then the namespace's own. */
function overlaid(own: Layer, { bases, hasGap }: Stack, documents: readonly ParsedDocument[]): Merged {
  const { values, origins, written } = overlay(
    documents.map((document, at) => ({ document, origin: bases[at] ?? own })),
  );
  const originOf = (path: string): Origin => ({
    layer: origins.get(path) ?? own,
    path: written?.get(path) ?? path,
  });
  return { values, originOf, inherits: own.extends.length > 0, hasGap };
}

/** The release pipeline reports invalid texts, and formats that do not match. */
function unlessInvalid<Result>(compute: () => Result): Result | undefined {
  try {
    return compute();
  } catch (error) {
    if (error instanceof ConfigModelError) return undefined;
    throw error;
  }
}
