import { InvalidArgumentError } from '../../base/errors.js';
import { namesOf } from '../../base/unknown-options.js';
import {
  classNames,
  type ConfigPropertyOptions,
  describeConfigClass,
  keyNames,
} from '../../config/model/config-class.js';
import { checkOptions, rejectStandardDecorator } from '../module/option-checks.js';
import { type DecoratedClassOptions, describeClass, setClassOptions } from './class-metadata.js';
import { addSecret } from './secrets.js';
import { addKey } from './property-options.js';

const decoratedNames = namesOf<DecoratedClassOptions>()({ ...classNames, schema: true });
const remedies = {
  connection:
    'pass it to forFeature() and @InjectConfig, because a class can be read from several connections',
};

/**
 * Makes a class a config class. Its properties are those with {@link ConfigKey}, those with a decorator of
 * class-validator, and those with an initial value, which is their default. The class is validated as a
 * whole, and its values are frozen instances of it. A subclass inherits everything, and may be decorated
 * again.
 *
 * Text is converted to numbers, booleans and bigints where a property is declared so and the text fits.
 * Nested classes need `@ValidateNested()`, and lists of them `@Type(() => Item)` too. Needs class-validator
 * and class-transformer, or a `schema`.
 *
 * @throws InvalidArgumentError when there is neither a namespace nor keys, or both.
 */
export function ConfigClass(options: DecoratedClassOptions): ClassDecorator {
  return (target, context?: unknown) => {
    rejectStandardDecorator('@ConfigClass', context);
    checkOptions(`@ConfigClass of ${target.name}`, options, decoratedNames, remedies);
    if ((options.namespace === undefined) === (options.keys === undefined)) {
      throw new InvalidArgumentError(`@ConfigClass of ${target.name}: set either namespace or keys`);
    }
    setClassOptions(target, options);
    describeConfigClass(target, describeClass);
  };
}

/**
 * Describes the source of a property when its name is not enough: the path in the document, a default, or an
 * environment variable that takes precedence.
 */
export function ConfigKey(
  path: string,
  options: Omit<ConfigPropertyOptions, 'path'> = {},
): PropertyDecorator {
  checkOptions(`@ConfigKey('${path}')`, options, keyNames, remedies);
  return (prototype, property) => addKey(prototype, nameOf('@ConfigKey', property), { ...options, path });
}

/**
 * Marks a property as secret. Its value never appears in messages, logs or JSON; an object with it shows
 * `[redacted]` instead.
 */
export function Secret(): PropertyDecorator {
  return (prototype, property) => addSecret(prototype, nameOf('@Secret', property));
}

function nameOf(decorator: string, property: string | symbol): string {
  rejectStandardDecorator(decorator, property);
  if (typeof property === 'symbol') {
    throw new InvalidArgumentError(`${String(property)} cannot be configuration: its name is a symbol`);
  }
  return property;
}
