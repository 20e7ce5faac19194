import { logger } from '../module/logger.js';
import { defaultsOf, isPlain } from './declared-types.js';
import { keysOf } from './property-options.js';
import { secretsOf } from './secrets.js';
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

function warnOnce(prototype: object, name: string, message: string): void {
  const names = warned.get(prototype) ?? new Set();
  if (names.has(name)) return;
  warned.set(prototype, new Set([...names, name]));
  logger.warn(`${prototype.constructor.name}.${name} ${message}`);
}
