import { type Command } from 'commander';
import { readCredentials } from './connection/credentials.js';
import { type SharedFlags } from './connection/options.js';
import { tlsFiles } from './connection/tls.js';
import { exitCodes } from './exit-codes.js';
import { asksForJson, reportFailure } from './failure-report.js';
import { helpTopic } from './help/topics.js';
import { newPassword } from './new-password.js';
import { processTerminal } from './process-terminal.js';
import { type CommandHost, processHost, programFor, runProgram } from './program.js';
import { runTextAsJson, type TextCommand } from './text-as-json.js';

export { runProgram };

/**
 * Runs a command that connects to a config center or a cluster. Each kind loads only its own libraries.
 *
 * @param words the command line after `conclave`.
 */
export async function runClientCommand(words: readonly string[], host = processHost): Promise<void> {
  if (words[0] === 'help') return host.terminal.printDocument(helpTopic(words[1] ?? ''));
  if (/^(login|logout|context)$/.test(words[0] ?? '')) return runLoginCommand(words, host);
  if (/^(config|locks|elections|jobs|services|tokens)$/.test(words[0] ?? ''))
    return (await import('./config-main.js')).runConfigCommand(words, host);
  const { runOperatorCommand } = await import('./operator/program.js');
  host.done(await runOperatorCommand(words, host.terminal));
}

/** Completes the flags of `conclave center` from the variables that the other commands read. */
export async function withConnectionVariables(
  flags: SharedFlags & { readonly endpoints: string },
): Promise<SharedFlags> {
  try {
    const files = tlsFiles(flags, process.env, flags.endpoints.split(','));
    const user = await readCredentials(flags, processTerminal);
    return { ...flags, ...files, ...(user === undefined ? {} : { user: `${user.name}:${user.password}` }) };
  } catch (error) {
    processTerminal.tell(error instanceof Error ? error.message : String(error));
    process.exit(exitCodes.usage);
  }
}

/** Prompts for a password or reads standard input, for `conclave init root`. */
export function readNewPassword(user: string): Promise<string> {
  return newPassword(processTerminal, user, undefined);
}

/** Prints the script of `conclave completion SHELL`. */
export async function printCompletionScript(shell: string): Promise<void> {
  const { completionScripts } = await import('./help/completion.js');
  processTerminal.printDocument(completionScripts[shell] ?? '');
}

/** `conclave __complete`. @param others the commands that apps/cli does not define. */
export async function printCompletions(others: readonly Command[], words: readonly string[]): Promise<void> {
  const { clientCommands } = await import('./help/command-tree.js');
  const { completions } = await import('./help/completion.js');
  const found = completions([...others, ...clientCommands(processTerminal)], words);
  if (found.length > 0) processTerminal.printDocument(found.map((each) => each.join('\t')).join('\n'));
}

/**
 * Reports an unknown first word that resembles a subcommand most. Returns the exit code if it does.
 *
 * @param others the commands that apps/cli does not define.
 */
export async function suggestSubcommand(
  others: readonly Command[],
  words: readonly string[],
): Promise<number | undefined> {
  const { clientCommands, commandsLike } = await import('./help/command-tree.js');
  const paths = commandsLike([...others, ...clientCommands(processTerminal)], words[0] ?? '');
  // Commander suggests the top-level commands itself.
  if (!paths.some((path) => path.includes(' '))) return undefined;
  const suggestions = paths.map((path) => `\`conclave ${path}\``).join(', ');
  const lines = [
    `error: unknown command '${words[0]}'`,
    `(Did you mean ${paths.length > 1 ? 'one of ' : ''}${suggestions}?)`,
  ];
  return reportFailure(processTerminal, asksForJson(words), { lines, exitCode: exitCodes.usage });
}

/** Runs a command of apps/server, with JSON output if the command line asks for it. Returns the exit code. */
export function runTextCommand(words: readonly string[], run: TextCommand): Promise<number> {
  return asksForJson(words) ? runTextAsJson(processTerminal, run) : run(process);
}

async function runLoginCommand(words: readonly string[], host: CommandHost): Promise<void> {
  const { addLoginCommands } = await import('./login/login-program.js');
  const program = programFor(`help ${words[0]}`);
  addLoginCommands(program, host.terminal, host.done);
  await runProgram(program, words, host);
}
