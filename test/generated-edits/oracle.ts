// Reads and compares documents with the `yaml` package and plain maps. It shares no code with the product.
import { isMap, isScalar, parseDocument } from 'yaml';

export type Tree = Readonly<Record<string, unknown>>;
/** The leaves of a document as JSON, by their dotted paths. A list is one leaf. */
export type Leaves = ReadonlyMap<string, string>;

export interface Snapshot {
  readonly tree: Tree;
  /** Includes the format and each base as leaves, because they are merged like values. */
  readonly leaves: Leaves;
  /** The leaves that the text spells out, in contrast to those that an anchor supplies. */
  readonly written: ReadonlySet<string>;
  readonly format: string;
  readonly bases: readonly string[];
}

/** A broken promise. `kind` is the same for all seeds that break it. */
export class Violation extends Error {
  constructor(
    readonly kind: string,
    detail: string,
  ) {
    super(`${kind}: ${detail}`);
  }
}

export function check(condition: boolean, kind: string, detail: string): void {
  if (!condition) throw new Violation(kind, detail);
}

export function snapshotOf(format: string, text: string, bases: readonly string[]): Snapshot {
  const document = parseDocument(text, { merge: true });
  const tree = (document.toJS() ?? {}) as Tree;
  const settings = [['(format)', format], ...bases.map((base) => [`(extends ${base})`, 'true'])] as const;
  const leaves = new Map([...leavesOf(tree), ...(settings as Iterable<[string, string]>)]);
  return { tree, leaves, written: new Set(writtenIn(document.contents)), format, bases };
}

export function leavesOf(tree: Tree, prefix = ''): readonly [string, string][] {
  return Object.entries(tree).flatMap(([name, value]): readonly [string, string][] =>
    typeof value === 'object' && value !== null && !Array.isArray(value)
      ? leavesOf(value as Tree, `${prefix}${name}.`)
      : [[prefix + name, JSON.stringify(value, sortedKeys)]],
  );
}

function sortedKeys(_: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => a.localeCompare(b)));
}

function writtenIn(node: unknown, prefix = ''): readonly string[] {
  if (!isMap(node)) return [];
  return node.items.flatMap(({ key, value }) => {
    const name = isScalar(key) ? key.source : undefined;
    if (name === undefined || name === '<<') return [];
    return isScalar(value) ? [prefix + name] : writtenIn(value, `${prefix}${name}.`);
  });
}

/** What an instance gets: the document's leaves, and those of its bases that it does not replace. */
export function effectiveOf({ leaves, bases }: Snapshot, released: ReadonlyMap<string, Leaves>): Leaves {
  const inherited = bases
    .flatMap((base) => [...released.get(base)!])
    .filter(([path]) => ![...leaves.keys()].some((own) => isWithin(path, own)));
  return new Map([...inherited, ...leaves].filter(([, value]) => value !== 'null'));
}

export function isWithin(path: string, parent: string): boolean {
  return `${path}.`.startsWith(`${parent}.`);
}

/** A path names all leaves at and below it, or only its own leaf in a document that has one. */
export function namedBy(path: string, ...documents: readonly Leaves[]): ReadonlySet<string> {
  return new Set(
    documents.flatMap((leaves) =>
      leaves.has(path) ? [path] : [...leaves.keys()].filter((each) => isWithin(each, path)),
    ),
  );
}

export function differing(a: Leaves, b: Leaves): readonly string[] {
  return [...new Set([...a.keys(), ...b.keys()])].filter((path) => a.get(path) !== b.get(path));
}

/** The leaves with the source's values at these paths. */
export function replaced(leaves: Leaves, source: Leaves, paths: Iterable<string>): Leaves {
  const result = new Map(leaves);
  for (const path of paths) {
    if (source.has(path)) result.set(path, source.get(path)!);
    else result.delete(path);
  }
  return result;
}

export function checkSame(actual: Leaves, expected: Leaves, kind: string): void {
  for (const path of differing(actual, expected))
    throw new Violation(kind, `${path} is ${actual.get(path)} instead of ${expected.get(path)}`);
}
