// This import loads the metadata functions of Reflect.
import '@nestjs/common';
import { type ConfigPropertyOptions } from '../../config/model/config-class.js';

type Keys = ReadonlyMap<string, ConfigPropertyOptions>;

const keysKey = Symbol.for('@conclave/client/nest/config-keys');

/** The options of each `@ConfigKey`, by property. */
export function keysOf(prototype: object): Keys {
  return (Reflect.getMetadata(keysKey, prototype) as Keys | undefined) ?? new Map();
}

/**
 * Copies the keys of the parent classes too, so that one look-up finds all of them. Keys of the class itself
 * take precedence.
 */
export function addKey(prototype: object, property: string, options: ConfigPropertyOptions): void {
  Reflect.defineMetadata(keysKey, new Map([...keysOf(prototype), [property, options]]), prototype);
}
