import { type DocumentText, valuesOf } from '../drafts/change-notes.js';
import { joinPath, pathSegment, plainPath, splitPath } from '../formats/path.js';
import { type ConfigValue, isTree } from '../value.js';
import { isSealed } from './sealed-text.js';
import { type FoundSecret, secretsOf } from './secret-values.js';

type SecretPlace = Pick<FoundSecret, 'path' | 'list'>;

/** A string, number or boolean that is not empty. */
export interface Leaf {
  /** With list indexes: `replicas.0.password`. */
  readonly path: string;
  /** Without list indexes and escapes: `replicas.password`. */
  readonly field: string;
  /** The path of the innermost list item that contains it. */
  readonly item: string;
  readonly text: string;
}

/**
 * The cleartext that a document has where these secrets are, or below them, by path with list indexes.
 *
 * List items move, so an index does not identify a secret. A field that is encrypted in every item is secret in
 * any item. Where only some items encrypt it, the item's other fields decide. If they do not, every new value of
 * the field is secret while the list has fewer secrets than before.
 */
export function exposedValues(
  document: DocumentText,
  secrets: readonly SecretPlace[],
): ReadonlyMap<string, string> {
  if (secrets.length === 0) return new Map();
  const leaves = leavesOfDocument(document);
  const paths = new Set(secrets.flatMap(({ path, list }) => (list === undefined ? [plainPath(path)] : [])));
  const lists = new Map(secrets.flatMap(({ path, list }) => (list === undefined ? [] : [[list, path]])));
  // In properties, `a` and `a.b` are unrelated values.
  const isNested = document.format !== 'properties';
  const exposed = [
    ...leaves.filter((leaf) => paths.has(leaf.field) || placesOf(leaf, isNested).some((at) => paths.has(at))),
    ...[...lists].flatMap(([list, path]) => exposedInList(leaves, leavesOf(list, path))),
  ];
  return new Map(exposed.filter(({ text }) => !isSealed(text)).map(({ path, text }) => [path, text]));
}

/**
 * The values that saving `next` encrypts: new cleartext where the draft or the current release has a secret.
 * Cleartext that the draft already has was requested earlier, and stays unless its path is in `setPaths`.
 *
 * @param before the draft, or the current release if there is no draft.
 */
export function valuesToEncrypt(
  next: DocumentText,
  before: DocumentText | undefined,
  current: DocumentText | undefined,
  setPaths: readonly string[] = [],
): ReadonlyMap<string, string> {
  const released = exposedValues(next, secretsOf(current));
  const drafted = exposedValues(next, secretsOf(before));
  if (released.size === 0 || before === undefined) return new Map([...drafted, ...released]);
  const nameOf = ({ field, text }: Leaf): string => JSON.stringify([field, text]);
  const requested = new Set(leavesOfDocument(before).map(nameOf));
  const named = new Set(setPaths.map(plainPath));
  const added = leavesOfDocument(next).filter(
    (leaf) => released.has(leaf.path) && (named.has(plainPath(leaf.path)) || !requested.has(nameOf(leaf))),
  );
  return new Map([...drafted, ...added.map(({ path, text }) => [path, text] as const)]);
}

/**
 * The values that `next` adds where another document has a secret, such as a base or a running rollout.
 * Cleartext that `before` has there was requested earlier, or predates the secret.
 */
export function valuesOverSecrets(
  next: DocumentText,
  before: DocumentText,
  others: readonly DocumentText[],
): ReadonlyMap<string, string> {
  const added = others.flatMap((other) => {
    const secrets = secretsOf(other);
    const plain = new Set([...exposedValues(before, secrets).keys()].map(plainPath));
    return [...exposedValues(next, secrets)].filter(([path]) => !plain.has(plainPath(path)));
  });
  return new Map(added);
}

/** The path of a leaf, and those of the maps and lists that contain it. */
function placesOf({ path }: Leaf, isNested: boolean): readonly string[] {
  if (!isNested) return [plainPath(path)];
  const names = splitPath(path);
  return names.map((_, at) => plainPath(joinPath(names.slice(0, at + 1))));
}

function exposedInList(leaves: readonly Leaf[], listed: readonly Leaf[]): readonly Leaf[] {
  const fields = new Set(listed.filter(({ text }) => isSealed(text)).map(({ field }) => field));
  const [before, after] = [usesOf(listed, fields), usesOf(leaves, fields)];
  return leaves.filter((leaf) => {
    if (!fields.has(leaf.field)) return false;
    const inItem = after.itemKeyOf(leaf);
    const key = before.uses.has(inItem) ? inItem : JSON.stringify([leaf.field]);
    const { secrets, plain } = before.uses.get(key)!;
    return plain.size === 0 || (!plain.has(leaf.text) && after.uses.get(key)!.secrets < secrets);
  });
}

interface FieldUses {
  /** By field, and by field and item. */
  readonly uses: ReadonlyMap<string, { readonly secrets: number; readonly plain: ReadonlySet<string> }>;
  /** Identifies a leaf by its field and by the other values of its item. */
  readonly itemKeyOf: (leaf: Leaf) => string;
}

function usesOf(leaves: readonly Leaf[], fields: ReadonlySet<string>): FieldUses {
  const others = new Map<string, string[]>();
  for (const { item, field, text } of leaves.filter((leaf) => !fields.has(leaf.field))) {
    if (!others.has(item)) others.set(item, []);
    others.get(item)!.push(`${field}=${text}`);
  }
  const itemKeyOf = ({ field, item }: Leaf): string =>
    JSON.stringify([field, others.get(item)?.sort() ?? []]);
  const uses = new Map<string, { secrets: number; plain: Set<string> }>();
  for (const leaf of leaves.filter(({ field }) => fields.has(field))) {
    for (const key of [JSON.stringify([leaf.field]), itemKeyOf(leaf)]) {
      const use = uses.get(key) ?? { secrets: 0, plain: new Set() };
      if (isSealed(leaf.text)) use.secrets += 1;
      else use.plain.add(leaf.text);
      uses.set(key, use);
    }
  }
  return { uses, itemKeyOf };
}

export function leavesOfDocument(document: DocumentText): readonly Leaf[] {
  return [...(valuesOf(document) ?? [])].flatMap(([path, value]) => leavesOf(value, path));
}

function leavesOf(value: ConfigValue, path: string, field = plainPath(path), item = path): readonly Leaf[] {
  if (value === null || value === '') return [];
  if (typeof value !== 'object') return [{ path, field, item, text: String(value) }];
  if (!isTree(value))
    return value.flatMap((each, at) => leavesOf(each, `${path}.${at}`, field, `${path}.${at}`));
  return Object.entries(value).flatMap(([name, member]) =>
    leavesOf(member, `${path}.${pathSegment(name)}`, `${field}.${name}`, item),
  );
}
