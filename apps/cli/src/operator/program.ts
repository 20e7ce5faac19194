import { Command } from 'commander';
import { readConnectionUrl } from '../connection/connection-url.js';
import { type Context } from '../connection/context-file.js';
import { activeContext } from '../connection/context.js';
import { addConnectionOptions, endpointsOption, storeOptions, wantsJson } from '../connection/options.js';
import { exitCodes } from '../exit-codes.js';
import { parseCommandLine, reportFailure } from '../failure-report.js';
import { connectionHint } from '../help/topics.js';
import { addLockCommand } from '../lock/lock-command.js';
import { addRunCommand } from '../run/run-command.js';
import { type InteractiveTerminal } from '../terminal.js';
import { addAlarmCommands } from './alarm-commands.js';
import { type DefineCommand } from './define-command.js';
import { addEndpointCommands } from './endpoint-commands.js';
import { describeFailure, exitCodeOf } from './failures.js';
import { normalizeFlags } from './flag-syntax.js';
import { addKeyCommands } from './key-commands.js';
import { addLeaseCommands } from './lease-commands.js';
import { addMemberCommands } from './member-commands.js';
import { addRoleCommands } from './role-commands.js';
import { type OperatorFlags, OperatorSession } from './session.js';
import { addSnapshotSave } from './snapshot-save.js';
import { addAuthCommands, addUserCommands } from './user-commands.js';
import { addWatchCommand } from './watch-command.js';

/** Runs a command against a cluster, and returns its exit code. */
export async function runOperatorCommand(
  words: readonly string[],
  terminal: InteractiveTerminal,
): Promise<number> {
  let exitCode: number = exitCodes.done;
  const program = operatorProgram(terminal, (code) => (exitCode = code));
  try {
    return (await parseCommandLine(program, normalizeFlags(words, program), terminal)) ?? exitCode;
  } catch (error) {
    const failure = { lines: [describeFailure(error)], exitCode: exitCodeOf(error), cause: error };
    return reportFailure(terminal, wantsJson(program.opts()), failure);
  }
}

/** Connection flags belong to the root, so they can precede or follow the command, as with etcdctl. */
export function operatorProgram(terminal: InteractiveTerminal, done: (exitCode: number) => void): Command {
  const program = new Command('conclave')
    .addHelpText('afterAll', connectionHint)
    .showHelpAfterError('(add --help for usage)');
  addConnectionOptions(program, [endpointsOption(), ...storeOptions()]);
  const define: DefineCommand = (parent, usage, description, run, clientOptions) =>
    parent
      .command(usage)
      .description(description)
      .action(async (...given: unknown[]) => {
        const flags = program.opts<OperatorFlags>();
        const url = clientOptions && (await readConnectionUrl(flags, terminal.environment));
        const context = await activeContext(flags, terminal.environment);
        const options = await clientOptions?.(withDefaultEnv(terminal, context), url);
        const session = await OperatorSession.open(terminal, flags, options, url, context);
        try {
          done((await run(session, ...(given as never))) ?? exitCodes.done);
        } catch (error) {
          const failure = {
            lines: [await session.explain(error)],
            exitCode: exitCodeOf(error),
            cause: error,
          };
          done(reportFailure(terminal, session.isJson, failure));
        } finally {
          await session.client.close();
        }
      });
  const groups = [
    ...[addKeyCommands, addWatchCommand, addLeaseCommands, addMemberCommands, addEndpointCommands],
    ...[addAlarmCommands, addUserCommands, addRoleCommands, addAuthCommands, addSnapshotSave],
    addLockCommand,
    addRunCommand,
  ];
  for (const addGroup of groups) addGroup(program, define);
  return program;
}

/** `run` and `lock` receive the context's environment as the default of CONCLAVE_ENV. */
function withDefaultEnv(terminal: InteractiveTerminal, context: Context | undefined): InteractiveTerminal {
  if (context?.env === undefined || terminal.environment['CONCLAVE_ENV']) return terminal;
  const value = { ...terminal.environment, CONCLAVE_ENV: context.env };
  // A copy would evaluate the terminal's getters.
  return Object.create(terminal, { environment: { value } }) as InteractiveTerminal;
}
