import { type ConfigTree, type ConfigValue, merge, mergeTrees, valueAt } from '@conclave/config-model';
import { isExitViolation, withoutExit } from '../../base/exit-guard.js';
import {
  type ConfigClassDefinition,
  type ConfigPropertyOptions,
  type ConfigValidation,
} from '../model/config-class.js';
import { type ConfigSettings } from '../model/config-options.js';
import { messageOf } from '../model/error-message.js';
import { type DocumentView } from '../model/document-view.js';
import { deepFrozen } from '../receiving/effective-document.js';
import {
  type DocumentValues,
  environmentValues,
  isTouched,
  overriddenPaths,
  withEnvironment,
} from './environment-layer.js';
import { placeholder, redactViolations, type Secret, stringsIn } from '../model/redaction.js';
import {
  derivesFrom,
  maskedEnvironment,
  maskedIfDerived,
  variableSecrets,
} from '../model/variable-secrets.js';
import { recordConversion } from '../values/converted-values.js';
import { type Fingerprint, fingerprintOf } from '../values/fingerprint.js';
import { lookUp, type Released, withOwnValue } from '../values/lookup.js';
import { writableCopy } from '../values/writable-copy.js';

/** A shorter secret occurs in unrelated messages by coincidence. */
const distinctiveLength = 8;

/** Sources for values that the documents do not contain. */
export type ValueFallbacks = Pick<ConfigSettings, 'environment' | 'moduleValue'>;

interface ValueSources {
  /** The document with the override file and the environment variables applied. */
  readonly document: DocumentValues;
  readonly overridden: readonly string[];
  /** Reads a value from the application's own configuration. */
  readonly own: (path: string) => ConfigValue | undefined;
}

/**
 * Evaluates a config class against one view. All values are validated together. Never throws: problems are
 * returned as violations.
 *
 * Deployments often set an environment variable to an empty text to unset it. So an empty text counts as a
 * value only if the class accepts it.
 */
export function evaluateClass<C extends object>(
  definition: ConfigClassDefinition<C>,
  view: DocumentView,
  surroundings: ValueFallbacks,
): ConfigValidation<C> {
  const judged = evaluateWith(definition, view, surroundings);
  const environment = withoutEmpty(definition, surroundings.environment);
  if (!('violations' in judged)) return judged;
  const without = environment && evaluateWith(definition, view, { ...surroundings, environment });
  if (without !== undefined && !('violations' in without)) return without;
  return { violations: withoutSecrets(judged.violations, definition, view, surroundings) };
}

/** A decrypted variable reaches a class through its option `env`, or through the application's own configuration. */
function withoutSecrets<C extends object>(
  violations: readonly string[],
  definition: ConfigClassDefinition<C>,
  view: DocumentView,
  { environment, moduleValue }: ValueFallbacks,
): readonly string[] {
  if (violations.every(isExitViolation)) return violations;
  const secrets = [...variableSecrets(environment), ...variableSecrets(process.env)];
  const masked: ValueFallbacks = {
    environment: maskedEnvironment(environment, secrets),
    moduleValue: (path, namespace) => maskedIfDerived(moduleValue(path, namespace), secrets),
  };
  const properties = secrets.length === 0 ? [] : Object.entries(definition.properties ?? {});
  const indirect = properties.flatMap(([property, { env, path = property }]): readonly Secret[] => {
    const variable = secrets.find(({ text }) => env !== undefined && text === environment[env]);
    const own = ownStrings(() => moduleValue(path, view.namespace)).filter((text) =>
      derivesFrom(text, secrets),
    );
    return [...stringsIn(variable?.text), ...own].map((text) => ({ path, text }));
  });
  const violationsOf = (maskedView: DocumentView): readonly string[] => {
    const result = evaluateWith(definition, maskedView, masked);
    return 'violations' in result ? result.violations : [];
  };
  return redactViolations(violations, definition, view, violationsOf, indirect).map((message) =>
    // A validator can also read a variable by itself.
    secrets.reduce(
      (all, { text }) => (text.length < distinctiveLength ? all : all.replaceAll(text, placeholder)),
      message,
    ),
  );
}

/** A failure to read a value is already one of the violations. */
function ownStrings(read: () => ConfigValue | undefined): readonly string[] {
  try {
    return stringsIn(read());
  } catch {
    return [];
  }
}

/**
 * Evaluates a class with the values that the process would use. The release itself must be valid too, because the
 * next start gets it.
 *
 * @param effective the view with the startup values of restart-only paths.
 */
export function evaluateEffective<C extends object>(
  definition: ConfigClassDefinition<C>,
  view: DocumentView,
  effective: DocumentView,
  surroundings: ValueFallbacks,
): ConfigValidation<C> {
  const released = evaluateClass(definition, view, surroundings);
  if (effective === view || 'violations' in released) return released;
  const result = evaluateClass(definition, effective, surroundings);
  if ('violations' in result)
    return {
      violations: result.violations.map((text) => `${text} (with the startup values of restart-only keys)`),
    };
  return result;
}

/** The paths of a class whose values come from environment variables. */
export function environmentPaths<C extends object>(
  definition: ConfigClassDefinition<C>,
  view: DocumentView,
  surroundings: ValueFallbacks,
): readonly string[] {
  const without = withoutEmpty(definition, surroundings.environment);
  const isEmptyTaken =
    without === undefined || !('violations' in evaluateWith(definition, view, surroundings));
  const environment = isEmptyTaken ? surroundings.environment : without;
  return [...environmentValues(view, [definition], environment).keys()];
}

/**
 * The environment without the empty variables that the class reads; undefined when there are no empty ones.
 */
function withoutEmpty<C extends object>(
  { properties = {} }: ConfigClassDefinition<C>,
  environment: ValueFallbacks['environment'],
): ValueFallbacks['environment'] | undefined {
  const variables = Object.values(properties).map(({ env }) => env);
  const empty = variables.filter((env) => env !== undefined && environment[env] === '');
  if (empty.length === 0) return undefined;
  return Object.fromEntries(Object.entries(environment).filter(([name]) => !empty.includes(name)));
}

function evaluateWith<C extends object>(
  definition: ConfigClassDefinition<C>,
  view: DocumentView,
  surroundings: ValueFallbacks,
): ConfigValidation<C> {
  const violations: string[] = [];
  const values = (definition.properties === undefined ? mergeTrees({}, view.tree) : {}) as Record<
    string,
    ConfigValue
  >;
  const sources: ValueSources = {
    document: withEnvironment(view, [definition], surroundings.environment),
    overridden: overriddenPaths(view),
    own: (path) => detached(surroundings.moduleValue(path, view.namespace)),
  };
  const inputs = new Map<string, Fingerprint>(
    Object.keys(values).map((name) => [name, fingerprintOf(view.tree[name])]),
  );
  const parsed = new Map<unknown, string>();
  for (const [property, options] of Object.entries(definition.properties ?? {})) {
    try {
      const raw = rawValue(options.path ?? property, sources);
      inputs.set(property, fingerprintOf(raw));
      const value = propertyValue(raw, options);
      if (options.parse !== undefined) parsed.set(value, property);
      if (value !== undefined) values[property] = value as ConfigValue;
    } catch (error) {
      violations.push(`${property}: ${messageOf(error)}`);
    }
  }
  if (violations.length > 0) return { violations };
  try {
    const pathOf = (property: string): string => definition.properties?.[property]?.path ?? property;
    // A decorated class needs these to treat an empty text as unset, and to find nested keys.
    const propertySources = {
      isVariable: (property: string) =>
        environmentValues(view, [definition], surroundings.environment).has(pathOf(property)),
      own: (property: string) => ownValue(pathOf(property), sources),
      stored: (property: string) => releasedAt(sources.document, pathOf(property)).value,
    };
    const validate: (values: ConfigTree, sources: object) => ConfigValidation<C> = definition.validate;
    const result = withoutExit(() => validate.call(definition, values, propertySources));
    // Without type checks, an application can also return a primitive.
    if (!('violations' in result) && Object(result.value) === result.value)
      recordConversion(result.value, { owner: definition, inputs, parsed });
    return result;
  } catch (error) {
    return { violations: [messageOf(error)] };
  }
}

/**
 * Finds the input of one property. The order is: override file, environment, store or cache, module values. Objects
 * are merged member by member over all sources. For other values, the first source takes precedence.
 */
function rawValue(path: string, sources: ValueSources): ConfigValue | undefined {
  return withOwnValue(releasedAt(sources.document, path), () => ownValue(path, sources));
}

/** The result of a `parse` function is not merged with the default. */
function propertyValue(raw: ConfigValue | undefined, options: ConfigPropertyOptions): unknown {
  if (raw === undefined) return options.default;
  return options.parse === undefined
    ? merge(options.default as ConfigValue | undefined, raw)
    : withoutExit(() => options.parse?.(raw));
}

/**
 * The value from the application's own configuration; undefined when the override file or a released list replaces the
 * place that it belongs to.
 */
export function ownValue(path: string, { document, overridden, own }: ValueSources): ConfigValue | undefined {
  const { value, isInList } = releasedAt(document, path);
  return isInList || (value === undefined && isTouched(overridden, path)) ? undefined : own(path);
}

function releasedAt({ values, tree, format }: DocumentValues, path: string): Released {
  return lookUp(path, [(at) => values.get(at) ?? (format === 'text' ? undefined : valueAt(tree, at))]);
}

/** Freezes the value with the plain objects and lists in it. Instances of other classes stay as they are. */
export function frozenValue<C extends object>(value: C): Readonly<C> {
  for (const member of Object.values(value) as unknown[]) if (isPlainData(member)) deepFrozen(member);
  return Object.freeze(value);
}

/** Copies what {@link frozenValue} would freeze, because the application may still change its own objects. */
function detached(value: ConfigValue | undefined): ConfigValue | undefined {
  return isPlainData(value) ? writableCopy(value) : value;
}

/** @param seen ends the cycles that a parser may return. */
function isPlainData(value: unknown, seen = new Set<object>()): value is ConfigValue {
  if (typeof value !== 'object' || value === null || seen.has(value)) return true;
  seen.add(value);
  const prototype: unknown = Object.getPrototypeOf(value);
  const isPlain = Array.isArray(value) || prototype === Object.prototype || prototype === null;
  return isPlain && Object.values(value).every((member) => isPlainData(member, seen));
}
