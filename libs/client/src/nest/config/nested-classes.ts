import { type ConfigClassRef } from '../../config/model/config-class.js';
import { optionalPeer } from '../module/optional-peer.js';
import { isInstanceOfClass, type PlainToInstance } from './declared-types.js';
import { rulesOf } from './validation-rules.js';

interface ClassTransformer {
  readonly plainToInstance: PlainToInstance;
}

const use = 'classes with @ConfigClass';
export const transformer = (): ClassTransformer => optionalPeer('class-transformer', use);

/**
 * The class of a `@ValidateNested()` property, or of its items. class-transformer does not export what `@Type`
 * records, so this converts a sample.
 */
export function nestedClassOf(
  owner: ConfigClassRef<object>,
  property: string,
): ConfigClassRef<object> | undefined {
  const found = rulesOf(owner);
  if (!found.some(({ propertyName, type }) => propertyName === property && type === 'nestedValidation'))
    return undefined;
  try {
    const sample = transformer().plainToInstance(owner, { [property]: [{}] }, { exposeDefaultValues: true });
    const [item] = (sample as Record<string, unknown[]>)[property] ?? [];
    return isInstanceOfClass(item) ? (item.constructor as ConfigClassRef<object>) : undefined;
  } catch {
    // A `@Transform` may reject the sample.
    return undefined;
  }
}
