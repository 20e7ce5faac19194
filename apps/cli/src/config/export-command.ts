import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { exportDocuments } from '@conclave/center-api/archive';
import { type Command } from 'commander';
import { counted } from './changes.js';
import { type ConfigSession } from './session.js';

/**
 * `conclave config export`: writes the documents in force as files that `conclave dev` and `import` can read.
 */
export async function exportFolder(
  session: ConfigSession,
  folder: string,
  app: string | undefined,
): Promise<void> {
  const documents = await exportDocuments(session.center, session.env, app);
  for (const { file, content } of documents) {
    await mkdir(dirname(join(folder, file)), { recursive: true });
    await writeFile(join(folder, file), content);
  }
  const files = documents.map(({ file }) => file);
  session.show(files, () => [...files, `${counted(files.length, 'file')} in ${folder}`]);
}

export function exportArguments(command: Command): void {
  command.argument('<folder>', 'target folder').argument('[app]', 'export only this app');
}
