import { inspect } from 'node:util';
import { declareSecrets } from '../../config/model/known-secrets.js';
import { secretOwnersIn } from './secret-owners.js';

/** Replaces a secret in output. */
export const redacted = '[redacted]';

/**
 * Freezes an instance with everything in it that comes from the document. Objects with secrets show
 * `[redacted]` instead of them when they are logged or written as JSON. Values that a parser has made
 * (`exempt`) are not frozen.
 */
export function frozenAndDiscreet<C extends object>(instance: C, exempt: ReadonlySet<string>): C {
  for (const [owner, secrets] of secretOwnersIn(instance.constructor as new () => object, instance))
    hideSecrets(owner, secrets);
  for (const [name, value] of Object.entries(instance)) {
    if (!exempt.has(name)) freeze(value);
  }
  return Object.freeze(instance);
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
  // These have no effect on an object that the application has frozen.
  if (!('toJSON' in instance)) Reflect.defineProperty(instance, 'toJSON', { value: () => ({ ...shown() }) });
  if (!(inspect.custom in instance)) Reflect.defineProperty(instance, inspect.custom, { value: shown });
}
