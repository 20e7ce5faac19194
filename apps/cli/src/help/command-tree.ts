import { Command } from 'commander';
import { configCommand } from '../config/config-command.js';
import { coordinationCommand, coordinationNames } from '../coordination/center-commands.js';
import { addLoginCommands } from '../login/login-program.js';
import { operatorProgram } from '../operator/program.js';
import { type InteractiveTerminal } from '../terminal.js';

/** The top-level commands of apps/cli, to be inspected and not run. */
export function clientCommands(terminal: InteractiveTerminal): readonly Command[] {
  const done = (): void => undefined;
  const login = new Command('conclave');
  addLoginCommands(login, terminal, done);
  return [
    ...login.commands,
    configCommand(terminal, done),
    ...coordinationNames.flatMap((name) => coordinationCommand(name, terminal, done) ?? []),
    ...operatorProgram(terminal, done).commands,
  ];
}

/** The commands that a user may mean by `conclave NAME`, such as `config release`. Only the shortest are listed. */
export function commandsNamed(commands: readonly Command[], name: string): readonly string[] {
  let level = commands.map((command) => ({ command, path: command.name() }));
  while (level.length > 0) {
    const found = level.filter(({ command }) => command.name() === name);
    if (found.length > 0) return found.map(({ path }) => path);
    level = level.flatMap(({ command, path }) =>
      command.commands.map((child) => ({ command: child, path: `${path} ${child.name()}` })),
    );
  }
  return [];
}
