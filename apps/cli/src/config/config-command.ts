import { CenterError } from '@conclave/center-api';
import { Command, Option } from 'commander';
import { documentFormats } from '@conclave/config-model';
import { exitCodeOf } from '../exit-codes.js';
import { type Terminal } from '../terminal.js';
import { diff, edit, get, set } from './edit-commands.js';
import { exportArguments, exportFolder } from './export-command.js';
import { importArguments, importFiles } from './import-command.js';
import { history, instances, release, rollback, watch } from './release-commands.js';
import { type ConfigFlags, ConfigSession } from './session.js';
import { tryOn } from './try-command.js';

type Run<Arguments extends readonly unknown[]> = (
  session: ConfigSession,
  ...words: Arguments
) => Promise<number | void>;

const namespaceHelp = 'app/namespace';

/** Makes a command with the common flags, and runs it. */
type MakeCommand = <Arguments extends readonly unknown[]>(
  name: string,
  text: string,
  run: Run<Arguments>,
) => Command;

/**
 * `conclave config`: configuration from a shell, a pipeline or a script.
 *
 * @param done receives the exit code of the command.
 */
export function configCommand(terminal: Terminal, done: (exitCode: number) => void): Command {
  const config = new Command('config').description('read, change and release configuration');
  const { environment } = terminal;
  const center = environment['CONCLAVE_CENTER_URL'] ?? 'http://127.0.0.1:2379';
  const forms = new Option('--output <form>', 'for people or for programs');
  const make: MakeCommand = (name, text, run) =>
    config
      .command(name)
      .description(text)
      .option('--env <env>', 'the environment', environment['CONCLAVE_ENV'] ?? 'dev')
      .option('--center <url>', 'where the config center answers', center)
      .option(
        '--user <name[:password]>',
        'a user of the store, when it has users; the password may be in CONCLAVE_PASSWORD',
        environment['CONCLAVE_USER'],
      )
      .option('--author <name>', 'who writes; default: the system user', environment['CONCLAVE_AUTHOR'])
      .addOption(forms.choices(['table', 'json']).default('table'))
      .action(async (...given: unknown[]) => {
        // Commander appends the command itself to the arguments and options.
        const words = given.slice(0, -1);
        const session = new ConfigSession(terminal, words.at(-1) as ConfigFlags);
        try {
          const exitCode = await (run as unknown as Run<readonly unknown[]>)(session, ...words);
          done(exitCode ?? 0);
        } catch (error) {
          terminal.tell(textOf(error));
          done(exitCodeOf(error));
        }
      });
  addReading(make);
  addEditing(make);
  addReleasing(make);
  return config;
}

function textOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const needsLogin = error instanceof CenterError && error.code === 'login-needed';
  return needsLogin ? `${error.message}; the user is given as --user NAME:PASSWORD` : error.message;
}

function addReading(make: MakeCommand): void {
  make('get', 'print what is in force, or one value of it', get)
    .argument('<namespace>', namespaceHelp)
    .argument('[path]', 'such as retry.max')
    .option('--draft', 'what is drafted instead');
  make('diff', 'what a release would change', diff)
    .argument('<namespace>', namespaceHelp)
    .option('--with <env>', 'compare what is in force here and there');
  make('history', 'the releases of a namespace, newest first', history)
    .argument('<namespace>', namespaceHelp)
    .option('--limit <number>', 'at most so many', '20')
    .option('--changed <path>', 'only releases that changed this value');
  make('instances', 'who runs what', instances).argument('[app]');
  exportArguments(make('export', 'write the current releases to a folder', exportFolder));
  make('watch', 'follow the releases of a namespace, and who runs them', watch).argument(
    '<namespace>',
    namespaceHelp,
  );
}

function addEditing(make: MakeCommand): void {
  make('set', 'change values of the draft; `release` puts them in force', set)
    .argument('<namespace>', namespaceHelp)
    .argument('[path=value...]', 'JSON, or text')
    .option('--unset <path...>', 'take values away')
    .option('--create', 'make the environment, the app and the namespace if they are not there')
    .addOption(new Option('--format <format>', 'of a namespace that is made').choices([...documentFormats]));
  make('edit', 'change the draft in $EDITOR', edit).argument('<namespace>', namespaceHelp);
  importArguments(make('import', 'create drafts from files, or from an Apollo or Nacos export', importFiles));
}

function addReleasing(make: MakeCommand): void {
  make('try', 'let one instance run drafts, until Ctrl C', tryOn)
    .argument('<namespace...>', namespaceHelp)
    .requiredOption('--on <instance>', 'its name, or app/instance');
  waiting(make('release', 'put drafts in force, several namespaces at once', release))
    .argument('<namespace...>', namespaceHelp)
    .option('--without <path...>', 'leave changed values in the draft');
  waiting(make('rollback', 'undo the release in force, with all that was released together', rollback))
    .argument('<namespace>', namespaceHelp)
    .option('--to <release>', 'bring this release back instead, in this namespace only');
}

function waiting(command: Command): Command {
  return command
    .option('-m, --message <text>', 'why; everybody sees it')
    .option('--dry-run', 'only say what would happen')
    .option('--wait <share>', 'wait until so many instances have applied it, such as 95%')
    .option('--timeout <time>', 'how long to wait', '60s');
}
