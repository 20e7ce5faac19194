/** A value of a config class and the objects in it, each with its path of property names. A parser may return cycles. */
export function objectsIn(value: unknown): ReadonlyMap<object, string> {
  const found = new Map<object, string>(isContainer(value) ? [[value, '']] : []);
  // The loop also visits the entries that it adds.
  for (const [owner, path] of found) {
    for (const [name, member] of membersOf(owner))
      if (isContainer(member) && !found.has(member))
        found.set(member, path === '' ? name : `${path}.${name}`);
  }
  return found;
}

/** Calls no getter, because that is the application's code. */
export function membersOf(owner: object): readonly (readonly [string, unknown])[] {
  if (owner instanceof Set) return [...(owner as Set<unknown>)].map((member, at) => [String(at), member]);
  if (owner instanceof Map)
    return [...(owner as Map<unknown, unknown>)].map(([key, member]) => [
      typeof key === 'string' ? key : '*',
      member,
    ]);
  return Object.keys(owner).map((name) => [name, Object.getOwnPropertyDescriptor(owner, name)?.value]);
}

function isContainer(value: unknown): value is object {
  return typeof value === 'object' && value !== null && !ArrayBuffer.isView(value);
}
