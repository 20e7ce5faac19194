import { type Command, Option } from 'commander';

/** The TLS, credential and output flags of all commands that connect to a cluster or config center. */
export interface SharedFlags {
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
export function addSharedOptions(command: Command): Command {
  return command
    .option('--user <name[:password]>', 'credentials, or set CONCLAVE_USER or CONCLAVE_TOKEN')
    .option('--password <password>', 'password for --user, or set CONCLAVE_PASSWORD')
    .option('--cacert <file>', 'CA certificate file, or set CONCLAVE_CACERT')
    .option('--cert <file>', 'client certificate file, or set CONCLAVE_CERT')
    .option('--key <file>', 'client private key file, or set CONCLAVE_KEY')
    .addOption(new Option('--output <format>', 'output format').choices(['table', 'json']))
    .addOption(
      new Option('-w, --write-out <format>', 'same as --output')
        .choices(['simple', 'table', 'json'])
        .conflicts('output'),
    );
}

export function wantsJson({ output, writeOut }: SharedFlags): boolean {
  return (output ?? writeOut) === 'json';
}
