import { type Command, Option } from 'commander';
import { status } from './attention-command.js';
import { type MakeCommand } from '../base/define-command.js';
import { explain } from '../reading/explain-command.js';
import { listOverrides, removeOverrides } from './override-commands.js';
import { publishArguments } from '../releasing/release-commands.js';
import { restore } from '../releasing/restore-command.js';
import { timeline } from './timeline-command.js';
import { usage } from './usage-command.js';
import { timeExamples } from '../base/times.js';

const timesHelp = `
Times: ${timeExamples}.
A time without a zone is local. One without a date is the most recent one.`;

/** `conclave config status`, `usage`, `timeline`, `explain`, `restore` and `override`. */
export function addIncidents(
  config: Command,
  make: MakeCommand,
  withEnv: (command: Command) => Command,
): void {
  make('status', 'list what needs attention in all environments', status, config).option(
    '--env <env>',
    'list only this environment',
  );
  make('usage', 'show the storage, write rate, connections and watches of each app', usage, config).option(
    '--env <env>',
    'list only this environment',
  );
  make(
    'timeline',
    'list what changed in an environment or app, including inherited values and health',
    timeline,
  )
    .argument('[app]', 'app name; defaults to all apps that you can view')
    .option('--since <time>', 'list only rows from this time on')
    .option('--until <time>', 'list only rows before this time')
    .option('--limit <number>', 'maximum number of rows', '20')
    .addHelpText('after', timesHelp);
  make('explain', "show an instance's values with their sources, or one key on all instances", explain)
    .argument('<app>', 'app name')
    .argument('[instance]', 'instance name, as listed by `instances`')
    .option('--path <path>', 'compare this key on all instances instead');
  publishArguments(restoreArguments(make('restore', "release an app's values of an earlier time", restore)));
  const group = config
    .command('override')
    .description("list and remove the values that restores copied from other apps' bases");
  withEnv(make('list', "list an app's restore overrides", listOverrides, group)).argument(
    '<app>',
    'app name',
  );
  withEnv(make('remove', 'remove overrides in the draft; `release` publishes that', removeOverrides, group))
    .argument('<namespace>', 'app/namespace')
    .argument('[path...]', 'overrides to remove; defaults to all of the namespace');
}

function restoreArguments(command: Command): Command {
  return command
    .argument('<app>', 'app name')
    .option('--to <time>', 'restore the values of this time, including a release at exactly this time')
    .addOption(
      new Option('--before <time>', 'restore the values from just before this timeline row').conflicts('to'),
    )
    .option(
      '--secret <namespace:path>',
      'also restore this secret of the app; repeatable',
      (secret, secrets?: string[]) => [...(secrets ?? []), secret],
    )
    .option('--emergency <reason>', 'skip approval where root allows it; a second user reviews it later')
    .addHelpText(
      'after',
      `${timesHelp}\n\nTo undo the deletion of an app, use \`conclave config app restore\`.`,
    );
}
