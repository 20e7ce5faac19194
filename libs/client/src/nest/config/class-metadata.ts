// This import loads the metadata functions of Reflect.
import '@nestjs/common';
import {
  type ConfigClassDefinition,
  type ConfigClassOptions,
  type ConfigClassRef,
  type ConfigPropertyOptions,
  type ConfigValidation,
  DeclarationError,
} from '../../config/model/config-class.js';
import { InvalidArgumentError } from '../../base/errors.js';
import { ExitAttempt } from '../../base/exit-guard.js';
import { messageOf } from '../../config/model/error-message.js';
import { redactReason } from '../../config/model/redaction.js';
import { classKeys } from './class-keys.js';
import { validateDecorated } from './class-validation.js';
import { declarationProblems } from './declaration-problems.js';
import { propertiesOf } from './nested-classes.js';
import { validator } from './validation-rules.js';
import { type PropertySources } from './empty-text.js';
import { secretTextsIn } from './secret-owners.js';
import { secretsOf } from './secrets.js';
import { type StandardSchema } from '../../config/model/standard-schema.js';
import { validateBySchema } from './standard-schema.js';
import { keysOf } from './property-options.js';

export interface DecoratedClassOptions extends ConfigClassOptions {
  /**
   * A synchronous Standard Schema (Zod, Valibot, ArkType). It receives the properties by name, and its output
   * is assigned to the instance. Default: class-validator.
   */
  readonly schema?: StandardSchema;
}

const optionsKey = Symbol.for('@conclave/client/nest/config-class');

/** The options of a class over those of its parent. A `namespace` replaces inherited `keys`, and the reverse. */
export function withInheritedOptions(target: object, options: DecoratedClassOptions): DecoratedClassOptions {
  const parent = Object.getPrototypeOf(target) as object;
  const inherited = (Reflect.getMetadata(optionsKey, parent) ?? {}) as DecoratedClassOptions;
  const { namespace: _namespace, keys: _keys, ...others } = inherited;
  const own = Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined));
  return { ...('namespace' in own || 'keys' in own ? others : inherited), ...own };
}

export function setClassOptions(target: object, options: DecoratedClassOptions): void {
  Reflect.defineMetadata(optionsKey, options, target);
}

const described = new WeakMap<object, ConfigClassDefinition<object>>();

/** Describes a decorated class, or a subclass of one, for the SDK. */
export function describeClass(asked: ConfigClassRef<object>): ConfigClassDefinition<object> {
  let definition = described.get(asked);
  if (definition === undefined) {
    definition = definitionFor(asked);
    described.set(asked, definition);
  }
  return definition;
}

function definitionFor(configClass: ConfigClassRef<object>): ConfigClassDefinition<object> {
  const prototype = configClass.prototype as object;
  const options = Reflect.getMetadata(optionsKey, configClass) as DecoratedClassOptions | undefined;
  if (options === undefined) throw new InvalidArgumentError(`${configClass.name} has no @ConfigClass`);
  const { schema, ...where } = options;
  const keys = keysOf(prototype);
  const secrets = secretsOf(prototype);
  // Both calls report their own errors: a missing package, and a constructor that throws.
  if (schema === undefined) validator();
  const names = new Set([...propertiesOf(configClass), ...Object.keys(new configClass())]);
  const problems = declarationProblems(configClass, schema !== undefined);
  if (problems.length > 0) throw new DeclarationError(configClass.name, problems);
  const properties = Object.fromEntries(
    [...names].map((name) => [name, discreet(keys.get(name) ?? {}, secrets.has(name))]),
  );
  const paths = new Map([...names].map((name) => [name, properties[name]?.path ?? name]));
  const parsed = new Set([...names].filter((name) => properties[name]?.parse !== undefined));
  return {
    ...where,
    name: configClass.name,
    // A schema may know properties that the class does not name. So without named properties it gets the
    // whole document.
    ...(schema !== undefined && names.size === 0
      ? {}
      : { properties, declare: () => classKeys(configClass, properties, schema === undefined) }),
    validate: (values, sources?: PropertySources) =>
      withDiscreetErrors(configClass, values, () =>
        schema === undefined
          ? validateDecorated({ configClass, paths, parsed }, values, sources)
          : validateBySchema({ configClass, paths, parsed, schema }, values, sources),
      ),
  };
}

/** The error of a validator becomes a violation, and can quote a part of a secret, as that of `JSON.parse` does. */
function withDiscreetErrors(
  configClass: ConfigClassRef<object>,
  values: object,
  validate: () => ConfigValidation<object>,
): ConfigValidation<object> {
  try {
    return validate();
  } catch (error) {
    if (error instanceof ExitAttempt) throw error;
    const message = messageOf(error);
    const secrets = secretTextsIn(configClass, values).map((text) => ({ path: '', text }));
    if (redactReason(message, secrets) === message) throw error;
    return {
      violations: ['a validator has thrown an error, which is hidden because it may contain a secret'],
    };
  }
}

/** Hides the messages of a parser for a secret property, because they may contain the value. */
function discreet(options: ConfigPropertyOptions, isSecret: boolean): ConfigPropertyOptions {
  const { parse } = options;
  if (!isSecret || parse === undefined) return options;
  return {
    ...options,
    parse: (value) => {
      try {
        return parse(value);
      } catch {
        throw new InvalidArgumentError('cannot be parsed');
      }
    },
  };
}
