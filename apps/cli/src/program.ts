import { Command } from 'commander';
import { parseCommandLine } from './failure-report.js';
import { arrangeConfigHelp } from './help/config-help.js';
import { connectionHint } from './help/topics.js';
import { processTerminal } from './process-terminal.js';
import { type InteractiveTerminal } from './terminal.js';

/** The terminal of a command, and the receiver of its exit code. */
export interface CommandHost {
  readonly terminal: InteractiveTerminal;
  readonly done: (exitCode: number) => void;
}

export const processHost: CommandHost = {
  terminal: processTerminal,
  done: (exitCode) => void (process.exitCode = exitCode),
};

/** Runs a command line, and sets the exit code of a usage error. */
export async function runProgram(
  program: Command,
  words: readonly string[],
  host = processHost,
): Promise<void> {
  const exitCode = await parseCommandLine(program, words, host.terminal);
  if (exitCode !== undefined) host.done(exitCode);
}

export function programFor(helpCommand: string): Command {
  return new Command('conclave').showHelpAfterError(`(see \`conclave ${helpCommand}\`)`);
}

/** Runs a command line of `config`, or of another group of commands that connect to a config center. */
export async function runCenterProgram(
  config: Command,
  words: readonly string[],
  host = processHost,
): Promise<void> {
  const name = config.name();
  const program = programFor(`${name} help`).addHelpText('afterAll', connectionHint);
  const commands = config.commands.flatMap((command) => [command, ...command.commands]);
  for (const command of [config, ...commands]) command.copyInheritedSettings(program);
  const showsAll =
    words.includes('--all') && words.slice(1).every((word) => /^(help|--help|-h|--all)$/.test(word));
  if (name === 'config') arrangeConfigHelp(config, showsAll);
  await runProgram(program.addCommand(config), showsAll ? [name, '--help'] : words, host);
}
