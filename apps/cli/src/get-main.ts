import { Command } from 'commander';
import { centerCommands } from './config/base/define-command.js';
import { addGet } from './config/reading/get-command.js';
import { processHost, runCenterProgram } from './program.js';

/**
 * Runs `conclave config get` without defining or loading the other commands. Scripts call it once per value.
 *
 * @param words the command line after `conclave`.
 */
export function runGetCommand(words: readonly string[]): Promise<void> {
  const config = new Command('config');
  addGet(centerCommands(config, processHost.terminal, processHost.done));
  return runCenterProgram(config, words);
}
