import { constants, openAsBlob, type Stats } from 'node:fs';
import { access, readdir, readFile, realpath, stat } from 'node:fs/promises';
import { basename, isAbsolute, join, normalize, resolve, sep } from 'node:path';
import {
  archivedFiles,
  checkFileCount,
  DocumentRejection,
  isEnvName,
  type ListedFile,
  singleFile,
  type SourceFile,
  type SourceOptions,
} from '@conclave/center-api/archive';
import { isEnvFile, isIgnoredName } from '@conclave/config-model';
import { UsageError } from '../../exit-codes.js';
import { visible } from '../../table.js';

export interface LocalSource {
  readonly kind: 'folder' | 'archive' | 'file';
  readonly files: readonly SourceFile[];
  /** Entries of a folder that were not followed. */
  readonly skipped: readonly ListedFile[];
  /** Subfolders that cannot be read, and may contain documents. */
  readonly rejected: readonly ListedFile[];
}

export interface KnownNames {
  readonly envs: readonly string[];
  readonly apps: readonly string[];
}

/** Lists the files of a folder, a zip archive or a single file, without reading them. */
export async function openSource(
  source: string,
  known: KnownNames,
  { app, encoding, forceEncoding }: Pick<SourceOptions, 'app' | 'encoding' | 'forceEncoding'>,
): Promise<LocalSource> {
  const unreadable = ({ message }: Error): never => {
    throw new UsageError(visible(`cannot read ${source}: ${message}; nothing was imported`));
  };
  const status = await stat(source).catch(unreadable);
  if (status.isDirectory()) {
    const walk = new FolderWalk(source);
    await walk
      .enter('', [])
      .catch((error: Error) => ('syscall' in error ? unreadable(error) : Promise.reject(error)));
    return { kind: 'folder', files: walk.files, skipped: walk.skipped, rejected: walk.rejected };
  }
  if (!status.isFile()) unreadable(new Error('it is not a regular file or a folder'));
  // A blob reports every failure as NotReadableError, without the cause.
  await access(source, constants.R_OK).catch(unreadable);
  const blob = await openAsBlob(source);
  const archived = await archivedFiles(source, blob, encoding, forceEncoding);
  if (archived !== undefined) return { kind: 'archive', files: archived, skipped: [], rejected: [] };
  const path = app === undefined ? layoutPath(source, known) : basename(source);
  return { kind: 'file', files: [singleFile(path, blob)], skipped: [], rejected: [] };
}

/**
 * The end of a file's path that names its app and environment. Apps cannot be deleted, so a folder such as
 * `Downloads` must not become one: the app must exist, or the path must begin with it.
 */
function layoutPath(source: string, { envs, apps }: KnownNames): string {
  const segments = resolve(source).split(sep);
  const tail = segments.slice(isEnvName(segments.at(-2) ?? '', envs) ? -3 : -2);
  // The folder of `backend/.env` belongs to a project, not to this layout.
  const isTyped = !isEnvFile(basename(source)) && !isAbsolute(source) && normalize(source) === tail.join(sep);
  const [app = ''] = tail;
  const isApolloExport = tail.length === 3 && basename(source).startsWith(`${app}+`);
  return isTyped || isApolloExport || apps.includes(app) ? tail.join('/') : basename(source);
}

/** Follows symbolic links, because a mounted ConfigMap consists of them. */
class FolderWalk {
  readonly files: SourceFile[] = [];
  readonly skipped: ListedFile[] = [];
  readonly rejected: ListedFile[] = [];
  private entries = 0;

  constructor(private readonly root: string) {}

  /** @param parents the real paths of the folders that contain this one. */
  async enter(folder: string, parents: readonly string[]): Promise<void> {
    const real = await realpath(join(this.root, folder));
    if (parents.includes(real)) {
      this.skipped.push({ file: folder, reason: 'it links to a folder that contains it' });
      return;
    }
    const names = (await readdir(real)).sort();
    checkFileCount((this.entries += names.length));
    for (const name of names) {
      const path = folder + name;
      const status = await stat(join(real, name)).catch((error: Error) => error);
      if (status instanceof Error || !status.isDirectory()) this.addFile(path, join(real, name), status);
      else if (isIgnoredName(name)) this.skipped.push({ file: `${path}/`, reason: 'hidden or temporary' });
      else await this.enter(`${path}/`, [...parents, real]).catch((error: Error) => this.reject(path, error));
    }
  }

  private addFile(path: string, location: string, status: Stats | Error): void {
    const read = async (): Promise<Uint8Array> => {
      if (status instanceof Error) throw unreadableFile(status);
      // Reading a named pipe would block.
      if (!status.isFile()) throw new DocumentRejection('it is not a regular file');
      return readFile(location).catch((error: Error) => Promise.reject(unreadableFile(error)));
    };
    this.files.push({ path, size: status instanceof Error ? 0 : status.size, read });
  }

  private reject(folder: string, error: Error): void {
    if (!('syscall' in error)) throw error;
    this.rejected.push({ file: `${folder}/`, reason: unreadableFile(error).message });
  }
}

function unreadableFile({ code, message }: Error & { readonly code?: string }): DocumentRejection {
  const cause = code === 'ENOENT' ? 'it is a broken link, or its name is not UTF-8' : message;
  return new DocumentRejection(`it cannot be read: ${cause}`);
}
