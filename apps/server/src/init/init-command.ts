import { randomBytes } from 'node:crypto';
import { Command, CommanderError, InvalidArgumentError, Option } from 'commander';
import { daysMax } from '../certificates/certs-command.js';
import { replaceCa, retireCas } from './ca-replacement.js';
import { ClusterFolder } from './cluster-folder.js';
import { type ClusterManifest, defaultDirectories, readManifest } from './cluster-manifest.js';
import { addMember, createCluster, renewCertificates, type Setup } from './cluster-setup.js';
import { ExternalCertificates } from './external-certificates.js';
import { rebuildFolder } from './folder-rebuild.js';
import { InitUsageError } from './init-error.js';
import { memberSyntax } from './member-address.js';
import { type MemberFolders, removeMembers, syncMemberList } from './member-list.js';
import {
  afterAdd,
  afterCreate,
  afterRebuild,
  afterRemove,
  afterRenew,
  afterReplaceCa,
  afterRetireCa,
  afterSync,
} from './next-steps.js';
import { createRoot } from './root-user.js';

export interface InitEnvironment {
  /** The folder with the systemd unit and the install script. */
  readonly templates: string;
  readonly readPassword: () => Promise<string>;
  /** Unix milliseconds. */
  readonly now: () => number;
  readonly stdout: { write(text: string): unknown };
  readonly stderr: { write(text: string): unknown };
}

interface FolderFlags {
  readonly dir: string;
  readonly days: number;
  readonly certs?: string;
}

interface CreateFlags extends FolderFlags, Pick<ClusterManifest, 'listen' | 'dataDir' | 'backupDir'> {
  readonly clientHosts?: string;
  readonly helm?: string;
  readonly namespace: string;
  readonly clusterDomain: string;
}

const exitUsage = 2;
/** Apple applies this limit to private CAs too. Certificates are backdated by an hour, which counts. */
const appleDaysMax = 825;

/** Runs `conclave init` with the words after it. Returns the exit code. */
export async function runInitCommand(
  words: readonly string[],
  environment: InitEnvironment,
): Promise<number> {
  try {
    await initCommand(environment).parseAsync(words, { from: 'user' });
    return 0;
  } catch (error) {
    if (error instanceof CommanderError) return error.exitCode === 0 ? 0 : exitUsage;
    environment.stderr.write(`error: ${(error as Error).message}\n`);
    return error instanceof InitUsageError ? exitUsage : 1;
  }
}

export function initCommand(environment: InitEnvironment): Command {
  const { stdout, stderr } = environment;
  const init = new Command('conclave init')
    .description(
      'write one folder per member with certificates, keyring, config file and systemd unit; keys are never overwritten',
    )
    .configureOutput({ writeOut: (text) => stdout.write(text), writeErr: (text) => stderr.write(text) })
    .showHelpAfterError('(see `conclave init --help`)')
    .enablePositionalOptions()
    .helpCommand(true)
    .hook('preSubcommand', rejectEarlyOptions)
    .exitOverride();
  withCreateOptions(withFolderOptions(init))
    .argument('[member...]', memberSyntax)
    .action(async (members: string[], flags: CreateFlags) => {
      const setup = setupOf(flags, environment, manifestOf(members, flags));
      await createCluster(setup);
      finish(setup, afterCreate(setup), environment);
      warnOfValidity(setup, environment);
    });
  withFolderOptions(init.command('renew'))
    .description('renew the certificates of all members and of root')
    .option('--client-hosts <list>', 'replace the further names that clients connect to; comma-separated')
    .action(async (flags: FolderFlags & Pick<CreateFlags, 'clientHosts'>) => {
      const setup = setupOf(flags, environment);
      const clientHosts = flags.clientHosts === undefined ? undefined : split(flags.clientHosts);
      await renewCertificates(setup, clientHosts);
      finish(setup, afterRenew(setup, clientHosts), environment);
      warnOfValidity(setup, environment);
    });
  addMemberListCommands(init, environment);
  addRecoveryCommands(init, environment);
  addRootCommand(init, environment);
  return init;
}

function finish({ folder }: MemberFolders, nextSteps: string, { stdout }: InitEnvironment): void {
  folder.commit();
  stdout.write(`${nextSteps}\n`);
}

function warnOfValidity({ manifest, external, validity }: Setup, { stderr }: InitEnvironment): void {
  if (validity.days < appleDaysMax || manifest.externalCa || external !== undefined) return;
  stderr.write(
    `warning: macOS and iOS reject server certificates that are valid for more than ${appleDaysMax} days. ` +
      'To open the console there, run `conclave init renew` with --days=824 or less.\n',
  );
}

function addMemberListCommands(init: Command, environment: InitEnvironment): void {
  withFolderOptions(init.command('add'))
    .description('write the folder of a new member, which joins as a learner, and update the member list')
    .argument('<member>', memberSyntax)
    .action(async (entry: string, flags: FolderFlags) => {
      const setup = setupOf(flags, environment);
      finish(setup, afterAdd(setup, await addMember(setup, entry)), environment);
      warnOfValidity(setup, environment);
    });
  withDirOption(init.command('remove'))
    .description('remove members from the member list, and move their folders to removed/')
    .argument('<name...>', 'member names')
    .action((names: string[], { dir }: Pick<FolderFlags, 'dir'>) => {
      const [folders, removed] = removeMembers(foldersOf(dir, environment), names);
      finish(folders, afterRemove(folders, removed), environment);
    });
  withDirOption(init.command('sync'))
    .description(
      'write the member list of cluster.json and the current install script to every member folder',
    )
    .action(({ dir }: Pick<FolderFlags, 'dir'>) => {
      const folders = foldersOf(dir, environment);
      syncMemberList(folders);
      finish(folders, afterSync(folders), environment);
    });
}

function addRecoveryCommands(init: Command, environment: InitEnvironment): void {
  withDirOption(init.command('rebuild'))
    .description(
      "rebuild a lost folder from copies of the members' files in members/NAME, or of the Helm Secrets in secrets.yaml",
    )
    .action(({ dir }: Pick<FolderFlags, 'dir'>) => {
      const folders = rebuildFolder(folderAt(dir), environment.templates);
      finish(folders, afterRebuild(folders), environment);
    });
  withDirOption(init.command('replace-ca'))
    .description('create a new CA, and trust it in addition to the previous one')
    .action(async ({ dir }: Pick<FolderFlags, 'dir'>) => {
      const folders = foldersOf(dir, environment);
      await replaceCa(folders, new Date(environment.now()));
      finish(folders, afterReplaceCa(folders), environment);
    });
  withDirOption(init.command('retire-ca'))
    .description('stop trusting the previous CA, after replace-ca and renew')
    .action(({ dir }: Pick<FolderFlags, 'dir'>) => {
      const folders = foldersOf(dir, environment);
      retireCas(folders);
      finish(folders, afterRetireCa(folders), environment);
    });
}

/** `init --dir X renew` would otherwise renew the default folder. */
function rejectEarlyOptions(init: Command, subcommand: Command): void {
  const early = init.options.find((option) => init.getOptionValueSource(option.attributeName()) === 'cli');
  if (early !== undefined)
    throw new InitUsageError(
      `${early.long} precedes the command`,
      `put options after "${subcommand.name()}"`,
    );
}

function addRootCommand(init: Command, { stdout, stderr, now, readPassword }: InitEnvironment): void {
  init
    .command('root')
    .description(
      "on a member's machine, create the user root; the password is prompted for or read from standard input",
    )
    .option('--config-file <file>', "the member's config file", '/etc/conclave/conclave.yaml')
    .option('--timeout <seconds>', 'time to wait for the cluster', integerUpTo(86_400), 60)
    .action(async ({ configFile, timeout }: { configFile: string; timeout: number }) => {
      const onWait = (): void => void stderr.write('Waiting for the cluster to have a quorum\n');
      const url = await createRoot({ configFile, timeoutMs: timeout * 1_000, now, readPassword, onWait });
      stdout.write(`Created the user root. Log in at ${url}/console/\n`);
    });
}

function withDirOption(command: Command): Command {
  return command.option('--dir <folder>', 'folder for the CA and the member folders', 'conclave-cluster');
}

function withFolderOptions(command: Command): Command {
  return withDirOption(command)
    .option('--days <number>', 'certificate validity in days', integerUpTo(daysMax), 365)
    .option(
      '--certs <folder>',
      'folder with server certificates from your own CA, their keys and the CA chain, for the client port',
    );
}

function withCreateOptions(command: Command): Command {
  const helm = new Option(
    '--helm <release>',
    'write Secrets and values for this Helm release instead of member folders',
  );
  return command
    .option(
      '--client-hosts <list>',
      'comma-separated further names that clients connect to, such as a load balancer',
    )
    .option('--listen <address>', 'IP address that the members listen on', '::')
    .option(
      '--data-dir <directory>',
      'data directory of each member; with a relative path, no systemd files are written',
      defaultDirectories.dataDir,
    )
    .option(
      '--backup-dir <directory>',
      'backup directory of each member; with a relative path, no systemd files are written',
      defaultDirectories.backupDir,
    )
    .addOption(helm.conflicts(['listen', 'dataDir', 'backupDir']))
    .option('--namespace <name>', 'Kubernetes namespace, with --helm', 'default')
    .option('--cluster-domain <domain>', 'Kubernetes cluster domain, with --helm', 'cluster.local');
}

function integerUpTo(max: number): (text: string) => number {
  return (text) => {
    if (/^[1-9]\d*$/.test(text) && Number(text) <= max) return Number(text);
    throw new InvalidArgumentError(`It must be an integer between 1 and ${max}.`);
  };
}

function split(list: string): string[] {
  return list.split(/[\s,]+/).filter((item) => item !== '');
}

function manifestOf(members: readonly string[], flags: CreateFlags): ClusterManifest {
  const { helm: release, namespace, clusterDomain, dataDir, backupDir } = flags;
  return {
    version: 1,
    token: `conclave-${randomBytes(6).toString('hex')}`,
    members: members.flatMap(split),
    helm: release === undefined ? undefined : { release, namespace, clusterDomain },
    clientHosts: split(flags.clientHosts ?? ''),
    externalCa: flags.certs !== undefined,
    listen: flags.listen.replace(/^\[(.*)\]$/, '$1'),
    dataDir,
    backupDir,
  };
}

function folderAt(dir: string): ClusterFolder {
  if (dir === '') throw new InitUsageError('--dir is empty', 'pass a folder');
  return new ClusterFolder(dir);
}

function foldersOf(dir: string, { templates }: InitEnvironment, manifest?: ClusterManifest): MemberFolders {
  const folder = folderAt(dir);
  return { folder, manifest: manifest ?? readManifest(folder), templates };
}

function setupOf(
  { dir, days, certs }: FolderFlags,
  environment: InitEnvironment,
  manifest?: ClusterManifest,
): Setup {
  const { now } = environment;
  return {
    ...foldersOf(dir, environment, manifest),
    validity: { from: new Date(now()), days },
    external: certs === undefined ? undefined : new ExternalCertificates(certs, now()),
  };
}
