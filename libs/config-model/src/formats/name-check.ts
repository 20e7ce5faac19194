import { type Position } from '../error.js';
import { byteLength, pathBytesMax } from '../limits.js';
import { type ConfigTree, type ConfigValue, isTree } from '../value.js';
import { type MemberNotes, type Objection } from './objection.js';
import { mostDepth, tooDeepMessage } from './path.js';

type Names = readonly string[];

/** Parses the document again, and reports the positions of its members. */
export type ReadAgain = (note: MemberNotes) => ConfigValue;

/**
 * Reports two kinds of names with dots: those that contradict nested members, because `retry.max: 5` and
 * `retry: { max: 3 }` are two values for one path; and those with more levels than a document may have.
 */
export function checkNames(tree: ConfigTree, object: Objection, readAgain: ReadAgain): void {
  const flat = flatNames(tree);
  if (flat.length === 0) return;
  const placeOf = placesOf(readAgain);
  for (const names of flat.filter((one) => one.join('.').split('.', mostDepth + 2).length > mostDepth)) {
    const message = `${tooDeepMessage}; each dot in a key counts as a level`;
    object({ message, position: placeOf(names) }, 'depth');
  }
  for (const [first, second] of contradictions(tree)) {
    const [one, other] = [placeOf(first), placeOf(second)].sort(
      (a, b) => a.line - b.line || a.column - b.column,
    );
    const message = `'${[...second].join('.')}' is defined twice, as a dotted and as a nested key: here and at line ${one?.line}, column ${one?.column}; keep one of them`;
    object({ message, position: other ?? placeOf(second) });
  }
}

/** Reports a long key above many values, before the paths that repeat it are built. */
export function checkPathBytes(tree: ConfigTree, object: Objection): void {
  let bytes = 0;
  const fits = (value: ConfigValue, prefix: number): boolean => {
    const keys = isTree(value) ? Object.keys(value) : [];
    if (keys.length === 0) bytes += prefix;
    const memberFits = (key: string): boolean =>
      fits((value as ConfigTree)[key]!, prefix + 1 + byteLength(key));
    return bytes <= pathBytesMax && keys.every(memberFits);
  };
  if (fits(tree, -1)) return;
  const message = `the paths of all values exceed the limit of ${pathBytesMax / 2 ** 20} MiB in total; use shorter keys`;
  object({ message, position: { line: 1, column: 1 } }, 'expansion');
}

/** The paths to all members whose names contain dots. */
function flatNames(tree: ConfigTree, above: Names = [], found: Names[] = []): Names[] {
  for (const name of Object.keys(tree)) {
    const value = tree[name]!;
    if (name.includes('.')) found.push([...above, name]);
    if (isTree(value)) flatNames(value, [...above, name], found);
  }
  return found;
}

/** Pairs of members with the same path, at least one of which is not an object. */
function contradictions(tree: ConfigTree): [Names, Names][] {
  const found: [Names, Names][] = [];
  const seen = new Map<string, { readonly names: Names; readonly isObject: boolean }>();
  const walk = (object: ConfigTree, above: Names, prefix: string): void => {
    for (const [name, value] of Object.entries(object)) {
      const names = [...above, name];
      const path = prefix + name;
      const former = seen.get(path);
      const isObject = isTree(value);
      if (former === undefined) seen.set(path, { names, isObject });
      else if (!isObject || !former.isObject) found.push([former.names, names]);
      if (isObject) walk(value, names, `${path}.`);
    }
  };
  walk(tree, [], '');
  return found;
}

/** Finds positions only when there is something to report, because that needs a second pass. */
function placesOf(readAgain: ReadAgain): (names: Names) => Position {
  const places = new Map<object, Map<string, () => Position>>();
  let root: ConfigValue | undefined;
  return (names) => {
    root ??= readAgain((object, name, place) => {
      places.set(object, (places.get(object) ?? new Map<string, () => Position>()).set(name, place));
    });
    let object = root;
    let place: (() => Position) | undefined;
    for (const name of names) {
      if (!isTree(object)) break;
      place = places.get(object)?.get(name);
      object = object[name] ?? null;
    }
    return place?.() ?? { line: 1, column: 1 };
  };
}
