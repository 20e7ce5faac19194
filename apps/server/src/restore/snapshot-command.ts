import { Command, CommanderError, Option } from 'commander';
import { addConvertCommand } from '../etcd-snapshot/convert-command.js';
import { applyConfigFile } from './config-file-flags.js';
import { type OutputFlags, wantsJson, withOutput } from './output-flags.js';
import { progressBar, type ProgressOutput } from './progress-bar.js';
import { RestoreUsageError, UnrecordedRestoreError } from './restore-error.js';
import { restoreMember } from './restore-member.js';
import { planRestore, type RestoreFlags } from './restore-plan.js';
import { readSnapshotContents } from './snapshot-contents.js';
import { type Report, restoreReport, statusReport } from './snapshot-report.js';
import { openSnapshot } from './snapshot-source.js';

export interface SnapshotEnvironment {
  readonly stdout: ProgressOutput;
  readonly stderr: ProgressOutput;
  /** Unix milliseconds. */
  readonly now: () => number;
}

const exitUsage = 2;
const ofProcess = (): SnapshotEnvironment => ({
  stdout: process.stdout,
  stderr: process.stderr,
  now: Date.now,
});

/** Runs `conclave snapshot` with the words after it. Returns the exit code. */
export async function runSnapshotCommand(
  words: readonly string[],
  environment = ofProcess(),
): Promise<number> {
  try {
    await snapshotCommand(environment).parseAsync(words, { from: 'user' });
    return 0;
  } catch (error) {
    if (error instanceof CommanderError) return error.exitCode === 0 ? 0 : exitUsage;
    environment.stderr.write(`error: ${explain(error)}\n`);
    return error instanceof RestoreUsageError ? exitUsage : 1;
  }
}

export function snapshotCommand(environment = ofProcess()): Command {
  const { stdout, stderr, now } = environment;
  const progress = progressBar(stderr);
  const snapshot = new Command('conclave snapshot')
    .description('save, inspect, restore and convert snapshots')
    .configureOutput({ writeOut: (text) => stdout.write(text), writeErr: (text) => stderr.write(text) })
    .showHelpAfterError('(see `conclave snapshot help`)')
    .exitOverride();
  // Listed for the help only: the executable passes `save` to apps/cli.
  snapshot.command('save <file>').description('save a verified snapshot of a running cluster');
  withOutput(snapshot.command('status'))
    .description('verify a snapshot file and print its time, revision and size')
    .argument('<file>', 'Conclave or etcd snapshot file')
    .option('--skip-hash-check', 'accept an etcd database that has no checksum')
    .action(async (file: string, flags: OutputFlags & Pick<RestoreFlags, 'skipHashCheck'>) => {
      const source = await openSnapshot(file, progress, flags.skipHashCheck);
      print(statusReport(source, await readSnapshotContents(source)), flags, environment);
    });
  withOutput(withRestoreOptions(snapshot.command('restore')))
    .description("create a member's data directory from a snapshot file; run it once for each member")
    .argument('<file>', 'Conclave or etcd snapshot file')
    .action(async (file: string, flags: RestoreFlags & OutputFlags) => {
      const plan = planRestore(flags);
      print(restoreReport(plan, await restoreMember(file, plan, { progress, now })), flags, environment);
    });
  addConvertCommand(snapshot, environment);
  return snapshot;
}

function withRestoreOptions(command: Command): Command {
  // A container's variables configure both the restore and the server.
  const serverOption = (name: string, value: string, description: string): Option => {
    const suffix = name.toUpperCase().replaceAll('-', '_');
    const [own, ofEtcd] = [`CONCLAVE_${suffix}`, `ETCD_${suffix}`];
    const variable = [own, ofEtcd].find((each) => (process.env[each] ?? '') !== '') ?? own;
    const option = new Option(`--${name} <${value}>`, description);
    // The server treats an empty variable as absent, but commander would use it instead of the default.
    return process.env[variable] === '' ? option : option.env(variable);
  };
  return command
    .option('--config-file <file>', "the member's config file; flags take precedence over it")
    .hook('preAction', applyConfigFile)
    .addOption(serverOption('name', 'name', 'name of this member').default('default'))
    .addOption(
      serverOption('data-dir', 'directory', 'empty or missing data directory; by default <name>.etcd'),
    )
    .addOption(serverOption('wal-dir', 'directory', 'dedicated directory for the write-ahead log'))
    .addOption(serverOption('initial-cluster', 'list', 'all members, as comma-separated name=peer-url pairs'))
    .addOption(serverOption('initial-cluster-token', 'token', 'cluster token').default('etcd-cluster'))
    .addOption(serverOption('initial-advertise-peer-urls', 'list', 'peer URLs of this member'))
    .option('--exact', 'keep revisions, history and renewable leases, for a migration with writers stopped')
    .option('--bump-revision <number>', 'raise the revision by this amount, not to the time in microseconds')
    .option('--cluster-id <id>', 'cluster ID to use, for a snapshot that does not record it')
    .option('--new-cluster-id', 'create a clone with a different cluster ID')
    .option('--once', 'succeed without restoring if the member has data or has already restored this file')
    .option('--allow-damaged', 'restore without verifying the rows; reads of damaged rows will fail')
    .option('--mark-compacted', 'accepted for etcdutl compatibility; a raised revision is always compacted')
    .option('--skip-hash-check', 'accept an etcd database that has no checksum')
    .option('--initial-memory-map-size <bytes>', 'accepted for etcdutl compatibility; has no effect');
}

function print(report: Report, flags: OutputFlags, { stdout, stderr }: SnapshotEnvironment): void {
  stdout.write(`${wantsJson(flags) ? JSON.stringify(report.json) : report.lines.join('\n')}\n`);
  for (const warning of report.warnings ?? []) stderr.write(`warning: ${warning}\n`);
}

const remedies: Readonly<Record<string, string>> = {
  ENOENT: 'Check the path.',
  ENOTDIR: 'Check the path.',
  EACCES: 'Run the command as the user that runs the member, and check the permissions.',
  EROFS: 'Choose a writable directory; TMPDIR sets the temporary one.',
  ENOSPC: 'Free disk space, then retry.',
};

function explain(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const { code = '', path = 'the snapshot path' } = error as NodeJS.ErrnoException;
  if (code === 'EISDIR') return `${path} is a directory. Pass a file. Nothing was changed.`;
  const remedy = remedies[code];
  const message = remedy === undefined ? error.message : `${error.message}. ${remedy}`;
  return error instanceof RestoreUsageError || error instanceof UnrecordedRestoreError
    ? message
    : `${message} Nothing was changed.`;
}
