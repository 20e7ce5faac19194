import { type Command, Option } from 'commander';
import { activeContext } from '../../connection/context.js';
import { addConnectionOptions, centerOptions, endpointsOption, wantsJson } from '../../connection/options.js';
import { UsageError } from '../../exit-codes.js';
import { reportFailure } from '../../failure-report.js';
import { type InteractiveTerminal } from '../../terminal.js';
import { enterEnvironment } from './command-environment.js';
import { errorLines, exitCodeOf } from './failures.js';
import { type ConfigFlags, ConfigSession } from './session.js';
import { nextStepLines } from './unknown-outcome.js';

type Run<Arguments extends readonly unknown[]> = (
  session: ConfigSession,
  ...words: Arguments
) => Promise<number | void>;

/** Makes a command with the common flags, and runs it. */
export type MakeCommand = <Arguments extends readonly unknown[]>(
  name: string,
  text: string,
  run: Run<Arguments>,
  /** Commands in a group span all environments, so they have no `--env`. */
  group?: Command,
) => Command;

export function withEnv(command: Command, { environment }: InteractiveTerminal): Command {
  const option = new Option('--env <env>', 'environment name, or set CONCLAVE_ENV');
  return command.addOption(option.default(environment['CONCLAVE_ENV'] ?? 'dev', "the context's, or dev"));
}

/** Defines subcommands of `parent` that connect to a config center. */
export function centerCommands(
  parent: Command,
  terminal: InteractiveTerminal,
  done: (exitCode: number) => void,
): MakeCommand {
  return (name, text, run, group) => {
    const command = group === undefined ? withEnv(parent.command(name), terminal) : group.command(name);
    // `tokens create` has its own --endpoints, for the URL that it prints.
    const hasOwnEndpoints = parent.name() === 'tokens' && name === 'create';
    return addConnectionOptions(command, [
      ...centerOptions(),
      ...(hasOwnEndpoints ? [] : [endpointsOption()]),
    ])
      .description(text)
      .action(async (...given: unknown[]) => {
        let session: ConfigSession | undefined;
        try {
          checkListOptions(command);
          session = await openSession(terminal, command, hasOwnEndpoints);
          await enterEnvironment(session, command);
          // Commander appends the command itself to the arguments and options.
          const exitCode = await (run as unknown as Run<readonly unknown[]>)(session, ...given.slice(0, -1));
          session.flushEnvironmentNotice();
          done(exitCode ?? 0);
        } catch (error) {
          session?.flushEnvironmentNotice();
          const lines = [...(session?.explain(error) ?? errorLines(error)), ...nextStepLines(error, command)];
          const failure = { lines, exitCode: exitCodeOf(error), cause: error };
          done(reportFailure(terminal, wantsJson(command.opts()), failure));
        }
      });
  };
}

/** Commander takes the word after `--unset` as its first value, even if that word is another option. */
function checkListOptions(command: Command): void {
  const flags = new Set(command.options.flatMap(({ long, short }) => [long ?? [], short ?? []].flat()));
  for (const option of command.options.filter(({ variadic }) => variadic)) {
    const given = command.getOptionValue(option.attributeName()) as readonly string[] | true | undefined;
    // An option whose values are optional is true without them.
    const values = given === true ? [] : (given ?? []);
    const consumed = values.map((value) => value.split('=')[0]!).find((word) => flags.has(word));
    if (consumed !== undefined)
      throw new UsageError(
        `${option.long} has no value; nothing was changed; put its values before ${consumed}`,
      );
  }
}

async function openSession(
  terminal: InteractiveTerminal,
  command: Command,
  hasOwnEndpoints: boolean,
): Promise<ConfigSession> {
  const flags = (): ConfigFlags => ({
    ...command.opts<ConfigFlags>(),
    ...(hasOwnEndpoints && { endpoints: undefined }),
  });
  const context = await activeContext(flags(), terminal.environment);
  const isDefaultEnv =
    command.getOptionValueSource('env') === 'default' && terminal.environment['CONCLAVE_ENV'] === undefined;
  if (isDefaultEnv && context?.env !== undefined)
    command.setOptionValueWithSource('env', context.env, 'config');
  return ConfigSession.open(terminal, { ...flags(), isDefaultEnv }, context);
}
