import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { pathToFileURL } from 'node:url';
import { stripVTControlCharacters } from 'node:util';
import { InvalidArgumentError } from '../base/errors.js';
import { isExitViolation, withoutExitAsync } from '../base/exit-guard.js';
import { redactVariableViolations } from '../config/model/redaction.js';
import { maskedEnvironment, variableSecrets } from '../config/model/variable-secrets.js';
import { type Environment } from '../process/marks.js';

/** Returns the violations. @param onValid receives the converted values of valid variables. */
export type SchemaCheck = (
  variables: Environment,
  onValid?: (values: Exports) => void,
) => Promise<readonly string[]>;

/** How releases become the variables of the process that loads a schema. */
export interface ReleasedEnvironment {
  /** True for a variable that a release can set. */
  readonly permits: (name: string) => boolean;
  /** True once `process.env` has the release with which the application starts. */
  readonly isApplied: () => boolean;
}

export type Exports = Readonly<Record<string, unknown>>;

interface Issue {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[];
}

/** The members by which the supported kinds of schema are recognized and called. */
interface Schema {
  readonly $_root?: unknown;
  validate(
    value: unknown,
    options: object,
  ): { readonly value?: unknown; readonly error?: Error & { readonly details?: readonly Issue[] } };
  readonly '~standard'?: {
    validate(
      value: unknown,
      options: unknown,
    ): Promise<{ readonly value?: unknown; readonly issues?: readonly Issue[] }>;
  };
  safeParse?(value: unknown): {
    readonly data?: unknown;
    readonly error?: { readonly issues: readonly Issue[] };
  };
}

const usualNames = ['validate', 'validationSchema', 'schema', 'default'];

/** The violations without the secrets of the variables. @param suspected further variables to treat as secret. */
export async function redactedViolations(
  check: SchemaCheck,
  variables: Environment,
  suspected: readonly string[] = [],
): Promise<readonly string[]> {
  const violations = await check(variables);
  const secrets = variableSecrets(variables, suspected);
  // A validator that exits also prints its errors, and would blame the placeholders of a second run.
  if (violations.every(isExitViolation) || secrets.length === 0) return violations;
  const masked = await check(maskedEnvironment(variables, secrets));
  return redactVariableViolations(violations, masked, Object.keys(variables), secrets);
}

/** Imports a module of the application, whether it is CommonJS or an ES module. @throws InvalidArgumentError (rejects). */
export async function importExports(path: string): Promise<Exports> {
  if (!existsSync(path))
    throw new InvalidArgumentError(
      `${path} does not exist; build the application, and name the compiled .js file`,
    );
  loadReflectMetadata(path);
  const { default: main, ...named } = (await import(pathToFileURL(path).href)) as Exports;
  const isCommonJs = typeof main === 'object' && main !== null && !isSchema(main);
  return isCommonJs ? { ...named, ...main } : { ...named, ...(main === undefined ? {} : { default: main }) };
}

/** Nest loads it before any module. Without it, decorators record no types, and the module stays cached that way. */
export function loadReflectMetadata(path: string): void {
  try {
    createRequire(path)('reflect-metadata');
  } catch (error) {
    if ((error as { code?: string }).code !== 'MODULE_NOT_FOUND') throw error;
  }
}

/** A function that `registerAs` has returned. It reads `process.env` instead of an argument. */
export function isConfigFactory(value: unknown): value is (() => unknown) & { readonly KEY: unknown } {
  return typeof value === 'function' && 'KEY' in value;
}

/** True when an export is meant to be a schema, unlike a helper function or a class. */
export function hasEvidentSchema(exports: Exports): boolean {
  return Object.entries(exports).some(
    ([name, value]) => isSchema(value) || (usualNames.includes(name) && typeof value === 'function'),
  );
}

/**
 * True for a function without parameters, such as a plain `load` factory, which can only read `process.env`.
 * @throws InvalidArgumentError
 */
export function readsProcessEnv(exports: Exports, chosen?: string): boolean {
  const value = exports[schemaNameIn(exports, chosen)];
  if (typeof value !== 'function' || isSchema(value)) return false;
  // `length` alone would also match rest parameters and defaults.
  return value.length === 0 && /^[^(]*\(\s*\)/.test(value.toString());
}

function schemaNameIn(exports: Exports, chosen: string | undefined): string {
  const names = Object.keys(exports).filter((name) => name !== 'module.exports');
  const schemas = names.filter((name) => isSchema(exports[name]));
  const usable = [...schemas, ...names.filter((name) => typeof exports[name] === 'function')];
  const [only] = [schemas, usable].find(({ length }) => length === 1) ?? [];
  const name = chosen ?? usualNames.find((usual) => usable.includes(usual)) ?? only;
  if (name === undefined || !usable.includes(name)) {
    throw new InvalidArgumentError(
      usable.length === 0
        ? 'the module exports no Joi or Zod schema and no validate function; export one by itself, not inside an options object'
        : `choose the export with FILE#NAME, from ${[...new Set(usable)].join(', ')}`,
    );
  }
  return name;
}

/** @throws InvalidArgumentError */
export function schemaIn(exports: Exports, chosen?: string): SchemaCheck {
  const name = schemaNameIn(exports, chosen);
  const options = exports['validationOptions'] as { readonly libraryOptions?: object } | undefined;
  return async (variables, onValid) => {
    try {
      const { violations, value } = await withoutExitAsync(() =>
        resultOf(exports[name], { ...variables }, options),
      );
      if (violations.length === 0 && typeof value === 'object' && value !== null) onValid?.(value as Exports);
      return violations;
    } catch (error) {
      return messagesOf(error);
    }
  };
}

export function isSchema(value: unknown): value is Schema {
  const {
    $_root: joi,
    '~standard': standard,
    safeParse,
  } = (value ?? {}) as Partial<Record<keyof Schema, unknown>>;
  return (joi ?? standard ?? safeParse) !== undefined;
}

/** Calls it as ConfigModule does: with all variables, and Joi with unknown names allowed and every violation. */
async function resultOf(
  schema: unknown,
  variables: Environment,
  options: { readonly libraryOptions?: object } | undefined,
): Promise<{ readonly violations: readonly string[]; readonly value: unknown }> {
  if (!isSchema(schema))
    return { violations: [], value: await (schema as (all: Environment) => unknown)(variables) };
  if (schema.$_root !== undefined) {
    const { error, value } = schema.validate(variables, {
      abortEarly: false,
      allowUnknown: true,
      ...(options?.libraryOptions ?? options),
    });
    return {
      violations: error === undefined ? [] : (error.details ?? [error]).map(({ message }) => message),
      value,
    };
  }
  const standard = await schema['~standard']?.validate(variables, options);
  if (standard !== undefined)
    return { violations: (standard.issues ?? []).map(sentence), value: standard.value };
  const { error, data } = schema.safeParse?.(variables) ?? {};
  return { violations: (error?.issues ?? []).map(sentence), value: data };
}

export function messagesOf(error: unknown): readonly string[] {
  const { issues } = (error ?? {}) as { readonly issues?: unknown };
  if (Array.isArray(issues) && issues.length > 0) return (issues as Issue[]).map(sentence);
  return [
    stripVTControlCharacters(error instanceof Error ? error.message : String(error))
      .replace(/\s+/g, ' ')
      .trim() || 'the validate function failed',
  ];
}

function sentence({ message, path = [] }: Issue): string {
  const where = path.map((step) => String(typeof step === 'object' ? step.key : step)).join('.');
  return where === '' ? message : `${where}: ${message}`;
}
