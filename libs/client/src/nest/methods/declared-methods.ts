/** A method that the instances of a class have. */
export interface DeclaredMethod<Name = string> {
  readonly name: Name;
  /** The nearest prototype that declares it, so an override hides the decorators of the base class. */
  readonly owner: object;
}

/** Includes accessors, because a decorator can replace a method by one. */
export function declaredMethods(prototype: object | null): readonly DeclaredMethod[] {
  const methods = new Map<string, DeclaredMethod>();
  for (
    let owner = prototype;
    owner !== null && owner !== Object.prototype;
    owner = Reflect.getPrototypeOf(owner)
  ) {
    for (const name of Object.getOwnPropertyNames(owner))
      if (name !== 'constructor' && !methods.has(name)) methods.set(name, { name, owner });
  }
  return [...methods.values()];
}

/**
 * What decorators have stored under a key. The class has it even if another decorator has wrapped the method. The
 * function has it after a mixin has copied the method. An item that both have counts once.
 */
export function metadataOf(key: symbol, { name, owner }: DeclaredMethod<string | symbol>): unknown {
  const method: unknown = Reflect.getOwnPropertyDescriptor(owner, name)?.value;
  const ofClass: unknown = Reflect.getOwnMetadata(key, owner, name);
  const ofFunction: unknown = typeof method === 'function' ? Reflect.getMetadata(key, method) : undefined;
  if (Array.isArray(ofClass) && Array.isArray(ofFunction))
    return [...new Set([...(ofClass as unknown[]), ...(ofFunction as unknown[])])];
  return ofFunction ?? ofClass;
}
