import { type ConfigValue, flatten, mergeTrees, overlay, plainPath, unflatten } from '@conclave/config-model';
import { type ConfigClassDefinition } from '../model/config-class.js';
import { type DocumentView } from '../model/document-view.js';

/** The part of a document that the environment is merged into. */
export type DocumentValues = Pick<DocumentView, 'format' | 'values' | 'tree'>;

/**
 * Merges environment variables over the document. Only variables that config classes name count, and only
 * where the override file has no value.
 */
export function withEnvironment(
  view: DocumentView,
  definitions: Iterable<Pick<ConfigClassDefinition<object>, 'properties'>>,
  environment: Readonly<Record<string, string | undefined>>,
): DocumentValues {
  const values = environmentValues(view, definitions, environment);
  if (values.size === 0) return view;
  const { format } = view;
  if (format === 'text') return { format, values: new Map([...view.values, ...values]), tree: {} };
  const leaves = withWholeLists(view.values, values);
  const merged = overlay([
    { document: view, origin: undefined },
    { document: { format, values: leaves, tree: unflatten(leaves) }, origin: undefined },
  ]);
  // A property gets its variable even if the list is too short to have that item.
  const items = [...values].filter(([path]) => !leaves.has(path));
  return items.length === 0 ? merged : { ...merged, values: new Map([...merged.values, ...items]) };
}

type Leaves = ReadonlyMap<string, ConfigValue>;

interface ListItem {
  /** The path of the list, as the document spells it. */
  readonly listPath: string;
  readonly index: number;
  /** The rest of the path, with its leading dot. Empty for the item itself. */
  readonly below: string;
}

/** Undefined unless the path is within an item of a list. */
export function listItemAt(leaves: Leaves, path: string): ListItem | undefined {
  const asked = plainPath(path);
  for (const [listPath, value] of leaves) {
    if (!Array.isArray(value)) continue;
    const prefix = `${plainPath(listPath)}.`;
    const match = asked.startsWith(prefix) ? /^(\d+)(\..*)?$/s.exec(asked.slice(prefix.length)) : null;
    if (match !== null) return { listPath, index: Number(match[1]), below: match[2] ?? '' };
  }
  return undefined;
}

/** A merge replaces a list as a whole, so a value for one item becomes a copy of the list with that value. */
function withWholeLists(released: Leaves, values: Leaves): Leaves {
  const leaves = new Map<string, ConfigValue>();
  for (const [path, value] of values) {
    const item = listItemAt(released, path);
    if (item === undefined) {
      leaves.set(path, value);
      continue;
    }
    const { listPath, index, below } = item;
    const list = leaves.get(listPath) ?? released.get(listPath);
    if (!Array.isArray(list) || index > list.length) continue;
    const items = [...(list as readonly ConfigValue[])];
    items[index] = withValueAt(items[index] ?? null, below, value);
    leaves.set(listPath, items);
  }
  return leaves;
}

/** Wraps the item in a tree, so that dotted keys and further lists in it follow the rules of a document. */
function withValueAt(item: ConfigValue, below: string, value: ConfigValue): ConfigValue {
  if (below === '') return value;
  const leaves = withWholeLists(flatten({ item }), new Map([[`item${below}`, value]]));
  return mergeTrees({ item }, unflatten(leaves))['item'] ?? null;
}

/** The values of environment variables by path. */
export function environmentValues(
  view: DocumentView,
  definitions: Iterable<Pick<ConfigClassDefinition<object>, 'properties'>>,
  environment: Readonly<Record<string, string | undefined>>,
): ReadonlyMap<string, ConfigValue> {
  const said = new Map<string, ConfigValue>();
  for (const { properties = {} } of definitions) {
    for (const [property, { env, path = property }] of Object.entries(properties)) {
      const value = env === undefined ? undefined : environment[env];
      if (value !== undefined) said.set(path, value);
    }
  }
  if (said.size === 0) return said;
  const overridden = overriddenPaths(view);
  return new Map([...said].filter(([path]) => !isTouched(overridden, path)));
}

/** The paths that the override file sets, without escape characters. */
export function overriddenPaths(view: DocumentView): readonly string[] {
  return [...view.origins].filter(([, { source }]) => source === 'override').map(([path]) => plainPath(path));
}

/** True when one of the paths is this path, contains it, or lies within it. */
export function isTouched(paths: readonly string[], path: string): boolean {
  const asked = plainPath(path);
  return paths.some((at) => at === asked || at.startsWith(`${asked}.`) || asked.startsWith(`${at}.`));
}
