import { type ConfigValue, isTree, merge } from '@conclave/config-model';

type Value = ConfigValue | undefined;

/** Returns the value of one document at a path. */
export type ReadDocument = (path: string) => Value;

/** What the released documents have at a path. */
export interface Released {
  readonly value: Value;
  /** True if the path leads into a list, whether or not the list has that item. */
  readonly isInList: boolean;
}

/**
 * Looks up a path for config classes and ConfigService. The first document takes precedence, and objects are merged
 * member by member. A list replaces whatever a later source has there, for every path into it.
 */
export function lookUp(path: string, documents: readonly ReadDocument[]): Released {
  let value: Value;
  for (const read of documents) {
    const isInList = parentsOf(path).some((parent) => Array.isArray(read(parent)));
    value = merge(isInList ? valueInList(path, read) : read(path), value);
    if (isInList || isWhole(value)) return { value, isInList };
  }
  return { value, isInList: false };
}

/** Completes a released value with the application's own, which is read only if it can take effect. */
export function withOwnValue({ value, isInList }: Released, readOwn: () => Value): Value {
  return isInList || isWhole(value) ? value : merge(readOwn(), value);
}

function isWhole(value: Value): boolean {
  return value !== undefined && !isTree(value);
}

/** The beginnings of a path before each index in brackets, and each dot that is not escaped. */
function parentsOf(path: string): readonly string[] {
  return [...path.matchAll(/\\.|\.|\[\d+\]/gs)]
    .filter(([separator]) => !separator.startsWith('\\'))
    .map(({ index }) => path.slice(0, index));
}

/** Like ConfigService, it also accepts `servers[0]` and `servers.length`. */
function valueInList(path: string, read: ReadDocument): Value {
  const dotted = path.replaceAll(/\[(\d+)\]/g, '.$1');
  const list = dotted.endsWith('.length') ? read(dotted.slice(0, -'.length'.length)) : undefined;
  return Array.isArray(list) ? list.length : (read(path) ?? read(dotted));
}
