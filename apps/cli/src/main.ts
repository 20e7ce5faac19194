import { Command } from 'commander';
import { exitCodes } from './exit-codes.js';
import { processTerminal } from './process-terminal.js';

/**
 * Runs a command that connects to a config center or a cluster. Each kind loads only its own libraries.
 *
 * @param words the command line after `conclave`.
 * @param offlineSnapshotCommands the `snapshot` subcommands that work on files.
 */
export async function runClientCommand(
  words: readonly string[],
  offlineSnapshotCommands: readonly Command[] = [],
): Promise<void> {
  if (words[0] === 'config') return runConfigCommand(words);
  const { runOperatorCommand } = await import('./operator/program.js');
  const exitCode = await runOperatorCommand(words, processTerminal, offlineSnapshotCommands);
  if (exitCode !== exitCodes.done) process.exitCode = exitCode;
}

async function runConfigCommand(words: readonly string[]): Promise<void> {
  const { configCommand } = await import('./config/config-command.js');
  const program = new Command('conclave')
    .showHelpAfterError('(see `conclave config help`)')
    .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? exitCodes.done : exitCodes.usage));
  const config = configCommand(processTerminal, (exitCode) => (process.exitCode = exitCode));
  for (const command of [config, ...config.commands]) command.copyInheritedSettings(program);
  await program.addCommand(config).parseAsync([...words], { from: 'user' });
}
