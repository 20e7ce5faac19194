// This import loads the metadata functions of Reflect.
import '@nestjs/common';
import { keysOf } from './property-options.js';

type Type = new () => object;

export interface DeclaredSecret {
  /** The prototype of the class that declares it. */
  readonly owner: object;
  readonly name: string;
  /** Its path in a stored object of that class. */
  readonly path: string;
}

const secretsKey = Symbol.for('@conclave/client/nest/config-secrets');

const secrets: Omit<DeclaredSecret, 'path'>[] = [];
const configClasses = new Set<Type>();

export function addSecret(prototype: object, property: string): void {
  secrets.push({ owner: prototype, name: property });
  Reflect.defineMetadata(secretsKey, new Set([...secretsOf(prototype), property]), prototype);
}

/** The secret properties of a class, inherited ones included. */
export function secretsOf(prototype: object): ReadonlySet<string> {
  return (Reflect.getMetadata(secretsKey, prototype) as ReadonlySet<string> | undefined) ?? new Set();
}

export function addConfigClass(type: object): void {
  configClasses.add(type as Type);
}

/** The classes of this process that have `@ConfigClass`. */
export function allConfigClasses(): ReadonlySet<Type> {
  return configClasses;
}

/** Every `@Secret()` of this process. */
export function allSecrets(): readonly DeclaredSecret[] {
  return secrets.map(({ owner, name }) => ({ owner, name, path: keysOf(owner).get(name)?.path ?? name }));
}
