import { Command } from 'commander';
import { readCredentials } from './connection/credentials.js';
import { type SharedFlags } from './connection/options.js';
import { tlsFiles } from './connection/tls.js';
import { exitCodes } from './exit-codes.js';
import { arrangeConfigHelp } from './help/config-help.js';
import { connectionHint, helpTopic } from './help/topics.js';
import { newPassword } from './new-password.js';
import { processTerminal } from './process-terminal.js';

/**
 * Runs a command that connects to a config center or a cluster. Each kind loads only its own libraries.
 *
 * @param words the command line after `conclave`.
 */
export async function runClientCommand(words: readonly string[]): Promise<void> {
  if (words[0] === 'help') return processTerminal.printDocument(helpTopic(words[1] ?? ''));
  if (/^(login|logout|context)$/.test(words[0] ?? '')) return runLoginCommand(words);
  if (/^(config|locks|elections|jobs|services|tokens)$/.test(words[0] ?? '')) return runConfigCommand(words);
  const { runOperatorCommand } = await import('./operator/program.js');
  process.exitCode = await runOperatorCommand(words, processTerminal);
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

function programFor(helpCommand: string): Command {
  return new Command('conclave')
    .showHelpAfterError(`(see \`conclave ${helpCommand}\`)`)
    .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? exitCodes.done : exitCodes.usage));
}

function done(exitCode: number): void {
  process.exitCode = exitCode;
}

async function runLoginCommand(words: readonly string[]): Promise<void> {
  const { addLoginCommands } = await import('./login/login-program.js');
  const program = programFor(`help ${words[0]}`);
  addLoginCommands(program, processTerminal, done);
  await program.parseAsync([...words], { from: 'user' });
}

async function runConfigCommand(words: readonly string[]): Promise<void> {
  const { configCommand } = await import('./config/config-command.js');
  const { coordinationCommand } = await import('./coordination/center-commands.js');
  const [name = ''] = words;
  const program = programFor(`${name} help`).addHelpText('afterAll', connectionHint);
  const config = coordinationCommand(name, processTerminal, done) ?? configCommand(processTerminal, done);
  const commands = config.commands.flatMap((command) => [command, ...command.commands]);
  for (const command of [config, ...commands]) command.copyInheritedSettings(program);
  if (name === 'config') arrangeConfigHelp(config);
  await program.addCommand(config).parseAsync([...words], { from: 'user' });
}
