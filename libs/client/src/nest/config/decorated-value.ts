import { inspect } from 'node:util';
import { declareSecrets } from '../../config/model/known-secrets.js';
import { objectsIn } from '../../config/values/objects-in.js';
import { writableCopy } from '../../config/values/writable-copy.js';
import { secretOwnersIn } from './secret-owners.js';

/** Replaces a secret in output. */
export const redacted = '[redacted]';

/**
 * Freezes an instance with everything in it that comes from the document. Objects with secrets show
 * `[redacted]` instead of them when they are logged or written as JSON. Values that a parser has made
 * (`exempt`) are not frozen.
 */
export function frozenAndDiscreet<C extends object>(instance: C, exempt: ReadonlySet<string>): C {
  const type = instance.constructor as new () => object;
  copyFrozenOwners(instance, [...secretOwnersIn(type, instance).keys()]);
  for (const [owner, secrets] of secretOwnersIn(type, instance)) hideSecrets(owner, secrets);
  for (const [name, value] of Object.entries(instance)) {
    if (!exempt.has(name)) freeze(value);
  }
  return Object.freeze(instance);
}

/** A frozen object cannot hide its secrets. A schema can freeze its output, or return a part of the frozen document. */
function copyFrozenOwners(instance: object, owners: readonly object[]): void {
  const frozen = owners.filter((owner) => !Object.isExtensible(owner) && !(inspect.custom in owner));
  if (frozen.length === 0) return;
  for (const [name, value] of Object.entries(instance) as [string, unknown][]) {
    const objects = objectsIn(value);
    if (frozen.some((owner) => objects.has(owner))) Reflect.set(instance, name, writableCopy(value));
  }
}

function freeze(value: unknown): void {
  if (typeof value !== 'object' || value === null || Object.isFrozen(value)) return;
  if (Object.prototype.toString.call(value) !== '[object Object]' && !Array.isArray(value)) return;
  for (const member of Object.values(value)) freeze(member);
  Object.freeze(value);
}

function hideSecrets(instance: object, secrets: ReadonlySet<string>): void {
  declareSecrets(instance, secrets);
  const shown = (): object => {
    const copy = Object.assign(Object.create(Object.getPrototypeOf(instance) as object) as object, instance);
    // An assignment would throw for a getter, which is not printed anyway.
    for (const name of secrets) if (name in instance) Reflect.set(copy, name, redacted);
    return copy;
  };
  if (!('toJSON' in instance)) Reflect.defineProperty(instance, 'toJSON', { value: () => ({ ...shown() }) });
  if (!(inspect.custom in instance)) Reflect.defineProperty(instance, inspect.custom, { value: shown });
}
