import { type Command, InvalidArgumentError, Option } from 'commander';
import { constants } from 'node:os';
import { parseList, parseTimeout, parseTimeoutOrZero } from '../operator/arguments.js';

export const fileFormats = ['json', 'yaml', 'properties', 'dotenv'] as const;
export type FileFormat = (typeof fileFormats)[number];

/** Durations are in milliseconds. */
export interface RunFlags {
  readonly env?: string;
  readonly app?: string;
  readonly prefix?: string;
  readonly vars?: readonly string[];
  readonly varsFile?: string;
  readonly file?: readonly string[];
  readonly format?: readonly FileFormat[];
  readonly signal?: NodeJS.Signals;
  readonly restart?: boolean;
  readonly stagger?: number;
  readonly settle?: number;
  readonly grace?: number;
  readonly check?: readonly string[];
  readonly checkTimeout?: number;
  readonly health?: readonly string[];
  readonly passCredentials?: boolean;
  readonly instanceId?: string;
  readonly label?: Readonly<Record<string, string>>;
  readonly cacheDir?: string;
  readonly startTimeout?: number;
}

export function addRunOptions(command: Command): Command {
  const format = new Option(
    '--format <format>',
    "format of all files, or one for each --file (default: by extension, or the namespace's)",
  );
  return command
    .option('--env <env>', 'environment, or set CONCLAVE_ENV (default: dev)')
    .option('--app <app>', "app that this instance belongs to (default: the first namespace's)")
    .option('--prefix <prefix>', 'pass values as variables; with APP, retry.max becomes APP_RETRY_MAX')
    .option('--vars <names>', 'pass only these comma-separated variables, such as RETRY_MAX', addNames)
    .option(
      '--vars-file <path>',
      'pass the variables that a file such as .env.example lists; each is optional',
    )
    .option(
      '--file <path>',
      'write the configuration to this file; a new file has mode 0600; repeatable',
      append,
    )
    .addOption(format.choices(fileFormats).argParser(addFormat))
    .option('--signal <signal>', 'send this signal, such as HUP, after the file has changed', parseSignal)
    .option('--restart', 'restart the command after a change')
    .option(
      '--stagger <duration>',
      'longest wait for other instances before a restart; 0 disables it (default: 1m after one instance has confirmed the release, plus up to 2m while others wait for traffic)',
      parseTimeoutOrZero,
    )
    .option(
      '--settle <duration>',
      'time that the command must survive a change, and may take to start (default: 5s and 35s)',
      parseTimeout,
    )
    .option(
      '--grace <duration>',
      'time between SIGTERM and SIGKILL at a restart (default: 10s)',
      parseTimeout,
    )
    .option(
      '--check <command>',
      'shell command that validates a candidate, also for preflight; repeatable',
      append,
    )
    .option('--check-timeout <duration>', 'time limit for each --check (default: 30s)', parseTimeout)
    .option(
      '--health <command>',
      'shell command that checks the running command, after each restart and release; repeatable',
      append,
    )
    .option(
      '--pass-credentials',
      'let the command inherit CONCLAVE_URL and the credential variables, for an SDK or a nested conclave',
    )
    .option('--instance-id <id>', 'name of this instance (default: host name and process ID)')
    .option('--label <name=value>', 'label for gray rules and rollouts; repeatable', addLabel)
    .option('--cache-dir <directory>', "folder for the last good configuration (default: the SDK's)")
    .option(
      '--start-timeout <duration>',
      'wait for the store before using the cache (default: 5s)',
      parseTimeout,
    );
}

function append(text: string, earlier: readonly string[] = []): readonly string[] {
  return [...earlier, text];
}

function addFormat(text: string, earlier: readonly FileFormat[] = []): readonly FileFormat[] {
  const format = fileFormats.find((each) => each === text);
  if (format === undefined) throw new InvalidArgumentError(`Allowed choices are ${fileFormats.join(', ')}.`);
  return [...earlier, format];
}

function addNames(text: string, earlier: readonly string[] = []): readonly string[] {
  const names = parseList(text);
  if (names.length === 0) throw new InvalidArgumentError('Expected names, such as RETRY_MAX,DB_URL.');
  return [...earlier, ...names];
}

function addLabel(text: string, earlier: RunFlags['label']): RunFlags['label'] {
  const [name = '', value = ''] = text.split(/=(.*)/s);
  if (name === '' || value === '') throw new InvalidArgumentError('Expected NAME=VALUE, such as zone=a.');
  return { ...earlier, [name]: value };
}

function parseSignal(text: string): NodeJS.Signals {
  const name = `SIG${text.toUpperCase().replace(/^SIG/, '')}`;
  if (!Object.hasOwn(constants.signals, name) || /^SIG(KILL|STOP)$/.test(name))
    throw new InvalidArgumentError('Expected a signal that the command can handle, such as HUP or USR2.');
  return name as NodeJS.Signals;
}
