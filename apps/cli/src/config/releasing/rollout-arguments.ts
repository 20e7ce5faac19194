import { type Command, Option } from 'commander';
import { overrideArguments } from './preflight-flags.js';
import { controlRollout, listRollouts, promoteRollout, rolloutStatus } from './rollout-commands.js';
import { type ConfigSession } from '../base/session.js';

type Make = <Arguments extends readonly unknown[]>(
  name: string,
  text: string,
  run: (session: ConfigSession, ...words: Arguments) => Promise<number | void>,
  group: Command,
) => Command;

const nameHelp = 'rollout id or a unique prefix, or app/namespace for its newest rollout';
const ordinaryOnly = ['without', 'rollbackOnFailure', 'skipRollback'];

/** The flags that turn `conclave config release` into a rollout. */
export function rolloutArguments(release: Command): Command {
  return release
    .addOption(
      new Option(
        '--rollout [steps]',
        'release in steps, and abort if a canary fails; without a value, those of 1,10%,100% that add an instance',
      ).conflicts([...ordinaryOnly, 'gray']),
    )
    .addOption(
      new Option(
        '--gray <steps>',
        'like --rollout, but wait for `rollout promote`; such as 2 or 10%',
      ).conflicts(ordinaryOnly),
    )
    .option(
      '--label <name=value>',
      'select only instances with this label; repeatable',
      (pair, pairs?: readonly string[]) => [...(pairs ?? []), pair],
    )
    .option(
      '--step-deadline <duration>',
      'abort a step that has no healthy cohort for this long (default: 5m)',
    );
}

/** `conclave config rollout`. */
export function addRollouts(config: Command, make: Make, withEnv: (command: Command) => Command): void {
  const group = config.command('rollout').description('show, pause, resume, promote and abort rollouts');
  withEnv(make('list', 'list active rollouts and those of the last 7 days', listRollouts, group));
  withEnv(make('status', 'show the progress and the canaries of a rollout', rolloutStatus, group))
    .argument('<rollout>', nameHelp)
    .option('--wait', 'print the progress until the rollout ends or waits for promotion')
    .option('--timeout <duration>', 'time limit for --wait, such as 30m (default: none)');
  const actions = {
    pause: 'stop advancing; a failing canary still aborts the rollout',
    resume: 'continue a paused rollout',
    abort: 'return the canaries to the current release, and restore the drafts',
  } as const;
  for (const action of ['pause', 'resume', 'abort'] as const)
    withEnv(make(action, actions[action], controlRollout(action), group)).argument('<rollout>', nameHelp);
  const promote = make(
    'promote',
    'repeat preflight, and release the content to all instances',
    promoteRollout,
    group,
  );
  overrideArguments(withEnv(promote).argument('<rollout>', nameHelp)).option(
    '--allow-missing-keys <reason>',
    'promote although instances have not reported a key for its secrets',
  );
}
