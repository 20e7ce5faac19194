import { type Command, Option } from 'commander';
import { parseTimeout } from '../operator/arguments.js';

/** The TLS, credential and output flags of all commands that connect to a cluster or config center. */
export interface SharedFlags {
  readonly context?: string;
  /** `name` or `name:password`. */
  readonly user?: string;
  readonly password?: string;
  readonly cacert?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly output?: 'table' | 'json';
  readonly writeOut?: 'simple' | 'table' | 'json';
}

/** Variables are not option defaults, because the help prints defaults and they may contain a password. */
export function sharedOptions(): readonly Option[] {
  return [
    new Option('--context <name>', 'saved context, or set CONCLAVE_CONTEXT'),
    new Option('--user <name[:password]>', 'credentials, or set CONCLAVE_USER or CONCLAVE_TOKEN'),
    new Option('--password <password>', 'password for --user, or set CONCLAVE_PASSWORD'),
    new Option('--cacert <file>', 'CA certificate file, or set CONCLAVE_CACERT'),
    new Option('--cert <file>', 'client certificate file, or set CONCLAVE_CERT'),
    new Option('--key <file>', 'client private key file, or set CONCLAVE_KEY'),
    ...outputOptions(),
  ];
}

export function outputOptions(): readonly Option[] {
  return [
    new Option('--json', 'print the result as JSON, and an error as JSON on stderr').implies({
      output: 'json',
    }),
    new Option('--output <format>', 'output format').choices(['table', 'json']),
  ];
}

export function endpointsOption(): Option {
  return new Option(
    '--endpoints <list>',
    'comma-separated member addresses; store commands also read CONCLAVE_ENDPOINTS',
  );
}

export function centerOptions(): readonly Option[] {
  return [
    new Option('--center <urls>', 'comma-separated config center URLs, or set CONCLAVE_CENTER_URL'),
    new Option(
      '--author <name>',
      'author of the change, or set CONCLAVE_AUTHOR; defaults to the system user',
    ),
  ];
}

export function storeOptions(): readonly Option[] {
  return [
    new Option('--command-timeout <duration>', 'time limit per request (default: 10s; 10m for maintenance)'),
    new Option('--dial-timeout <duration>', 'time limit for connecting to one member (default: 2s)'),
  ].map((option) => option.argParser(parseTimeout));
}

/** Adds the shared options and `others`. Only `conclave help connection` lists them. */
export function addConnectionOptions(command: Command, others: readonly Option[]): Command {
  const writeOut = new Option('-w, --write-out <format>')
    .choices(['simple', 'table', 'json'])
    .conflicts('output');
  for (const option of [...sharedOptions(), writeOut, ...others]) command.addOption(option.hideHelp());
  return command;
}

export function wantsJson({ output, writeOut }: SharedFlags): boolean {
  return (output ?? writeOut) === 'json';
}
