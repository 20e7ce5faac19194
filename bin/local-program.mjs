// The parser for top-level help and the commands that apps/cli does not define.
import { load } from './built-modules.mjs';
import { centerCommands, clusterCommands } from './command-line.mjs';
import { addCompletionCommand, complete } from './completion.mjs';
import { dailyHelp, fullHelp } from './help.mjs';
import { mentionsJson } from './output.mjs';
import { addCenterCommand, addMemberCommands } from './service-commands.mjs';
import {
  addCertsCommand,
  addHealthCommand,
  addInitCommand,
  addSnapshotCommand,
  addVersionCommand,
} from './tool-commands.mjs';

/** Exit code of a command line that cannot be used, the same for every command. */
const exitUsage = 2;

/** @param {readonly string[]} words */
async function localProgram(words) {
  // A static import would fail before `npm ci`, and would delay every command of the single-file package.
  const { Command } = await import('commander');
  const program = new Command('conclave')
    .showHelpAfterError('(see `conclave help`)')
    .enablePositionalOptions()
    .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : exitUsage));
  addMemberCommands(program, words);
  addInitCommand(program, words);
  addCenterCommand(program);
  addCertsCommand(program, words);
  addHealthCommand(program, words);
  addVersionCommand(program);
  addSnapshotCommand(program, words);
  addCompletionCommand(program);
  return program;
}

/** @param {readonly string[]} words */
export async function runLocalCommand(words) {
  if (words[0] === '__complete') return complete(await localProgram(words), words.slice(1));
  if (words.includes('--all') && words.every((word) => /^(help|--help|-h|--all)$/.test(word)))
    return void process.stdout.write(fullHelp);
  const program = await localProgram(words);
  const isUnknown =
    /^(?!help$)\w/.test(words[0] ?? '') && !program.commands.some((each) => each.name() === words[0]);
  if (isUnknown) {
    const others = [...program.commands, program.createCommand('help')];
    process.exitCode = await (await load.client()).suggestSubcommand(others, words);
  }
  if (isUnknown && process.exitCode !== undefined) return;
  // These are registered only so that a mistyped name gets a suggestion.
  for (const name of [...centerCommands, ...clusterCommands]) program.command(name);
  program.helpCommand(true).configureHelp({ formatHelp: () => dailyHelp });
  if (mentionsJson(words)) await (await load.client()).runProgram(program, words);
  else await program.parseAsync(words, { from: 'user' });
}
