import { type ConfigValue, flatten, merge, mergeTrees, plainPath, unflatten } from '@conclave/config-model';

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
  const requested = plainPath(path);
  for (const [listPath, value] of leaves) {
    if (!Array.isArray(value)) continue;
    const prefix = `${plainPath(listPath)}.`;
    const match = requested.startsWith(prefix)
      ? /^(\d+)(\..*)?$/s.exec(requested.slice(prefix.length))
      : null;
    if (match !== null) return { listPath, index: Number(match[1]), below: match[2] ?? '' };
  }
  return undefined;
}

/**
 * A merge replaces a list as a whole, so a value for one item becomes a copy of the list with that value. A null removes
 * the item. The values apply in their order.
 */
export function withWholeLists(released: Leaves, values: Leaves): Leaves {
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
    if (value === null && (below === '' || index === list.length)) items.splice(index, 1);
    else items[index] = withValueAt(items[index] ?? null, below, value);
    leaves.set(listPath, items);
  }
  return leaves;
}

/** Wraps the item in a tree, so that dotted keys and further lists in it follow the rules of a document. */
function withValueAt(item: ConfigValue, below: string, value: ConfigValue): ConfigValue {
  if (below === '') return merge(item, value) ?? null;
  const leaves = withWholeLists(flatten({ item }), new Map([[`item${below}`, value]]));
  return mergeTrees({ item }, unflatten(leaves))['item'] ?? null;
}
