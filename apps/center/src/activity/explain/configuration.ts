import { type SourcedValue, type ValueSource } from '@conclave/center-api';
import {
  type ConfigValue,
  formatRef,
  plainPath,
  sameValue,
  sealedTextsIn,
  SecretPaths,
} from '@conclave/config-model';
import { type Layer, merged } from '../../pipeline/changes/effective-values.js';

export interface ReadableDocument {
  readonly source: ValueSource;
  readonly layer: Layer;
  readonly secrets: SecretPaths;
}

export interface UnreadableDocument {
  readonly source: ValueSource;
  readonly withheld: Exclude<SourcedValue['withheld'], 'secret' | undefined>;
  /** Equal for the same release. Absent when the release is unknown. */
  readonly identity?: string;
}

export type Document = ReadableDocument | UnreadableDocument;

/** The value of a path, before masking. */
export interface Finding extends SourcedValue {
  /** For a withheld value: equal if the same documents decide it. */
  readonly identity?: string | undefined;
}

/**
 * The merged values of a release and its bases, by path without escapes.
 *
 * Invariant: nothing depends on the content of an unreadable document, not even the list of paths. Such a document
 * could set any path, so all values of lower precedence are withheld too.
 */
export class Configuration {
  readonly unreadable: readonly UnreadableDocument[];
  private readonly secrets: readonly SecretPaths[];

  private constructor(
    private readonly documents: readonly Document[],
    private readonly values: ReadonlyMap<string, { readonly value: ConfigValue; readonly rank: number }>,
  ) {
    this.unreadable = documents.filter((document) => 'withheld' in document);
    const encrypted = [...values].filter(([, { value }]) => sealedTextsIn(value).length > 0);
    this.secrets = [
      new SecretPaths(encrypted.map(([path]) => path)),
      ...documents.flatMap((document) => ('layer' in document ? document.secrets : [])),
    ];
  }

  /** @param documents the one of lowest precedence first. */
  static async of(documents: readonly Document[]): Promise<Configuration> {
    const layers = documents.flatMap((document) => ('layer' in document ? document.layer : []));
    const top = layers.pop();
    if (top === undefined) return new Configuration(documents, new Map());
    const own = { ...top, extends: layers.map(({ id }) => id) };
    const { values, originOf } = await merged(own.id, (ref) =>
      Promise.resolve([own, ...layers].find(({ id }) => formatRef(id) === formatRef(ref))),
    );
    const ids = documents.map((document) => ('layer' in document ? document.layer.id : undefined));
    const ranked = [...values]
      .filter(([, value]) => value !== null)
      .map(
        ([path, value]) => [plainPath(path), { value, rank: ids.indexOf(originOf(path)?.layer.id) }] as const,
      );
    return new Configuration(documents, new Map(ranked));
  }

  get paths(): Iterable<string> {
    return this.values.keys();
  }

  has(path: string): boolean {
    return this.values.has(path);
  }

  find(path: string): Finding {
    const { value, rank = -1 } = this.values.get(path) ?? {};
    const above = this.unreadable.filter((document) => this.documents.indexOf(document) > rank);
    const top = above.at(-1);
    if (top === undefined) return value === undefined ? {} : { value, source: this.documents[rank]!.source };
    const identities = above.map(({ identity }) => identity);
    const identity = identities.includes(undefined) ? undefined : JSON.stringify([identities, value]);
    return { withheld: top.withheld, source: top.source, identity };
  }

  isSecret(path: string): boolean {
    return this.secrets.some((paths) => paths.overlaps(path));
  }
}

/** False when the two differ, or may differ. */
export function isSameFinding(a: Finding, b: Finding): boolean {
  if ((a.withheld ?? b.withheld) === undefined) return sameValue(a.value ?? null, b.value ?? null);
  return a.identity !== undefined && a.identity === b.identity;
}

/** Every value passes through here on its way into a response. */
export function masked({ identity: _, ...finding }: Finding, isSecret: boolean): SourcedValue {
  const { value, withheld, source } = finding;
  const isMasked =
    (isSecret && (value !== undefined || withheld === 'not-reported')) || sealedTextsIn(value).length > 0;
  return isMasked ? { withheld: 'secret', ...(source && { source }) } : finding;
}
