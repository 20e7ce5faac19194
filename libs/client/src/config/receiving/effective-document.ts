import {
  ConfigModelError,
  type EffectiveDocument,
  familyOf,
  flatten,
  type ConfigTree,
  type ConfigValue,
  formatRef,
  isTree,
  overlay,
  type OverlayLayer,
  type ParsedDocument,
  renderDocument,
  unflatten,
} from '@conclave/config-model';
import { isDeepStrictEqual } from 'node:util';
import { type Revision } from '../../base/entry.js';
import {
  type ConfigFreshness,
  type ConfigSource,
  type DocumentView,
  type ValueOrigin,
} from '../model/document-view.js';
import { withItemOverrides } from './item-overrides.js';
import { openedDocument, type SecretOpening } from './opened-document.js';
import { type LoadedRelease } from './release-content.js';

/** The inputs of an effective document. Equal inputs make equal documents. */
export interface DocumentLayers {
  /** The name that the application sees. */
  readonly namespace: string;
  /** `app/namespace`. */
  readonly name: string;
  /** Undefined when nothing is released. */
  readonly release: LoadedRelease | undefined;
  /** The releases that this one extends, lowest first, with their names. Missing ones are left out. */
  readonly below: readonly { readonly name: string; readonly release: LoadedRelease }[];
  /** The reason why these documents are incomplete, such as a base that cannot be read. They then give no view. */
  readonly unavailableReason?: string | undefined;
  /** A document that an operator pinned. It replaces the release. */
  readonly pinned: { readonly document: ParsedDocument; readonly text: string } | undefined;
  /** The documents that an operator pinned in place of bases, which `below` then lacks. */
  readonly pinnedBases: ReadonlyMap<string, { readonly document: ParsedDocument }>;
  /** The values of the override file by path. They take precedence over everything. */
  readonly override: ReadonlyMap<string, ConfigValue> | undefined;
  /** The value of a variable that takes precedence over a released path. */
  readonly localValue?: ((name: string, path: string) => string | undefined) | undefined;
  readonly source: ConfigSource;
  /** Set when the documents are those from which this process has its variables. They count as cached. */
  readonly isStartup?: true;
  readonly freshness: ConfigFreshness;
  /** Opens sealed values. */
  readonly secrets: SecretOpening;
  /** For a namespace without a release: the newest revision at which that is known. */
  readonly revision: Revision;
}

const inputsByView = new WeakMap<DocumentView, DocumentLayers>();

/** The inputs of a view that {@link documentOrRejection} returned. */
export function inputsOf(view: DocumentView | undefined): DocumentLayers | undefined {
  return view && inputsByView.get(view);
}

/** @throws ConfigModelError `invalid-overlay`, or `invalid-secret` when a sealed value cannot be opened. */
function effectiveDocument(parts: DocumentLayers): DocumentView {
  const { namespace, release, pinned, override, freshness } = parts;
  const layers = layersOf(parts);
  layers.push(...variableLayers(layers, parts));
  const only = layers.length === 1 && override === undefined;
  if (layers.length === 0 && override === undefined)
    layers.push({ document: empty, origin: { source: parts.source } });
  const topFormat = layers.at(-1)?.document.format ?? 'json';
  const sealed =
    override === undefined
      ? sharedOverlay(layers)
      : withItemOverrides(override, (entries) => overlay([...layers, overrideLayer(entries, topFormat)]));
  const { format, values, origins, tree } = openedDocument(sealed, parts.secrets);
  const usesRelease = pinned === undefined && release !== undefined;
  const own = pinned?.text ?? release?.text ?? '';
  return Object.freeze({
    namespace,
    exists: pinned !== undefined || release !== undefined,
    release: usesRelease ? release.head.release.toString() : '',
    sha256: usesRelease ? release.head.sha256 : '',
    ...(usesRelease && release.gray !== undefined ? { gray: release.gray } : {}),
    format,
    values,
    origins,
    tree: deepFrozen(tree),
    text: only ? own : renderDocument(format, sealed.values, sealed.tree),
    revision: revisionOf(parts),
    freshness,
  });
}

type Layers = readonly OverlayLayer<ValueOrigin>[];

/** By the topmost document. Secrets in these overlays are still encrypted. */
const overlays = new WeakMap<
  ParsedDocument,
  { readonly layers: Layers; readonly result: EffectiveDocument<ValueOrigin> }
>();

/** The same layers are merged for a candidate, for its release, and for the comparison with the next candidate. */
function sharedOverlay(layers: Layers): EffectiveDocument<ValueOrigin> {
  const top = layers.at(-1)!.document;
  const known = overlays.get(top);
  const isKnown = ({ document, origin }: Layers[number], at: number): boolean =>
    document === known?.layers[at]?.document && isDeepStrictEqual(origin, known.layers[at].origin);
  if (known?.layers.length === layers.length && layers.every(isKnown)) return known.result;
  const result = overlay(layers);
  overlays.set(top, { layers, result });
  return result;
}

/** Returns the document, or the reason why it cannot be made. */
export function documentOrRejection(
  parts: DocumentLayers,
):
  | { readonly view: DocumentView; readonly rejectionReason?: never }
  | { readonly view?: never; readonly rejectionReason: string; readonly isDecryptionFailure?: true } {
  if (parts.unavailableReason !== undefined) return { rejectionReason: parts.unavailableReason };
  try {
    const view = effectiveDocument(parts);
    inputsByView.set(view, parts);
    return { view };
  } catch (error) {
    if (!(error instanceof ConfigModelError)) throw error;
    return {
      rejectionReason: error.message,
      ...(error.code === 'invalid-secret' && { isDecryptionFailure: true }),
    };
  }
}

/** Undefined without inputs, and for those that give no document. */
export function viewOf(parts: DocumentLayers | undefined): DocumentView | undefined {
  return parts && documentOrRejection(parts).view;
}

/** True when both make the same document. Losing or regaining the connection changes only the status. */
export function isSameInput(a: DocumentLayers, b: DocumentLayers | undefined): boolean {
  return (
    (['source', 'release', 'pinned', 'override', 'unavailableReason'] as const).every(
      (key) => a[key] === b?.[key],
    ) &&
    a.below.length === b?.below.length &&
    a.pinnedBases.size === b.pinnedBases.size &&
    a.pinnedBases.entries().every(([name, pinned]) => pinned === b.pinnedBases.get(name)) &&
    a.below.every(({ release }, at) => release === b.below[at]?.release)
  );
}

/** The values of a view's documents without the override file. Secrets stay encrypted. */
export function releasedValues(parts: DocumentLayers): ReadonlyMap<string, ConfigValue> {
  const layers = layersOf(parts);
  return layers.length === 0 ? empty.values : overlay(layers).values;
}

const empty: ParsedDocument = { format: 'json', values: new Map(), tree: {} };

function layersOf({
  name,
  release,
  below,
  pinned,
  pinnedBases,
  source,
}: DocumentLayers): OverlayLayer<ValueOrigin>[] {
  if (pinned !== undefined) {
    return [{ document: pinned.document, origin: { source: 'override', namespace: name } }];
  }
  if (release === undefined) return [];
  const released = (namespace: string, { document, gray }: LoadedRelease): OverlayLayer<ValueOrigin> => ({
    document,
    origin: { source, namespace, ...(gray === undefined ? {} : { gray }) },
  });
  const inherited = extendedNames(release).flatMap((namespace): OverlayLayer<ValueOrigin>[] => {
    const { document } = pinnedBases.get(namespace) ?? {};
    if (document !== undefined) return [{ document, origin: { source: 'override', namespace } }];
    const base = below.find((layer) => layer.name === namespace);
    return base === undefined ? [] : [released(namespace, base.release)];
  });
  return [...inherited, released(name, release)];
}

/** Empty unless a variable takes precedence over one of the paths. */
function variableLayers(
  layers: readonly OverlayLayer<ValueOrigin>[],
  { name, localValue }: DocumentLayers,
): OverlayLayer<ValueOrigin>[] {
  const format = layers.at(-1)?.document.format ?? 'text';
  if (localValue === undefined || format === 'text') return [];
  const values = new Map<string, ConfigValue>();
  for (const path of layers.flatMap(({ document }) => [...document.values.keys()])) {
    const value = localValue(name, path);
    if (value !== undefined) values.set(path, value);
  }
  return values.size === 0 ? [] : [{ ...overrideLayer(values, format), origin: { source: 'environment' } }];
}

/** Turns the override values into a document of the same format, so that they can be merged over it. */
function overrideLayer(
  values: ReadonlyMap<string, ConfigValue>,
  format: ParsedDocument['format'],
): OverlayLayer<ValueOrigin> {
  const origin: ValueOrigin = { source: 'override' };
  if (familyOf(format) === 'tree') return { origin, document: { format, values, tree: unflatten(values) } };
  // Plain text cannot be merged, so the override replaces it. Properties have one text per path.
  const texts = new Map<string, ConfigValue>();
  for (const [path, value] of values) {
    if (isTree(value))
      for (const [below, leaf] of flatten(value)) texts.set(`${path}.${below}`, asText(leaf));
    else if (value !== null || format !== 'text') texts.set(path, asText(value));
  }
  return { origin, document: { format, values: texts, tree: {} } };
}

function asText(value: ConfigValue): ConfigValue {
  return value === null || typeof value === 'string' ? value : JSON.stringify(value);
}

function revisionOf({ release, below, revision, pinned }: DocumentLayers): Revision {
  if (release === undefined || pinned !== undefined) return revision;
  const revisions = [release, ...below.map((layer) => layer.release)].map((layer) => layer.modRevision);
  return revisions.reduce((newest, other) => (other > newest ? other : newest), 0n);
}

/** Every document behind a view: the namespace's own one first, then those that it extends. */
export function documentsOf(parts: DocumentLayers | undefined): DocumentLayers['below'] {
  return parts?.release === undefined ? [] : [{ name: parts.name, release: parts.release }, ...parts.below];
}

/** True if this document was released together with that namespace. */
export function isPartOf({ release: { head } }: DocumentLayers['below'][number], name: string): boolean {
  return head.group.length > 1 && head.group.some((ref) => formatRef(ref) === name);
}

/** The documents that a view does not have. */
export function changedSince(
  view: DocumentView | undefined,
  parts: DocumentLayers | undefined,
): DocumentLayers['below'] {
  return documentsOf(parts).filter(({ name, release }) => release.modRevision !== revisionIn(view, name));
}

/** The revision of one document of a view; 0n without it. */
export function revisionIn(view: DocumentView | undefined, name: string): Revision {
  return documentsOf(inputsOf(view)).find((document) => document.name === name)?.release.modRevision ?? 0n;
}

/** The names of the namespaces that a release extends. */
export function extendedNames(release: LoadedRelease | undefined): readonly string[] {
  return release?.head.extends.map(formatRef) ?? [];
}

/** Freezes plain objects and lists with everything in them. */
export function deepFrozen<T extends ConfigTree | ConfigValue>(value: T): T {
  if (typeof value !== 'object' || value === null || Object.isFrozen(value)) return value;
  for (const member of Object.values(Object.freeze(value))) deepFrozen(member as ConfigValue);
  return value;
}
