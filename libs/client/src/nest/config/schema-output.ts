import { omissionMessage, omittedProperties } from '../../config/model/standard-schema.js';
import { isPlain } from './declared-types.js';
import { propertiesOf } from './nested-classes.js';
import { nestedObjectsOf } from './nested-keys.js';
import { memberAt, type PropertyPath } from './property-path.js';
import { isActive, ruleViolations } from './rule-violations.js';
import { type Violation } from './violations.js';

type Type = new () => object;

/**
 * Applies the declarations of the nested classes to a schema's output, which has plain objects in their place. Each
 * property with a value must be in it, and the validators must accept it.
 *
 * @param secrets returns those of the whole value.
 */
export function nestedOutputViolations(
  instance: object,
  input: unknown,
  secrets: () => readonly string[],
  parent: PropertyPath = [],
): readonly Violation[] {
  const type = instance.constructor as Type;
  return [...propertiesOf(type)].flatMap((name) => {
    const step = { owner: type.prototype as object, name };
    const member: unknown = Object.getOwnPropertyDescriptor(instance, name)?.value;
    return nestedObjectsOf(type, name, member).flatMap(({ type: nested, steps, values }) => {
      if (!isPlain(values) || !isActive(instance, name, member)) return [];
      const owner = nested.prototype as object;
      const path = [...parent, step, ...steps];
      const given = memberAt(input, [step, ...steps]);
      const omitted = omittedProperties([...propertiesOf(nested)], isPlain(given) ? given : {}, values);
      if (omitted.length > 0)
        return omitted.map((each) => ({
          path: [...path, { owner, name: each }],
          message: omissionMessage(nested.name, each),
        }));
      const typed = Object.create(owner, Object.getOwnPropertyDescriptors(values)) as object;
      return [
        ...ruleViolations(typed, secrets, path),
        ...nestedOutputViolations(typed, given, secrets, path),
      ];
    });
  });
}
