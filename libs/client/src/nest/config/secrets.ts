// This import loads the metadata functions of Reflect.
import '@nestjs/common';
const secretsKey = Symbol.for('@conclave/client/nest/config-secrets');

/** The prototypes of the classes that declare a secret of each name. */
const declarers = new Map<string, Set<object>>();
const configClasses = new WeakSet<object>();

export function addSecret(prototype: object, property: string): void {
  declarers.set(property, (declarers.get(property) ?? new Set<object>()).add(prototype));
  Reflect.defineMetadata(secretsKey, new Set([...secretsOf(prototype), property]), prototype);
}

/** The secret properties of a class, inherited ones included. */
export function secretsOf(prototype: object): ReadonlySet<string> {
  return (Reflect.getMetadata(secretsKey, prototype) as ReadonlySet<string> | undefined) ?? new Set();
}

/** The parents of a config class are not nested classes either. */
export function addConfigClass(prototype: object | null): void {
  if (prototype === null) return;
  configClasses.add(prototype);
  addConfigClass(Object.getPrototypeOf(prototype) as object | null);
}

/** True if any class has a secret of this name. */
export function isSecretName(property: string): boolean {
  return declarers.has(property);
}

/** The name of a class that has a secret of this name and is no config class, so that it must be nested in one. */
export function nestedClassWithSecret(property: string): string | undefined {
  return [...(declarers.get(property) ?? [])].find((each) => !configClasses.has(each))?.constructor.name;
}
