import { inspect } from 'node:util';
import { declareSecrets } from '../../config/model/known-secrets.js';
import { secretsOf } from './secrets.js';
import { isInstanceOfClass } from './declared-types.js';

/** Replaces a secret in output. */
export const redacted = '[redacted]';

/**
 * Freezes an instance with everything in it that comes from the document. Objects with secrets show
 * `[redacted]` instead of them when they are logged or written as JSON. Values that a parser has made
 * (`exempt`) stay as they are.
 */
export function frozenAndDiscreet<C extends object>(instance: C, exempt: ReadonlySet<string>): C {
  for (const [name, value] of Object.entries(instance)) {
    if (!exempt.has(name)) freeze(value);
  }
  return Object.freeze(discreet(instance));
}

function freeze(value: unknown): void {
  if (typeof value !== 'object' || value === null || Object.isFrozen(value)) return;
  const isOwn = isInstanceOfClass(value);
  if (!isOwn && Object.prototype.toString.call(value) !== '[object Object]' && !Array.isArray(value)) return;
  for (const member of Object.values(value)) freeze(member);
  Object.freeze(isOwn ? discreet(value) : value);
}

function discreet<C extends object>(instance: C): C {
  const secrets = secretsOf(Object.getPrototypeOf(instance) as object);
  if (secrets.size === 0) return instance;
  declareSecrets(instance, secrets);
  const shown = (): object => {
    const hidden = [...secrets].filter((name) => name in instance).map((name) => [name, redacted]);
    const copy = Object.create(Object.getPrototypeOf(instance) as object) as object;
    return Object.assign(copy, instance, Object.fromEntries(hidden));
  };
  if (!('toJSON' in instance)) Object.defineProperty(instance, 'toJSON', { value: () => ({ ...shown() }) });
  if (!(inspect.custom in instance)) Object.defineProperty(instance, inspect.custom, { value: shown });
  return instance;
}
