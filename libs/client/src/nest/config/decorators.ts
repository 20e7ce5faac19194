import { InvalidArgumentError } from '../../base/errors.js';
import { namesOf } from '../../base/unknown-options.js';
import {
  classNames,
  type ConfigPropertyOptions,
  describeConfigClass,
  keyNames,
} from '../../config/model/config-class.js';
import { checkOptions, rejectStandardDecorator } from '../module/option-checks.js';
import {
  type DecoratedClassOptions,
  describeClass,
  setClassOptions,
  withInheritedOptions,
} from './class-metadata.js';
import { addConfigClass, addSecret } from './secrets.js';
import { addKey } from './property-options.js';

const decoratedNames = namesOf<DecoratedClassOptions>()({ ...classNames, schema: true });
const remedies = {
  connection:
    'pass it to forFeature() and @InjectConfig, because a class can be read from several connections',
};

/**
 * Declares a config class, whose properties are read from the store and follow every valid release. Its properties are
 * those with {@link ConfigKey}, a class-validator decorator, or an initial value, which is their default. The class is
 * validated as a whole, and each value is a frozen instance of it. A subclass inherits everything. If you decorate it
 * again, it keeps the options that you do not set.
 *
 * Each value is converted to its property's type, which comes from the annotation, a validator or the default. A value
 * that does not convert is a violation. A nested class in a list, or in a union such as `Item | null`, needs
 * `@Type(() => Item)`. Requires class-validator and class-transformer, or a `schema`.
 *
 * @throws InvalidArgumentError unless exactly one of `namespace` and `keys` is set or inherited.
 *
 * @example
 * ```ts
 * import { type ConfigRef } from '@conclave/client';
 * import { ConclaveModule, ConfigClass, ConfigKey, InjectConfig } from '@conclave/client/nest';
 * import { Injectable, Module } from '@nestjs/common';
 * import { IsInt } from 'class-validator';
 *
 * @ConfigClass({ namespace: 'billing' })
 * export class BillingConfig {
 *   @ConfigKey('retry.max') @IsInt() retryMax: number = 3;
 * }
 *
 * @Injectable()
 * export class RetryPolicy {
 *   constructor(@InjectConfig(BillingConfig) private readonly config: ConfigRef<BillingConfig>) {}
 *
 *   allows(attempt: number): boolean {
 *     return attempt <= this.config.value.retryMax;
 *   }
 * }
 *
 * @Module({ imports: [ConclaveModule.forFeature([BillingConfig])], providers: [RetryPolicy] })
 * export class BillingModule {}
 * ```
 */
export function ConfigClass(options: DecoratedClassOptions): ClassDecorator {
  return (target, context?: unknown) => {
    rejectStandardDecorator('@ConfigClass', context);
    checkOptions(`@ConfigClass of ${target.name}`, options, decoratedNames, remedies);
    const complete = withInheritedOptions(target, options);
    if ((complete.namespace === undefined) === (complete.keys === undefined)) {
      throw new InvalidArgumentError(`@ConfigClass of ${target.name}: set either namespace or keys`);
    }
    setClassOptions(target, complete);
    addConfigClass(target);
    describeConfigClass(target, describeClass);
  };
}

/**
 * Sets the source of a property: its path in the document, a default, or an environment variable that takes precedence.
 * In a nested class, the path is relative, and `default` is the only option.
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
 * `[redacted]` instead. Once an instance has reported it, the config center encrypts new values at its path.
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
