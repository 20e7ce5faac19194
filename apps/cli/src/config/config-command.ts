import { Command, Option } from 'commander';
import { documentFormats } from '@conclave/config-model';
import { type InteractiveTerminal } from '../terminal.js';
import { addApprovals } from './releasing/approval-commands.js';
import { centerCommands, type MakeCommand, withEnv } from './base/define-command.js';
import { check } from './releasing/check-command.js';
import { declared } from './reading/declared-command.js';
import { diff, discard, edit, extend, set } from './editing/edit-commands.js';
import { verdict } from './releasing/verdict-command.js';
import { exportArguments, exportReleases } from './transfer/export-command.js';
import { addGet } from './reading/get-command.js';
import { importArguments, importFiles } from './transfer/import-command.js';
import { addIncidents } from './incidents/incident-arguments.js';
import { instances } from './reading/instances-command.js';
import { addLifecycle } from './lifecycle/lifecycle-arguments.js';
import { addPipelineCommands } from './access/pipeline-commands.js';
import { compare, compareArguments, promote, promoteArguments } from './editing/promote-commands.js';
import { links, linksArguments } from './lifecycle/link-commands.js';
import { publishArguments, release, rollback } from './releasing/release-commands.js';
import { addRollouts, rolloutArguments } from './releasing/rollout-arguments.js';
import { addSecrets } from './secrets/secret-arguments.js';
import { addSessionCommands } from './access/session-commands.js';
import { addSsoCommands } from './access/sso-commands.js';
import { history, watch } from './releasing/status-commands.js';
import { tryOn } from './releasing/try-command.js';
import { addUserCommands } from './access/user-commands.js';
import { addWebhookCommands } from './webhooks/webhook-commands.js';

const namespaceHelp = 'app/namespace';

/**
 * `conclave config`: configuration from a shell, a pipeline or a script.
 *
 * @param done receives the exit code of the command.
 */
export function configCommand(terminal: InteractiveTerminal, done: (exitCode: number) => void): Command {
  const config = new Command('config').description('read, change and release configuration');
  const make = centerCommands(config, terminal, done);
  addReading(make);
  addEditing(make);
  addReleasing(make);
  addIncidents(config, make, (command) => withEnv(command, terminal));
  addRollouts(config, make, (command) => withEnv(command, terminal));
  addApprovals(config, make, (command) => withEnv(command, terminal));
  addLifecycle(config, make, (command) => withEnv(command, terminal));
  addSecrets(config, make, (command) => withEnv(command, terminal));
  addUserCommands(config, make, terminal);
  addSessionCommands(config, make);
  addSsoCommands(config, make);
  addPipelineCommands(config, make);
  addWebhookCommands(config, make);
  return config;
}

function addReading(make: MakeCommand): void {
  addGet(make);
  linksArguments(make('links', "list, approve or reject other apps' links to private namespaces", links));
  make('diff', 'show what a release would change, and when each key applies', diff)
    .argument('<namespace>', namespaceHelp)
    .addOption(new Option('--with <env>').hideHelp());
  compareArguments(make('compare', 'compare the current releases of two environments', compare));
  make('declared', 'list the keys that config classes read, with types and defaults', declared).argument(
    '<namespace>',
    namespaceHelp,
  );
  make('history', 'list the releases of a namespace, newest first', history)
    .argument('<namespace>', namespaceHelp)
    .option('--limit <number>', 'maximum number of releases', '20')
    .option('--changed <path>', 'list only releases that changed this path')
    .option('--release <number>', 'show what this release changed, including inherited values');
  make('instances', 'list running and missing instances, with releases and health', instances)
    .argument('[app]', 'list only the instances of this app')
    .option('--missing', 'include missing instances in JSON output too')
    .addOption(
      new Option('--rejected-logins', 'list the rejected logins of app tokens instead').conflicts('missing'),
    );
  exportArguments(
    make('export', 'write the current releases to a folder, or one to a .env file', exportReleases),
  );
  make('watch', 'print each release of a namespace and its progress', watch).argument(
    '<namespace>',
    namespaceHelp,
  );
}

function addEditing(make: MakeCommand): void {
  make('set', 'change values in the draft; `release` publishes them', set)
    .argument('<namespace>', namespaceHelp)
    .argument(
      '[path=value...]',
      'values to set; parsed as JSON if valid, otherwise strings; an environment variable that holds text stays text',
    )
    .option(
      '--secret [path]',
      'encrypt the value from stdin and set it at this path; without a path, encrypt the only value, or the new ones that look like secrets',
    )
    .option(
      '--cleartext',
      'store new values that look like secrets unencrypted; a value that you set alone can also replace a secret',
    )
    .option('--unset <path...>', 'delete these values, maps or list items')
    .option('--keep-draft <path...>', "resolve these conflicts with the draft's values")
    .option('--take-release <path...>', "resolve these conflicts with the current release's values")
    .option('--create', 'create the environment, app and namespace if they do not exist')
    .addOption(
      new Option(
        '--format <format>',
        'format of the namespace that --create creates; defaults to yaml',
      ).choices([...documentFormats]),
    );
  make('extend', 'set the namespaces that the draft inherits values from', extend)
    .argument('<namespace>', namespaceHelp)
    .argument('[base...]', 'app/namespace; later bases take precedence')
    .option('--none', 'remove all bases');
  make('edit', 'edit the draft in $VISUAL or $EDITOR', edit)
    .argument('<namespace>', namespaceHelp)
    .option('--secret', 'encrypt new values that look like secrets')
    .option('--cleartext', 'store new values that look like secrets unencrypted');
  make('discard', "delete the draft, including other users' unreleased changes", discard)
    .argument('<namespace>', namespaceHelp)
    .option('--dry-run', 'show the changes without discarding them');
  promoteArguments(make('promote', 'copy released values into the draft of another environment', promote));
  importArguments(make('import', 'create drafts from files, or from an Apollo or Nacos export', importFiles));
}

function addReleasing(make: MakeCommand): void {
  make('try', 'run drafts on one instance until you press Ctrl+C', tryOn)
    .argument('<namespace...>', namespaceHelp)
    .requiredOption('--on <instance>', 'instance name, or app/instance');
  make('check', 'validate drafts on running instances without releasing them', check)
    .argument('<namespace...>', namespaceHelp)
    .option(
      '--connect',
      'let one instance per build try its resources with the values; failed logins can lock an account',
    )
    .option('--again', 'repeat a check during which an instance went missing; this can end another instance')
    .option('--include-others', "check your changes together with other authors' changes");
  rolloutArguments(
    publishArguments(make('release', 'release the namespaces that changed, in one transaction', release)),
  )
    .argument('<namespace...>', namespaceHelp)
    .option(
      '--no-wait',
      'in production, where a release waits for its verdict by default, exit at once; automatic rollback still applies',
    )
    .option('--without <path...>', 'keep the changes at and below these paths in the draft')
    .option('--allow-missing-keys <reason>', 'release secrets although instances have not reported their key')
    .option('--include-aborted', 'also release the changes that an aborted rollout returned to the draft')
    .option('--include-others', "release your changes together with other authors' changes")
    .option(
      '--rollback-on-failure',
      'let the config center roll this release back if instances fail with it and did not before (default in production); implies --check',
    )
    .option(
      '--bake <duration>',
      'how long instances must run the change before it passes (default: 60s with automatic rollback, otherwise 3s; 5m for each rollout step)',
    )
    .option(
      '--expect-errors <reason>',
      'only warn of failed or slower requests and other work; with nothing to release, clear the failure of the current release; the audit log records the reason',
    )
    .addOption(
      new Option(
        '--skip-rollback <reason>',
        "bypass the environment's automatic rollback; the audit log records the reason",
      ).conflicts('rollbackOnFailure'),
    );
  make('verdict', 'wait for the verdict of a release, and exit like --wait', verdict)
    .argument('<namespace>', namespaceHelp)
    .option(
      '--release <number>',
      'default: the current release, or the one that it has automatically rolled back',
    );
  publishArguments(
    make('rollback', 'roll back the current release and all namespaces released with it', rollback),
  )
    .argument('<namespace>', namespaceHelp)
    .option('--to <release>', 'restore this release number instead, in this namespace only')
    .option('--keep-secrets', 'with --to, keep the current secrets')
    .addOption(
      new Option(
        '--restore-secrets',
        "with --to, restore that release's secrets; this is the default for the previous release",
      ).conflicts('keepSecrets'),
    )
    .option('--if-current <release>', 'exit with 3 and change nothing unless this release is current');
}
