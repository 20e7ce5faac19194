import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { CenterError } from '@conclave/center-api';
import {
  type ArchivedDocument,
  importDocuments,
  type ImportedDocument,
  readArchive,
} from '@conclave/center-api/archive';
import { ConfigModelError, decodeText, placeOf, refText } from '@conclave/config-model';
import { type Command } from 'commander';
import { UsageError } from '../exit-codes.js';
import { tableLines } from '../table.js';
import { counted } from './changes.js';
import { type ConfigSession } from './session.js';

interface ImportFlags {
  readonly dryRun?: boolean;
  readonly create?: boolean;
}

const tellEvery = 100;

/**
 * `conclave config import`: saves the documents of a folder or an archive as drafts, without releasing them.
 * If any file cannot be used, nothing is imported.
 */
export async function importFiles(
  session: ConfigSession,
  source: string,
  { dryRun = false, create = false }: ImportFlags,
): Promise<void> {
  const { env, center, terminal } = session;
  const found = await stat(source).catch(cannotRead(source));
  const documents = found.isFile()
    ? readArchiveFile(session, source, await readFile(source))
    : await readFolder(source, env);
  const onDone = (done: number): void => {
    if (done % tellEvery === 0) terminal.tell(`${done} of ${documents.length}`);
  };
  const imported = await importDocuments(center, documents, { env, dryRun, create, onDone }).catch(
    (error: unknown) => {
      if (!(error instanceof CenterError) || error.code !== 'not-found') throw error;
      throw new UsageError(`${error.message}, or add --create`);
    },
  );
  const drafted = imported.filter(({ outcome }) => outcome !== 'same');
  session.show(drafted, () => outcomeLines(drafted, dryRun));
}

function outcomeLines(drafted: readonly ImportedDocument[], dryRun: boolean): readonly string[] {
  const done = dryRun ? 'would be drafted' : 'drafted; `conclave config release` puts them in force';
  const rows = drafted.map((each) => [each.env, refText(each), each.outcome]);
  return [
    ...(rows.length === 0 ? [] : tableLines(['env', 'namespace', ''], rows)),
    `${counted(drafted.length, 'document')} ${done}`,
  ];
}

function cannotRead(source: string): (error: Error) => never {
  return ({ message }) => {
    throw new UsageError(`${source} cannot be read: ${message}`);
  };
}

function readArchiveFile(
  { env, terminal }: ConfigSession,
  source: string,
  bytes: Uint8Array,
): readonly ArchivedDocument[] {
  try {
    const { documents, skipped } = readArchive(bytes, env);
    for (const { file, reason } of skipped) terminal.tell(`left out ${file}: ${reason}`);
    return documents;
  } catch (error) {
    if (error instanceof CenterError) throw new UsageError(`${source}: ${error.message}`);
    throw error;
  }
}

async function readFolder(folder: string, env: string): Promise<readonly ArchivedDocument[]> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true }).catch(cannotRead(folder));
  const documents: ArchivedDocument[] = [];
  const mistakes: string[] = [];
  for (const entry of entries.filter((each) => each.isFile())) {
    const path = join(entry.parentPath, entry.name);
    const file = path.slice(join(folder, '/').length).replaceAll('\\', '/');
    const place = placeOf(file, env);
    if (place.kind === 'misplaced') mistakes.push(`${file}: ${place.problem}; ${place.remedy}`);
    if (place.kind !== 'document' || place.id.env !== env) continue;
    try {
      documents.push({ file, ...place.id, format: place.format, content: decodeText(await readFile(path)) });
    } catch (error) {
      if (!(error instanceof ConfigModelError)) throw error;
      mistakes.push(`${file}: ${error.message}; save it as UTF-8`);
    }
  }
  if (mistakes.length > 0) throw new UsageError(`nothing was imported\n${mistakes.join('\n')}`);
  return documents;
}

export function importArguments(command: Command): void {
  command
    .argument('<source>', 'a folder or a zip archive')
    .option('--dry-run', 'print the plan and write nothing')
    .option('--create', 'create missing environments, apps and namespaces');
}
