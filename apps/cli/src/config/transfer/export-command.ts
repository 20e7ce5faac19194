import { exportFiles, readExport } from '@conclave/center-api/archive';
import { isEnvFile } from '@conclave/config-model';
import { type Command, Option } from 'commander';
import { UsageError } from '../../exit-codes.js';
import { visible } from '../../table.js';
import { counted } from '../base/changes.js';
import { exportEnvFile } from './export-env-file.js';
import { ExportFolder } from './export-folder.js';
import { progressLines } from './progress.js';
import { type ConfigSession } from '../base/session.js';

interface ExportFlags {
  readonly format?: 'dotenv';
  readonly effective?: boolean;
}

export function exportArguments(command: Command): void {
  command
    .argument('<target>', 'a folder; for dotenv, a new file, or - for stdout')
    .argument('[app]', 'export only this app; for dotenv, one namespace as app/namespace')
    .addOption(
      new Option(
        '--format <format>',
        'write one file; implied by a target such as .env with a namespace',
      ).choices(['dotenv']),
    )
    .option('--effective', 'include inherited values in a .env file');
}

/** `conclave config export` */
export async function exportReleases(
  session: ConfigSession,
  target: string,
  app: string | undefined,
  { format, effective = false }: ExportFlags,
): Promise<void> {
  if (format === 'dotenv' || ((target === '-' || isEnvFile(target)) && app?.includes('/') === true))
    return exportEnvFile(session, target, app, effective);
  if (effective)
    throw new UsageError('--effective applies only to a .env file; add --format dotenv, or remove it');
  return exportFolder(session, target, app);
}

/** Writes the current releases as files that `conclave dev` and `import` read. */
async function exportFolder(session: ConfigSession, folder: string, app: string | undefined): Promise<void> {
  const { center, env, terminal } = session;
  const target = new ExportFolder(folder);
  const previous = await target.readManifest();
  const exported = await readExport(center, {
    env,
    app,
    previous,
    onProgress: progressLines(terminal, 'read'),
  });
  const files = exported.documents.map(({ file }) => file);
  const written = new Set(files);
  const earlier = previous.documents
    .filter((each) => each.env === env && (app ?? each.app) === each.app && !written.has(each.file))
    .map(({ file }) => file);
  const isReplaced = (file: string): boolean => exported.manifest.entryAt(file) === undefined;
  await target.write(exportFiles(exported), earlier.filter(isReplaced));
  const notices = [
    ...earlier.map((file) =>
      isReplaced(file)
        ? `deleted ${file}: its namespace was exported under another file name`
        : `kept ${file} from an earlier export: its namespace has no release that you can view`,
    ),
    ...exported.drafts.map((ref) => `not exported: the unreleased draft of ${ref}`),
    ...exported.missingBases.map((ref) => `not exported: ${ref}, which an exported namespace extends`),
    ...(exported.isPartial
      ? ['note: only the namespaces that you have permission to view were exported']
      : []),
  ];
  for (const notice of notices) terminal.tell(visible(notice));
  session.show(files, () => [...files, `${counted(files.length, 'file')} in ${folder}`]);
}
