import { type ConfigValue, isSealed, pathSegment } from '@conclave/config-model';

type List = readonly ConfigValue[];
/** The values of an item that are no secrets, as JSON, by their paths within the item. */
type Fields = ReadonlyMap<string, string>;

export interface MatchedItems {
  /** The new index of each old item that the new list certainly has. */
  readonly matches: ReadonlyMap<number, number>;
  /** For each old item that the new list may or may not have, the new indexes that it could have. */
  readonly candidates: ReadonlyMap<number, readonly number[]>;
}

const identifyingName = /(?:^id|_id|^ip|_ip|name|host|url|uri|address|endpoint|server|user)$/i;

/**
 * Finds the items of a list in its new version, so that a password stays with its host.
 *
 * If the length is unchanged and no value that distinguishes an item has moved, each item keeps its position.
 * Otherwise an item matches only by fields that tell it apart from all others.
 */
export function matchItems(before: List, after: List): MatchedItems {
  const secrets = new Set(
    before.flatMap((item) =>
      leavesOf(item).flatMap(([path, value]) => (isSecret(value) ? [fieldOf(path)] : [])),
    ),
  );
  const fieldsOf = (item: ConfigValue): Fields =>
    new Map(
      leavesOf(item).flatMap(([path, value]) =>
        // In a list of single values, one item can be a secret and another a plain value.
        isSecret(value) || (path === '' ? value === '' || value === null : secrets.has(fieldOf(path)))
          ? []
          : [[path, JSON.stringify(value)]],
      ),
    );
  const [old, given] = [before.map(fieldsOf), after.map(fieldsOf)];
  const traces = tracesOf(old, given);
  const matches = matchByFields(old, given, traces);
  const hasMoved =
    [...matches].some(([from, to]) => from !== to) ||
    traces.some((own, at) => own.some(({ places }) => places.length > 0 && !places.includes(at)));
  if (old.length === given.length && !hasMoved)
    return { matches: new Map(old.map((_, at) => [at, at])), candidates: new Map() };
  return { matches, candidates: candidatesOf(old, given, traces, matches) };
}

/** A value that only one old item has, and the new items that have it. */
interface Trace {
  readonly isString: boolean;
  readonly places: readonly number[];
}

function tracesOf(old: readonly Fields[], given: readonly Fields[]): readonly (readonly Trace[])[] {
  const keysOf = (fields: Fields): readonly string[] => [...fields].map((field) => JSON.stringify(field));
  const [owners, places] = [indexBy(old, keysOf), indexBy(given, keysOf)];
  return old.map((fields) =>
    [...fields].flatMap((field) => {
      const key = JSON.stringify(field);
      return owners.get(key)!.length > 1
        ? []
        : [{ isString: isString(field[1]), places: places.get(key) ?? [] }];
    }),
  );
}

/** Tries ever smaller sets of fields. Numbers and booleans are usually settings, so they are left out first. */
function matchByFields(
  old: readonly Fields[],
  given: readonly Fields[],
  traces: readonly (readonly Trace[])[],
): ReadonlyMap<number, number> {
  const all = [...new Set(old.flatMap((fields) => [...fields.keys()]))];
  const strings = all.filter((name) => old.some((fields) => isString(fields.get(name))));
  const differs = (name: string): boolean => old.some((fields) => fields.get(name) !== old[0]!.get(name));
  const named = all.filter((name) => !name.includes('.', 1) && identifyingName.test(name.slice(1)));
  // On one host, only the port tells items apart.
  const ports = named.some(differs) ? [] : all.filter((name) => /^\.port$/i.test(name) && differs(name));
  const isRenamed = (from: Fields, to: Fields): boolean =>
    [...named, ...ports].some((name) => from.has(name) && to.has(name) && from.get(name) !== to.get(name));
  const matches = new Map<number, number>();
  const taken = new Set<number>();
  for (const names of [all, strings, all.filter(differs), strings.filter(differs), named]) {
    const keyOf = (fields: Fields): readonly string[] =>
      names.some((name) => fields.has(name)) ? [JSON.stringify(names.map((name) => fields.get(name)))] : [];
    const places = indexBy(given, keyOf);
    for (const [key, [from, ...others]] of indexBy(old, keyOf)) {
      const [to, ...rivals] = (places.get(key) ?? []).filter((at) => !taken.has(at));
      if (to === undefined || others.length + rivals.length > 0 || matches.has(from!)) continue;
      const isSplit = traces[from!]!.some(
        (trace) => trace.isString && trace.places.length > 0 && !trace.places.includes(to),
      );
      if (isSplit || isRenamed(old[from!]!, given[to]!)) continue;
      matches.set(from!, to);
      taken.add(to);
    }
  }
  return matches;
}

/** An item without a match was removed, unless a new item without a match resembles it or has its position. */
function candidatesOf(
  old: readonly Fields[],
  given: readonly Fields[],
  traces: readonly (readonly Trace[])[],
  matches: ReadonlyMap<number, number>,
): ReadonlyMap<number, readonly number[]> {
  const taken = new Set(matches.values());
  const free = [...given.keys()].filter((at) => !taken.has(at));
  const candidates = new Map<number, readonly number[]>();
  for (const [at, own] of traces.entries()) {
    if (matches.has(at)) continue;
    const position = old.length === given.length ? [at] : [];
    const similar = own.length === 0 ? free : [...own.flatMap(({ places }) => places), ...position];
    candidates.set(
      at,
      similar.filter((place) => !taken.has(place)),
    );
  }
  return candidates;
}

function indexBy(
  items: readonly Fields[],
  keysOf: (fields: Fields) => readonly string[],
): ReadonlyMap<string, readonly number[]> {
  const index = new Map<string, number[]>();
  for (const [at, fields] of items.entries()) {
    for (const key of keysOf(fields)) {
      if (!index.has(key)) index.set(key, []);
      index.get(key)!.push(at);
    }
  }
  return index;
}

/** Each path begins with a dot, except the empty path of an item that is a single value. */
function leavesOf(value: ConfigValue, path = ''): readonly (readonly [string, ConfigValue])[] {
  if (typeof value !== 'object' || value === null) return [[path, value]];
  return Object.entries(value).flatMap(([name, member]) =>
    leavesOf(member as ConfigValue, `${path}.${pathSegment(name)}`),
  );
}

/** A path without the indexes of nested lists. */
function fieldOf(path: string): string {
  return path.replace(/\.\d+(?=\.|$)/g, '.');
}

function isSecret(value: ConfigValue): boolean {
  return typeof value === 'string' && isSealed(value);
}

function isString(json: string | undefined): boolean {
  return json?.startsWith('"') === true;
}
