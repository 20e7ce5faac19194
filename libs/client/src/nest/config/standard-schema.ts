import { type ConfigTree } from '@conclave/config-model';
import { type ConfigValidation } from '../../config/model/config-class.js';
import { type DecoratedClass } from './class-validation.js';
import { overInitializers } from './declared-shape.js';
import { frozenAndDiscreet } from './decorated-value.js';
import { secretsOf } from './secrets.js';
import { secretTextsIn, textsIn, unredactedSecrets } from './secret-owners.js';
import { type PropertySources } from './empty-text.js';
import { withNestedKeys } from './nested-keys.js';
import { ruleViolations } from './rule-violations.js';
import { nestedOutputViolations } from './schema-output.js';
import { sentenceOf, type Violation, withoutSecrets } from './violations.js';
import { applySchema, schemaInputs, type StandardSchema } from '../../config/model/standard-schema.js';
import { declareInputs } from '../../config/values/converted-values.js';

export interface ClassWithSchema extends DecoratedClass {
  readonly schema: StandardSchema;
}

/** Returns an instance of the class with the output of the schema, or the violations. */
export function validateBySchema(
  { configClass, paths, parsed, schema }: ClassWithSchema,
  given: ConfigTree,
  sources?: PropertySources,
): ConfigValidation<object> {
  const rejection = (violations: readonly Violation[]): ConfigValidation<object> => ({
    violations: violations.map((violation) => sentenceOf(violation, paths)),
  });
  const { values, violations: misplaced } = withNestedKeys(configClass, given, sources);
  if (misplaced.length > 0) return rejection(misplaced);
  const secrets = secretsOf(configClass.prototype as object);
  const redact = (message: string, own: readonly string[] = []): string =>
    withoutSecrets(message, [...secretTextsIn(configClass, values), ...own], 'its schema');
  const ofProperties: string[] = [];
  const result = applySchema(schema, overInitializers(configClass, values, parsed), {
    name: configClass.name,
    properties: [...paths.keys()],
    pathOf: (property) => paths.get(property),
    redact: (message, property) => {
      const shown = redact(message, secrets.has(property) ? textsIn(values[property]) : []);
      ofProperties.push(shown);
      return shown;
    },
  });
  if ('violations' in result) {
    // A rule of the whole object has no path, so its message has not been redacted yet.
    const hasPath = (text: string): boolean => ofProperties.some((shown) => text.endsWith(`: ${shown}`));
    return { violations: result.violations.map((text) => (hasPath(text) ? text : redact(text))) };
  }
  const instance = Object.assign(new configClass(), result.value);
  const secretTexts = (): readonly string[] => secretTextsIn(configClass, instance);
  const violations = [
    ...ruleViolations(instance, secretTexts),
    ...nestedOutputViolations(instance, values, secretTexts),
    ...unredactedSecrets(configClass, instance),
  ];
  if (violations.length > 0) return rejection(violations);
  const value = frozenAndDiscreet(instance, parsed);
  declareInputs(value, schemaInputs(schema));
  return { value };
}
