import { type ConfigTree } from '@conclave/config-model';
import { type ConfigClassRef, type ConfigValidation } from '../../config/model/config-class.js';
import { frozenAndDiscreet } from './decorated-value.js';
import { inDeclaredShape, keepInitializers } from './declared-shape.js';
import { convertByDeclaration } from './declared-types.js';
import { violationsOf } from './violations.js';
import { declareInputs } from '../../config/values/converted-values.js';
import { transformInputs } from './transform-inputs.js';
import { rulesOf, validator } from './validation-rules.js';
import { transformer } from './nested-classes.js';

/** Describes how the values of a decorated class are validated. */
export interface DecoratedClass {
  readonly configClass: ConfigClassRef<object>;
  /** The path of each property in the document. */
  readonly paths: ReadonlyMap<string, string>;
  /** The properties whose values come from the class's own parsers. These values are not converted. */
  readonly parsed: ReadonlySet<string>;
}

/** The properties that have a decorator of class-validator, inherited ones included. */
export function validatedProperties(configClass: ConfigClassRef<object>): string[] {
  const found = rulesOf(configClass);
  return [...new Set(found.map((one) => one.propertyName))];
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
