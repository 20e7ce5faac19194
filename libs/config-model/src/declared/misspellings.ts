import { variableNaming } from '../output/variables.js';
import { type DeclaredKey, type DeclaredNamespace } from './declared-row.js';
import { keyWarningsMax } from './key-checker.js';
import { keyUse } from './key-use.js';
import { segmentsOf } from './path-patterns.js';

export interface Misspelling {
  readonly path: string;
  /** The declared path, or the permitted variable. */
  readonly intended: string;
}

/**
 * The first paths that nothing reads, and that differ from a declared key or a permitted variable only in case,
 * separators or two swapped letters. Other similar names are often meant, such as `retry.min` next to `retry.max`.
 */
export function misspellingsIn(
  declared: DeclaredNamespace,
  paths: readonly string[],
): readonly Misspelling[] {
  const isUsed = keyUse(declared);
  const finders = [
    keyFinder(declared.keys),
    ...(declared.variables ?? []).map((options) => {
      const { nameOf } = variableNaming(options);
      const find = nameFinder(options.only ?? []);
      return (path: string) => find(nameOf(path)) ?? find(path);
    }),
  ];
  return paths
    .values()
    .filter((path) => !isUsed(path))
    .flatMap((path) => {
      const intended = finders.map((find) => find(path)).find((name) => name !== undefined);
      return intended === undefined ? [] : [{ path, intended }];
    })
    .take(keyWarningsMax)
    .toArray();
}

type Finder = (path: string) => string | undefined;

/** A path can also misspell a declared object that contains it. */
function keyFinder(keys: readonly DeclaredKey[]): Finder {
  const findLeaf = patternFinder(keys);
  const findObject = patternFinder(keys.filter(({ type }) => type === undefined || type === 'object'));
  return (path) => {
    const segments = segmentsOf(path);
    let found = findLeaf(path);
    for (let length = segments.length - 1; found === undefined && length > 0; length -= 1) {
      const object = findObject(segments.slice(0, length).join('.'));
      if (object !== undefined) found = [object, ...segments.slice(length)].join('.');
    }
    return found;
  };
}

/** A `*` in a declared path stands for the path's own segment. */
function patternFinder(keys: readonly DeclaredKey[]): Finder {
  const paths = keys.map(({ path }) => path);
  const findPlain = nameFinder(paths.filter((path) => !path.includes('*')));
  const patterns = paths.filter((path) => path.includes('*')).map(segmentsOf);
  return (path) => {
    const segments = segmentsOf(path);
    const filled = patterns.map((pattern) =>
      pattern.map((segment, at) => (segment === '*' ? (segments[at] ?? segment) : segment)).join('.'),
    );
    return findPlain(path) ?? filled.find((name) => isVariant(path, name));
  };
}

/** Variants have the same characters, so a look-up does not scan the names. */
function nameFinder(names: readonly string[]): Finder {
  const sorted = (name: string): string => charactersOf(name).sort().join('');
  const byCharacters = Map.groupBy(names, sorted);
  return (path) => byCharacters.get(sorted(path))?.find((name) => isVariant(path, name));
}

function isVariant(path: string, name: string): boolean {
  const [own, other] = [charactersOf(path), charactersOf(name)];
  if (own.length !== other.length) return false;
  const [first, second, third] = [...own.keys()].filter((at) => own[at] !== other[at]);
  if (first === undefined) return true;
  if (second === undefined || third !== undefined) return false;
  const isSwapped = own[first] === other[second] && own[second] === other[first];
  // Swapped digits name another item, as in `shard12` and `shard21`.
  return isSwapped && /^\p{L}+$/u.test(`${own[first]}${own[second]}`);
}

/** In lower case, and without separators. */
function charactersOf(name: string): string[] {
  return Array.from(name.toLowerCase().replace(/[._\-\\\s]/g, ''));
}
