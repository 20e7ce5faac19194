import { type ConfigTree } from '@conclave/config-model';
import { type ConfigClassRef, type ConfigValidation } from '../../config/model/config-class.js';
import { optionalPeer } from '../module/optional-peer.js';
import { frozenAndDiscreet } from './decorated-value.js';
import { inDeclaredShape, keepInitializers } from './declared-shape.js';
import { convertByDeclaration, isInstanceOfClass, type PlainToInstance } from './declared-types.js';
import { type PropertyError, violationsOf } from './violations.js';
import { declareInputs } from '../../config/values/converted-values.js';
import { transformInputs } from './transform-inputs.js';

/** Describes how the values of a decorated class are validated. */
export interface DecoratedClass {
  readonly configClass: ConfigClassRef<object>;
  /** The path of each property in the document. */
  readonly paths: ReadonlyMap<string, string>;
  /** The properties whose values come from the class's own parsers. These values are not converted. */
  readonly parsed: ReadonlySet<string>;
}

interface ClassValidator {
  validateSync(value: object, options: object): PropertyError[];
  getMetadataStorage(): {
    getTargetValidationMetadatas(
      target: object,
      schema: string,
      always: boolean,
      strictGroups: boolean,
    ): readonly { readonly propertyName: string; readonly type: string }[];
  };
}

interface ClassTransformer {
  readonly plainToInstance: PlainToInstance;
}

const use = 'classes with @ConfigClass';
const validator = (): ClassValidator => optionalPeer('class-validator', use);
const transformer = (): ClassTransformer => optionalPeer('class-transformer', use);

/** The properties that have a decorator of class-validator, inherited ones included. */
export function validatedProperties(configClass: ConfigClassRef<object>): string[] {
  const found = validator().getMetadataStorage().getTargetValidationMetadatas(configClass, '', false, false);
  return [...new Set(found.map((one) => one.propertyName))];
}

/**
 * The class of a `@ValidateNested()` property, or of its items. class-transformer does not export what `@Type`
 * records, so this converts a sample.
 */
export function nestedClassOf(
  owner: ConfigClassRef<object>,
  property: string,
): ConfigClassRef<object> | undefined {
  const found = validator().getMetadataStorage().getTargetValidationMetadatas(owner, '', false, false);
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

/**
 * Returns an instance of the class, or the violations, one sentence each. Asynchronous validators are
 * ignored.
 */
export function validateDecorated(decorated: DecoratedClass, values: ConfigTree): ConfigValidation<object> {
  const { configClass, parsed } = decorated;
  const { plainToInstance } = transformer();
  const made = Object.entries(values).filter(([name]) => parsed.has(name));
  const others = Object.entries(values).filter(([name]) => !parsed.has(name));
  const plain = inDeclaredShape(configClass, Object.fromEntries(others));
  const instance = plainToInstance(configClass, plain, { exposeDefaultValues: true });
  convertByDeclaration(instance, plainToInstance);
  keepInitializers(instance, new configClass(), plain, plainToInstance);
  Object.assign(instance, Object.fromEntries(made));
  const errors = validator().validateSync(instance, { forbidUnknownValues: false });
  if (errors.length > 0) return { violations: violationsOf(errors, decorated.paths) };
  declareInputs(instance, transformInputs(instance, plain, plainToInstance));
  return { value: frozenAndDiscreet(instance, parsed) };
}
