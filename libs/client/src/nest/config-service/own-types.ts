import { InvalidArgumentError } from '../../base/errors.js';
import { isInstanceOfClass, isPlain } from '../config/declared-types.js';
import { expectedValue, InstanceConversion } from '../config/instance-conversion.js';
import { documentPath, type PropertyPath } from '../config/property-path.js';
import { typeOfDefault } from '../config/property-type.js';

/**
 * Converts the released members of a `registerAs` object to the types of the application's own members.
 *
 * @param merged the released values over the own ones. Its objects that are not the application's own are modified.
 * @throws InvalidArgumentError if a value does not convert. The message omits the value, which may be a secret.
 */
export function withOwnTypes(name: string, merged: unknown, own: unknown): unknown {
  const conversion = new InstanceConversion({});
  const convert = (value: unknown, initial: unknown, path: PropertyPath): unknown => {
    if (Object.is(value, initial)) return value;
    // `.env` files write an unset variable as `PORT=`.
    if (value === '' && ['number', 'bigint', 'boolean'].includes(typeof initial)) return initial;
    if (!hasMembers(value) || !hasMembers(initial))
      return conversion.converted(value, typeOfDefault(initial), path);
    for (const [key, member] of Object.entries(initial).filter(([each]) => Object.hasOwn(value, each))) {
      const below = [...path, { owner: Object.prototype, name: key }];
      Reflect.set(value, key, convert(Reflect.get(value, key), member, below));
    }
    return value;
  };
  const result = convert(merged, own, [{ owner: Object.prototype, name }]);
  const problems = conversion.mismatches.map(
    ({ path, type }) => `'${documentPath(path, new Map())}' must be ${expectedValue(type)}`,
  );
  if (problems.length === 0) return result;
  throw new InvalidArgumentError(
    `the release does not match the types of registerAs('${name}'): ${problems.join('; ')}; release a value of the type that the factory returns, or remove the key`,
  );
}

function hasMembers(value: unknown): value is object {
  return isPlain(value) || isInstanceOfClass(value);
}
