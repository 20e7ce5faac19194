import { editDistance, nearest } from '@conclave/config-model';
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

/** The commands that a user may mean by `conclave WORD`, such as `config release`. Only the shortest are listed. */
export function commandsLike(commands: readonly Command[], word: string): readonly string[] {
  const all = pathsOf(commands);
  const name = nearest(
    word,
    all.map((path) => path.at(-1)!),
  );
  if (name === undefined) return [];
  const closest = all.filter((path) => editDistance(word, path.at(-1)!) === editDistance(word, name));
  const depth = Math.min(...closest.map(({ length }) => length));
  return closest.filter(({ length }) => length === depth).map((path) => path.join(' '));
}

function pathsOf(commands: readonly Command[]): readonly (readonly string[])[] {
  return commands.flatMap((each) => [
    [each.name()],
    ...pathsOf(each.commands).map((path) => [each.name(), ...path]),
  ]);
}
