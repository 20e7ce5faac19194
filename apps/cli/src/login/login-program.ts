import { type Command } from 'commander';
import { errorLines, exitCodeOf } from '../config/base/failures.js';
import { outputOptions, wantsJson } from '../connection/options.js';
import { exitCodes } from '../exit-codes.js';
import { reportFailure } from '../failure-report.js';
import { type Terminal } from '../terminal.js';
import { listContexts, removeContext, setContext, useContext } from './context-commands.js';
import { addSettingOptions } from './context-settings.js';
import { login, logout } from './login.js';

const loginExamples = `
Examples:
  $ conclave login https://conclave.example.com:2379 --cacert ca.crt --env prod
  $ conclave login https://conclave.example.com:2379 --ci`;

/** Prints lines for people, and returns the result for `--json`. */
type Run = (terminal: Terminal, ...given: never[]) => Promise<unknown>;

/** `conclave login`, `logout` and `context`. They manage contexts, so address variables do not apply to them. */
export function addLoginCommands(
  program: Command,
  terminal: Terminal,
  done: (exitCode: number) => void,
): void {
  const define = (parent: Command, usage: string, text: string, run: Run): Command => {
    const command = parent.command(usage).description(text);
    for (const option of outputOptions()) command.addOption(option);
    return command.action(async (...given: unknown[]) =>
      done(
        await runAndReport(terminal, wantsJson(command.opts()), (output) =>
          run(output, ...(given as never[])),
        ),
      ),
    );
  };
  addSettingOptions(
    define(program, 'login', 'log in through the console, and save the session in a context', login),
  )
    .argument('[url...]', "config center addresses (default: the current context's)")
    .option('--context <name>', 'context name (default: the first address)')
    .option('--ci', 'log in with the ID token of GitHub Actions, or with CONCLAVE_ID_TOKEN')
    .option('--audience <audience>', 'audience to request from GitHub Actions (default: the first URL)')
    .option('--rule <name>', 'pipeline rule to use if several match')
    .addHelpText('after', loginExamples);
  define(program, 'logout', 'revoke the saved session, and keep its context', logout).option(
    '--context <name>',
    'context name (default: the current one)',
  );
  const group = program.command('context').description('list, select and change saved clusters');
  define(group, 'list', 'list the contexts and their users', listContexts);
  define(group, 'use [name]', 'select the context for later commands', useContext).option(
    '--none',
    'use no context',
  );
  addSettingOptions(
    define(group, 'set <name>', 'create or change a context; an empty value removes a setting', setContext),
  ).option('--center <urls>', 'comma-separated config center addresses; a new one ends the session');
  define(group, 'remove <name>', 'delete a context and revoke its session', removeContext);
}

async function runAndReport(terminal: Terminal, isJson: boolean, run: Run): Promise<number> {
  // A copy would evaluate the terminal's getters.
  const silent = Object.create(terminal, { print: { value: () => undefined } }) as Terminal;
  try {
    const result = await run(isJson ? silent : terminal);
    if (isJson) for (const line of JSON.stringify(result, undefined, 2).split('\n')) terminal.print(line);
    return exitCodes.done;
  } catch (error) {
    return reportFailure(terminal, isJson, {
      lines: errorLines(error),
      exitCode: exitCodeOf(error),
      cause: error,
    });
  }
}
