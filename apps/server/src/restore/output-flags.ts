import { type Command, Option } from 'commander';

export interface OutputFlags {
  readonly json?: boolean;
  readonly output?: string;
  readonly writeOut: string;
}

export function withOutput(command: Command): Command {
  const format = new Option('-w, --write-out <format>', 'output format').choices(['simple', 'table', 'json']);
  return command
    .addOption(format.default('simple'))
    .addOption(new Option('--output <format>', 'same as --write-out').choices(['table', 'json']))
    .option('--json', 'same as --write-out=json');
}

export function wantsJson({ json, output, writeOut }: OutputFlags): boolean {
  return json === true || (output ?? writeOut) === 'json';
}
