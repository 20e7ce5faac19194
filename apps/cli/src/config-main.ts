import { configCommand } from './config/config-command.js';
import { coordinationCommand } from './coordination/center-commands.js';
import { reuseParsedDocuments } from './parsed-documents.js';
import { type CommandHost, processHost, runCenterProgram } from './program.js';

/**
 * Runs `conclave config`, or another command of the config center such as `conclave locks`.
 *
 * @param words the command line after `conclave`.
 */
export function runConfigCommand(words: readonly string[], host: CommandHost = processHost): Promise<void> {
  reuseParsedDocuments();
  const [name = ''] = words;
  const { terminal, done } = host;
  const config = coordinationCommand(name, terminal, done) ?? configCommand(terminal, done);
  return runCenterProgram(config, words, host);
}
