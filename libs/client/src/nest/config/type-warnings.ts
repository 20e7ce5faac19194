import { isDeepStrictEqual } from 'node:util';
import { objectsIn } from '../../config/values/objects-in.js';
import { logger } from '../module/logger.js';
import { defaultsOf, isInstanceOfClass, isPlain } from './declared-types.js';
import { keysOf } from './property-options.js';
import { undeclaredObjectsIn } from './secret-owners.js';
import { nestedClassWithSecret, secretsOf } from './secrets.js';
import { rulesOf } from './validation-rules.js';

const warned = new WeakMap<object, ReadonlySet<string>>();

/**
 * Warns of a value that decorator metadata would have converted. It cannot be an error, because the property may be a
 * string.
 */
export function warnOfUnknownType(
  prototype: object,
  name: string,
  value: unknown,
  isConvertible: boolean,
): void {
  if (defaultsOf(prototype)[name] !== undefined) return;
  const rules = rulesOf(prototype.constructor).filter(({ propertyName }) => propertyName === name);
  const isNested = isPlain(value) && rules.some(({ type }) => type === 'nestedValidation');
  const isDecorated = (rules.length > 0 || keysOf(prototype).has(name)) && !secretsOf(prototype).has(name);
  if (!isNested && !(isDecorated && isConvertible)) return;
  const effect = isNested
    ? 'is neither converted nor validated; add @Type(() => ItsClass)'
    : 'stays a string; add a default, or @IsBoolean(), @IsNumber() or @IsString()';
  warnOnce(
    prototype,
    name,
    `was compiled without decorator metadata, as by tsx or esbuild, so its value ${effect} (type-unknown)`,
  );
}

/** Warns of a value that does not have the inferred type. It cannot be an error, because the type may be a union. */
export function warnOfInferredType(prototype: object, name: string, inferred: string, actual: string): void {
  const validator = `@Is${inferred.charAt(0).toUpperCase()}${inferred.slice(1)}()`;
  warnOnce(
    prototype,
    name,
    `holds a ${actual}, because its type ${inferred} is only inferred and may be a union; if it is always a ${inferred}, add ${validator} (type-inferred)`,
  );
}

/** Warns of each `@ConfigKey` in a nested class. Applying it would change the values of existing applications. */
export function warnOfNestedKeys(value: object): void {
  for (const nested of objectsIn(value).keys()) {
    if (nested === value || !isInstanceOfClass(nested)) continue;
    const prototype = Object.getPrototypeOf(nested) as object;
    for (const [name, { path, ...options }] of keysOf(prototype)) {
      if (path === name && Object.keys(options).length === 0) continue;
      warnOnce(
        prototype,
        name,
        `is in a nested class, so its @ConfigKey is ignored and it reads the key '${name}'; move the property to the outer class, with its full path (nested-config-key)`,
      );
    }
  }
}

/** Warns of each `@ValidateNested()` whose objects have stayed plain. An error would stop existing applications. */
export function warnOfPlainNested(value: object): void {
  for (const owner of objectsIn(value).keys()) {
    if (!isInstanceOfClass(owner)) continue;
    const prototype = Object.getPrototypeOf(owner) as object;
    const nested = rulesOf(prototype.constructor).filter(({ type }) => type === 'nestedValidation');
    for (const { propertyName: name } of nested) {
      // Without metadata, `warnOfUnknownType` names that cause.
      if (!Reflect.hasMetadata('design:type', prototype, name)) continue;
      const member: unknown = Reflect.get(owner, name);
      const isDefault = isDeepStrictEqual(member, defaultsOf(prototype)[name]);
      if (!isDefault && [member].flat().some(isPlain))
        warnOnce(
          prototype,
          name,
          'has a type that shows no class, such as a union or a list, so its value is not converted, validated or redacted; add @Type(() => ItsClass) (type-unknown)',
        );
    }
  }
}

/**
 * Warns of a schema's output that may have a secret of a nested class. Redacting by name alone would also change the
 * JSON of unrelated values.
 */
export function warnOfUndeclaredSecrets(value: object): void {
  const undeclared = undeclaredObjectsIn(value.constructor as new () => object, value);
  for (const [name, member] of Object.entries(value) as [string, unknown][]) {
    const objects = [...objectsIn(member).keys()].filter((each) => undeclared.has(each));
    for (const key of new Set(objects.flatMap(Object.keys))) {
      const nested = nestedClassWithSecret(key);
      if (nested === undefined) continue;
      warnOnce(
        Object.getPrototypeOf(value) as object,
        name,
        `contains '${key}' in an object of an unknown class, so the @Secret() of ${nested}.${key} does not redact it; if it is a secret, add @Type(() => ${nested}), or mark the whole property with @Secret() (type-unknown)`,
      );
    }
  }
}

function warnOnce(prototype: object, name: string, message: string): void {
  const names = warned.get(prototype) ?? new Set();
  const key = `${name} ${message}`;
  if (names.has(key)) return;
  warned.set(prototype, new Set([...names, key]));
  logger.warn(`${prototype.constructor.name}.${name} ${message}`);
}
