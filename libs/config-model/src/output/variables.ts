import { ConfigModelError, quoted } from '../error.js';
import { plainPath } from '../formats/path.js';
import { type ConfigTree } from '../value.js';
import { collisionsOf, type NamedValue, namedValues } from './named-values.js';
import { type OutputProblem, UnrepresentableError } from './unrepresentable.js';

/** Selects and names environment variables. */
export interface VariableOptions {
  /** The prefix of every name. `APP` and `APP_` both give `APP_RETRY_MAX`. */
  readonly prefix?: string | undefined;
  /** Only the variables with these names, prefix included. Other values are ignored and cause no error. */
  readonly only?: readonly string[] | undefined;
  /**
   * Leaves a key unconverted and unprefixed if it already is a permitted variable name, as after the import of a `.env`
   * file. Without this option, such a key is exported under both names, unless another key converts to its original
   * name.
   */
  readonly keepsNames?: boolean;
}

export interface Variable extends NamedValue {
  /** True for the unconverted name of a key. */
  readonly isAlias?: boolean;
}

const validName = /^[A-Za-z_][A-Za-z0-9_]*$/;

export function isVariableName(name: string): boolean {
  return validName.test(name);
}

/** Gives the variable of a path, and tells whether the options select a variable. */
export function variableNaming({ prefix, only, keepsNames = false }: VariableOptions): {
  readonly nameOf: (path: string) => string;
  readonly permits: (name: string) => boolean;
} {
  const listed = only && new Set(only);
  const start = variableName('', prefix);
  const permits = (name: string): boolean => listed?.has(name) ?? name.startsWith(start);
  const isKept = (path: string): boolean => keepsNames && validName.test(path) && permits(path);
  return { nameOf: (path) => (isKept(path) ? path : variableName(path, prefix)), permits };
}

/** @throws ConfigModelError `invalid-name` for a prefix or name that no variable can have. */
export function checkVariableOptions({ prefix, only = [] }: VariableOptions): void {
  const invalid = [...(prefix === undefined ? [] : [prefix]), ...only].find((name) => !validName.test(name));
  if (invalid === undefined) return;
  throw new ConfigModelError(
    'invalid-name',
    `invalid variable name or prefix ${quoted(invalid)}: use A-Z, a-z, 0-9 and '_', and do not begin with a digit`,
  );
}

/** The variable for a path: `retry.max`, `retry-max` and `retryMax` all become `RETRY_MAX`. */
export function variableName(path: string, prefix?: string): string {
  const name = plainPath(path)
    .replace(/([a-z0-9])([A-Z])/g, '$1_$2')
    .replace(/[^A-Za-z0-9\u0080-\uffff]/g, '_')
    .replace(/[a-z]+/g, (letters) => letters.toUpperCase());
  if (prefix === undefined) return name;
  return prefix.endsWith('_') ? prefix + name : `${prefix}_${name}`;
}

/**
 * Converts a tree to environment variables. Lists become JSON.
 *
 * @throws UnrepresentableError for a name collision, or a name or value that no variable can have;
 * ConfigModelError `invalid-name` for invalid options.
 */
export function renderVariables(tree: ConfigTree, options: VariableOptions = {}): Map<string, string> {
  const { variables, problems } = variablesOf(tree, options);
  if (problems.length > 0) throw new UnrepresentableError('environment variables', problems);
  return new Map(variables.map(({ name, text }) => [name, text]));
}

/** The selected variables, and the problems that every kind of variable output has with them. */
export function variablesOf(
  tree: ConfigTree,
  options: VariableOptions,
): { variables: Variable[]; problems: OutputProblem[] } {
  checkVariableOptions(options);
  const { nameOf, permits } = variableNaming(options);
  const all = namedValues(tree, nameOf);
  const isSelected = options.prefix !== undefined || options.only !== undefined;
  const variables = isSelected ? withOwnNames(all, permits) : all;
  const problems = collisionsOf(variables);
  for (const variable of variables) {
    const reason = problemOf(variable);
    if (reason !== undefined) problems.push({ paths: [variable.path], reason });
  }
  return { variables, problems };
}

/** The permitted variables. A converted name takes precedence, because earlier versions delivered it. */
function withOwnNames(all: readonly NamedValue[], permits: (name: string) => boolean): Variable[] {
  const renamed = all.filter(({ name, path }) => name !== path && validName.test(path) && permits(path));
  const unchanged = new Set(all.filter(({ name, path }) => name === path).map(({ name }) => name));
  // `http_proxy` does not collide with `HTTP_PROXY` if it can have its own name.
  const displaced = new Set(renamed.filter(({ name }) => unchanged.has(name)));
  const converted = all.filter((variable) => permits(variable.name) && !displaced.has(variable));
  const taken = new Set(converted.map(({ name }) => name));
  const aliases = renamed.filter(({ path }) => !taken.has(path));
  return [...converted, ...aliases.map((variable) => ({ ...variable, name: variable.path, isAlias: true }))];
}

function problemOf({ name, text }: NamedValue): string | undefined {
  if (!validName.test(name)) return 'gives a name that is empty, begins with a digit or is not ASCII';
  if (text.includes('\0')) return 'contains a NUL character';
  return /\p{Surrogate}/u.test(text)
    ? 'contains an unpaired surrogate, which UTF-8 cannot encode'
    : undefined;
}
