import { Command, CommanderError, Option } from 'commander';
import { addConvertCommand } from '../etcd-snapshot/convert-command.js';
import { progressBar, type ProgressOutput } from './progress-bar.js';
import { RestoreUsageError } from './restore-error.js';
import { restoreMember } from './restore-member.js';
import { planRestore, type RestoreFlags } from './restore-plan.js';
import { SavedSnapshot } from './saved-snapshot.js';
import { readSnapshotContents } from './snapshot-contents.js';
import { type Report, restoreReport, statusReport } from './snapshot-report.js';

export interface SnapshotEnvironment {
  readonly stdout: ProgressOutput;
  readonly stderr: ProgressOutput;
  /** Unix milliseconds. */
  readonly now: () => number;
}

interface OutputFlags {
  readonly json?: boolean;
  readonly output?: string;
  readonly writeOut: string;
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
    .argument('<file>', 'snapshot file')
    .action(async (file: string, flags: OutputFlags) => {
      const saved = await SavedSnapshot.verify(file, progress);
      print(statusReport(saved, await readSnapshotContents(file)), flags, environment);
    });
  withOutput(withRestoreOptions(snapshot.command('restore')))
    .description("create a member's data directory from a snapshot file; run it once for each member")
    .argument('<file>', 'snapshot file')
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
    const isEtcd = `ETCD_${suffix}` in process.env && !(`CONCLAVE_${suffix}` in process.env);
    return new Option(`--${name} <${value}>`, description).env(`${isEtcd ? 'ETCD' : 'CONCLAVE'}_${suffix}`);
  };
  return command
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
    .option('--mark-compacted', 'accepted for etcdutl compatibility; a raised revision is always compacted')
    .option('--skip-hash-check', 'accepted for etcdutl compatibility; checksums are always verified')
    .option('--initial-memory-map-size <bytes>', 'accepted for etcdutl compatibility; has no effect');
}

function withOutput(command: Command): Command {
  const format = new Option('-w, --write-out <format>', 'output format').choices(['simple', 'table', 'json']);
  return command
    .addOption(format.default('simple'))
    .addOption(new Option('--output <format>', 'same as --write-out').choices(['table', 'json']))
    .option('--json', 'same as --write-out=json');
}

function print(report: Report, flags: OutputFlags, { stdout, stderr }: SnapshotEnvironment): void {
  const isJson = flags.json === true || (flags.output ?? flags.writeOut) === 'json';
  stdout.write(`${isJson ? JSON.stringify(report.json) : report.lines.join('\n')}\n`);
  for (const warning of report.warnings ?? []) stderr.write(`warning: ${warning}\n`);
}

const remedies: Readonly<Record<string, string>> = {
  ENOENT: 'Check the path.',
  ENOTDIR: 'Check the path.',
  EISDIR: 'Pass a snapshot file, not a directory.',
  EACCES: 'Run the command as the user that runs the member, and check the permissions.',
  EROFS: 'Choose a writable directory; TMPDIR sets the temporary one.',
  ENOSPC: 'Free disk space, then retry.',
};

function explain(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const remedy = remedies[(error as NodeJS.ErrnoException).code ?? ''];
  const message = remedy === undefined ? error.message : `${error.message}. ${remedy}`;
  return error instanceof RestoreUsageError ? message : `${message} Nothing was changed.`;
}
