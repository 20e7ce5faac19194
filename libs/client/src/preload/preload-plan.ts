import {
  type ConnectionUrl,
  formatRef,
  isRuntimePrefix,
  isRuntimeVariable,
  parseEnvFile,
  parseRef,
  type VariableOptions,
  variableOptionsOf,
} from '@conclave/config-model';
import { InvalidArgumentError } from '../base/errors.js';

/** Reads a file of the application. Undefined if it does not exist. */
export type ReadFile = (path: string) => string | undefined;

/** Which releases become which variables. */
export interface PreloadPlan {
  readonly app: string;
  readonly env: string;
  readonly endpoints: readonly string[];
  /** As `app/namespace`. Earlier ones take precedence. */
  readonly namespaces: readonly string[];
  readonly variables: VariableOptions;
  /** The variables that need a key, or a value in the environment. */
  readonly required: readonly string[];
  /** The values in `.env`, which ConfigModule uses for variables that are not set. */
  readonly fileValues: Readonly<Record<string, string>>;
}

/** Where `conclave config import` puts a `.env` file. */
const defaultNamespace = 'env';
const defaultVarsFile = '.env.example';

export function hasVariables({ namespaces, prefix, vars, varsFile }: ConnectionUrl, read: ReadFile): boolean {
  return namespaces !== undefined && (prefix ?? vars ?? varsFile ?? read(defaultVarsFile)) !== undefined;
}

/** @throws InvalidArgumentError */
export function planOf(url: ConnectionUrl, read: ReadFile): PreloadPlan {
  const refs =
    url.namespaces?.map(parseRef) ??
    (url.app === undefined ? [] : [{ app: url.app, namespace: defaultNamespace }]);
  const [first] = refs;
  if (first === undefined) {
    throw new InvalidArgumentError(
      'CONCLAVE_URL names no app and no namespace; add namespaces=APP/NAMESPACE',
    );
  }
  return {
    app: url.app ?? first.app,
    env: url.env ?? 'dev',
    endpoints: url.endpoints,
    namespaces: refs.map(formatRef),
    variables: variablesOf(url, read),
    required: url.vars ?? [],
    fileValues: valuesIn(read('.env')),
  };
}

function variablesOf({ prefix, vars, varsFile }: ConnectionUrl, read: ReadFile): VariableOptions {
  const forbidden = vars?.find(isRuntimeVariable);
  if (forbidden !== undefined)
    throw new InvalidArgumentError(
      `a release must not set ${forbidden}; remove it from vars in CONCLAVE_URL`,
    );
  const path = varsFile ?? ((prefix ?? vars) === undefined ? defaultVarsFile : undefined);
  if (
    prefix !== undefined &&
    (path ?? vars) === undefined &&
    (isRuntimePrefix(prefix) || /^TS(_NODE)?_?$/i.test(prefix))
  )
    throw new InvalidArgumentError(
      `the prefix ${prefix} would let a release control the runtime; use one such as APP in CONCLAVE_URL`,
    );
  if (path === undefined) return variableOptionsOf({ prefix, vars });
  const example = read(path);
  if (example === undefined) {
    throw new InvalidArgumentError(
      `${path} does not exist, so no variable is permitted; deploy a file that lists them as NAME=, or add &prefix=APP to CONCLAVE_URL`,
    );
  }
  try {
    return variableOptionsOf({ prefix, vars, example });
  } catch (error) {
    throw new InvalidArgumentError(`cannot use the names in ${path}: ${(error as Error).message}`);
  }
}

/** The application reads this file with its own parser, so a malformed one is not the preload's to reject. */
export function valuesIn(text = ''): PreloadPlan['fileValues'] {
  try {
    return Object.fromEntries(parseEnvFile(text).values);
  } catch {
    return {};
  }
}
