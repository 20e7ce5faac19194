import { type ConfigValue, type EffectiveDocument, mergeTrees, unflatten } from '@conclave/config-model';
import { type ValueOrigin } from '../model/document-view.js';
import { listItemAt, withWholeLists } from '../values/list-items.js';

type Values = ReadonlyMap<string, ConfigValue>;
type Document = EffectiveDocument<ValueOrigin>;

const overriddenItems = Symbol('overridden items');

interface ListOrigin extends ValueOrigin {
  readonly [overriddenItems]?: readonly string[];
}

/** The paths that the override file sets in a list. Undefined if it sets the whole value. */
export function overriddenItemsOf(origin: ListOrigin): readonly string[] | undefined {
  return origin[overriddenItems];
}

/**
 * Builds a document in which an override such as `hosts.0` changes one item. A merge would replace the list with a map.
 *
 * @param build merges overrides over the other layers.
 */
export function withItemOverrides(override: Values, build: (override: Values) => Document): Document {
  const indexed = [...override].filter(([path]) => /\.\d+(\.|$)/.test(path)).sort(inOrderOfEffect);
  if (indexed.length === 0) return build(override);
  const without = (entries: Values): Values => new Map([...override].filter(([path]) => !entries.has(path)));
  const { values } = build(without(new Map(indexed)));
  const items = new Map(indexed.filter(([path]) => listItemAt(values, path) !== undefined));
  return withItems(build(without(items)), items);
}

/** Items are appended in ascending order, and removed last and in descending order, so no index shifts before its use. */
function inOrderOfEffect(
  [path, value]: readonly [string, ConfigValue],
  [otherPath, otherValue]: readonly [string, ConfigValue],
): number {
  const ascending = path.localeCompare(otherPath, 'en', { numeric: true });
  if (value === null) return otherValue === null ? -ascending : 1;
  return otherValue === null ? -1 : ascending;
}

function withItems(document: Document, items: Values): Document {
  if (items.size === 0) return document;
  const [values, origins] = [new Map(document.values), new Map(document.origins)];
  for (const [listPath, list] of withWholeLists(document.values, items)) {
    const paths = [...items.keys()].filter(
      (path) => listItemAt(document.values, path)?.listPath === listPath,
    );
    const below = origins.get(listPath);
    // The namespace stays, because the secrets in the other items were encrypted for it.
    const origin: ListOrigin = { ...below, source: 'override', [overriddenItems]: paths };
    values.set(listPath, list);
    if (below?.source !== 'override') origins.set(listPath, origin);
  }
  return { ...document, values, origins, tree: mergeTrees({}, unflatten(values)) };
}
