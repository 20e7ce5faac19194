import { type Stats } from 'node:fs';
import { lstat, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { type ExportedDocument } from '@conclave/center-api/archive';
import { FolderManifest, manifestFile } from '@conclave/config-model';
import { UsageError } from '../../exit-codes.js';
import { visible } from '../../table.js';

/** The target of an export. No symbolic link inside it is followed, because it could lead outside. */
export class ExportFolder {
  constructor(private readonly root: string) {}

  /** The manifest of earlier exports, without the files that were deleted since. */
  async readManifest(): Promise<FolderManifest> {
    if (!(await this.checkPath(manifestFile))) return new FolderManifest();
    const { envs, apps, documents } = await readFile(join(this.root, manifestFile))
      .then((bytes) => FolderManifest.parse(bytes))
      .catch((error: Error) => {
        throw unusable(error.message);
      });
    const found = await Promise.all(documents.map(({ file }) => statusOf(join(this.root, file))));
    return new FolderManifest({
      envs,
      apps,
      documents: documents.filter((_, at) => found[at] !== undefined),
    });
  }

  /** Checks every path before the first write. */
  async write(files: readonly ExportedDocument[], replaced: readonly string[]): Promise<void> {
    for (const file of [...files.map((each) => each.file), ...replaced]) await this.checkPath(file);
    try {
      for (const file of replaced) await rm(join(this.root, file), { force: true });
      for (const { file, content } of files) {
        await mkdir(dirname(join(this.root, file)), { recursive: true });
        await writeFile(join(this.root, file), content);
      }
    } catch (error) {
      const reason = visible((error as Error).message);
      throw new Error(`${reason}; the export is incomplete; fix the cause and run it again`, {
        cause: error,
      });
    }
  }

  /** Returns whether the file exists. @throws UsageError unless the path has only folders and a regular file. */
  private async checkPath(file: string): Promise<boolean> {
    const segments = file.split('/');
    for (let end = 1; end <= segments.length; end += 1) {
      const path = join(this.root, ...segments.slice(0, end));
      const status = await statusOf(path);
      if (status === undefined) return false;
      if (status.isSymbolicLink()) throw unusable(`${path} is a symbolic link`);
      if (end === segments.length && !status.isFile()) throw unusable(`${path} is not a regular file`);
    }
    return true;
  }
}

function statusOf(path: string): Promise<Stats | undefined> {
  return lstat(path).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return undefined;
    throw unusable(error.code === 'ENOTDIR' ? `${dirname(path)} is not a folder` : error.message);
  });
}

function unusable(problem: string): UsageError {
  return new UsageError(`${visible(problem)}; nothing was exported; fix it or choose another folder`);
}
