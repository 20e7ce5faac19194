import { expect, it } from 'vitest';
import { type InteractiveTerminal } from '../terminal.js';
import { clientCommands, commandsLike } from './command-tree.js';
import { completions } from './completion.js';

const commands = clientCommands({ environment: {} } as InteractiveTerminal);

it.each([
  ['loc', 'lock locks'],
  ['config re', 'release restore'],
  ['help config rollout p', 'pause promote'],
  ['--context prod config rollb', 'rollback'],
  ['--context status config rollb', 'rollback'],
  ['--json config rollb', 'rollback'],
  ['config release shop/main --rollb', '--rollback-on-failure'],
  ['config release -m --output --j', '--json'],
  ['tokens revoke --js', '--json'],
  ['member list --endp', '--endpoints'],
  ['get key --output ', 'json table'],
  ['get key --output=j', '--output=json'],
  ['get key --output =', 'json table'],
  ['get key --output = t', 'table'],
  ['config get ', ''],
  ['config nothing r', ''],
  ['lock name -- grep --j', ''],
])('completes "%s"', (line, expected) => {
  const words = completions(commands, line.split(' ')).map(([word]) => word);
  expect(words.join(' ')).toBe(expected);
});

it('finds the subcommand that a first word may mean', () => {
  expect(commandsLike(commands, 'rollback')).toEqual(['config rollback']);
  expect(commandsLike(commands, 'promote')).toEqual(['config promote', 'member promote']);
  expect(commandsLike(commands, 'approve')).toEqual(['config approval approve']);
  expect(commandsLike(commands, 'nothing')).toEqual([]);
});

it('offers --json for every command', () => {
  const pathsOf = (command: (typeof commands)[number]): string[][] =>
    command.commands.length === 0
      ? [[command.name()]]
      : command.commands.flatMap(pathsOf).map((path) => [command.name(), ...path]);
  const paths = commands.flatMap(pathsOf);
  expect(paths.length).toBeGreaterThan(100);
  expect(paths.filter((path) => completions(commands, [...path, '--json']).length !== 1)).toEqual([]);
});
