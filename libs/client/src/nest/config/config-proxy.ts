import { type ConfigClassRef } from '../../config/model/config-class.js';
import { type ConfigRef } from '../../config/serving/config-ref.js';

/**
 * An object of the class whose properties always read the newest value. Two reads with an `await` in between
 * may see two releases. For values that belong together use a {@link ConfigRef}, and keep its `value`.
 */
export function configProxy<C extends object>(
  configClass: ConfigClassRef<C>,
  ref: ConfigRef<C>,
): Readonly<C> {
  const refuse = (): never => {
    throw new TypeError(`${configClass.name} is read-only configuration: change it in the config center`);
  };
  return new Proxy(Object.create(configClass.prototype as object) as C, {
    get: (_, property) => Reflect.get(ref.value, property, ref.value) as unknown,
    has: (_, property) => Reflect.has(ref.value, property),
    ownKeys: () => Reflect.ownKeys(ref.value),
    getOwnPropertyDescriptor: (_, property) => {
      const found = Reflect.getOwnPropertyDescriptor(ref.value, property);
      // The target of the proxy does not have the property. So a proxy may only report it as configurable.
      return found && { ...found, configurable: true };
    },
    set: refuse,
    defineProperty: refuse,
    deleteProperty: refuse,
    setPrototypeOf: refuse,
  });
}
