import { existsSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { type Command, Option } from 'commander';
import { type OutputFlags, wantsJson, withOutput } from '../restore/output-flags.js';
import { progressBar, type ProgressOutput } from '../restore/progress-bar.js';
import { EtcdSnapshotError } from './bolt-format.js';
import { convertFromEtcd, isEtcdSnapshot } from './from-etcd.js';
import { convertToEtcd } from './to-etcd.js';

interface ConvertFlags extends OutputFlags {
  readonly to: 'etcd' | 'conclave';
  readonly skipHashCheck?: boolean;
}

interface Outputs {
  readonly stdout: ProgressOutput;
  readonly stderr: ProgressOutput;
}

const clusterIdWarning =
  'warning: etcd derives its own cluster ID. If it is different, SQL gates reject lock holders until you ' +
  'call `gate.adopt` for each resource, with the old holders stopped.\n';

/** Adds `convert` to `conclave snapshot`. */
export function addConvertCommand(snapshot: Command, { stdout, stderr }: Outputs): void {
  const format = new Option('--to <format>', 'format of the output').choices(['etcd', 'conclave']);
  withOutput(snapshot.command('convert'))
    .description("convert a snapshot file to or from etcd's format")
    .argument('<input>', 'snapshot file')
    .argument('<output>', 'file to create')
    .addOption(format.makeOptionMandatory())
    .option('--skip-hash-check', 'accept an etcd database that has no checksum')
    .action(async (input: string, output: string, flags: ConvertFlags) => {
      const { to, skipHashCheck } = flags;
      await checkPaths(input, output, to);
      const convert = to === 'etcd' ? convertToEtcd : convertFromEtcd;
      const { revision, keys } = await convert(input, output, {
        progress: progressBar(stderr),
        skipHashCheck,
      });
      const restore = to === 'etcd' ? 'etcdutl (3.4: etcdctl)' : 'conclave';
      stdout.write(
        wantsJson(flags)
          ? `${JSON.stringify({ file: output, format: to, revision: String(revision), keys })}\n`
          : `Wrote ${output}: revision ${revision}, ${keys} ${keys === 1 ? 'key' : 'keys'}. Restore it with ${restore} snapshot restore.\n`,
      );
      if (to === 'etcd') stderr.write(clusterIdWarning);
    });
}

async function checkPaths(input: string, output: string, to: ConvertFlags['to']): Promise<void> {
  if (existsSync(output))
    throw new EtcdSnapshotError(`${output} already exists. Choose another output file.`);
  if (statSync(dirname(output), { throwIfNoEntry: false })?.isDirectory() !== true)
    throw new EtcdSnapshotError(`the directory ${dirname(output)} does not exist. Create it first.`);
  const isEtcd = await isEtcdSnapshot(input);
  if (isEtcd && to === 'etcd')
    throw new EtcdSnapshotError(`${input} is already an etcd snapshot. Did you mean --to conclave?`);
  if (!isEtcd && to === 'conclave')
    throw new EtcdSnapshotError(
      `${input} is not an etcd snapshot. Unpack it if it is compressed, or pass --to etcd if Conclave saved it.`,
    );
}
