import { booleanSpellings, type ConfigTree } from '@conclave/config-model';
import { type ConfigClassRef, type ConfigValidation } from '../../config/model/config-class.js';
import { declareInputs } from '../../config/values/converted-values.js';
import { noteUnconverted, type UnconvertedText } from '../../config/values/unconverted-text.js';
import { inDeclaredShape } from './declared-shape.js';
import { frozenAndDiscreet } from './decorated-value.js';
import { type PropertySources, withEmptyUnset } from './empty-text.js';
import { type Mismatch } from './instance-conversion.js';
import { transformer } from './nested-classes.js';
import { documentPath } from './property-path.js';
import { transformInputs } from './transform-inputs.js';
import { warnOfInferredType, warnOfNestedKeys, warnOfPlainNested } from './type-warnings.js';
import { attempt } from './validation-attempt.js';
import { rulesOf } from './validation-rules.js';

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
export function validateDecorated(
  decorated: DecoratedClass,
  values: ConfigTree,
  sources?: PropertySources,
): ConfigValidation<object> {
  const { configClass, parsed, paths } = decorated;
  const made = Object.fromEntries(Object.entries(values).filter(([name]) => parsed.has(name)));
  const others = Object.fromEntries(Object.entries(values).filter(([name]) => !parsed.has(name)));
  const first = attempt(configClass, inDeclaredShape(configClass, others), made);
  const { plain, instance, violations, mismatches } = withEmptyUnset(
    configClass,
    first,
    (tree) => attempt(configClass, tree, made),
    sources,
  );
  if (instance === undefined)
    return { violations: violations.map(({ path, message }) => `${documentPath(path, paths)}: ${message}`) };
  for (const { path, type, value } of mismatches.filter(({ isInferred }) => isInferred)) {
    const { owner, name } = path.at(-1)!;
    warnOfInferredType(owner!, name, type, typeof value);
  }
  warnOfNestedKeys(instance);
  warnOfPlainNested(instance);
  declareInputs(instance, transformInputs(instance, plain, transformer().plainToInstance));
  const value = frozenAndDiscreet(instance, parsed);
  noteUnconverted(
    value,
    mismatches.filter(({ isInferred }) => !isInferred).map((mismatch) => unconverted(mismatch, paths)),
  );
  return { value };
}

/** The message omits the value, which may have been encrypted in the store. */
function unconverted({ path, type, value }: Mismatch, paths: DecoratedClass['paths']): UnconvertedText {
  const shown = documentPath(path, paths);
  const expected = type === 'boolean' ? `a boolean (${booleanSpellings.join(', ')})` : `a ${type}`;
  return { path: shown, text: String(value), message: `${shown}: must be ${expected}` };
}
