import { type ConfigTree } from '@conclave/config-model';
import { type ConfigClassRef, type ConfigValidation } from '../../config/model/config-class.js';
import { declareInputs } from '../../config/values/converted-values.js';
import { inDeclaredShape } from './declared-shape.js';
import { frozenAndDiscreet } from './decorated-value.js';
import { type PropertySources, withEmptyUnset } from './empty-text.js';
import { withNestedKeys } from './nested-keys.js';
import { sentenceOf } from './violations.js';
import { unredactedSecrets } from './secret-owners.js';
import { transformInputs } from './transform-inputs.js';
import { transformer } from './transformer-decorators.js';
import { attempt, type Attempt } from './validation-attempt.js';

/** Describes how the values of a decorated class are validated. */
export interface DecoratedClass {
  readonly configClass: ConfigClassRef<object>;
  /** The path of each property in the document. */
  readonly paths: ReadonlyMap<string, string>;
  /** The properties whose values come from the class's own parsers. These values are not converted. */
  readonly parsed: ReadonlySet<string>;
}

/** Returns an instance of the class, or the violations, one sentence each. */
export function validateDecorated(
  decorated: DecoratedClass,
  values: ConfigTree,
  sources?: PropertySources,
): ConfigValidation<object> {
  const { configClass, parsed, paths } = decorated;
  const renamed = withNestedKeys(configClass, values, sources);
  const made = Object.fromEntries(Object.entries(renamed.values).filter(([name]) => parsed.has(name)));
  const others = Object.fromEntries(Object.entries(renamed.values).filter(([name]) => !parsed.has(name)));
  const attemptWith = (tree: ConfigTree): Attempt =>
    attempt(configClass, inDeclaredShape(configClass, tree), made);
  const { plain, instance, ...result } = withEmptyUnset(
    configClass,
    attemptWith(others),
    attemptWith,
    sources,
  );
  const violations = [
    ...renamed.violations,
    ...(instance === undefined ? result.violations : unredactedSecrets(configClass, instance)),
  ];
  if (instance === undefined || violations.length > 0)
    return { violations: violations.map((violation) => sentenceOf(violation, paths)) };
  declareInputs(instance, transformInputs(instance, plain, transformer().plainToInstance));
  return { value: frozenAndDiscreet(instance, parsed) };
}
