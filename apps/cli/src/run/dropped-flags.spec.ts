import { Command } from 'commander';
import { expect, it } from 'vitest';
import { trackDroppedFlags } from './dropped-flags.js';
import { addRunOptions } from './run-flags.js';

it.for<[string, readonly string[]]>([
  ['--prefix A --prefix=B --vars-file a --vars-file b', ['--prefix', '--vars-file']],
  ['--user a --user b', ['--user']],
  ['--label zone=a --label rack=1 --label zone=b', ['--label zone']],
  ['--file a --format json --format yaml', ['--format']],
  ['--file a --format json --file b --format yaml', []],
  ['--vars A --vars B --check a --check b --health a --health b', []],
  ['--env dev --env dev --restart --restart', []],
])('%s drops a value of %j', ([line, expected]) => {
  const program = new Command().option('--user <name>');
  const dropped = trackDroppedFlags(addRunOptions(program.command('run')));
  program.parse(['run', ...line.split(' ')], { from: 'user' });
  expect(dropped()).toEqual(expected);
});
