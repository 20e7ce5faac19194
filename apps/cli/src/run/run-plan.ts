import {
  type ConnectionUrl,
  formatRef,
  parseRef,
  supervisedVariable,
  type VariableOptions,
  variableOptionsOf,
} from '@conclave/config-model';
import { readFileSync } from 'node:fs';
import { extname, resolve } from 'node:path';
import { UsageError } from '../exit-codes.js';
import { type Launch } from '../supervision/messages.js';
import { type Terminal } from '../terminal.js';
import { type RunFlags } from './run-flags.js';
import { checkVariablePolicy, credentialsIn, withoutCredentials } from './variable-policy.js';

/** The checked command line, with its defaults. */
export interface RunPlan {
  readonly env: string;
  readonly app: string;
  /** As `app/namespace`. Earlier ones take precedence. */
  readonly namespaces: readonly string[];
  readonly command: Launch['command'];
  /** What the command and the checks inherit. */
  readonly environment: Launch['environment'];
  /** What only the command inherits. */
  readonly credentials: Launch['environment'];
  /** They go into a dotenv file if there is one, and otherwise into the environment. */
  readonly variables: VariableOptions | undefined;
  /** The variables that need a key, or a default in the environment. */
  readonly required: readonly string[];
  readonly file: string | undefined;
  readonly format: RunFlags['format'];
  readonly signal: NodeJS.Signals | undefined;
  readonly restarts: boolean;
  /** False for a command that may be a job, which must never run twice. */
  readonly isService: boolean;
  readonly check: string | undefined;
  readonly health: string | undefined;
  readonly staggerMs: number;
  readonly settleMs: number;
  readonly graceMs: number;
  readonly checkTimeoutMs: number;
}

const formatsByExtension: Readonly<Record<string, RunFlags['format']>> = {
  '.json': 'json',
  '.yaml': 'yaml',
  '.yml': 'yaml',
  '.properties': 'properties',
  '.env': 'dotenv',
};

/** @throws UsageError */
export function planOf(
  namespaces: readonly string[],
  command: Launch['command'],
  given: RunFlags,
  environment: Terminal['environment'],
  url?: ConnectionUrl,
): RunPlan {
  const flags = withUrlVariables(given, url);
  checkFlags(flags);
  const { vars: required = [], signal, check, health, restart: restarts = false } = flags;
  const variables = variablesOf(flags);
  const [app = ''] = namespaces.map((name) => asUsage(() => parseRef(name).app));
  const file = flags.file && resolve(flags.file);
  // The letter gives the file `.env` an extension.
  const format =
    flags.format ?? formatsByExtension[extname((file ?? '').replaceAll('/', '/x')).toLowerCase()];
  if (format === 'dotenv' && variables === undefined)
    throw new UsageError(
      'a dotenv file needs --prefix or --vars, so that a release cannot set variables such as PATH',
    );
  const env = flags.env ?? url?.env ?? (environment['CONCLAVE_ENV'] || 'dev');
  // Commands that predate --vars-file may rely on an SDK that reads the same keys live.
  const isShared = flags.varsFile !== undefined && format !== 'dotenv';
  const shared = isShared
    ? JSON.stringify({ env, namespaces: namespaces.map((name) => formatRef(parseRef(name))), variables })
    : undefined;
  return {
    ...{ namespaces, command, variables, required, file, signal, restarts, check, health },
    env,
    app: flags.app ?? url?.app ?? app,
    environment: {
      ...withoutCredentials(environment),
      CONCLAVE_CONFIG_FILE: file,
      // The command may be the one that runs with the preload elsewhere.
      ...((url ?? flags.varsFile) !== undefined && { CONCLAVE_PRELOAD: 'off' }),
      [supervisedVariable]: shared,
    },
    credentials: flags.passCredentials ? credentialsIn(environment) : {},
    format,
    isService: restarts || (signal ?? flags.settle) !== undefined,
    staggerMs: flags.stagger ?? 60_000,
    settleMs: flags.settle ?? 5_000,
    graceMs: flags.grace ?? 10_000,
    checkTimeoutMs: flags.checkTimeout ?? 30_000,
  };
}

function variablesOf({ prefix, vars, varsFile }: RunFlags): VariableOptions | undefined {
  if ((prefix ?? vars ?? varsFile) === undefined) return undefined;
  // Existing commands read a key with the prefix under a name that has it twice, so both names are set.
  if (varsFile === undefined)
    return { ...asUsage(() => variableOptionsOf({ prefix, vars })), keepsNames: vars !== undefined };
  try {
    return variableOptionsOf({ prefix, vars, example: readFileSync(varsFile, 'utf8') });
  } catch (error) {
    throw new UsageError(
      `cannot use the names in ${varsFile}: ${(error as Error).message}; correct the file or --vars-file`,
    );
  }
}

/** The flags replace the URL's choice as a whole, so that `--file` does not also set variables. */
function withUrlVariables(flags: RunFlags, url: ConnectionUrl | undefined): RunFlags {
  if ((flags.file ?? flags.prefix ?? flags.vars ?? flags.varsFile) !== undefined) return flags;
  const { prefix, vars, varsFile } = url ?? {};
  return {
    ...flags,
    ...(prefix === undefined ? {} : { prefix }),
    ...(vars && { vars }),
    ...(varsFile === undefined ? {} : { varsFile }),
  };
}

function checkFlags(flags: RunFlags): void {
  const { file, check } = flags;
  for (const name of ['file', 'check', 'health', 'cacheDir'] as const)
    if (flags[name]?.trim() === '')
      throw new UsageError(`--${name.replace('Dir', '-dir')} is empty; pass a value or omit the flag`);
  if ((file ?? flags.prefix ?? flags.vars ?? flags.varsFile) === undefined)
    throw new UsageError(
      'choose how the command receives its configuration: --prefix, --vars, --vars-file or --file',
    );
  checkVariablePolicy(flags);
  if (file === undefined && flags.signal !== undefined)
    throw new UsageError('--signal needs --file; variables change only with --restart');
  if (file === undefined && flags.format !== undefined) throw new UsageError('--format needs --file');
  if (!flags.restart && flags.stagger !== undefined) throw new UsageError('--stagger needs --restart');
  if (file !== undefined && check?.split(/[\s'"=]/).includes(file) && !check.includes('CONCLAVE_CONFIG_FILE'))
    throw new UsageError(
      `--check would validate the current file instead of the candidate; replace the path with "$CONCLAVE_CONFIG_FILE", inside single quotes`,
    );
}

function asUsage<T>(parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    throw new UsageError((error as Error).message);
  }
}
