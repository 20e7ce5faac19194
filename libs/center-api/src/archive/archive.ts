import { isEnvFile } from '@conclave/config-model';
import { unzipSync } from 'fflate';
import { type CenterClient } from '../center-client.js';
import { CenterError } from '../failure.js';
import { type ApolloDeclaration, readApolloDocuments } from './apollo-archive.js';
import { storedBases, withInheritance } from './apollo-inheritance.js';
import {
  type Archive,
  type ArchivedDocument,
  type DocumentRejection,
  type ImportSource,
} from './archived-document.js';
import { type EnvFileOptions, readEnvDocument } from './env-document.js';
import { checkEncoding, type EncodingOptions } from './file-text.js';
import { type FolderOptions, readFolderDocuments } from './folder-archive.js';
import { readNacosDocuments } from './nacos-archive.js';
import { checkNamedEnvironment } from './named-environment.js';
import {
  checkFileCount,
  checkSourceSize,
  invalidSource,
  readFiles,
  sizeRejection,
  type SourceFile,
} from './source-files.js';
import { ignoredPart, isNeeded, type LayoutHints, layoutOf, type SourceLayout } from './source-layout.js';
import { SourceReading } from './source-reading.js';
import { damagedZip, entryPath, isZip, zipFiles } from './zip-files.js';

export interface SourceOptions extends FolderOptions, LayoutHints, EncodingOptions, EnvFileOptions {
  /** The user has not chosen `env`, so the name of a single file must not contradict it. */
  readonly isDefaultEnv?: boolean | undefined;
  readonly onProgress?: (done: number, total: number) => void;
}

export const noDocuments =
  'no documents were found; nothing was imported; use an export of Apollo or Nacos, files at <app>/<namespace>.yaml, or a single .env file';

/** The files of a zip archive, or undefined for any other file. */
export async function archivedFiles(
  name: string,
  file: Blob,
  encoding?: string,
  forceEncoding?: boolean,
): Promise<readonly SourceFile[] | undefined> {
  checkEncoding(encoding);
  const firstBytes = new Uint8Array(await file.slice(0, 4).arrayBuffer());
  return isZip(name, firstBytes) ? zipFiles(file, { encoding, forceEncoding }) : undefined;
}

export function singleFile(path: string, file: Blob): SourceFile {
  return { path, size: file.size, read: async () => new Uint8Array(await file.arrayBuffer()) };
}

/**
 * The first step of an import: reads every document of a folder, an archive or a single file.
 *
 * @throws CenterError `invalid` (rejects) when the source as a whole is unusable.
 */
export async function readSource(
  center: CenterClient,
  files: readonly SourceFile[],
  options: SourceOptions,
): Promise<ImportSource> {
  checkEncoding(options.encoding);
  const paths = [...new Set(files.map(({ path }) => path))];
  const layout = layoutOf(paths, options);
  const envFile = chosenEnvFile(paths, layout, options);
  const needed = files.filter(({ path }) => path === envFile || isNeeded(path, layout));
  const checked =
    layout.kind === 'folder' ? needed.map((file) => withEnvCheck(center, file, options)) : needed;
  const reading = new SourceReading(await readFiles(checked, options.onProgress), options);
  if (envFile !== undefined) readEnvDocument(reading, envFile, options);
  const declarations = envFile === undefined ? readDocuments(reading, paths, layout, options) : [];
  const { documents, skipped, rejected } = reading;
  const source = { kind: layout.kind, documents, skipped, rejected, notices: layout.notices };
  const isApollo = ({ isFromApollo }: ArchivedDocument): boolean =>
    layout.kind === 'apollo' || isFromApollo === true;
  const fromApollo = documents.filter(isApollo);
  if (fromApollo.length === 0) return source;
  const stored = await storedBases(center, fromApollo, options.env);
  const others = documents.filter((document) => !isApollo(document));
  return { ...source, documents: [...others, ...withInheritance(fromApollo, declarations, stored)] };
}

/** Checks the name of a single file when it is read. A path such as `shop/prod/mail.json` chooses its environment. */
function withEnvCheck(center: CenterClient, file: SourceFile, options: SourceOptions): SourceFile {
  if (options.isSingleFile !== true || options.isDefaultEnv !== true || file.path.split('/').length > 2)
    return file;
  const read = async (): Promise<Uint8Array> => {
    const existing = (await center.envs()).map(({ name }) => name);
    checkNamedEnvironment(file.path, options.env, existing);
    return file.read();
  };
  return { ...file, read };
}

/** In a folder or an archive, a `.env` file is more likely a leftover with credentials than a document. */
function chosenEnvFile(
  [path = '']: readonly string[],
  { kind }: SourceLayout,
  { isSingleFile, namespace, secrets = [], expand = false, expandAll = false }: SourceOptions,
): string | undefined {
  if (isSingleFile === true && kind === 'folder' && isEnvFile(path)) return path;
  if (namespace === undefined && secrets.length === 0 && !expand && !expandAll) return undefined;
  throw invalidSource(
    'a namespace (--namespace), names of secrets (--secret NAME) and expansion (--expand, --expand-all) apply only to a single .env file',
    'choose a file such as .env or production.env; for other files, pass --secret without names',
  );
}

/**
 * Reads the documents of a zip archive synchronously. Prefer {@link readSource}, which verifies checksums, consults
 * the config center, and continues after a bad file.
 *
 * @param env the environment of documents whose path does not name one.
 * @throws CenterError `invalid` when it has no document, or one that cannot be read.
 */
export function readArchive(bytes: Uint8Array, env: string): Archive {
  const contents = unpacked(bytes);
  const paths = [...contents.keys()];
  const layout = layoutOf(paths, {});
  const reading = new SourceReading(contents, {});
  const declarations = readDocuments(reading, paths, layout, { env });
  const { documents, skipped, rejected } = reading;
  const [first] = rejected;
  if (first !== undefined) throw invalidSource(`${first.file}: ${first.reason}`, 'fix or remove the file');
  if (documents.length === 0) throw new CenterError({ code: 'invalid', message: noDocuments });
  const { kind } = layout;
  return {
    kind,
    skipped,
    documents: kind === 'apollo' ? withInheritance(documents, declarations) : documents,
  };
}

function readDocuments(
  reading: SourceReading,
  paths: readonly string[],
  layout: SourceLayout,
  options: FolderOptions,
): readonly ApolloDeclaration[] {
  const files: string[] = [];
  const ignored = new Set<string>();
  for (const path of paths.filter((each) => each !== layout.metadata)) {
    const needed = isNeeded(path, layout) && !/\/(?:\.DS_Store|Thumbs\.db|\._[^/]*)$/.test(path);
    const hidden = needed ? undefined : ignoredPart(path);
    if (hidden !== undefined) ignored.add(hidden);
    else if (!path.startsWith(layout.root)) reading.skip(path, `it is outside ${layout.root}`);
    else if (needed || layout.kind !== 'apollo') files.push(path);
    else reading.skip(path, 'its name is not <app>+<cluster>+<namespace>');
  }
  for (const path of ignored) reading.skip(path, 'hidden or temporary');
  if (layout.kind === 'apollo') return readApolloDocuments(reading, files);
  if (layout.kind === 'nacos') readNacosDocuments(reading, files, layout);
  else readFolderDocuments(reading, files, layout, options);
  return [];
}

function unpacked(bytes: Uint8Array): ReadonlyMap<string, Uint8Array | DocumentRejection> {
  const contents = new Map<string, Uint8Array | DocumentRejection>();
  let [count, total] = [0, 0];
  const filter = ({ name, originalSize }: { name: string; originalSize: number }): boolean => {
    checkFileCount((count += 1));
    const rejection = sizeRejection({ path: name, size: originalSize });
    if (rejection === undefined) checkSourceSize((total += originalSize));
    else contents.set(entryPath(name), rejection);
    return rejection === undefined && !name.endsWith('/');
  };
  try {
    for (const [name, content] of Object.entries(unzipSync(bytes, { filter })))
      contents.set(entryPath(name), content);
  } catch (error) {
    throw error instanceof CenterError ? error : damagedZip();
  }
  return contents;
}
