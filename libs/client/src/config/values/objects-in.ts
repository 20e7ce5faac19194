/** A value of a config class and the objects in it, each with its path of property names. A parser may return cycles. */
export function objectsIn(value: unknown): ReadonlyMap<object, string> {
  const found = new Map<object, string>();
  const visit = (member: unknown, path: string): void => {
    if (typeof member !== 'object' || member === null || found.has(member) || ArrayBuffer.isView(member))
      return;
    found.set(member, path);
    const entries = member instanceof Map ? [...(member as Map<unknown, unknown>)] : Object.entries(member);
    for (const [name, inner] of entries) visit(inner, path === '' ? String(name) : `${path}.${String(name)}`);
  };
  visit(value, '');
  return found;
}
