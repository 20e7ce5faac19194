import { type ConfigTree } from '@conclave/config-model';
import { type ConfigValidation } from '../../config/model/config-class.js';
import { type DecoratedClass } from './class-validation.js';
import { overInitializers } from './declared-shape.js';
import { frozenAndDiscreet } from './decorated-value.js';
import { secretsOf } from './secrets.js';
import { secretTextsIn, textsIn } from './secret-owners.js';
import { warnOfUndeclaredSecrets } from './type-warnings.js';
import { withoutSecrets } from './violations.js';
import { applySchema, schemaInputs, type StandardSchema } from '../../config/model/standard-schema.js';
import { declareInputs } from '../../config/values/converted-values.js';

export interface ClassWithSchema extends DecoratedClass {
  readonly schema: StandardSchema;
}

/** Returns an instance of the class with the output of the schema, or the violations. */
export function validateBySchema(
  { configClass, paths, parsed, schema }: ClassWithSchema,
  values: ConfigTree,
): ConfigValidation<object> {
  const secrets = secretsOf(configClass.prototype as object);
  const redact = (message: string, own: readonly string[] = []): string =>
    withoutSecrets(message, [...secretTextsIn(configClass, values), ...own], 'its schema');
  const ofProperties: string[] = [];
  const result = applySchema(schema, overInitializers(configClass, values, parsed), {
    name: configClass.name,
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
  const value = frozenAndDiscreet(Object.assign(new configClass(), result.value), parsed);
  warnOfUndeclaredSecrets(value);
  declareInputs(value, schemaInputs(schema));
  return { value };
}
