import {
  filesIn,
  instanceVariable,
  presumedStartMs,
  type ProcessPlan,
  processPlanOf,
} from '@conclave/client/internal';
import { type ConnectionUrl, supervisedVariable } from '@conclave/config-model';
import { extname, resolve } from 'node:path';
import { UsageError } from '../exit-codes.js';
import { type Launch } from '../supervision/messages.js';
import { type Terminal } from '../terminal.js';
import { credentialsIn, withoutCredentials } from './credential-variables.js';
import { type RunFlags } from './run-flags.js';

/** The checked command line, with its defaults. Variables go into a dotenv file if there is one. */
export interface RunPlan extends ProcessPlan {
  readonly command: Launch['command'];
  /** What the command and the checks inherit. */
  readonly environment: Launch['environment'];
  /** What only the command inherits. */
  readonly credentials: Launch['environment'];
  readonly file: string | undefined;
  readonly format: RunFlags['format'];
  readonly signal: NodeJS.Signals | undefined;
  readonly restarts: boolean;
  /** False for a command that may be a job, which must never run twice. */
  readonly isService: boolean;
  readonly check: string | undefined;
  readonly health: string | undefined;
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
  flags: RunFlags,
  environment: Terminal['environment'],
  url?: ConnectionUrl,
): RunPlan {
  const given = { ...flags, hasFile: flags.file !== undefined, ...(namespaces.length > 0 && { namespaces }) };
  const plan = asUsage(() => processPlanOf('run', { url, given, environment, read: filesIn('.') }));
  const { env, variables, varsFile } = plan;
  checkFlags(flags, plan);
  const { signal, check, health, restart: restarts = false } = flags;
  const file = flags.file && resolve(flags.file);
  // The letter gives the file `.env` an extension.
  const format =
    flags.format ?? formatsByExtension[extname((file ?? '').replaceAll('/', '/x')).toLowerCase()];
  if (format === 'dotenv' && variables === undefined)
    throw new UsageError(
      'a dotenv file needs --prefix or --vars, so that a release cannot set variables such as PATH',
    );
  // Commands that predate --vars-file may rely on an SDK that reads the same keys live.
  const isShared = varsFile !== undefined && format !== 'dotenv';
  const shared = isShared ? JSON.stringify({ env, namespaces: plan.namespaces, variables }) : undefined;
  return {
    ...plan,
    ...{ command, file, signal, restarts, check, health },
    environment: {
      ...withoutCredentials(environment),
      CONCLAVE_CONFIG_FILE: file,
      // The command may be the one that runs with the preload elsewhere.
      ...((url ?? varsFile) !== undefined && { CONCLAVE_PRELOAD: 'off' }),
      [supervisedVariable]: shared,
      [instanceVariable]: undefined,
    },
    credentials: flags.passCredentials ? credentialsIn(environment) : {},
    format,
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
  const { file, check } = flags;
  for (const name of ['file', 'check', 'health', 'cacheDir'] as const)
    if (flags[name]?.trim() === '')
      throw new UsageError(`--${name.replace('Dir', '-dir')} is empty; pass a value or omit the flag`);
  if ((file ?? variables) === undefined)
    throw new UsageError(
      'choose how the command receives its configuration: --prefix, --vars, --vars-file or --file',
    );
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
