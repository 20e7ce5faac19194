import {
  type ConfigValue,
  type ConnectionUrl,
  formatRef,
  isRuntimeVariable,
  type NameChoice,
  objectionToFlags,
  objectionToUrl,
  parseRef,
  type VariableOptions,
  variableNaming,
  variableOptionsOf,
} from '@conclave/config-model';
import { InvalidArgumentError } from '../base/errors.js';
import { type ReadFile } from './application-files.js';
import { findExampleFile } from './example-file.js';
import { type Environment } from './marks.js';

/** `conclave-check` and `ConclaveModule` use the rules of the preload. */
export type EntryPoint = 'preload' | 'run';

/** Flags or options. They take precedence over the URL. */
export interface Choices extends NameChoice, Pick<ConnectionUrl, 'app' | 'env' | 'namespaces'> {
  /** The configuration goes into a file, so only an explicit choice of names sets variables. */
  readonly hasFile?: boolean;
}

export interface PlanInput {
  readonly url: ConnectionUrl | undefined;
  readonly given?: Choices;
  readonly environment?: Readonly<Environment>;
  readonly read: ReadFile;
}

/** Which releases a process reads, and which variables they become. */
export interface ProcessPlan {
  readonly app: string;
  readonly env: string;
  readonly endpoints: readonly string[];
  /** As `app/namespace`. Earlier ones take precedence. */
  readonly namespaces: readonly string[];
  /** Undefined when no name is permitted. */
  readonly variables: VariableOptions | undefined;
  /** The file that lists permitted names. */
  readonly varsFile: string | undefined;
  /** The variables that need a key, or a value in the environment. */
  readonly required: readonly string[];
  /** False when a variable that is already set takes precedence over the release. */
  readonly overridesEnvironment: boolean;
}

/** Everything in which the entry points differ. Released versions behave this way. */
interface Rules {
  readonly overridesEnvironment: boolean;
  /** The environment if neither a choice nor the URL names one. Undefined makes that an error. */
  readonly defaultEnv: (input: PlanInput) => string | undefined;
  /** Without a list of names, whether a key that has the prefix keeps its name. */
  readonly keepsPrefixedNames: boolean;
  /** Returns the reason why the choice is not allowed. */
  readonly objection: (choice: NameChoice) => string | undefined;
  readonly noNamespace: string;
  readonly fileRemedy: string;
}

const rules: Readonly<Record<EntryPoint, Rules>> = {
  preload: {
    overridesEnvironment: false,
    defaultEnv: ({ url }) => (url === undefined ? 'dev' : undefined),
    keepsPrefixedNames: true,
    objection: objectionToUrl,
    noNamespace: 'CONCLAVE_URL names no app and no namespace; add namespaces=APP/NAMESPACE',
    fileRemedy: 'deploy a file that lists them as NAME=, or correct varsFile in CONCLAVE_URL',
  },
  run: {
    overridesEnvironment: true,
    defaultEnv: ({ environment }) => environment?.['CONCLAVE_ENV'] || 'dev',
    keepsPrefixedNames: false,
    objection: objectionToFlags,
    noNamespace: 'pass namespaces, then -- and the command: conclave run APP/NAMESPACE -- COMMAND',
    fileRemedy: 'correct the file or --vars-file',
  },
};

/** Where `conclave config import` puts a `.env` file. */
export const defaultNamespace = 'env';

/** @throws InvalidArgumentError */
export function planOf(entry: EntryPoint, input: PlanInput): ProcessPlan {
  const { url, given = {} } = input;
  const { defaultEnv, noNamespace, overridesEnvironment } = rules[entry];
  const app = given.app ?? url?.app;
  const refs =
    (given.namespaces ?? url?.namespaces)?.map((name) => asInvalidArgument(() => parseRef(name))) ??
    (app === undefined ? [] : [{ app, namespace: defaultNamespace }]);
  const [first] = refs;
  if (first === undefined) throw new InvalidArgumentError(noNamespace);
  const env = given.env ?? url?.env ?? defaultEnv(input);
  if (env === undefined)
    throw new InvalidArgumentError(
      "CONCLAVE_URL names no environment; add env=NAME. An application that was deployed without it runs in 'dev'",
    );
  const choice = nameChoiceOf(input);
  return {
    app: app ?? first.app,
    env,
    endpoints: url?.endpoints ?? [],
    namespaces: refs.map(formatRef),
    variables: variablesOf(choice, rules[entry], input.read),
    varsFile: choice.varsFile,
    required: choice.vars ?? [],
    overridesEnvironment,
  };
}

/**
 * The released variables that the process gets.
 *
 * @throws InvalidArgumentError when a required variable has no value.
 */
export function variablesToSet(
  { required, overridesEnvironment }: Pick<ProcessPlan, 'required' | 'overridesEnvironment'>,
  released: ReadonlyMap<string, string>,
  isSet: (name: string) => boolean,
): ReadonlyMap<string, string> {
  const unset = required.filter((name) => !released.has(name) && !isSet(name));
  if (unset.length > 0)
    throw new InvalidArgumentError(
      `no value for ${unset.join(', ')}; add the key, or set a default in the environment`,
    );
  return new Map([...released].filter(([name]) => overridesEnvironment || !isSet(name)));
}

/**
 * Returns the variable that stands for a path of an `app/namespace`: its permitted name, or the path itself if it is
 * written like a variable.
 */
export function variableLookup(
  plan: ProcessPlan | undefined,
): (namespace: string, path: string) => string | undefined {
  const naming = plan?.variables && variableNaming(plan.variables);
  return (namespace, path) => {
    if (naming?.permits(naming.nameOf(path)) === true && plan?.namespaces.includes(namespace) === true)
      return naming.nameOf(path);
    return /^[A-Z][A-Z0-9_]*$/.test(path) && !isRuntimeVariable(path) ? path : undefined;
  };
}

/** A released value as its variable has it. */
export function variableText(value: ConfigValue): string {
  return typeof value === 'string' ? value : JSON.stringify(value);
}

/** A choice replaces the URL's as a whole, so that `--file` does not also set variables. */
function nameChoiceOf({ url, given = {}, read }: PlanInput): NameChoice {
  const hasNames = ({ prefix, vars, varsFile }: NameChoice): boolean =>
    (prefix ?? vars ?? varsFile) !== undefined;
  if (given.hasFile === true || hasNames(given)) return given;
  if (url !== undefined && hasNames(url)) return url;
  return { varsFile: findExampleFile(read) };
}

function variablesOf(choice: NameChoice, own: Rules, read: ReadFile): VariableOptions | undefined {
  const { prefix, vars, varsFile } = choice;
  if ((prefix ?? vars ?? varsFile) === undefined) return undefined;
  const objection = own.objection(choice);
  if (objection !== undefined) throw new InvalidArgumentError(objection);
  if (varsFile === undefined) {
    const keepsNames = own.keepsPrefixedNames || vars !== undefined;
    return { ...asInvalidArgument(() => variableOptionsOf({ prefix, vars })), keepsNames };
  }
  try {
    const example = read(varsFile);
    if (example === undefined) throw new Error(`${varsFile} does not exist`);
    return variableOptionsOf({ prefix, vars, example });
  } catch (error) {
    throw new InvalidArgumentError(
      `cannot use the names in ${varsFile}: ${(error as Error).message}; ${own.fileRemedy}`,
    );
  }
}

function asInvalidArgument<T>(parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    throw new InvalidArgumentError((error as Error).message);
  }
}
