import { type ConfigTree, type ConfigValue, type DeclaredKey } from '@conclave/config-model';
import { InvalidArgumentError } from '../../base/errors.js';
import { checkOptionNames, namesOf, unusableOptionError } from '../../base/unknown-options.js';
import { declareInputs } from '../values/converted-values.js';
import { applySchema, schemaInputs, type StandardSchema } from './standard-schema.js';

/** Where the values of a config class are stored, and how invalid values are handled. */
export interface ConfigClassOptions {
  /** A namespace of the app, or `app/namespace` for a public one. Set either this or `keys`. Default: none. */
  readonly namespace?: string;
  /**
   * Reads plain keys under this prefix, one per path. They need no config center and are not cached. Default:
   * none.
   */
  readonly keys?: string;
  /**
   * If the release is invalid at startup, `keep-last` uses the cache and fails without one; `fail` always
   * fails. Later invalid releases are never applied. Default: `keep-last`.
   */
  readonly onInvalid?: 'keep-last' | 'fail';
  /** The `restartOnly` of properties that do not set it. Requires `namespace`. Default: false. */
  readonly restartOnly?: boolean;
}

/** Describes the source of one property. */
export interface ConfigPropertyOptions<T = unknown> {
  /**
   * The path in the document, flat or nested. `@ConfigKey` takes it as its first argument. Default: the
   * property name.
   */
  readonly path?: string;
  /**
   * The value when no source has one. Without `parse`, it also fills in the missing members of an object.
   * Default: none.
   */
  readonly default?: T;
  /** An environment variable that overrides the store. Default: none. */
  readonly env?: string;
  /** Converts the raw value, but not `default`. A thrown error is reported as a violation. Default: none. */
  readonly parse?: (value: ConfigValue) => T;
  /**
   * The path keeps its startup value, for every reader of the client. When a release changes it, the instance
   * reports that it needs a restart. Default false.
   */
  readonly restartOnly?: boolean;
}

export type ConfigValidation<C> = { readonly value: C } | { readonly violations: readonly string[] };

export interface ConfigClassDefinition<C extends object> extends ConfigClassOptions {
  /** The name of the class in messages and in the status. */
  readonly name: string;
  /** The properties of the class. Default: all members of the document, unchanged. */
  readonly properties?: Readonly<Record<string, ConfigPropertyOptions>>;
  /**
   * Lists the keys that the class reads, so that the config center can autocomplete, validate and mask them. Default:
   * the paths and defaults of `properties`, none of them secret.
   */
  readonly declare?: () => readonly DeclaredKey[];
  /** Validates all values of one revision together. An error that it throws is reported as a violation. */
  readonly validate: (values: ConfigTree) => ConfigValidation<C>;
}

export interface SchemaClassDefinition<C extends object> extends Omit<ConfigClassDefinition<C>, 'validate'> {
  /**
   * A synchronous Standard Schema (Zod, Valibot, ArkType), instead of `validate`. It receives the properties by name,
   * and its output is the value.
   */
  readonly schema: StandardSchema & {
    readonly '~standard': { readonly types?: { readonly output: C } | undefined };
  };
}

/** A class whose properties are read from a namespace. */
export interface ConfigClassRef<C extends object> {
  new (): C;
}

/** `Symbol.for` is shared by all copies of the SDK in one process. */
const definition = Symbol.for('@conclave/client/config-class');

export const classNames = namesOf<ConfigClassOptions>()({
  namespace: true,
  keys: true,
  onInvalid: true,
  restartOnly: true,
});
export const keyNames = namesOf<Omit<ConfigPropertyOptions, 'path'>>()({
  default: true,
  env: true,
  parse: true,
  restartOnly: true,
});
const definitionNames = namesOf<ConfigClassDefinition<object> & SchemaClassDefinition<object>>()({
  ...classNames,
  name: true,
  properties: { '*': { ...keyNames, path: true } },
  declare: true,
  validate: true,
  schema: true,
});

/**
 * Creates a config class from a plain description, with a `schema` or a `validate` function. `client.config.ref`
 * reads it.
 *
 * @throws InvalidArgumentError when it has both a namespace and keys or neither, or has no way to validate.
 */
export function configClass<C extends object>(
  options: ConfigClassDefinition<C> | SchemaClassDefinition<C>,
): ConfigClassRef<C> {
  checkOptionNames(`configClass(${options.name})`, options, definitionNames);
  if ((options.namespace === undefined) === (options.keys === undefined)) {
    throw new InvalidArgumentError(`the config class ${options.name}: set either namespace or keys`);
  }
  const made = class {};
  Object.defineProperty(made, 'name', { value: options.name });
  Object.defineProperty(made, definition, { value: withValidation(options) });
  return made as unknown as ConfigClassRef<C>;
}

function withValidation<C extends object>(
  options: ConfigClassDefinition<C> | SchemaClassDefinition<C>,
): ConfigClassDefinition<C> {
  const { name, properties, schema, validate } = options as typeof options &
    Partial<ConfigClassDefinition<C> & SchemaClassDefinition<C>>;
  if (validate !== undefined) {
    if (schema !== undefined)
      throw unusableOptionError(`configClass(${name})`, 'schema', "pass either 'schema' or 'validate'");
    return options as ConfigClassDefinition<C>;
  }
  if (schema?.['~standard'] === undefined)
    throw new InvalidArgumentError(
      `the config class ${name}: pass a validate function, or a schema that implements Standard Schema, such as one of Zod 3.24 or later`,
    );
  const bySchema = (values: ConfigTree): ConfigValidation<C> => {
    const result = applySchema(schema, values, {
      name,
      properties: Object.keys(properties ?? {}),
      mayConsume: true,
      pathOf: (property) => properties?.[property]?.path,
    });
    if ('violations' in result) return result;
    if (typeof result.value !== 'object' || result.value === null)
      return { violations: [`the schema of ${name} must return an object`] };
    declareInputs(result.value, schemaInputs(schema));
    return { value: result.value as C };
  };
  return { ...options, validate: bySchema };
}

/**
 * Turns an existing class into a config class for `client.config.ref`. `describe` is called with the class
 * that is read, which may be a subclass.
 */
export function describeConfigClass(
  target: object,
  describe: (asked: ConfigClassRef<object>) => ConfigClassDefinition<object>,
): void {
  Object.defineProperty(target, definition, {
    get(this: ConfigClassRef<object>) {
      return describe(this);
    },
    configurable: true,
  });
}

export function isConfigClass(value: unknown): value is ConfigClassRef<object> {
  return typeof value === 'function' && definition in value;
}

/** Some declarations of a config class cannot take effect, whichever values it gets. */
export class DeclarationError extends InvalidArgumentError {
  /** @param problems one sentence each, which names the property and the remedy. */
  constructor(
    className: string,
    readonly problems: readonly string[],
  ) {
    super(`the config class ${className} cannot be loaded: ${problems.join('. ')}`);
  }
}

/** @throws InvalidArgumentError when the class is not a config class, or has a declaration that cannot take effect. */
export function definitionOf<C extends object>(ref: ConfigClassRef<C>): ConfigClassDefinition<C> {
  const found = (ref as unknown as Record<symbol, ConfigClassDefinition<C> | undefined>)[definition];
  if (found === undefined) {
    throw new InvalidArgumentError(
      `${ref.name || 'this'} is not a config class; create one with configClass(…)`,
    );
  }
  return found;
}
