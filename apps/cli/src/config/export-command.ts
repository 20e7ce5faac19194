import { exportFiles, readExport } from '@conclave/center-api/archive';
import { type Command } from 'commander';
import { visible } from '../table.js';
import { counted } from './changes.js';
import { ExportFolder } from './export-folder.js';
import { progressLines } from './progress.js';
import { type ConfigSession } from './session.js';

export function exportArguments(command: Command): void {
  command.argument('<folder>', 'target folder').argument('[app]', 'export only this app');
}

/** `conclave config export`: writes the current releases as files that `conclave dev` and `import` read. */
export async function exportFolder(
  session: ConfigSession,
  folder: string,
  app: string | undefined,
): Promise<void> {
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
