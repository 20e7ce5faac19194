import { Command, Option } from 'commander';
import { centerCommands, type MakeCommand } from '../config/base/define-command.js';
import { parseList } from '../operator/arguments.js';
import { type InteractiveTerminal } from '../terminal.js';
import { listJobs, removeJob, runJob, showJob } from './job-commands.js';
import { addPrefix, listPrefixes, removePrefix } from './prefix-commands.js';
import {
  forceRelease,
  listQueues,
  listServices,
  showElection,
  showLock,
  stepDown,
} from './queue-commands.js';
import { createToken, deleteToken, listTokens } from './token-commands.js';

const groups: Readonly<Record<string, readonly [string, (make: MakeCommand) => void]>> = {
  locks: ['inspect locks and force release a stuck holder', addLockCommands],
  elections: ['inspect elections and force a leader to step down', addElectionCommands],
  jobs: ['inspect scheduled jobs and run one now', addJobCommands],
  services: ['list registered service instances', addServiceCommands],
  tokens: ['create, list and delete app tokens', addTokenCommands],
};

export const coordinationNames: readonly string[] = Object.keys(groups);

/** `conclave locks`, `elections`, `jobs`, `services` or `tokens`; undefined for any other name. */
export function coordinationCommand(
  name: string,
  terminal: InteractiveTerminal,
  done: (exitCode: number) => void,
): Command | undefined {
  if (!Object.hasOwn(groups, name)) return undefined;
  const [description, add] = groups[name]!;
  const group = new Command(name).description(description);
  add(centerCommands(group, terminal, done));
  return group;
}

function addLockCommands(make: MakeCommand): void {
  listing(make('list', 'list the locks that are held now', listQueues('locks'))).option(
    '--contended',
    'list only locks with waiters',
  );
  const rwlock = ['--rwlock', 'select the read-write lock of this name, not the mutex'] as const;
  naming(make('show', 'print the holder, queue and etcd name of a lock', showLock)).option(...rwlock);
  forcing(make('force-release', 'remove the holder of a lock; it may still be running', forceRelease)).option(
    ...rwlock,
  );
  make('prefixes', 'list the key prefixes that are searched for global names', listPrefixes);
  const prefix = ['<prefix>', "a client's keyPrefix, such as shop/"] as const;
  make('add-prefix', 'list the locks, elections, jobs and services under a key prefix', addPrefix).argument(
    ...prefix,
  );
  make('remove-prefix', 'stop listing a key prefix; its keys stay', removePrefix).argument(...prefix);
}

function addElectionCommands(make: MakeCommand): void {
  listing(make('list', 'list elections and their leaders', listQueues('elections'))).option(
    '--contended',
    'list only elections with standby candidates',
  );
  naming(make('show', 'print the leader, candidates and recent leaders of an election', showElection));
  forcing(make('step-down', 'remove the leader of an election; it may still be running', stepDown));
}

function addJobCommands(make: MakeCommand): void {
  listing(make('list', 'list scheduled jobs with their next time and last outcome', listJobs)).option(
    '--problems',
    'list only jobs that need attention',
  );
  naming(make('show', 'print the schedule and the recent runs of a job', showJob));
  naming(
    make('run', 'run a job now and wait; exit with 1 unless it succeeds, or 4 after --timeout', runJob),
  ).option('--timeout <duration>', 'how long to wait for the result; the run continues afterwards', '10m');
  naming(make('remove', 'delete the record of a job that no instance has any more', removeJob));
}

function addServiceCommands(make: MakeCommand): void {
  listing(make('list', 'list the registered instances of services', listServices));
}

function addTokenCommands(make: MakeCommand): void {
  make('list', 'list the app tokens of all environments', listTokens);
  make('create', 'create an app token and print its secret once', createToken)
    .argument('<app>', 'app name')
    .option('--create', 'create the environment and the app if they do not exist')
    .option('--proposed', 'also grant the permissions proposed from what the app uses; needs root')
    .option('--grant <prefix...>', 'also grant read and write permission for these key prefixes; needs root')
    .option('--url', 'print a CONCLAVE_URL with the token, endpoints, CA and app key; this is audited')
    .option(
      '--endpoints <list>',
      'member addresses for --url (default: the advertised client URLs)',
      parseList,
    )
    .option('--namespaces <list>', 'namespaces for the preload and `conclave run`, for --url', parseList)
    .option('--prefix <prefix>', 'prefix of the variables that a release may set, for --url')
    .option('--vars <names>', 'variables that a release must set, for --url', parseList)
    .option('--vars-file <path>', 'file on the instance that lists optional variables, for --url');
  make('delete', 'revoke a token; its clients lose access', deleteToken)
    .alias('revoke')
    .argument('<name>', 'token name, such as shop@prod/k3f9xq');
}

function listing(command: Command): Command {
  return command
    .argument('[text]', 'list only names, apps or key prefixes that contain this text')
    .option('--app <app>', 'list only the scope of this app')
    .option('--limit <number>', 'maximum number of rows', '100');
}

function naming(command: Command): Command {
  return command
    .argument('<name>', 'name as the application uses it')
    .option('--app <app>', 'app whose scope contains the name')
    .addOption(
      new Option('--scope <scope>', 'scope of a wider name').choices(['env', 'global']).conflicts('app'),
    )
    .option('--key-prefix <prefix>', "the client's keyPrefix, for --scope global");
}

function forcing(command: Command): Command {
  return naming(command)
    .requiredOption('--token <token>', 'token of the holder, as printed by list and show')
    .requiredOption('--reason <text>', 'reason for the audit log');
}
