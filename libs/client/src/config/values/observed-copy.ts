import { inspect } from 'node:util';
import { builtInContent, hidesContent } from './object-kinds.js';

/**
 * A frozen copy that reports each read of a property. Unlike a proxy, it can be cloned and sent to a thread. A value
 * with hidden content cannot be copied, and is returned as it is.
 */
export function observedCopy<C extends object>(value: C, onRead: (property: string) => void): C {
  if (hidesContent(value) || builtInContent(value) !== undefined) return value;
  const properties: PropertyDescriptorMap = {
    [inspect.custom]: { value: () => value },
    ...Object.getOwnPropertyDescriptors(value),
  };
  for (const property of Object.keys(value)) {
    const get = (): unknown => {
      onRead(property);
      return Reflect.get(value, property);
    };
    Object.defineProperty(properties, property, { value: { get, enumerable: true } });
  }
  return Object.freeze(Object.create(Object.getPrototypeOf(value) as object | null, properties) as C);
}
