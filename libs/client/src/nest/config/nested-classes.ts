import { type ConfigClassRef } from '../../config/model/config-class.js';
import { optionalPeer } from '../module/optional-peer.js';
import { isInstanceOfClass, type PlainToInstance } from './declared-types.js';
import { rulesOf } from './validation-rules.js';

interface ClassTransformer {
  readonly plainToInstance: PlainToInstance;
}

const use = 'classes with @ConfigClass';
export const transformer = (): ClassTransformer => optionalPeer('class-transformer', use);

/** The class of a `@ValidateNested()` property, or of its items. */
export function nestedClassOf(
  owner: ConfigClassRef<object>,
  property: string,
): ConfigClassRef<object> | undefined {
  const found = rulesOf(owner);
  if (!found.some(({ propertyName, type }) => propertyName === property && type === 'nestedValidation'))
    return undefined;
  return typedClassOf(owner, property);
}

const typedClasses = new WeakMap<object, Map<string, ConfigClassRef<object> | undefined>>();

/** The class that the `@Type` of a property names. */
export function typedClassOf(
  owner: ConfigClassRef<object>,
  property: string,
): ConfigClassRef<object> | undefined {
  const known = typedClasses.get(owner) ?? new Map<string, ConfigClassRef<object> | undefined>();
  typedClasses.set(owner, known);
  if (!known.has(property)) known.set(property, sampledClassOf(owner, property));
  return known.get(property);
}

/** class-transformer does not export what `@Type` records, so this converts a sample. */
function sampledClassOf(owner: ConfigClassRef<object>, property: string): ConfigClassRef<object> | undefined {
  try {
    const sample = transformer().plainToInstance(owner, { [property]: [{}] }, { exposeDefaultValues: true });
    const [item] = (sample as Record<string, unknown[]>)[property] ?? [];
    return isInstanceOfClass(item) ? (item.constructor as ConfigClassRef<object>) : undefined;
  } catch {
    // A `@Transform` may reject the sample, and a class with a schema does not need class-transformer.
    return undefined;
  }
}

/** True for a property with `@Type(() => Boolean)`, which class-transformer also applies to each item of a sample. */
export function castsToBoolean(prototype: object, property: string): boolean {
  try {
    const owner = prototype.constructor as ConfigClassRef<object>;
    const sample = transformer().plainToInstance(
      owner,
      { [property]: ['off'] },
      { exposeDefaultValues: true },
    );
    const items: unknown = Reflect.get(sample, property);
    return Array.isArray(items) && items[0] === true;
  } catch {
    // A `@Transform` may reject the sample.
    return false;
  }
}
