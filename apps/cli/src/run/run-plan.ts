import {
  filesIn,
  instanceVariable,
  presumedStartMs,
  type ProcessPlan,
  processPlanOf,
} from '@conclave/client/internal';
import { type ConnectionUrl, supervisedVariable } from '@conclave/config-model';
import { UsageError } from '../exit-codes.js';
import { type Launch } from '../supervision/messages.js';
import { type Terminal } from '../terminal.js';
import { credentialsIn, withoutCredentials } from './credential-variables.js';
import { type PlannedFile, plannedFiles, withFileVariables } from './file-plan.js';
import { type RunFlags } from './run-flags.js';

/** The checked command line, with its defaults. */
export interface RunPlan extends ProcessPlan {
  readonly command: Launch['command'];
  /** What the command and the checks inherit. */
  readonly environment: Launch['environment'];
  /** What only the command inherits. */
  readonly credentials: Launch['environment'];
  readonly files: readonly PlannedFile[];
  /** False when the last file is a dotenv file, which gets the variables instead of the environment. */
  readonly exportsVariables: boolean;
  readonly signal: NodeJS.Signals | undefined;
  readonly restarts: boolean;
  /** False for a command that may be a job, which must never run twice. */
  readonly isService: boolean;
  readonly checks: readonly string[];
  readonly healthChecks: readonly string[];
  readonly staggerMs: number;
  /** False with an explicit `--stagger`. */
  readonly awaitsConfirmation: boolean;
  /** The least time that the command must survive a change. */
  readonly settleMs: number;
  /** The time that a start may take. Without `--health` or an SDK, the command must survive it. */
  readonly presumedUpMs: number;
  readonly graceMs: number;
  readonly checkTimeoutMs: number;
}

/** @throws UsageError */
export function planOf(
  namespaces: readonly string[],
  command: Launch['command'],
  flags: RunFlags,
  environment: Terminal['environment'],
  url?: ConnectionUrl,
): RunPlan {
  const given = { ...flags, hasFile: flags.file !== undefined, ...(namespaces.length > 0 && { namespaces }) };
  const plan = asUsage(() => processPlanOf('run', { url, given, environment, read: filesIn('.') }));
  const { env, variables, varsFile } = plan;
  checkFlags(flags, plan);
  checkSafeguards(command, flags, environment);
  const { signal, check: checks = [], health: healthChecks = [], restart: restarts = false } = flags;
  const files = plannedFiles(flags);
  const paths = files.map(({ path }) => path);
  const exportsVariables = files.at(-1)?.format !== 'dotenv';
  if (files.some(({ format }) => format === 'dotenv') && variables === undefined)
    throw new UsageError(
      'a dotenv file needs --prefix or --vars, so that a release cannot set variables such as PATH',
    );
  // Without a vars file, an SDK in the command reads the same keys live.
  const isShared = varsFile !== undefined && exportsVariables;
  const shared = isShared ? JSON.stringify({ env, namespaces: plan.namespaces, variables }) : undefined;
  return {
    ...plan,
    ...{ command, files, signal, restarts, checks, healthChecks },
    environment: {
      ...withFileVariables(withoutCredentials(environment), paths),
      // The command may be the one that runs with the preload elsewhere.
      ...((url ?? varsFile) !== undefined && { CONCLAVE_PRELOAD: 'off' }),
      [supervisedVariable]: shared,
      [instanceVariable]: undefined,
    },
    credentials: flags.passCredentials ? credentialsIn(environment) : {},
    exportsVariables,
    isService: restarts || (signal ?? flags.settle) !== undefined,
    staggerMs: flags.stagger ?? 60_000,
    awaitsConfirmation: flags.stagger === undefined,
    settleMs: flags.settle ?? 5_000,
    presumedUpMs: flags.settle ?? presumedStartMs,
    graceMs: flags.grace ?? 10_000,
    checkTimeoutMs: flags.checkTimeout ?? 30_000,
  };
}

function checkFlags(flags: RunFlags, { variables }: ProcessPlan): void {
  const { file } = flags;
  for (const name of ['file', 'check', 'health', 'cacheDir'] as const)
    if ([flags[name]].flat().some((value) => value?.trim() === ''))
      throw new UsageError(`--${name.replace('Dir', '-dir')} is empty; pass a value or omit the flag`);
  if ((file ?? variables) === undefined)
    throw new UsageError(
      'choose how the command receives its configuration: --prefix, --vars, --vars-file or --file',
    );
  if (file === undefined && flags.signal !== undefined)
    throw new UsageError('--signal needs --file; variables change only with --restart');
  if (file === undefined && flags.format !== undefined) throw new UsageError('--format needs --file');
  if (!flags.restart && flags.stagger !== undefined) throw new UsageError('--stagger needs --restart');
}

/** Rejects a command line with which a bad release would pass a check that the user relies on. */
function checkSafeguards(
  command: Launch['command'],
  { check = [], restart }: RunFlags,
  environment: Terminal['environment'],
): void {
  // The preload is off under this command, so nothing else would load the schema.
  if (check.length === 0 && environment['CONCLAVE_SCHEMA'])
    throw new UsageError(
      "CONCLAVE_SCHEMA is set, but nothing would check a release against it; pass --check 'node_modules/.bin/conclave-check --from-env', or unset the variable",
    );
  // A script that takes a lock for one step, such as a migration, is fine.
  if (restart && /^(npx )?(\S*\/)?conclave lock /.test(command.join(' ')))
    throw new UsageError(
      'with --restart, waiting for the lock would count as a healthy start; use `conclave lock NAME -- conclave run …` instead',
    );
}

function asUsage<T>(parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    throw new UsageError((error as Error).message);
  }
}
