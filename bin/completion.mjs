import { load } from './built-modules.mjs';
import { initEnvironment } from './tool-commands.mjs';

/** @import { Command } from 'commander' */

const completionSetup = `
Add the line for your shell to its startup file:
  ~/.bashrc                   eval "$(conclave completion bash)"
  ~/.zshrc, after compinit    eval "$(conclave completion zsh)"
  ~/.config/fish/config.fish  conclave completion fish | source`;

/** @param {Command} program */
export function addCompletionCommand(program) {
  program
    .command('completion')
    .description('print the script for Tab completion of commands, options and their choices')
    .addArgument(program.createArgument('<shell>', 'your shell').choices(['bash', 'zsh', 'fish']))
    .addHelpText('after', completionSetup)
    .action(async (/** @type {string} */ shell) => (await load.client()).printCompletionScript(shell));
}

/**
 * `conclave __complete WORD...`, which the completion scripts call.
 * @param {Command} program
 * @param {readonly string[]} given
 */
export async function complete(program, given) {
  program.command('help').description('print the help of a command');
  const name = given[given[0] === 'help' ? 1 : 0];
  // These have their own parsers, which are slow to load.
  /** @type {Command[]} */
  const own = [];
  if (name === 'init') own.push((await load.init()).initCommand(initEnvironment(process)).name(name));
  if (name === 'snapshot') own.push((await load.snapshot()).snapshotCommand().name(name));
  if (name === 'server') {
    own.push(program.createCommand(name));
    for (const flag of (await load.server()).flagHelp().match(/(?<=^ {2})--[\w-]+(?= \(default)/gm) ?? [])
      own[0].option(flag);
  }
  await (await load.client()).printCompletions([...program.commands, ...own], given);
}
