/** An encrypted value. */
export class Secret {
  constructor(
    readonly cleartext: string,
    readonly keyId: string,
    readonly ciphertext: string,
  ) {}
}

/** A document's values by dotted path. A list is one value, and can contain secrets. */
export type Values = ReadonlyMap<string, unknown>;

/** A leaf whose value differs. An absent side is undefined. */
export interface Difference {
  readonly path: string;
  readonly before: unknown;
  readonly after: unknown;
}

function isTree(value: unknown): value is object {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof Secret);
}

export function flatten(tree: object, prefix = ''): Values {
  return new Map(
    Object.entries(tree).flatMap(([name, value]: [string, unknown]) =>
      isTree(value) ? [...flatten(value, `${prefix}${name}.`)] : [[prefix + name, value] as const],
    ),
  );
}

/** Splits lists too, into paths such as `replicas[0].host`. */
export function leavesOf(values: Values): Values {
  return new Map([...values].flatMap(([path, value]) => leavesAt(path, value)));
}

function leavesAt(path: string, value: unknown): (readonly [string, unknown])[] {
  if (Array.isArray(value)) return value.flatMap((item, at) => leavesAt(`${path}[${at}]`, item));
  if (!isTree(value)) return [[path, value]];
  return Object.entries(value).flatMap(([name, member]) => leavesAt(`${path}.${name}`, member));
}

/** The path of the list that contains a leaf, or else the leaf's own path. */
export function valuePathOf(leafPath: string): string {
  return leafPath.split('[')[0];
}

/** The value that an application gets for a leaf. */
export function decrypted(leaf: unknown): unknown {
  return leaf instanceof Secret ? leaf.cleartext : leaf;
}

/** Encrypting or decrypting a value is a difference. Encrypting it with another key is not. */
export function differences(before: Values, after: Values): readonly Difference[] {
  const [old, next] = [leavesOf(before), leavesOf(after)];
  return [...new Set([...old.keys(), ...next.keys()])]
    .map((path) => ({ path, before: old.get(path), after: next.get(path) }))
    .filter(
      ({ before: a, after: b }) =>
        decrypted(a) !== decrypted(b) || a instanceof Secret !== b instanceof Secret,
    );
}

/** The leaves that an application can distinguish. */
export function visibleDifferences(before: Values, after: Values): readonly Difference[] {
  return differences(before, after).filter((each) => decrypted(each.before) !== decrypted(each.after));
}

export function areSame(a: Values, b: Values): boolean {
  return visibleDifferences(a, b).length === 0;
}

/** True if the paths are equal or one contains the other, so that a value at one replaces that at the other. */
export function overlap(a: string, b: string): boolean {
  return `${a}.`.startsWith(`${b}.`) || `${b}.`.startsWith(`${a}.`);
}
