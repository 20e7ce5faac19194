import { CenterError } from '@conclave/center-api';
import { Command } from 'commander';
import { expect, it } from 'vitest';
import { coordinationCommand } from '../../coordination/center-commands.js';
import { type InteractiveTerminal } from '../../terminal.js';
import { configCommand } from '../config-command.js';
import { errorLines, exitCodeOf } from './failures.js';
import { nextStepLines, withPinnedRollback } from './unknown-outcome.js';

const unknown = new CenterError({ code: 'unknown-outcome', reason: 'not-a-center', message: 'unknown' });

function leavesOf(command: Command): readonly Command[] {
  return command.commands.length === 0 ? [command] : command.commands.flatMap(leavesOf);
}

/** Parses a command line with the real definitions, without running it. @throws for a usage error. */
function parse(line: string): Command {
  const terminal = { environment: {} } as InteractiveTerminal;
  const program = new Command('conclave').addCommand(configCommand(terminal, () => undefined));
  for (const name of ['tokens', 'locks', 'elections'])
    program.addCommand(coordinationCommand(name, terminal, () => undefined)!);
  let parsed: Command | undefined;
  for (const leaf of leavesOf(program)) leaf.exitOverride().action(() => void (parsed = leaf));
  program.parse(line.split(' '), { from: 'user' });
  return parsed!;
}

it.each([
  ['config release shop/a shop/b --env prod', 'config history shop/a --env prod'],
  ['config release shop/a --gray 1', 'config rollout list --env dev'],
  ['config set shop/a password=hunter2', 'config diff shop/a --env dev'],
  ['config promote shop/a --to prod', 'config diff shop/a --env prod'],
  ['config rollout abort r1', 'config rollout status r1 --env dev'],
  ['config approval enable prod', 'config approval list --env prod'],
  ['config approval apply a1', 'config approval show a1 --env dev'],
  ['config approval review e1', 'config approval list --env dev'],
  ['config restore shop --to 30m', 'config timeline shop --env dev'],
  ['config override remove shop/a', 'config diff shop/a --env dev'],
  ['config app create shop', 'config app list'],
  ['config app delete shop', 'config deleted'],
  ['config keys rotate shop', 'config keys list shop --env dev'],
  ['config user delete ann', 'config user list'],
  ['tokens create shop', 'tokens list'],
  ['locks force-release jobs --token 1 --reason stuck', 'locks list jobs --env dev'],
  ['elections step-down jobs --token 1 --reason stuck', 'elections list jobs --env dev'],
])('after `%s`, suggests `%s`', (line, check) => {
  expect(nextStepLines(unknown, parse(line))[0]).toBe(`to check, run: conclave ${check}`);
  expect(() => parse(check)).not.toThrow();
});

it('pins a rollback, and quotes its names for a shell', () => {
  const rollback = { env: 'prod', app: "ann's shop", namespace: 'a', to: '1', seenRelease: '4' };
  expect(nextStepLines(withPinnedRollback(unknown, rollback), parse('config rollback shop/a'))).toEqual([
    expect.stringContaining(String.raw`rollback 'ann'\''s shop/a' --env prod --to 1 --if-current 4`),
  ]);
});

it("does not blame the URL for a proxy's error after a write", () => {
  expect([exitCodeOf(unknown), errorLines(unknown)]).toEqual([1, ['unknown']]);
});
