import { type ConfigTree } from '@conclave/config-model';
import { type InputsOf } from '../../config/values/converted-values.js';
import { defaultsOf, type PlainToInstance } from './declared-types.js';

/**
 * Finds the inputs of a decorated property. A `@Transform` can read the other inputs through `obj`, so this converts
 * the property alone once more, and records what is read.
 */
export function transformInputs(
  instance: object,
  plain: ConfigTree,
  plainToInstance: PlainToInstance,
): InputsOf {
  return (property) => {
    const prototype = Object.getPrototypeOf(instance) as object;
    // A setter can write any property, and an arrow function can read any.
    if (hasSetter(prototype) || typeof defaultsOf(prototype)[property] === 'function') return undefined;
    const read = new Set([property]);
    let listings = 0;
    const recording = new Proxy(plain, {
      // The first listing is that of class-transformer.
      ownKeys: () => ((listings += 1) === 1 ? [property] : Reflect.ownKeys(plain)),
      get: (_, key): unknown => {
        if (typeof key === 'string') read.add(key);
        return Reflect.get(plain, key);
      },
    });
    try {
      plainToInstance(prototype.constructor as new () => object, recording, { exposeDefaultValues: true });
      return [...read];
    } catch {
      return undefined;
    }
  };
}

function hasSetter(prototype: object): boolean {
  const parent = Object.getPrototypeOf(prototype) as object | null;
  if (parent === null) return false;
  const properties = Object.values(Object.getOwnPropertyDescriptors(prototype));
  return properties.some((property) => property.set !== undefined) || hasSetter(parent);
}
